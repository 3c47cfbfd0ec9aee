import type { SiteOutcome } from "../../../shared/documents/rollout.ts";
import type { Labels } from "../../../shared/documents/schema-types.ts";
import type { ErrorCode } from "../../../shared/errors.ts";
import type { Run } from "../run.ts";

/**
 * State of a site's wave: `closed` until it opens; `gate` while it is open, when only fresh reports
 * count; `passed` afterwards, when sites report on change alone and the last report stays valid.
 */
export type WaveState = "closed" | "gate" | "passed";

/** What the evaluation of a site depends on, apart from the site. */
export interface SiteContext {
  run: Run;
  timeouts: SiteTimeouts;
  waveState: WaveState;
  /** False: the run gives this site nothing now, and takes back what the site has not accepted. */
  isAssigning: boolean;
  now: number;
  isWindowOpen(labels: Labels): boolean;
  /** Whether the pace lets one more site begin. Each `true` uses up a slot. */
  reserveSlot(): boolean;
}

/** `site` of the rollout file, in milliseconds. */
export interface SiteTimeouts {
  deadline: number;
  offlineAfter: number;
  reportEvery: number;
}

export interface SiteVerdict {
  outcome: SiteOutcome;
  code: ErrorCode | null;
  notReady?: true;
  /** The site prepares the version, and was not assigned it. */
  isUnassigned?: true;
  /** It updates, but waits for one of its nodes. */
  awaitsNode?: true;
  /** Another rollout has the site: it keeps its outcome here. */
  isTakenOver?: true;
}
