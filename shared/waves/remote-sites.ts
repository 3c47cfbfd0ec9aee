/** This file says what it means for a plan that owners or visitors decide at some of its sites. */

import type { FleetExport } from "../contract/api/fleet-export.ts";
import { isEmergency, type Rollout } from "../contract/documents/rollout.ts";
import { listFirst } from "../list-first.ts";
import { quorumSize } from "./percent.ts";
import type { Plan } from "./plan.ts";
import { openingsOf } from "./start-times.ts";

type PlannedSite = Pick<FleetExport["sites"][number], "id" | "labels" | "owner" | "isVisited">;

const YEAR_MS = 366 * 86_400_000;

export function remoteSiteNotes(
  spec: Pick<Rollout, "quorum" | "windows" | "version" | "lane" | "laneVersion">,
  { waves }: Pick<Plan, "waves">,
  fleet: readonly PlannedSite[],
  now: number,
): { lines: string[]; warnings: string[] } {
  const byId = new Map(fleet.map((site) => [site.id, site]));
  const sitesOf = (ids: readonly string[]) => ids.flatMap((id) => byId.get(id) ?? []);
  const planned = sitesOf(waves.flatMap(({ sites }) => sites));
  const owned = planned.filter(({ owner, isVisited }) => owner !== undefined && !isVisited);
  const named = (text: string, sites: readonly PlannedSite[]) => {
    const ids = sites.map(({ id }) => id);
    return ids.length === 0 ? [] : [`${text}: ${listFirst(ids, 12)}`];
  };
  const ofWaves = waves.flatMap(({ name, sites }, index) => {
    const connected = sitesOf(sites).filter(({ isVisited }) => !isVisited);
    if (connected.length === 0 && sites.length > 0)
      return index === waves.length - 1
        ? []
        : [`wave ${name} has only sites that are updated by USB drive, so you must promote it`];
    const free = connected.filter(({ owner }) => owner === undefined).length;
    const isShort = free < connected.length && free < quorumSize(spec.quorum, connected.length);
    return isShort ? [`wave ${name} reaches its quorum only if the owners of its sites let the version start`] : [];
  });
  const ofRollout = openingsOf(isEmergency(spec) ? [] : spec.windows, []);
  const neverMeets = ({ owner, labels }: PlannedSite): boolean => {
    const ofOwner = openingsOf(owner?.windows, []);
    for (let at = now; at < now + YEAR_MS;) {
      const later = Math.max(ofRollout(labels, at).from, ofOwner(labels, at).from);
      if (later === at) return false;
      at = later;
    }
    return owner?.windows !== undefined;
  };
  const visited = planned.filter(({ isVisited }) => isVisited);
  return {
    lines: [
      ...named("the owner decides when it starts at", owned),
      ...named("updated by USB drive, and in no quorum", visited),
    ],
    warnings: [
      ...ofWaves,
      ...named("the owner's windows never meet those of the rollout at", owned.filter(neverMeets)),
    ],
  };
}
