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
    | "wave"
    | "not-ready"
    | "held"
    | "deferred"
    | "offline"
    | "pace";
  code?: ErrorCode;
  /** Explains the wait to people if the reason and the code do not say enough. */
  why?: string;
  /** Says when the wait ends, if it only depends on time. */
  until?: number;
}
