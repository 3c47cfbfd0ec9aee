import type { BundleDetails } from "../../../shared/contract/api/bundle.ts";
import { formatTimestamp, shortenDigest } from "../../../shared/contract/documents/schema-types.ts";
import type { FleetMember } from "../../fleet/site.ts";
import { itemOf } from "../../rollout/facts/evidence.ts";
import type { AnyRun } from "../../rollout/model/archived-run.ts";
import { keepsVersions } from "../../rollout/model/purpose.ts";
import { type Fate, hasVersionFailed } from "./version-accounts.ts";
import type { VersionChange, VersionChanges } from "./version-log.ts";

/** A chart cannot show more points in time than this. */
const MAX_TIMES = 200;
const STOPS = ["reverted", "aborted"] as const;

/** Counts the sites that ran each version of a bundle over time. `runs` must be oldest first. */
export function bundleHistory(
  runs: readonly AnyRun[],
  members: readonly FleetMember[],
  changes: VersionChanges,
  fatesOf: (digest: string) => readonly Fate[],
): BundleDetails["history"] {
  const byDigest = Map.groupBy(
    runs.filter((run) => !keepsVersions(run)),
    ({ target }) => shortenDigest(target.digest),
  );
  const versions = [...byDigest].map(([digest, ofVersion]) => ({
    version: ofVersion[0]?.target.version ?? "",
    digest,
    sites: [] as number[],
    ...(hasVersionFailed(fatesOf(digest)) && { hasFailed: true as const }),
    stopped: STOPS.find((stop) => fatesOf(digest).some(({ state }) => state === stop)),
    ...(ofVersion[0]?.target.removes && { removes: true as const }),
  }));
  const [first] = runs;
  const steps = members.flatMap((member) =>
    first === undefined ? [] : stepsOf(member, first.target.bundle, changes.get(member.id) ?? [], first.startedAt),
  );
  const moments = [...Map.groupBy(steps, ({ at }) => Math.floor(at / 1000))].toSorted(([a], [b]) => a - b);
  const every = Math.ceil(moments.length / MAX_TIMES);
  const times: string[] = [];
  const counts = new Map<string | undefined, number>();
  for (const [index, [second, ofSecond]] of moments.entries()) {
    for (const { from, to } of ofSecond) {
      counts.set(from, (counts.get(from) ?? 0) - 1);
      counts.set(to, (counts.get(to) ?? 0) + 1);
    }
    // A version that ran only briefly must not vanish between two of the points that are kept.
    const isNewVersion = versions.some(
      ({ digest, sites }) => (sites.at(-1) ?? 0) === 0 && (counts.get(digest) ?? 0) > 0,
    );
    if ((moments.length - 1 - index) % every !== 0 && !isNewVersion) continue;
    times.push(formatTimestamp(second * 1000));
    for (const { digest, sites } of versions) sites.push(counts.get(digest) ?? 0);
  }
  return { times, versions };
}

/** Returns a site's moves between versions, taken from its events and its last report. */
function stepsOf({ site, retired }: FleetMember, bundle: string, changes: readonly VersionChange[], earliest: number) {
  const item = itemOf(site, bundle);
  if (item === undefined || site.report === null || retired === true) return [];
  const storedAt = site.report.at;
  const reported = { digest: item.digest, at: Math.min(Date.parse(item.since), storedAt), storedAt };
  // Events can be lost or have expired, and they can also arrive before the report.
  const last = changes.at(-1);
  const all =
    last === undefined || (last.digest !== item.digest && last.storedAt <= storedAt) ? [...changes, reported] : changes;
  let time = earliest;
  return all.map((change, index) => {
    // A time before the first run, or before the site's previous change, comes from a wrong clock.
    time = change.at + 1000 > time ? Math.max(time, change.at) : Math.max(time, change.storedAt);
    return { at: time, from: all[index - 1]?.digest, to: change.digest };
  });
}
