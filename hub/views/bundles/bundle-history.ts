import { setImmediate } from "node:timers/promises";
import type { BundleDetails } from "../../../shared/api/bundle.ts";
import { formatTimestamp, shortenDigest } from "../../../shared/documents/schema-types.ts";
import type { EventKind } from "../../../shared/messages/event.ts";
import type { FleetMember } from "../../fleet/site.ts";
import { itemOf } from "../../rollout/facts/evidence.ts";
import type { AnyRun } from "../../rollout/model/archived-run.ts";
import { keepsVersions } from "../../rollout/model/purpose.ts";
import type { HubPort } from "../snapshot.ts";

/** A chart cannot show more points in time than this. */
const MAX_TIMES = 200;
const EVENTS_PER_READ = 1000;
/** This bounds the memory of a hub that runs for years. */
const MAX_CHANGES_PER_SITE = 32;
/** After each of these events, the site runs the version that the event names. */
const CHANGING: ReadonlySet<EventKind> = new Set(["applying", "committed", "reverted"]);

/**
 * Records that a site began to run a version. `at` is on the site's clock, but is never later than
 * `storedAt`.
 */
export interface VersionChange {
  digest: string;
  at: number;
  storedAt: number;
}

/** Holds the changes of one bundle for each site, oldest first. */
export type VersionChanges = ReadonlyMap<string, readonly VersionChange[]>;

/**
 * Remembers when each site changed its versions. The first request reads all stored events, and
 * later requests read only the new ones.
 */
export class VersionLog {
  readonly #hub: Pick<HubPort, "events">;
  readonly #bundles = new Map<string, Map<string, VersionChange[]>>();
  #newestRow = 0;
  #reading: Promise<void> = Promise.resolve();

  constructor(hub: Pick<HubPort, "events">) {
    this.#hub = hub;
  }

  async changesOf(bundle: string): Promise<VersionChanges> {
    const read = () => this.#readNewEvents();
    await (this.#reading = this.#reading.then(read, read));
    return this.#bundles.get(bundle) ?? new Map();
  }

  async #readNewEvents(): Promise<void> {
    const newestFirst: [bundle: string, site: string, VersionChange][] = [];
    let newestRow = this.#newestRow;
    for (let before = Number.MAX_SAFE_INTEGER; before > this.#newestRow; await setImmediate()) {
      const rows = await this.#hub.events({ before, limit: EVENTS_PER_READ });
      for (const { row, site, at: storedAt, event } of rows) {
        const { kind, bundle, digest } = event;
        newestRow = Math.max(newestRow, row);
        if (row <= this.#newestRow || !CHANGING.has(kind) || bundle === undefined || digest === undefined) continue;
        newestFirst.push([bundle, site, { digest, at: Math.min(Date.parse(event.at), storedAt), storedAt }]);
      }
      before = rows.length < EVENTS_PER_READ ? 0 : (rows.at(-1)?.row ?? 0);
    }
    for (const [bundle, site, change] of newestFirst.toReversed()) this.#add(bundle, site, change);
    this.#newestRow = newestRow;
  }

  #add(bundle: string, site: string, change: VersionChange): void {
    const sites = this.#bundles.get(bundle) ?? new Map<string, VersionChange[]>();
    const changes = sites.get(site) ?? [];
    if (changes.at(-1)?.digest === change.digest) return;
    this.#bundles.set(bundle, sites.set(site, [...changes.slice(1 - MAX_CHANGES_PER_SITE), change]));
  }
}

/** Counts the sites that ran each version of a bundle over time. `runs` must be oldest first. */
export function bundleHistory(
  runs: readonly AnyRun[],
  members: readonly FleetMember[],
  changes: VersionChanges,
): BundleDetails["history"] {
  const byDigest = Map.groupBy(
    runs.filter((run) => !keepsVersions(run)),
    ({ target }) => shortenDigest(target.digest),
  );
  const versions = [...byDigest].map(([digest, ofVersion]) => ({
    version: ofVersion[0]?.target.version ?? "",
    digest,
    sites: [] as number[],
    ...(ofVersion.slice(-1).some(hasFailed) && { hasFailed: true as const }),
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

/** A run can fail, be resumed and complete, and be reverted after that. */
function hasFailed({ phase, milestones = {} }: AnyRun): boolean {
  const { failed = -1, reverted = -1, completed = -1 } = milestones;
  return phase.kind !== "rolling" && Math.max(failed, reverted) > completed;
}
