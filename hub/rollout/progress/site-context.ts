import type { TakeSlot } from "../desired/pace.ts";
import type { BundleFacts } from "../facts/bundle-facts.ts";
import type { Run } from "../model/run.ts";

/** Holds what all sites of a run have in common during one pass. */
export interface SiteContext {
  run: Run;
  facts: BundleFacts;
  isBlocked: boolean;
  /** These are the `site` settings of the rollout file, in milliseconds. */
  timeouts: { deadline: number; offlineAfter: number; reportEvery: number };
  now: number;
  takeSlot: TakeSlot;
}
