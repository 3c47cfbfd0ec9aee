/** One site that is away for a moment is normal. This file finds the silence that is not. */

import type { FindingView } from "../../contract/api/finding.ts";
import type { SiteView } from "../../contract/api/fleet.ts";
import type { StatusEntry } from "../../contract/api/status.ts";
import { listFirst } from "../../list-first.ts";
import { formatCount } from "../../texts/labels.ts";
import { isOrAre } from "../../texts/site-health.ts";
import { cardOf, sitesInTitle } from "../cards.ts";
import type { Silence } from "../site-causes.ts";
import { type Entry, type EntryContext, entryOf, siteEntry } from "./entry.ts";

const OUTAGE = "outage";
const USUAL_SILENCE = "offline-as-usual";
const LATE_RETURN = "late-return";
export const LAST_SEEN_UNHEALTHY = "last-seen-unhealthy";
/** In the web UI, the keys of these entries are also the words that find their sites. */
export const SEARCHED_KEYS: ReadonlySet<string> = new Set([USUAL_SILENCE, LATE_RETURN, LAST_SEEN_UNHEALTHY]);
/** After a restart of the hub or of a proxy, the sites are back within this time. */
export const OUTAGE_AFTER_MS = 5 * 60_000;
export const MIN_SITES = 3;
const MAX_NAMES = 3;
/** The hub does not expect a message from these sites. */
const NOT_EXPECTED: ReadonlySet<string> = new Set(["retired", "visited", "never-connected"]);

type Site = Pick<SiteView, "labels" | "findings">;

interface SilentSite extends Silence, Pick<Site, "labels"> {
  finding: FindingView;
  isLong: boolean;
}

export function isExpected({ findings = [] }: Site): boolean {
  return !findings.some(({ cause, known }) => NOT_EXPECTED.has(cause) || (cause === "offline" && known));
}

export function isUsuallySilent({ findings = [] }: Pick<Site, "findings">): boolean {
  return findings.some(({ cause, facts }) => cause === "offline" && facts?.["isUsual"] === true);
}

/** Returns those of `SEARCHED_KEYS` that apply to a finding. */
export function silenceWords({ facts }: FindingView): string[] {
  const { usualEnd, isUsual, unhealthy }: Silence = facts ?? {};
  return [...(usualEnd ? [isUsual ? USUAL_SILENCE : LATE_RETURN] : []), ...(unhealthy ? [LAST_SEEN_UNHEALTHY] : [])];
}

/** Such an entry stays news, however old it is. */
export function isIncident({ key, incident }: StatusEntry): boolean {
  return key === OUTAGE || incident !== undefined;
}

export function silenceEntries(sites: readonly Site[], context: EntryContext): Entry[] {
  const expected = sites.filter(isExpected);
  const silent = expected.flatMap(({ labels, findings = [] }): SilentSite[] => {
    const finding = findings.find(({ cause }) => cause === "offline");
    if (finding === undefined) return [];
    const facts: Silence = finding.facts ?? {};
    // A week is long even if the hub was down for most of it, or is too old to count the silence.
    const isLong = facts.isOverdue ?? findings.some(({ cause }) => cause === "long-offline");
    return [{ ...facts, labels, finding, isLong }];
  });
  const lasting = silent.filter(
    ({ finding, countedFrom = finding.since ?? "", usualEnd, isLong }) =>
      usualEnd === undefined && (isLong || context.now - Date.parse(countedFrom) >= OUTAGE_AFTER_MS),
  );
  const ofLabels = outageOf(lasting, expected);
  const incidents = unexplainedIncidents(lasting, ofLabels, context);
  const inIncidents = new Set(incidents.flatMap((incident) => incident.silent));
  const outage =
    incidents.length === 0
      ? ofLabels
      : outageOf(
          lasting.filter((site) => !inIncidents.has(site)),
          expected,
        );
  const others = outage.others.filter(({ isLong }) => isLong).map(({ finding }) => finding);
  return [
    ...incidents.map((incident) => incidentEntry(incident, context)),
    ...(outage.sites.length === 0 ? [] : [outageEntry(outage, expected, context)]),
    ...(others.length === 0 ? [] : [siteEntry(others, context, () => ({ severity: "warning" }))]),
    ...lateReturns(silent, expected, context),
    ...lastSeenUnhealthy(silent, context),
    ...usualSilences(silent, context),
  ];
}

interface Incident {
  since: string;
  total: number;
  silent: readonly SilentSite[];
}

/** If a few labels describe nine tenths of an incident's sites, their entry says more. */
function unexplainedIncidents(lasting: readonly SilentSite[], ofLabels: Outage, { fleet }: EntryContext): Incident[] {
  const unexplained = new Set(ofLabels.others);
  return (fleet.incidents ?? []).flatMap(({ cause, since, total, sites }) => {
    const ids = new Set(cause === "offline" ? sites : []);
    const silent = lasting.filter(({ finding }) => ids.has(finding.site ?? ""));
    const rest = ofLabels.labels.length <= MAX_NAMES ? silent.filter((site) => unexplained.has(site)) : silent;
    return 10 * rest.length > silent.length ? { since, total, silent } : [];
  });
}

function incidentEntry({ since, total, silent }: Incident, { fleet }: EntryContext): Entry {
  const findings = silent.map(({ finding }) => finding);
  const together = `${formatCount(total, "site")} went offline together`;
  const { length } = silent;
  return {
    ...entryOf(cardOf(findings, { explains: [], fleet, now: null }), { fleet }),
    key: `incident ${since}`,
    severity: 2 * silent.filter(({ isLong }) => isLong).length > length ? "error" : "warning",
    title:
      length === total ? together : `${together}, of which ${length.toLocaleString("en")} ${isOrAre(length)} not back`,
    began: { first: since, last: since },
    next: "Offline sites keep running what they have. Look for what they share, such as a carrier or a proxy.",
    incident: { since, total },
  };
}

