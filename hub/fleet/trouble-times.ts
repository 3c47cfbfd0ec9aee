/**
 * Says since when sites have had their trouble. All times are in ms, and no decision reads them.
 */
export interface TroubleTimes {
  /** The hub has last looked at all sites at this time. */
  at: number;
  /** The keys are site ids, and then causes with their subjects. */
  causes: Readonly<Record<string, Readonly<Record<string, CauseTimes>>>>;
  /**
   * Says for each offline site from when its silence counts. While no hub runs, no site can
   * connect, so a hub that starts moves these times forward.
   */
  silences: Readonly<Record<string, number>>;
}

export type CauseTimes = readonly [since: number, endedAt?: number];
