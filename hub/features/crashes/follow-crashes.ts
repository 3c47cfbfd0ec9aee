import { equalJson } from "../../../shared/contract/documents/canonical-json.ts";
import { haveSameTotals } from "../../../shared/contract/messages/crashes.ts";
import { crashSentences, crashTitle } from "../../../shared/texts/crash-text.ts";
import { isSameVersion } from "../../fleet/commits.ts";
import type { Fleet, FleetMember } from "../../fleet/site.ts";
import { factsOfBundle, type HubFacts } from "../../rollout/facts/bundle-facts.ts";
import { crashCounts, sitesOfEntry } from "./crash-counts.ts";
import { type CrashEntry, isListed, verdictOf } from "./crash-entry.ts";
import { pauseRuns } from "./crash-pause.ts";
import { nextEntries } from "./next-entries.ts";

/** Time alone can end an entry, so a bundle with entries is judged this often. */
const JUDGE_EVERY_MS = 60_000;
/**
 * Judging a bundle reads all sites, so a larger fleet waits longer before it does that again. With
 * 10,000 sites, a crash is judged within 5 seconds.
 */
const WAIT_MS_PER_SITE = 0.5;

/** Says for each bundle when it was last judged, and when it is due again. */
export type CrashSchedule = ReadonlyMap<string, { judgedAt: number; dueAt: number }>;

export interface FollowedCrashes {
  /** Holds the entries of all bundles. A list that has not changed is the same object as before. */
  entries: ReadonlyMap<string, readonly CrashEntry[]>;
  /** Holds all runs, with the pauses that the entries have added. */
  runs: HubFacts["runs"];
  /** These are the messages for the hub's events. */
  news: readonly string[];
  schedule: CrashSchedule;
}

interface SinceLastTime {
  schedule: CrashSchedule;
  /** Holds each changed site as it was the last time. */
  changed: ReadonlyMap<string, FleetMember | undefined>;
}

/** Judges the bundles that are due, and pauses runs. Without `since`, all bundles are due. */
export function followCrashes(
  stored: FollowedCrashes["entries"],
  hub: HubFacts,
  now: number,
  since?: SinceLastTime,
): FollowedCrashes {
  const [entries, runs, schedule] = [new Map(stored), new Map(hub.runs), new Map(since?.schedule)];
  const news: string[] = [];
  const changed = changedBundles(since?.changed ?? new Map(), hub.members);
  const runsByBundle = Map.groupBy(hub.runs.values(), ({ target }) => target.bundle);
  const bundles = new Set([...runsByBundle.keys(), ...stored.keys()]);
  for (const bundle of schedule.keys()) if (!bundles.has(bundle)) schedule.delete(bundle);
  for (const bundle of bundles) {
    const before = stored.get(bundle) ?? [];
    const { judgedAt = now, dueAt: planned = now } = schedule.get(bundle) ?? {};
    const soonest = judgedAt + Math.floor(hub.members.size * WAIT_MS_PER_SITE);
    const dueAt = changed.has(bundle) ? Math.min(planned, soonest) : planned;
    const isDue = dueAt <= now || now < judgedAt;
    const judged = isDue ? nextEntries(before, factsOfBundle(bundle, hub, now)) : before;
    const next = judged.length === 0 ? Number.POSITIVE_INFINITY : now + JUDGE_EVERY_MS;
    schedule.set(bundle, isDue ? { judgedAt: now, dueAt: next } : { judgedAt, dueAt });
    const { entries: after, runs: paused } = pauseRuns(judged, runsByBundle.get(bundle) ?? []);
    for (const run of paused) runs.set(run.id, run);
    if (after.every((entry, index) => equalJson(entry, before[index])) && after.length === before.length) continue;
    entries.set(bundle, after);
    news.push(...after.flatMap((entry) => newsOf(bundle, entry, before, hub.members, now)));
  }
  return { entries, runs, news, schedule };
}

/** Returns the bundles in which a site has crashed or has changed its version. */
function changedBundles(changed: SinceLastTime["changed"], fleet: Fleet): Set<string> {
  const bundles = new Set<string>();
  for (const [id, before] of changed) {
    const [old, report] = [before?.site.report, fleet.get(id)?.site.report];
    for (const item of old === report ? [] : (report?.body.items ?? [])) {
      if (item.crashes === undefined || bundles.has(item.bundle)) continue;
      const last = old?.body.items.find(({ bundle }) => bundle === item.bundle);
      const isSame = last !== undefined && haveSameTotals(last.crashes, item.crashes) && last.state === item.state;
      if (!isSame || !isSameVersion(last, item)) bundles.add(item.bundle);
    }
  }
  return bundles;
}

function newsOf(bundle: string, entry: CrashEntry, stored: readonly CrashEntry[], fleet: Fleet, now: number): string[] {
  const before = stored.find(({ version }) => version === entry.version);
  const wasListed = before !== undefined && isListed(before);
  if (!isListed(entry)) {
    const why = entry.state === "ended" ? "has had a quiet day" : "is no longer reported by any site";
    return wasListed ? [`${bundle} ${entry.name} ${why}, so its crashes are no longer listed`] : [];
  }
  if (wasListed && verdictOf(before) === verdictOf(entry)) return [];
  const counts = crashCounts(entry, sitesOfEntry(bundle, entry, fleet.values(), now), now);
  const facts = { bundle, version: entry.name, verdict: verdictOf(entry), replaces: entry.passedFrom?.name, ...counts };
  return [`${crashTitle(facts)}. ${crashSentences(facts)}`];
}
