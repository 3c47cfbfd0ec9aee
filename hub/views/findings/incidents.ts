/**
 * An incident is one cause that begins at many sites within minutes. Incidents are not stored,
 * because each reader gets them from the faults of the sites that they may see.
 */

import type { FleetView, SiteView } from "../../../shared/contract/api/fleet.ts";
import { formatTimestamp } from "../../../shared/contract/documents/schema-types.ts";
import { countLabels, labelsOf, MIN_SITES } from "../../../shared/findings/status/silence.ts";
import type { FleetMember } from "../../fleet/site.ts";
import type { EndedFault, Fault } from "../../fleet/trouble-times.ts";
import type { Snapshot } from "../snapshot.ts";
import { causeKey } from "./faults.ts";

/** The hub needs several minutes to notice all dead links of one outage. */
export const TOGETHER_MS = 10 * 60_000;
const SHARE = 10;
/** After this time, the sites that have not recovered are only old trouble. */
export const INCIDENT_MS = 7 * 86_400_000;

export interface Incident extends Pick<Fault, "cause" | "bundle" | "since" | "until"> {
  /** There is one fault for each site. */
  faults: readonly Fault[];
  label?: string | undefined;
}

/** Returns the sites that should be connected, by id. */
export function expectedSites(members: readonly FleetMember[]): Map<string, FleetMember> {
  const expected = members.filter(({ retired, site }) => !retired && site.heardAt > 0 && !site.report?.imported);
  return new Map(expected.map((member) => [member.id, member]));
}

function ofWholeFleet(faults: readonly Fault[], sites: ReadonlyMap<string, FleetMember>): Incident[] {
  const counted = faults.filter(({ site, isUsual }) => !isUsual && sites.has(site));
  return bursts(counted, Math.max(MIN_SITES, sites.size / SHARE)).map(incidentOf);
}

/** Silence is also an incident if it begins at half of the sites with one label. */
export function incidentsOf(faults: readonly Fault[], sites: ReadonlyMap<string, FleetMember>): Incident[] {
  // The labels of a large fleet take long to count.
  if (faults.length < MIN_SITES) return [];
  const incidents = ofWholeFleet(faults, sites);
  const taken = new Set(incidents.flatMap((incident) => incident.faults));
  const totals = [...countLabels([...sites.values()])].toSorted(([, a], [, b]) => b - a);
  const small = totals.filter(([, total]) => total >= MIN_SITES && total / 2 < sites.size / SHARE);
  const byLabel = new Map(small.map(([label]): [string, Fault[]] => [label, []]));
  const silences = faults.filter(({ cause, isUsual }) => cause === "offline" && !isUsual);
  for (const [site, own] of Map.groupBy(silences, (fault) => fault.site))
    for (const label of labelsOf(sites.get(site) ?? { labels: {} })) byLabel.get(label)?.push(...own);
  for (const [label, total] of small) {
    const free = byLabel.get(label)?.filter((fault) => !taken.has(fault)) ?? [];
    for (const burst of bursts(free, Math.max(MIN_SITES, total / 2))) {
      incidents.push(incidentOf(burst));
      for (const fault of burst) taken.add(fault);
    }
  }
  return incidents.map((incident) => {
    const { length } = incident.faults;
    const counts = countLabels(incident.faults.flatMap(({ site }) => sites.get(site) ?? []));
    const fits = ([label, total]: [string, number]): boolean =>
      total <= sites.size - sites.size / SHARE &&
      (counts.get(label) ?? 0) >= Math.max(total / 2, length - length / SHARE);
    return { ...incident, label: totals.findLast(fits)?.[0] };
  });
}

