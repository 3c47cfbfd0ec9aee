import type { ErrorCode } from "../../../shared/errors.ts";

/** Says why a site does not get or start a version at the moment. */
export interface Wait {
  reason: WaitReason;
  /** Replaces the code in the reason's row. */
  code?: ErrorCode;
  /** Explains the wait to people if the reason and the code do not say enough. */
  why?: string | undefined;
  /** With the reason `step`, this is the id of the run that has completed the next step. */
  step?: string;
  /** Says when the wait ends, if it only depends on time. */
  until?: number;
}

/** Each reason has a row in `status/site-waits.ts`. The database stores these names. */
export type WaitReason =
  // The site's turn has not come.
  | "wave"
  | "blocked" // the run is paused, or has not begun
  | "pace"
  | "not-ready" // the site has not passed its dry run
  | "late" // the site has not joined the run yet
  | "late-ignored" // the site will not join it, because the file has `late: ignore`
  | "skipped"
  | "gave-up"
  | "candidate" // the site does not catch up while its rollout has a candidate
  | "failures" // failures at other sites have paused the catching up
  // The run will not give its version to the site.
  | "pinned"
  | "ineligible"
  | "ahead"
  // The hub gives the version to the site later.
  | "offline"
  | "held"
  | "suspended"
  | "owner"
  | "window"
  | "signed-delay"
  | "required-bundle"
  | "other-update" // the site first changes its version, or may have begun to
  | "step" // the site does not meet `from`, and first commits a version in between
  | "no-step" // the same, but the rollout has no such version for it
  | "takeover" // the dry run shows changes that nobody has approved
  | "upgrade" // only the rules of a newer hub would move the site
  // The site has its assignment, and its report says what it waits for.
  | "own-values" // the version would replace values of the site, and nobody has approved that
  | "cordoned" // the node for a new Pod is cordoned or tainted
  | "signed-delay-at-site"
  | "required-bundle-at-site"
  | "other-bundle" // another bundle still has one of the objects, and is about to let it go
  | "conflict" // the same, but a person must first change one of the bundles
  | "untested"; // the version has no Pod there that could run, or a check has no data
