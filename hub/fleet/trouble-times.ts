import type { Span } from "./site.ts";

/** Says since when sites have had their trouble. All times are in ms. */
export interface TroubleTimes {
  /** The hub has last looked at all sites at this time. */
  at: number;
  /** Until its first look, a hub knows only what was true when the previous hub stopped. */
  stoppedAt?: number;
  /** The keys are site ids, and then causes with their subjects. */
  causes: Readonly<Record<string, Readonly<Record<string, CauseTimes>>>>;
  /**
   * Says for each offline site from when its silence counts. While no hub runs, no site can
   * connect, so a hub that starts moves these times forward.
   */
  silences: Readonly<Record<string, number>>;
  /** Says for the same sites when they really fell silent. Hubs before 0.10.0 did not store it. */
  absences?: Readonly<Record<string, Absence>>;
  /** Says for those of them whose silence began as a usual one when it usually ends. */
  usualEnds?: Readonly<Record<string, number>>;
  /** Says for each run that should be moving by when its open wave should pass. */
  runs?: Readonly<Record<string, readonly [wave: number, dueAt: number]>>;
  /** Lists the recent times in which the hub could not hear its sites. */
  gaps?: readonly Span[];
}

/** After `alerts.offline` and `alerts.stuck`, a silence or an update needs a person. */
export interface TroubleLimits {
  offlineMs: number;
  stuckMs: number;
}

/** `hasReturned` is set if the trouble comes and goes. */
export type CauseTimes = readonly [since: number, endedAt?: number | null, hasReturned?: true];

/**
 * The hub has missed the site from `since`, and last knew of a connection at `offlineSince`. Hubs
 * of 0.10.0 stored `true` in its place, or nothing.
 */
export type Absence = readonly [since: number, offlineSince?: number | true];

/** A fault is one cause at one site, from its start to its end. */
export interface Fault {
  site: string;
  cause: string;
  bundle?: string | undefined;
  since: number;
  /** This is null while the fault lasts. */
  until: number | null;
  /** Is set for a silence that the site also had yesterday or a week ago. */
  isUsual?: true | undefined;
  /** Is set for the rest of such a silence, which begins at its usual end. */
  isLate?: true | undefined;
}

export type EndedFault = Fault & { until: number };
