import { durationMs } from "../../../shared/contract/documents/schema-types.ts";
import { type Facts, isCurrent, isWaiting, mayBeAhead, type ObservedAssignment, type ObservedRun } from "./facts.ts";

const MINUTE_MS = 60_000;

/** Counts only sites that are certainly being updated. */
export function checkPace(checker: Facts, run: ObservedRun, site: string, now: number): void {
  const { pace } = run.spec;
  if (pace === undefined) return;
  const all = [...(checker.given.get(run.id)?.values() ?? [])];
  const begun = checker.starts.get(run.id)?.filter((at) => at > now - MINUTE_MS).length ?? 0;
  const about = [run.id, site];
  if (pace.perMinute !== undefined && begun > pace.perMinute)
    checker.fail(
      "perMinute",
      `${run.id} starts ${begun} sites in a minute, and the pace allows ${pace.perMinute}`,
      about,
    );
  const there = all.filter(({ healthy }) => healthy).length;
  const ramped = pace.ramp === undefined ? Number.POSITIVE_INFINITY : Math.max(1, Math.ceil(pace.ramp * there));
  const atMost = Math.min(pace.concurrent ?? Number.POSITIVE_INFINITY, ramped);
  const moving = all.filter((given) => !given.idle && isOnItsWay(checker, run, given, now)).length;
  if (moving > atMost)
    checker.fail("concurrent", `${moving} sites of ${run.id} are updating, and the pace allows ${atMost}`, about);
}

/** A site that was offline has freed its slot, and resumes without waiting for the pace. */
function isOnItsWay(checker: Facts, run: ObservedRun, given: ObservedAssignment, now: number): boolean {
  const { site, at, ackedAt, ended } = given;
  // Sites that cannot go back keep their old assignment.
  const isRollback = run.revert !== undefined;
  if (isRollback && checker.assignments.get(site)?.assigned[given.bundle]?.kind !== "rollback") return false;
  if (ended || checker.barred.has(site) || checker.asks.skipped.has(`${run.id} ${site}`)) return false;
  if (!isCurrent(checker, given)) return false;
  const report = checker.heard.get(site)?.report?.body;
  // A held or waiting site, or one with a newer version, has freed its slot too.
  if (report?.held !== undefined || mayBeAhead(report, run) || isWaiting(checker, site, run)) return false;
  const offlineAfter = durationMs(run.spec.site.offlineAfter);
  if (ackedAt === null) return now - at < offlineAfter;
  return !given.mayHaveDropped && ackedAt - at < offlineAfter && now - ackedAt < durationMs(run.spec.site.deadline);
}
