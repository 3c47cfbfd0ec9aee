import type { ErrorCode } from "../../../shared/errors.ts";

/** Says why a site does not get a version at the moment. */
export interface Wait {
  reason:
    | "pinned"
    | "skipped"
    | "ineligible"
    | "ahead"
    | "late" // the site has not joined the run
    | "blocked"
    | "gave-up"
    | "candidate" // the site does not catch up while its rollout has a candidate
    | "failures" // failures at other sites have paused the catching up
    | "upgrade" // only the rules of a newer hub would move the site
    | "step" // the site does not meet `from`, and first commits a version in between
    | "no-step" // the same, but the rollout has no such version for it
    | "wave"
    | "not-ready"
    | "held"
    | "deferred"
    | "offline"
    | "pace";
  code?: ErrorCode;
  /** Explains the wait to people if the reason and the code do not say enough. */
  why?: string;
  /** With the reason `step`, this is the id of the run that has completed the next step. */
  step?: string;
  /** Says when the wait ends, if it only depends on time. */
  until?: number;
}