interface Outage {
  sites: readonly SilentSite[];
  /** This list is empty if the whole fleet is silent. */
  labels: readonly string[];
  others: readonly SilentSite[];
}

/** A region that is cut off may also be half of each ring, so the label that fits best wins. */
function outageOf(silent: readonly SilentSite[], expected: readonly Site[]): Outage {
  if (silent.length === expected.length) return { sites: silent, labels: [], others: [] };
  const totals = countLabels(silent.length < MIN_SITES ? [] : expected);
  const candidates = [...countLabels(silent)]
    .map(([label, count]) => ({ label, count, total: totals.get(label) ?? 0 }))
    .filter(({ count, total }) => isMost(count, total))
    .toSorted((a, b) => b.count ** 2 / b.total - a.count ** 2 / a.total);
  const byLabel = Map.groupBy(
    silent.flatMap((site) => labelsOf(site).map((label) => ({ label, site }))),
    ({ label }) => label,
  );
  const taken = new Set<SilentSite>();
  const labels: string[] = [];
  for (const { label, total } of candidates) {
    const free = byLabel.get(label)?.filter(({ site }) => !taken.has(site)) ?? [];
    if (!isMost(free.length, total)) continue;
    labels.push(label);
    for (const { site } of free) taken.add(site);
  }
  return { sites: [...taken], labels, others: silent.filter((site) => !taken.has(site)) };
}

function isMost(silent: number, total: number): boolean {
  return silent >= MIN_SITES && 2 * silent >= total;
}

/** Sites share a latitude or a longitude only by chance. */
const isShared = (key: string): boolean => key !== "lat" && key !== "lon";

export function labelsOf({ labels }: Pick<Site, "labels">): string[] {
  return Object.entries(labels).flatMap(([key, value]) => (isShared(key) ? `${key}=${value}` : []));
}

/** Each status counts the labels of all sites, so this builds the text of a label only once. */
export function countLabels(sites: readonly Pick<Site, "labels">[]): Map<string, number> {
  const byKey = new Map<string, Map<string | undefined, number>>();
  for (const { labels } of sites) {
    for (const key of Object.keys(labels).filter(isShared)) {
      const counts = byKey.get(key) ?? new Map<string | undefined, number>();
      byKey.set(key, counts.set(labels[key], (counts.get(labels[key]) ?? 0) + 1));
    }
  }
  return new Map(
    [...byKey].flatMap(([key, counts]) => Array.from(counts, ([value, count]) => [`${key}=${value}`, count] as const)),
  );
}

/** Some fleets switch off at night, so an outage is a fault only after the limit for alerts. */
function outageEntry({ sites, labels }: Outage, expected: readonly Site[], context: EntryContext): Entry {
  const isFault =
    outageOf(
      sites.filter(({ isLong }) => isLong),
      expected,
    ).sites.length > 0;
  return siteEntry(
    sites.map(({ finding }) => finding),
    context,
    ({ sites: ids }) => ({
      key: OUTAGE,
      severity: isFault ? "error" : "warning",
      title:
        labels.length === 0
          ? "The whole fleet is offline"
          : `${sitesInTitle(ids, context)} with ${listFirst(labels, MAX_NAMES, labels.length, " or ")} ${isOrAre(ids.length)} offline`,
      label: labels.length === 1 ? labels[0] : undefined,
      next: "Offline sites keep running what they have. Check their power, and their network path to the hub.",
    }),
  );
}

/** A holiday looks like an outage that began at night, so all late sites share one warning. */
function lateReturns(silent: readonly SilentSite[], expected: readonly Site[], context: EntryContext): Entry[] {
  const late = silent.filter(({ usualEnd, isUsual }) => usualEnd !== undefined && !isUsual);
  const areMany = late.length >= Math.max(MIN_SITES, expected.length / 10) || outageOf(late, expected).sites.length > 0;
  const findings = late.flatMap(({ finding, usualEnd: since, isLong }) =>
    areMany || isLong ? { ...finding, since } : [],
  );
  if (findings.length === 0) return [];
  return [
    siteEntry(findings, context, ({ sites }) => ({
      key: LATE_RETURN,
      severity: "warning",
      title: `${sitesInTitle(sites, context)} did not come back at the usual time`,
      next: "Check the power and the network there. If it is a holiday, mark the trouble as known.",
    })),
  ];
}

function usualSilences(silent: readonly SilentSite[], { fleet }: EntryContext): Entry[] {
  const findings = silent.filter(({ isUsual }) => isUsual).map(({ finding }) => finding);
  if (findings.length === 0) return [];
  const entry = entryOf(cardOf(findings, { explains: [], fleet, now: null }), { fleet });
  return [{ ...entry, key: USUAL_SILENCE, severity: "notice", title: `${entry.title}, as usual at this time` }];
}

/** A site does not get better by falling silent, so its trouble keeps its severity and its age. */
function lastSeenUnhealthy(silent: readonly SilentSite[], context: EntryContext): Entry[] {
  const findings = silent.flatMap(({ finding, unhealthy, unhealthySince: since }) =>
    unhealthy === undefined
      ? []
      : {
          ...finding,
          since,
          words: `${listFirst(unhealthy, MAX_NAMES)} ${unhealthy.length === 1 ? "was" : "were"} not healthy`,
        },
  );
  if (findings.length === 0) return [];
  return [
    siteEntry(findings, context, ({ sites: { length } }) => ({
      key: LAST_SEEN_UNHEALTHY,
      severity: "error",
      title: `${formatCount(length, "offline site")} ${length === 1 ? "was" : "were"} last seen unhealthy`,
    })),
  ];
}
