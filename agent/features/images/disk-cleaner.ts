import { BALLAST_SECONDS, type LiveBallast } from "./ballast-pod.ts";
import type { ImageState } from "./image-state.ts";

/**
 * A ballast Pod that has not ended after this time is given up, because it may never have started.
 */
const ROUND_MS = 2 * BALLAST_SECONDS * 1000;
/** After a round, the kubelet measures the disk again, and the agent's own download tries again. */
const SETTLE_MS = 90_000;
/** On a disk that is really full, an image may still become unused later. */
const FULL_PAUSE_MS = 3_600_000;
const MIN_PROGRESS_BYTES = 1e6;

/**
 * The stage says which images the kubelet may delete. The images of earlier versions are given up
 * only after a round has freed nothing, and a second such round shows that the disk is `full`.
 */
type Stage = "unused" | "spare" | "full";

interface Cleaning {
  stage: Stage;
  phase: "due" | "running" | "settling" | "paused";
  /** The monotonic time in ms at which the phase ends. */
  until: number;
  /** The most bytes that were free between two rounds. */
  mostFree: number;
  /** Says why the API server has refused the last ballast Pod. */
  refusal: string | null;
}

/**
 * Decides when a ballast Pod runs on a node whose disk lacks the room for a download. The kubelet
 * frees only a few percent at a time, so rounds follow each other while they make progress.
 */
export class DiskCleaner {
  /** The key is the name of the node. */
  private readonly nodes = new Map<string, Cleaning>();

  /**
   * Says whether to start a ballast Pod, to keep the one that runs, or to have none. `free` is in
   * bytes, and `now` is a monotonic time in ms.
   */
  step(node: string, ballast: LiveBallast | undefined, free: number, now: number): "start" | "keep" | "none" {
    const cleaning = this.nodes.getOrInsert(node, {
      stage: "unused",
      phase: "due",
      until: now,
      mostFree: free,
      refusal: null,
    });
    const enter = (phase: Cleaning["phase"], forMs: number) => Object.assign(cleaning, { phase, until: now + forMs });
    if (cleaning.phase === "running") {
      if (ballast?.hasEnded === false && now < cleaning.until) return "keep";
      enter("settling", SETTLE_MS);
    }
    // A Pod that an earlier agent has left is deleted, and the disk is measured without its file.
    if (ballast !== undefined) enter("settling", SETTLE_MS);
    if (now < cleaning.until) return "none";
    if (cleaning.phase === "settling") {
      const hasFreed = free >= cleaning.mostFree + MIN_PROGRESS_BYTES;
      cleaning.mostFree = Math.max(cleaning.mostFree, free);
      if (!hasFreed) cleaning.stage = cleaning.stage === "unused" ? "spare" : "full";
      if (!hasFreed && cleaning.stage === "full") {
        enter("paused", FULL_PAUSE_MS);
        return "none";
      }
    }
    enter("running", ROUND_MS);
    return "start";
  }

  /** `refusal` is null if the API server has accepted the ballast Pod. */
  onStart(node: string, refusal: string | null): void {
    const cleaning = this.nodes.get(node);
    if (cleaning !== undefined) cleaning.refusal = refusal;
  }

  /** Returns true if the node must give up the images that it keeps only for a revert. */
  needsSpareImages(node: string): boolean {
    return (this.nodes.get(node)?.stage ?? "unused") !== "unused";
  }

  /** Returns the state of a download that `waiting` describes. Only a full disk needs a person. */
  explain(node: string, waiting: ImageState): ImageState {
    const { stage = "unused", refusal = null } = this.nodes.get(node) ?? {};
    if (stage !== "full")
      return { state: "downloading", message: `waiting for disk space on node ${node}, which deletes unused images` };
    if (refusal === null) return waiting;
    return {
      ...waiting,
      message: `${waiting.message}. The Pod that gets unused images deleted is refused: ${refusal}`,
    };
  }

  forgetAllExcept(nodes: ReadonlyMap<string, unknown>): void {
    for (const node of this.nodes.keys()) if (!nodes.has(node)) this.nodes.delete(node);
  }
}
