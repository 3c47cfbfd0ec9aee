/** Sequences with the result that people expect, written down without the oracle. */
export interface Case {
  name: string;
  sequence: string;
  /**
   * By site: how the history of its cluster ends when the fleet is at rest. `others`: of all sites
   * that are not named. `v3+1` has values, and `v3@2` the second site record.
   */
  ends: Readonly<Record<string, string> & { others: string }>;
  /** In what the commands print then. */
  shows?: RegExp;
}
