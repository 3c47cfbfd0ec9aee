import type { Connection } from "../../../shared/contract/api/fleet.ts";
import type { SiteOutcome } from "../../../shared/contract/documents/rollout.ts";
import { durationMs } from "../../../shared/contract/documents/schema-types.ts";
import type { FleetMember, Site } from "../../fleet/site.ts";
import type { Run } from "../../rollout/model/run.ts";

interface ConnectionFacts {
  now: number;
  /** Aborted and superseded runs are left out. */
  runs: readonly { run: Run; openWave: number | null }[];
  connected?: Pick<ReadonlySet<string>, "has"> | null | undefined;
}

/** An idle site reports on changes and every 6 hours. This limit allows for one lost report. */
const FRESH_WHEN_IDLE_MS = 13 * 3_600_000;
/** Sites with these outcomes have accepted the assignment, including its reporting interval. */
const ASSIGNMENT_ACCEPTED: ReadonlySet<SiteOutcome> = new Set<SiteOutcome>([
  "applying",
  "verifying",
  "succeeded",
  "failed",
  "reverted",
  "timedOut",
]);

/** A site reports more often in an open wave. There, a report is stale after three intervals. */
export function reportValidMs({ id }: FleetMember, runs: ConnectionFacts["runs"]): number {
  let validMs = FRESH_WHEN_IDLE_MS;
  for (const { run, openWave } of runs) {
    const progress = openWave === null ? undefined : run.sites.get(id);
    if (progress === undefined || progress.wave !== openWave || !ASSIGNMENT_ACCEPTED.has(progress.outcome)) continue;
    validMs = Math.min(validMs, 3 * durationMs(run.spec.site.reportEvery));
  }
  return validMs;
}

/**
 * The stored presence is not signed, and may date from before this hub started. A site therefore
 * also counts as offline if the broker has no connection to it, or if it has been silent too long.
 */
export function connectionOf(
  member: FleetMember,
  { now, runs, connected }: ConnectionFacts,
  validMs = reportValidMs(member, runs),
): Connection {
  const { id, site } = member;
  const { heardAt, presence } = site;
  if (heardAt === 0) return "never";
  const isOfflineInRun = runs.some(({ run }) => {
    const progress = run.sites.get(id);
    // The outcome may be older than the last message of the site.
    return progress?.outcome === "offline" && heardAt <= progress.since;
  });
  return connected?.has(id) === false || isOfflineInRun || now - heardAt > validMs ? "offline" : presence;
}

/** The hub asks no site that people see as offline or retired, whatever its stored presence is. */
export function siteAsShown({ site, retired }: FleetMember, connection: Connection): Site {
  return retired || connection === "offline" ? { ...site, presence: "offline" } : site;
}
