import { existsSync, mkdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { type Backoff, backoffMs } from "../../../shared/backoff.ts";
import { tryLockFile } from "../../../shared/database/file-lock.ts";
import { formatError } from "../../../shared/errors.ts";
import { writeDurably } from "../../../shared/files/write-durably.ts";
import { agentDeploymentRef } from "../../../shared/kubernetes/agent-deployment.ts";
import type { Clock, Log } from "../../../shared/ports.ts";
import { sleep } from "../../../shared/process/sleep.ts";
import { type Kube, KubeError } from "../../kube/kube.ts";
import type { TrialState } from "../../target/trial-state.ts";
import { type ActingLease, type Role, readActingLease, roleOf, writeActingLease } from "./acting-lease.ts";
import { rollbackReason, type Standby, withPodReason } from "./standby.ts";

const POLL_MS = 1_000;
const RETRY: Backoff = { firstMs: 5_000, maxMs: 600_000, jitter: "none" };

interface LeaderElectionDeps {
  kube: Kube;
  clock: Clock;
  log: Log;
  /** The Deployment in which this agent runs. */
  own: string;
  dataDir: string;
  trial: Pick<TrialState, "predecessor" | "isProven" | "rolledBack">;
}

/**
 * Elects the leader among several agents on one volume. Only the leader acts. The Lease names the
 * leader's Deployment, and a lock on the volume prevents a second leader, even if somebody edits
 * the Lease. The disk remembers the last proven leader, for a start without an API server.
 *
 * An agent that has no permission for the Lease still works, and keeps trying to use the Lease.
 */
export class LeaderElection {
  private readonly deps: LeaderElectionDeps;
  private readonly nameFile: string;
  private readonly lockFile: string;
  private readonly standby: Standby = { seconds: 0, downSeconds: 0 };
  private isStopped = false;
  private releaseVolume: (() => void) | null = null;

  constructor(deps: LeaderElectionDeps) {
    this.deps = deps;
    this.nameFile = join(deps.dataDir, "acting");
    this.lockFile = join(deps.dataDir, "acting.lock");
  }

  /**
   * Resolves when this agent may act, or after `stop`. Until then, `onWait` is called with each new
   * role of the agent.
   */
  async wait(onWait: (role: Role) => void): Promise<void> {
    const { own, clock, log, dataDir } = this.deps;
    mkdirSync(dataDir, { recursive: true });
    let last: Role | null = null;
    while (!this.isStopped) {
      const role = await this.role();
      if (role === "act") this.releaseVolume = tryLockFile(this.lockFile);
      if (this.releaseVolume !== null) return this.rememberIfProven();
      if (role !== last && role !== "act") {
        log.info({ deployment: own }, MESSAGES[role]);
        onWait(role);
        last = role;
      }
      await sleep(clock, POLL_MS);
    }
  }

  /**
   * Deletes the Deployment that this agent replaced, once this agent has passed its probation. It
   * runs while the agent works, until that is done. Rejects if the Lease turns out to name another
   * Deployment.
   */
  async settle(): Promise<void> {
    const { kube, own, clock, log, trial } = this.deps;
    for (let retries = 0; !this.isStopped; retries += 1) {
      try {
        const lease = await readActingLease(kube);
        if (lease === null ? trial.predecessor !== null : lease.holder !== own)
          throw new Error(`the Lease skerry-agent names ${lease?.holder ?? "no agent"}: this agent ends`);
        if (await this.advance(lease)) return;
      } catch (error) {
        if (!(error instanceof KubeError)) throw error;
        log.warn({ words: formatError(error) }, "cannot use the Lease skerry-agent, which upgrades need; trying again");
      }
      await new Promise<void>((resolve) =>
        clock.after(trial.predecessor === null ? backoffMs(RETRY, retries) : POLL_MS, resolve),
      );
    }
  }

  /** Hands the leadership to a newer agent. Returns false if the caller must try again. */
  async handOver(successor: string, deadlineMs: number): Promise<boolean> {
    const { kube, own, log } = this.deps;
    try {
      const lease = await readActingLease(kube);
      if (lease === null) {
        // The Lease is first created without annotations. Annotations in a new Lease would belong
        // to another field manager, and could not be removed later.
        await this.acquireLease(null);
        return false;
      }
      if (lease.holder !== own) return lease.holder === successor;
      const probationSeconds = Math.ceil(deadlineMs / 1000);
      return await writeActingLease(kube, lease, { holder: successor, predecessor: own, probationSeconds });
    } catch (error) {
      log.warn({ words: formatError(error) }, "cannot hand over to the new agent; trying again");
      return false;
    }
  }

  stop(): void {
    this.isStopped = true;
    this.releaseVolume?.();
  }

  private async role(): Promise<Role> {
    const { kube, own, log, trial } = this.deps;
    const lastActing = this.lastActing();
    try {
      const lease = await readActingLease(kube);
      const isOther = lease !== null && lease.holder !== own;
      const exists = async (name: string) => !isOther || (await kube.get(agentDeploymentRef(name))) !== null;
      const [holderExists, ownExists] = [await exists(lease?.holder ?? own), await exists(own)];
      const role = roleOf(own, lease, { lastActing, holderExists, ownExists });
      trial.predecessor = role === "act" && lease?.probationSeconds !== undefined ? lease.predecessor : null;
      if (role === "standby" && lease !== null) return (await this.rollBackIfFailed(lease)) ? "act" : role;
      return role === "acquire" && (await this.acquireLease(lease)) ? "act" : role;
    } catch (error) {
      if (!(error instanceof KubeError)) throw error;
      // The site must also start while its API server is unreachable, or refuses access to the
      // Lease.
      const isLast = lastActing === null || lastActing === own;
      const role = this.standby.seconds > 0 ? "standby" : isLast ? "act" : "wait";
      log.debug({ words: formatError(error) }, `cannot read the Lease skerry-agent: ${MESSAGES[role]}`);
      return role;
    }
  }

  private lastActing(): string | null {
    return existsSync(this.nameFile) ? readFileSync(this.nameFile, "utf8") : null;
  }

  /** Writes the file only if it changes, so that the agent also starts on a full disk. */
  private rememberIfProven(): void {
    const { own, trial } = this.deps;
    if (trial.predecessor === null && this.lastActing() !== own) writeDurably(this.nameFile, own);
  }

  /**
   * The reason is kept only in memory, so the new agent gets one more chance if this agent is
   * killed.
   */
  private async rollBackIfFailed(lease: ActingLease): Promise<boolean> {
    const { log, trial } = this.deps;
    const release = tryLockFile(this.lockFile);
    release?.();
    this.standby.seconds += 1;
    if (release !== null) this.standby.downSeconds += 1;
    const reason = rollbackReason(this.standby, lease.probationSeconds ?? 0);
    if (reason === null) return false;
    trial.rolledBack = { from: lease.holder, message: await withPodReason(reason, lease.holder, this.deps) };
    log.warn({ deployment: lease.holder, words: trial.rolledBack.message }, "rolling back from the new agent");
    return this.acquireLease(lease);
  }

  /**
   * Takes one step towards a Lease that names only this agent. Returns true once that is reached.
   */
  private async advance(lease: ActingLease | null): Promise<boolean> {
    const { kube, own, trial } = this.deps;
    if (lease === null) return this.acquireLease(null);
    if (lease.probationSeconds !== undefined) {
      trial.predecessor = lease.predecessor;
      // Either this write succeeds, or the old agent's write that takes the site back. So the two
      // agents never delete each other.
      if (trial.isProven) await writeActingLease(kube, lease, { holder: own, predecessor: lease.predecessor });
      return false;
    }
    trial.predecessor = null;
    this.rememberIfProven();
    return this.deletePredecessor(lease);
  }

  private acquireLease(lease: ActingLease | null): Promise<boolean> {
    return writeActingLease(this.deps.kube, lease, { holder: this.deps.own, predecessor: null });
  }

  private async deletePredecessor(lease: ActingLease): Promise<boolean> {
    const { kube, own, log } = this.deps;
    const { predecessor } = lease;
    if (predecessor === null) return true;
    const old = await kube.get(agentDeploymentRef(predecessor));
    if (old !== null) {
      await kube.remove(agentDeploymentRef(predecessor), {
        uid: String(old.metadata["uid"]),
        propagation: "Background",
      });
      log.info({ deployment: predecessor }, "deleted the Deployment of the old agent");
    }
    return writeActingLease(kube, lease, { holder: own, predecessor: null });
  }
}

const MESSAGES: Readonly<Record<Role, string>> = {
  act: "this agent acts",
  acquire: "taking over: the Deployment that the Lease skerry-agent names is gone",
  trial: "another agent acts; this one is on trial",
  standby: "a newer agent acts; this one takes over if it fails",
  replaced: "a newer agent has taken over; waiting for the end",
  wait: "another agent may act, or the Lease skerry-agent is missing; run `skerry-agent install` if none does",
};
