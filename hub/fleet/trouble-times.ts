import type { Span } from "./site.ts";

/** Holds what the hub saw at its last look at all sites. All times are in ms. */
export interface TroubleTimes {
  at: number;
  /** The keys are site ids, and then causes with their bundles. */
  causes: Readonly<Record<string, Readonly<Record<string, CauseTimes>>>>;
  /** Has the same keys, and names the objects, versions or nodes that a cause was last about. */
  subjects?: Readonly<Record<string, Readonly<Record<string, readonly string[]>>>>;
  /**
   * Has `offlineSince` of each site that was offline. The end of a connection is not stored with
   * its site, so the next hub restores it from here.
   */
  silences: Readonly<Record<string, number>>;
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