/** Finds the groups of at least `minSites` faults with one cause that began together. */
function bursts(faults: readonly Fault[], minSites: number): Fault[][] {
  const found: Fault[][] = [];
  for (const same of Map.groupBy(faults, causeKey).values()) {
    const sorted = same.toSorted((a, b) => a.since - b.since);
    let end = 0;
    const sizes = sorted.map(({ since }, index) => {
      while ((sorted[end]?.since ?? Number.POSITIVE_INFINITY) <= since + TOGETHER_MS) end += 1;
      return end - index;
    });
    const sizeAt = (index: number): number => sizes[index] ?? 0;
    for (let first = 0; first < sorted.length; first += 1) {
      if (sizeAt(first) < minSites) continue;
      // A site that failed by chance a little earlier must not cut off the last sites of the burst.
      let best = first;
      for (let other = first; other < first + sizeAt(first); other += 1) if (sizeAt(other) > sizeAt(best)) best = other;
      const bySite = new Map(sorted.slice(best, best + sizeAt(best)).map((fault) => [fault.site, fault]));
      if (bySite.size >= minSites) found.push([...bySite.values()]);
      first = best + sizeAt(best) - 1;
    }
  }
  return found;
}

/** The first and the last tenth of the sites decide neither the start nor the end. */
function incidentOf(faults: readonly Fault[]): Incident {
  const tenth = Math.floor(faults.length / SHARE);
  const { cause, bundle, since } = faults[tenth] as Fault;
  const ends = Float64Array.from(faults, ({ until }) => until ?? Number.POSITIVE_INFINITY).toSorted();
  const end = ends.at(-1 - tenth) as number;
  return { cause, bundle, since, until: Number.isFinite(end) ? end : null, faults };
}

/** The faults are up to a minute old, so the findings say which sites still have the trouble. */
export function openIncidents(
  { trouble, members, now }: Snapshot,
  sites: readonly Pick<SiteView, "id" | "findings">[],
): NonNullable<FleetView["incidents"]> {
  const recent = trouble?.faults?.filter(({ since, isUsual }) => !isUsual && now - since < INCIDENT_MS) ?? [];
  const open =
    recent.length < MIN_SITES ? [] : ofWholeFleet(recent, expectedSites(members)).filter(({ until }) => until === null);
  const findings = new Map(open.length === 0 ? [] : sites.map((site) => [site.id, site.findings]));
  return open.flatMap(({ cause, bundle, since, faults }) => {
    const left = faults.filter(
      ({ site, until }) =>
        until === null &&
        findings.get(site)?.some((each) => each.cause === cause && each.bundle === bundle && !each.known),
    );
    if (left.length <= faults.length / SHARE) return [];
    const ids = left.map(({ site }) => site).toSorted();
    return { cause, ...(bundle && { bundle }), since: formatTimestamp(since), total: faults.length, sites: ids };
  });
}

/** Returns the ended faults that may belong to one incident with a fault that still lasts. */
export function companionsOf(current: readonly Fault[], ended: readonly EndedFault[], now: number): EndedFault[] {
  const slotOf = (fault: Fault, offset = 0): string =>
    `${causeKey(fault)} ${Math.floor(fault.since / TOGETHER_MS) + offset}`;
  const counts = ({ since, isUsual }: Fault): boolean => !isUsual && now - since < INCIDENT_MS;
  const slots = new Set(current.filter(counts).flatMap((fault) => [-1, 0, 1].map((offset) => slotOf(fault, offset))));
  return ended.filter((fault) => counts(fault) && slots.has(slotOf(fault)));
}

/**
 * An incident that is open at `since` may have sites that recovered before. Given the faults that
 * last beyond that time, this returns from when on ended faults are needed to find these sites.
 */
export function incidentsBeganAt(faults: readonly Fault[], since: number, sites: number): number {
  const earlier = faults.filter((fault) => !fault.isUsual && fault.since < since && since - fault.since < INCIDENT_MS);
  const starts = bursts(earlier, sites / SHARE ** 2).map(([first]) => (first?.since ?? since) - TOGETHER_MS);
  return Math.min(since, ...starts);
}
