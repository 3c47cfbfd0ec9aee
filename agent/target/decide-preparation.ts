import type { ErrorCode } from "../../shared/errors.ts";
import type { StayReason } from "./blocked.ts";
import { isSameRevision } from "./bundle-state.ts";
import type { DesiredState } from "./desired-state.ts";
import { firstBlocker, type StartContext } from "./start-checks.ts";

export interface PreviousDryRun {
  digest: string;
  values: string;
  record: number;
  run?: string;
  /** Hash of the cluster objects that the version was compared with. */
  basis: string;
  /** The time of the wall clock in ms. */
  at: number;
  /** This is true if the cluster would accept the version. */
  ready: boolean;
}

export interface PrepareInput extends StartContext {
  /** The revision to prepare. It is checked as if it were to start now. */
  desired: DesiredState;
  /**
   * This says why the content was refused when it was fetched. It is null if the content was not
   * refused.
   */
  pullRefusal: { code: ErrorCode; message: string } | null;
  previous: PreviousDryRun | null;
  /**
   * The current hash of the cluster objects that a dry run depends on. It is null until the watches
   * have listed them.
   */
  basis: string | null;
  /** The time of the wall clock in ms. */
  now: number;
  /** This is true if another dry run is not allowed yet. */
  isThrottled: boolean;
}

/**
 * `until` is the wall-clock time, in ms, at which the decision changes by itself, or null if it
 * never does.
 */
export type PreparationDecision =
  | { do: "dry-run"; because: "new" | "changed" | "old" }
  /** The previous result is still valid. */
  | { do: "keep"; until: number | null }
  /** The version could not start, so a dry run is not needed. */
  | { do: "refuse"; code: ErrorCode; message: string; until: number | null }
  | { do: "wait"; because: StayReason | "unseen" | "throttled"; until: number | null };

/**
 * Webhooks, permissions and images are not watched, so a result expires. A refusal expires sooner.
 */
const MAX_AGE_MS = { ready: 3_600_000, refused: 300_000 } as const;

const MOVING: ReadonlySet<string> = new Set(["applying", "verifying", "reverting"]);

export function decidePreparation(input: PrepareInput): PreparationDecision {
  const { desired, previous: last, bundleState, basis, now, isThrottled } = input;
  const previous = last !== null && isSameRequest(last, desired) ? last : null;
  const refusal = checkStart(input, previous);
  if (refusal !== null) return refusal;
  // During an update the result of a dry run would soon be out of date.
  const isMoving = bundleState !== null && MOVING.has(bundleState.state);
  if (isMoving || basis === null) return previous === null ? wait(isMoving ? "moving" : "unseen") : keep(null);
  if (previous === null) return isThrottled ? wait("throttled") : { do: "dry-run", because: "new" };
  const maxAgeMs = MAX_AGE_MS[previous.ready ? "ready" : "refused"];
  const isOld = Math.abs(now - previous.at) >= maxAgeMs;
  if (previous.basis === basis && !isOld) return keep(previous.at + maxAgeMs);
  return isThrottled ? keep(null) : { do: "dry-run", because: previous.basis === basis ? "old" : "changed" };
}

type Request = Pick<PreviousDryRun, "digest" | "values" | "record" | "run">;

/** Each `rollout retry` has a new run name, so the site does not repeat an earlier answer to it. */
export function isSameRequest(a: Request, b: Request): boolean {
  return isSameRevision(a, b) && a.run === b.run;
}

/** Returns null if the revision could start, or already runs. */
function checkStart(input: PrepareInput, previous: PreviousDryRun | null): PreparationDecision | null {
  const { desired, pullRefusal, bundleState } = input;
  const failed = bundleState?.failed.find((revision) => isSameRevision(revision, desired));
  if (failed !== undefined && !(desired.retry && failed.retried !== desired.run)) {
    const message = "the version failed here before, and the assignment does not set `retry`";
    return { do: "refuse", code: failed.code, message, until: null };
  }
  if (bundleState !== null && isSameRevision(bundleState.running, desired)) return null;
  const blocker = firstBlocker(desired, input);
  if (blocker === null) return null;
  const { reason, message, until } = blocker;
  if (reason === "not-on-disk" && pullRefusal !== null) return { do: "refuse", ...pullRefusal, until };
  // An expired assignment starts nothing new, but the previous result is still valid.
  if (previous !== null && (reason === "expired" || reason === "no-clock")) return keep(null);
  const code = blocker.code ?? (reason === "ahead" ? "rollback" : null);
  if (code === null) return { do: "wait", because: reason, until };
  return { do: "refuse", code, message: `${reason}: ${message}`, until };
}

function keep(until: number | null): PreparationDecision {
  return { do: "keep", until };
}

function wait(because: "moving" | "unseen" | "throttled"): PreparationDecision {
  return { do: "wait", because, until: null };
}
