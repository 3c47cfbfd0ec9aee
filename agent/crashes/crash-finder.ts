import type { LabelSelector } from "../../shared/documents/schema-types.ts";
import { formatError } from "../../shared/errors.ts";
import type { ObservedObject, ObservedPod } from "../../shared/kubernetes/kube-object.ts";
import type { Log } from "../../shared/ports.ts";
import { eachObject } from "../kube/each-object.ts";
import type { ContainerExit } from "../observe/container-exits.ts";
import { type CauseDeps, readCause } from "../observe/read-cause.ts";
import type { Revision } from "../store/store.ts";
import type { FoundCrash } from "./crash-counter.ts";
import type { CrashLog } from "./crash-history.ts";
import { crashReason, type Kill, killOf } from "./crash-reason.ts";

/**
 * After this time, the kubelet's events have arrived. It has also made its first restart, which is
 * immediate, so the container does not change while its log is read.
 */
const SETTLE_MS = 2_000;

/** The version of a bundle that a Pod runs. */
export interface PodOwner {
  bundle: string;
  workload: ObservedObject;
  revision: Pick<Revision, "digest" | "values" | "version">;
  /** The sites from which this version allows logs, or null if it allows none. */
  allowedSites: LabelSelector | null;
}

interface Candidate extends PodOwner {
  pod: ObservedPod;
  exit: ContainerExit;
}

interface CrashFinderDeps extends CauseDeps {
  log: Log;
  /** Returns null if the Pod does not run the current version of a bundle. */
  ownerOf(pod: ObservedPod): PodOwner | null;
  onCrashes(crashes: readonly FoundCrash[]): void;
}

/** Finds out which ends of containers were crashes, and reads the log of the last one. */
export class CrashFinder {
  private readonly deps: CrashFinderDeps;
  private candidates: Candidate[] = [];
  /** This is set from the first candidate until no candidate is left. */
  private cancelTimer: (() => void) | null = null;
  private isStopped = false;

  constructor(deps: CrashFinderDeps) {
    this.deps = deps;
  }

  onExit(pod: ObservedPod, exit: ContainerExit): void {
    const owner = this.isStopped ? null : this.deps.ownerOf(pod);
    if (owner === null) return;
    this.candidates.push({ ...owner, pod, exit });
    if (this.cancelTimer === null) this.schedule();
  }

  stop(): void {
    this.isStopped = true;
    this.cancelTimer?.();
  }

  private schedule(): void {
    this.cancelTimer = this.deps.clock.after(SETTLE_MS, () => void this.examine());
  }

  /** Many Pods can crash at once, so each namespace and each bundle is read only once for them. */
  private async examine(): Promise<void> {
    const candidates = this.candidates.splice(0);
    const unclear = candidates.filter(({ exit }) => !exit.isOomKilled);
    const namespaces = new Set(unclear.map(({ pod }) => pod.ref.namespace));
    const kills = (await Promise.all([...namespaces].map((namespace) => this.readKills(namespace)))).flat();
    const crashed = candidates.flatMap((candidate) => {
      const reason = crashReason(candidate.exit, candidate.pod.uid, kills);
      return reason === null ? [] : [{ candidate, reason }];
    });
    const lastOfBundle = new Map(crashed.map(({ candidate }) => [candidate.bundle, candidate]));
    const crashes = crashed.map(async ({ candidate, reason }): Promise<FoundCrash> => {
      const { bundle, revision, pod, exit } = candidate;
      const { container, exitCode, times } = exit;
      const log = lastOfBundle.get(bundle) === candidate ? await this.readLog(candidate) : null;
      const { digest, values } = revision;
      return { bundle, digest, values, workload: pod.workload, container, reason, exitCode, times, log };
    });
    const found = await Promise.all(crashes);
    if (this.isStopped) return;
    this.deps.onCrashes(found);
    if (this.candidates.length > 0) this.schedule();
    else this.cancelTimer = null;
  }

  /** Never rejects. Without events, the exit code alone decides. */
  private async readKills(namespace: string): Promise<Kill[]> {
    const { kube, log } = this.deps;
    const kills: Kill[] = [];
    try {
      await eachObject(kube, { apiVersion: "v1", kind: "Event" }, namespace, (event) => {
        const kill = killOf(event);
        if (kill !== null) kills.push(kill);
      });
    } catch (error) {
      log.warn({ namespace, words: formatError(error) }, "cannot read the events that say why a container ended");
    }
    return kills;
  }

  private async readLog({ revision, allowedSites, workload, pod, exit }: Candidate): Promise<CrashLog> {
    const problem = { kind: "crashed", container: exit.container } as const;
    const cause = await readCause({ name: pod.workload, workload, pod, problem }, this.deps);
    return { digest: revision.digest, version: revision.version, allowedSites, cause };
  }
}
