import type { CrashVerdict } from "../../../shared/contract/api/crashes.ts";
import type { ErrorCode } from "../../../shared/errors.ts";

/** The hub stores these entries for each bundle in which a version has crashed more than before. */
export interface BundleCrashes {
  bundle: string;
  entries: readonly CrashEntry[];
}

/**
 * Holds what the hub has concluded about the crashes of one version with its values. The counts are
 * not stored here, because they follow from the sites' reports. Times are in ms on the hub's clock.
 */
export interface CrashEntry {
  /** This is a `versionKey`. */
  version: string;
  /** This is the name for people, such as `1.1.0`. */
  name: string;
  /**
   * An entry is `open` while the version crashes more than before. It is `watched` if it has passed
   * to this version, which has not shown yet that it is a fix. It is `left` if no site runs the
   * version, and can then still pass to the next one. An `ended` entry keeps what was accepted.
   */
  state: "open" | "watched" | "left" | "ended";
  /** Says when the state began. */
  since: number;
  /** Lists the rollouts whose sites run the version. */
  rollouts: readonly string[];
  blame?: Blame;
  /** Is set if other versions crashed as much, when the hub last had enough sites to compare. */
  isCleared?: true;
  /** Says when the version last crashed while the entry was open. */
  crashedAt?: number;
  /** The entry pauses each run only once, so that a person can let the run continue. */
  pausedRuns?: readonly string[];
  passedFrom?: PassedFrom;
  accepted?: Acceptance;
}

export interface Blame {
  /** Is true for a fix that still crashes, but less than the version that it replaces. */
  isImprovement: boolean;
  /** This is the stored name of the target of a rollback. */
  wayBack: RollbackTarget;
}

/** Names the version to which a revert leads, or says why the sites cannot go back. */
export type RollbackTarget = { kind: "back"; version: string; name: string } | { kind: "none"; code: ErrorCode };

/** The sites are compared with their past before the first of these versions. */
export interface PassedFrom {
  /** These are the `versionKey`s of the versions that crashed, oldest first. */
  versions: readonly string[];
  /** This is the name of the last of them. */
  name: string;
  wasBlamed: boolean;
  /** Says when it last crashed. Hubs before 0.8.0 did not store that. */
  crashedAt?: number;
}

export interface Acceptance {
  at: number;
  /** Holds, by site, all crashes until then, and the crashes and their hours in the day before. */
  sites: Readonly<Record<string, readonly [total: number, crashes: number, hours: number]>>;
  /** Is true if the crashes had lasted for a day. That day then replaces the sites' past. */
  isLasting: boolean;
}

/** Whether people see the entry. */
export function isListed({ state }: CrashEntry): boolean {
  return state === "open" || state === "watched";
}

export function verdictOf({ state, blame }: CrashEntry): CrashVerdict {
  if (state === "watched") return "watched";
  return blame === undefined ? "risen" : "blamed";
}

export function ended(entry: CrashEntry, now: number): CrashEntry {
  const { blame: _blame, isCleared: _isCleared, pausedRuns: _pausedRuns, ...rest } = entry;
  return { ...rest, state: "ended", since: now };
}
