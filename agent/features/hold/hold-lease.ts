import { AGENT_NAMESPACE } from "../../../shared/contract/documents/root.ts";
import type { KubeObject, ObjectRef } from "../../../shared/kubernetes/kube-object.ts";
import { formatRef, isJsonObject, objectAt } from "../../../shared/kubernetes/kube-object.ts";
import type { Clock } from "../../../shared/ports.ts";
import type { Selection } from "../../kube/kube.ts";
import type { Fingerprinter } from "../../observe/fingerprint.ts";
import type { LiveState } from "../../observe/live-state.ts";
import type { HoldRequest } from "../../store/store.ts";
import { oneLine } from "./hold-files.ts";

/**
 * The site is held while this Lease has a holder, so that a program in the cluster can request a
 * hold.
 */
const LEASE: ObjectRef = {
  apiVersion: "coordination.k8s.io/v1",
  kind: "Lease",
  namespace: AGENT_NAMESPACE,
  name: "skerry-hold",
};
export const HOLD_LEASE_SELECTION: Selection = { namespace: LEASE.namespace, name: LEASE.name };
const REASON = "skerry.dev/reason";

interface LeaseContent {
  holder: string;
  reason: string;
  seconds: number | null;
}

/**
 * `LiveState` keeps only fingerprints of objects, so the content of the Lease is passed off as its
 * fingerprint.
 */
export const leaseFingerprint: Fingerprinter = (object) => ({ fields: "", live: JSON.stringify(parseLease(object)) });

function parseLease(object: KubeObject): LeaseContent {
  const spec = objectAt(object, "spec");
  const annotations = isJsonObject(object.metadata["annotations"]) ? object.metadata["annotations"] : {};
  const text = (value: unknown) => (typeof value === "string" ? oneLine(value) : "");
  const { leaseDurationSeconds: seconds, holderIdentity } = spec;
  return {
    holder: text(holderIdentity),
    reason: text(annotations[REASON]),
    seconds: typeof seconds === "number" ? seconds : null,
  };
}

/**
 * Reads the hold request from the Lease. A Lease with a duration expires if it is not renewed
 * within that time. The agent measures the time itself, from the last change that it observed,
 * because the holder's clock may be wrong.
 */
export class HoldLease {
  private readonly live: Pick<LiveState, "watchKinds" | "view">;
  private readonly clock: Clock;
  private readonly onExpiry: () => void;
  private lastChange = { version: "", at: 0 };
  private cancelExpiry = () => {};

  constructor(live: Pick<LiveState, "watchKinds" | "view">, clock: Clock, onExpiry: () => void) {
    this.live = live;
    this.clock = clock;
    this.onExpiry = onExpiry;
    live.watchKinds([LEASE]);
  }

  /** Returns `unseen` until the cluster has answered. */
  request(): HoldRequest | null | "unseen" {
    const { objects, unseen } = this.live.view();
    if (unseen.size > 0) return "unseen";
    const lease = objects.get(formatRef(LEASE));
    if (lease === undefined) return null;
    const now = this.clock.monotonic();
    const { uid, resourceVersion: version, live } = lease;
    if (version !== this.lastChange.version) this.lastChange = { version, at: now };
    const { holder, reason, seconds } = JSON.parse(live) as LeaseContent;
    const leftMs = seconds === null ? null : this.lastChange.at + seconds * 1000 - now;
    if (holder === "" || (leftMs !== null && leftMs <= 0)) return null;
    this.cancelExpiry();
    if (leftMs !== null) this.cancelExpiry = this.clock.after(Math.ceil(leftMs), this.onExpiry);
    return { by: "lease", id: uid, reason: reason === "" ? holder : reason, forMs: null };
  }

  stop(): void {
    this.cancelExpiry();
  }
}
