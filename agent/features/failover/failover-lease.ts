import type { V1Lease } from "@kubernetes/client-node";
import { formatError } from "../../../shared/errors.ts";
import { FAILOVER_LEASE } from "../../../shared/kubernetes/agent-failover.ts";
import type { AsJson, Metadata } from "../../../shared/kubernetes/api-types.ts";
import { objectAt } from "../../../shared/kubernetes/kube-object.ts";
import type { Clock, Log } from "../../../shared/ports.ts";
import { sleep } from "../../../shared/process/sleep.ts";
import { type Kube, KubeError } from "../../kube/kube.ts";
import {
  type LeaseRecord,
  mayAcquire,
  nodeOf,
  type ObservedLease,
  observeLease,
  RELEASED,
  RENEW_MS,
  validUntil,
} from "./lease-rules.ts";

const POLL_MS = 2_000;
const FIELD_MANAGER = "skerry-failover";

type LeaseClient = Pick<Kube, "get" | "apply">;

interface FailoverLeaseDeps {
  kube: LeaseClient;
  clock: Clock;
  log: Log;
  /** The name of this agent in the Lease, as `holderName` builds it. */
  own: string;
  /**
   * This is called when the Lease expires, and when it is renewed after that. `isHeld` tells which.
   */
  onChange(): void;
  /** This callback must stop everything that the agent does, at once. */
  onLost(reason: string): void;
}

/**
 * The Lease that lets the agent of only one node act at a time. An expired Lease can be renewed as
 * long as it still names this agent. Once another agent has held it, this instance never gets it
 * back.
 */
export class FailoverLease {
  private readonly deps: FailoverLeaseDeps;
  private version: string | null = null;
  private until = Number.NEGATIVE_INFINITY;
  private isOver = false;
  private hasExpired = false;
  private cancelRenewal = (): void => {};
  private cancelExpiry = (): void => {};

  constructor(deps: FailoverLeaseDeps) {
    this.deps = deps;
  }

  /**
   * Resolves when this agent holds the Lease. `onWait` is called with the reason before each pause.
   */
  async acquire(onWait: (message: string) => Promise<void>): Promise<void> {
    const { kube, clock, own } = this.deps;
    let seen: ObservedLease | null = null;
    for (;;) {
      let message: string;
      try {
        const record = await readFailoverLease(kube);
        seen = observeLease(seen, record, clock.monotonic());
        if (mayAcquire(own, seen, clock.monotonic()) && (await this.write(record.version))) return;
        message = `waiting until the agent ${record.holder ? `on node ${nodeOf(record.holder)}` : "of another node"} has stopped`;
      } catch (error) {
        if (!(error instanceof KubeError)) throw error;
        message = `cannot use the Lease ${FAILOVER_LEASE.name}, so another node may act: ${formatError(error)}`;
      }
      await onWait(message);
      await sleep(clock, POLL_MS);
    }
  }

  /**
   * Call this before each side effect. If the process was suspended, the Lease may have expired
   * before its timer has fired.
   */
  isHeld(): boolean {
    if (this.isOver) return false;
    const hasExpired = this.deps.clock.monotonic() >= this.until;
    if (hasExpired !== this.hasExpired) {
      this.hasExpired = hasExpired;
      this.deps.onChange();
    }
    return !hasExpired;
  }

  lose(reason: string): void {
    if (this.end()) this.deps.onLost(reason);
  }

  /** Lets the next agent act without waiting. Call it only after this agent has stopped. */
  async release(): Promise<void> {
    const { kube, log, own } = this.deps;
    if (!this.end()) return;
    try {
      const { holder, version } = await readFailoverLease(kube);
      if (holder === own) await writeFailoverLease(kube, RELEASED, version);
    } catch (error) {
      log.warn(
        { words: formatError(error) },
        "cannot release the failover Lease; the next agent waits until it expires",
      );
    }
  }

  /** Returns false if the Lease was already released or lost. */
  private end(): boolean {
    const wasHeld = !this.isOver;
    this.isOver = true;
    this.cancelRenewal();
    this.cancelExpiry();
    return wasHeld;
  }

  private async write(readVersion: string | null): Promise<boolean> {
    const { kube, clock, own } = this.deps;
    const until = validUntil(clock.monotonic());
    const version = await writeFailoverLease(kube, own, readVersion);
    if (version === null || this.isOver || clock.monotonic() >= until) return false;
    [this.version, this.until] = [version, until];
    this.cancelExpiry();
    // The 10 ms are a margin, because a timer may fire a little early.
    this.cancelExpiry = clock.after(until - clock.monotonic() + 10, () => this.isHeld());
    this.renewAfter(RENEW_MS);
    // If the Lease had expired, this call tells `onChange` that it is valid again.
    this.isHeld();
    return true;
  }

  private renewAfter(ms: number): void {
    if (!this.isOver) this.cancelRenewal = this.deps.clock.after(ms, () => void this.renew());
  }

  private async renew(): Promise<void> {
    const { kube, log, own } = this.deps;
    try {
      if (this.isHeld() && (await this.write(this.version))) return;
      // The Lease has expired, the answer to the last write was lost, or somebody changed the
      // Lease.
      const { holder, version } = await readFailoverLease(kube);
      // A deleted Lease still counts as held only if it has not expired. Otherwise another agent
      // may have acquired it before the deletion.
      const isOwn = holder === own || (holder === null && this.isHeld());
      if (!isOwn) return this.lose(`the Lease ${FAILOVER_LEASE.name} no longer names this agent`);
      if (this.isOver || (await this.write(version))) return;
    } catch (error) {
      log.warn({ words: formatError(error) }, "cannot renew the failover Lease; trying again");
    }
    this.renewAfter(POLL_MS);
  }
}

export async function readFailoverLease(kube: Pick<Kube, "get">): Promise<LeaseRecord> {
  const lease = await kube.get(FAILOVER_LEASE);
  if (lease === null) return { holder: null, version: null };
  const { holderIdentity } = objectAt(lease, "spec");
  const holder = typeof holderIdentity === "string" ? holderIdentity : RELEASED;
  return { holder, version: String(lease.metadata["resourceVersion"]) };
}

/**
 * Writes the Lease if it still has `readVersion`. Returns its new resource version, or null if
 * another write came first.
 */
export async function writeFailoverLease(
  kube: LeaseClient,
  holder: string,
  readVersion: string | null,
): Promise<string | null> {
  const { apiVersion, kind, namespace, name } = FAILOVER_LEASE;
  // Other agents notice a renewal only by the new resource version, so each write must change
  // something.
  const renewal: Metadata =
    readVersion === null ? {} : { resourceVersion: readVersion, annotations: { "skerry.dev/renews": readVersion } };
  const lease = {
    apiVersion,
    kind,
    metadata: { name, namespace, ...renewal },
    spec: { holderIdentity: holder },
  } satisfies AsJson<V1Lease>;
  try {
    // Two agents that create the Lease at the same time use different field managers, so the API
    // server refuses the second one.
    const manager = readVersion === null ? `${FIELD_MANAGER}-${holder.slice(-16)}` : FIELD_MANAGER;
    const { object } = await kube.apply(lease, { manager, force: readVersion !== null, dryRun: false });
    return String(object.metadata["resourceVersion"]);
  } catch (error) {
    if (error instanceof KubeError && error.errorClass === "conflict") return null;
    throw error;
  }
}
