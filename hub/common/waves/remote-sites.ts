/** This file says what it means for a plan that owners or visitors decide at some of its sites. */
import { type Cron, lastOccurrence, nextOccurrence, parseCron } from "../../../shared/cron.ts";
import type { Rollout } from "../../../shared/documents/rollout.ts";
import { durationMs } from "../../../shared/documents/schema-types.ts";
import { listFirst } from "../../../shared/list-first.ts";
import type { FleetExport } from "../contract/fleet-export.ts";
import { minCount } from "./percent.ts";
import type { Plan } from "./plan.ts";
import { timeZoneOf } from "./time-zone.ts";

type PlannedSite = Pick<FleetExport["sites"][number], "id" | "labels" | "owner" | "isVisited">;
type Window = NonNullable<Rollout["windows"]>[number];

const YEAR_MS = 366 * 86_400_000;

export function remoteSiteNotes(
  spec: Pick<Rollout, "quorum" | "windows" | "lane">,
  { waves }: Pick<Plan, "waves">,
  fleet: readonly PlannedSite[],
  now: number,
): { lines: string[]; warnings: string[] } {
  const byId = new Map(fleet.map((site) => [site.id, site]));
  const sitesOf = (ids: readonly string[]) => ids.flatMap((id) => byId.get(id) ?? []);
  const planned = sitesOf(waves.flatMap(({ sites }) => sites));
  const owned = planned.filter(({ owner, isVisited }) => owner !== undefined && !isVisited);
  const named = (sites: readonly PlannedSite[], text: (names: string) => string) =>
    sites.length === 0
      ? []
      : [
          text(
            listFirst(
              sites.map(({ id }) => id),
              12,
            ),
          ),
        ];
  const ofWaves = waves.flatMap(({ name, sites }) => {
    const connected = sitesOf(sites).filter(({ isVisited }) => !isVisited);
    if (connected.length === 0 && sites.length > 0)
      return [`wave ${name} has only sites that are updated by USB drive, so the run will pause there`];
    const free = connected.filter(({ owner }) => owner === undefined).length;
    const isShort = free < connected.length && free < Math.max(1, minCount(spec.quorum, connected.length));
    return isShort ? [`wave ${name} reaches its quorum only if the owners of its sites let the version start`] : [];
  });
  const rolloutWindows = spec.lane === "emergency" ? [] : (spec.windows ?? []);
  const neverMeets = ({ owner, labels }: PlannedSite): boolean => {
    const local = rolloutWindows.map((window) => ({
      ...window,
      zone: window.zone === "site" ? (timeZoneOf(labels) ?? "UTC") : window.zone,
    }));
    return local.length > 0 && owner?.windows?.every((own) => local.every((other) => !meet(own, other, now))) === true;
  };
  return {
    lines: [
      ...named(owned, (names) => `the owner decides when it starts at: ${names}`),
      ...named(
        planned.filter(({ isVisited }) => isVisited),
        (names) => `updated by USB drive, and in no quorum: ${names}`,
      ),
    ],
    warnings: [
      ...ofWaves,
      ...named(owned.filter(neverMeets), (names) => `the owner's windows never meet those of the rollout at: ${names}`),
    ],
  };
}

/** Returns true if both windows are open at some moment of the next year. */
function meet(a: Window, b: Window, now: number): boolean {
  const [first, second] = [openings(a), openings(b)];
  for (let at = now; at < now + YEAR_MS; ) {
    const later = Math.max(first(at), second(at));
    if (later === at) return true;
    at = later;
  }
  return false;
}

/** The returned function says when the window is open next, which may be at once or never. */
function openings({ cron: line, zone, for: length }: Window): (at: number) => number {
  const [cron, lengthMs] = [parseCron(line) as Cron, durationMs(length)];
  return (at) => {
    const opened = lastOccurrence(cron, zone, at, lengthMs);
    return opened !== null && at - opened < lengthMs
      ? at
      : (nextOccurrence(cron, zone, at) ?? Number.POSITIVE_INFINITY);
  };
}
