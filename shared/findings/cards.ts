/** This file groups findings, orders the groups, and writes their texts. */

import type { FindingView } from "../contract/api/finding.ts";
import type { FleetView } from "../contract/api/fleet.ts";
import { listFirst } from "../list-first.ts";
import { formatCount } from "../texts/labels.ts";
import { type ReaderNow, withLocalTimes } from "../texts/time-text.ts";
import { type Found, type Overview, SEVERITIES, type Severity, type SiteGroup, type Step } from "./cause.ts";
import { detailOf, fleetRowOf, groupKey, rowOf, siteRowOf } from "./causes.ts";

/** A card describes one group of findings. It is an entry of the status, and a box on the page. */
export interface Card extends Pick<FindingView, "cause" | "bundle" | "rollout" | "run" | "since"> {
  key: string;
  severity: Severity;
  findings: readonly FindingView[];
  title: string;
  shortTitle?: string | undefined;
  /** Continues the title after a comma. */
  because?: string | undefined;
  /** Lists the sites of this group, without those of the groups that it explains. */
  sites: string[];
  lines: string[];
  /** Is true if each line begins with its sites, so that nothing else has to name them. */
  linesNameSites?: boolean;
  /** Holds the groups that this one explains. Their next steps are those of this card. */
  explains: Card[];
  /** Says what a person can do, with the commands between backticks. */
  next?: string | undefined;
  steps: Step[];
}

/** A card has at most this many lines, because each site can have words of its own. */
const MAX_LINES = 3;
export const MAX_NAMES = 4;

export function allFindings({ findings, sites }: Pick<FleetView, "findings" | "sites">): FindingView[] {
  return [...findings, ...sites.flatMap((site) => site.findings)];
}

/** Returns the worst card first. What is normal is listed only under a card that explains it. */
export function cardsOf(
  findings: readonly FindingView[],
  fleet: Overview,
  now: ReaderNow,
  wording: TitleWording = {},
): Card[] {
  const keys = new Set(findings.filter(({ site }) => site === undefined).map(groupKey));
  const byParent = Map.groupBy(findings, ({ explainedBy = "" }) => (keys.has(explainedBy) ? explainedBy : null));
  const cardsUnder = (group: readonly FindingView[] = []): Card[] =>
    [...Map.groupBy(group, groupKey)]
      .map(([key, same]) => cardOf(same, { explains: cardsUnder(byParent.get(key)), ...wording, fleet, now }))
      .toSorted(byUrgency);
  return cardsUnder(byParent.get(null)?.filter((finding) => rowOf(finding).severity !== "normal"));
}

function byUrgency(a: Card, b: Card): number {
  return SEVERITIES.indexOf(a.severity) - SEVERITIES.indexOf(b.severity) || sitesUnder(b).length - sitesUnder(a).length;
}

function sitesUnder({ sites, explains }: Card): string[] {
  return [...new Set([...sites, ...explains.flatMap(sitesUnder)])];
}

export interface TitleWording {
  /** An alert may be read on a pager, so its title names a single site instead of counting it. */
  namesSingleSite?: true;
}

/** For example: `4 sites`, `1 site`, or the id of that site. */
export function sitesInTitle(sites: readonly string[], { namesSingleSite }: TitleWording): string {
  return namesSingleSite && sites.length === 1 ? sites.join() : formatCount(sites.length, "site");
}

interface CardContext extends TitleWording {
  explains: Card[];
  fleet: Overview;
  now: ReaderNow;
}

/** The findings must have the same key, and there must be at least one. */
export function cardOf(findings: readonly FindingView[], context: CardContext): Card {
  const first = findings[0] as FindingView;
  const { cause, bundle, rollout, run } = first;
  const sites = [...new Set(findings.flatMap(({ site }) => site ?? []))];
  const [since] = findings.flatMap((finding) => finding.since ?? []).toSorted();
  // A card is as urgent as what it explains, so that an outage never hides under a warning.
  const severity = SEVERITIES.find((each) => [rowOf(first), ...context.explains].some((of) => of.severity === each));
  const group = findings as readonly (Found<unknown> & FindingView)[];
  return {
    key: groupKey(first),
    cause,
    severity: severity ?? "warning",
    findings,
    bundle,
    rollout,
    run,
    since,
    sites,
    explains: context.explains,
    ...(sites.length === 0 ? fleetText(group, context) : siteText(group, sites, context)),
  };
}

type Text = Pick<Card, "title" | "shortTitle" | "because" | "lines" | "linesNameSites" | "next" | "steps">;

function fleetText(findings: readonly Found<unknown>[], { explains, fleet, now }: CardContext): Text {
  const texts = findings.map((finding) => fleetRowOf(finding as FindingView).text(finding, fleet, now));
  const { title = "", shortTitle, because, brief, next, steps = [] } = texts[0] ?? {};
  const listed = new Set(explains.flatMap(({ sites }) => sites));
  const heading = { title, shortTitle, because };
  if (brief?.sites.every((site) => listed.has(site))) return { ...heading, lines: [], next: brief.next, steps };
  const lines = texts.flatMap((text) => text.lines ?? []).slice(0, 2 * MAX_LINES);
  return { ...heading, lines: lines.map((line) => withLocalTimes(line, now)), next, steps };
}

function siteText(
  findings: readonly (Found<unknown> & FindingView)[],
  ids: readonly string[],
  context: CardContext,
): Text {
  const count = ids.length;
  const first = findings[0] as Found<unknown> & FindingView;
  const row = siteRowOf(first);
  const sites = sitesInTitle(ids, context);
  const group: SiteGroup<unknown> = { findings, first, sites, either: (one, many) => (count === 1 ? one : many) };
  return {
    title: row.title(group),
    ...(row.differsBySite
      ? { lines: detailLines(findings, context.now), linesNameSites: true }
      : { lines: linesOf(findings, count, ({ words }) => words) }),
    next: row.next?.(group),
    steps: row.steps?.(group) ?? [],
  };
}

/** Says what the findings mean for their sites, and names the sites in each line. */
export function detailLines(findings: readonly FindingView[], now: ReaderNow): string[] {
  return linesOf(findings, Number.POSITIVE_INFINITY, (finding) => detailOf(finding, now));
}

/** Sites that say the same share a line. A line for all `count` sites does not name them again. */
function linesOf(
  findings: readonly FindingView[],
  count: number,
  textOf: (finding: FindingView) => string | undefined,
): string[] {
  const byText = [...Map.groupBy(findings, textOf)]
    .filter(([text]) => text !== undefined)
    .toSorted(([, a], [, b]) => b.length - a.length);
  const lines = byText.slice(0, MAX_LINES).map(([text = "", same]) => {
    const names = same.map(({ site = "" }) => site);
    return names.length < count ? `${listFirst(names, MAX_NAMES)}: ${text}` : text;
  });
  const more = new Set(byText.slice(MAX_LINES).flatMap(([, same]) => same.map(({ site }) => site))).size;
  return more === 0 ? lines : [...lines, `and ${formatCount(more, "more site")} with other details`];
}
