/** This file turns the problems of all sites into items, so that each site is named only once. */
import { listFirst } from "../../../shared/list-first.ts";
import type { SiteView } from "../contract/fleet.ts";
import { type AttentionItem, type DraftItem, withoutRepeats } from "./attention-item.ts";
import { formatCount, SITE_STATE } from "./labels.ts";
import { siteHref, sitesHref } from "./links.ts";
import { delaysOf, type SiteProblem, siteProblems } from "./site-problems.ts";

interface TroubledSite {
  id: string;
  /** This is the most urgent problem. It is undefined if the site has only delays. */
  first: SiteProblem | undefined;
  problems: Pick<SiteProblem, "key" | "reason" | "next">[];
}

/**
 * Adds the problems of sites to the items of runs and rollouts. A site stays in the first item that
 * is about it. Every other site is in the item of its most urgent problem. In both cases, its line
 * has all its problems that the item does not report.
 */
export function withSiteProblems(drafts: readonly DraftItem[], sites: readonly SiteView[]): AttentionItem[] {
  const itemOfSite = new Map<string, DraftItem>();
  const items = drafts.map((draft) => {
    const item = withoutSites(draft, (id) => itemOfSite.has(id));
    for (const id of item.sites ?? []) itemOfSite.set(id, item);
    return item;
  });
  const troubled = sites.flatMap((site): TroubledSite[] => {
    const own = siteProblems(site, itemOfSite.get(site.id)?.told?.get(site.id));
    const delays = delaysOf(site).map(({ rollout, reason, message }) => ({
      key: `behind ${rollout} ${reason}`,
      reason: message,
    }));
    return own.length + delays.length === 0 ? [] : [{ id: site.id, first: own[0], problems: [...own, ...delays] }];
  });
  const byItem = Map.groupBy(troubled, ({ id }) => itemOfSite.get(id));
  return [...items.map((item) => withProblemsOf(byItem.get(item), item)), ...ownItems(byItem.get(undefined) ?? [])];
}

/** A sentence that is left out may be about other sites too, so their lines then say everything. */
function withoutSites(draft: DraftItem, isNamed: (site: string) => boolean): DraftItem {
  const { sentences = [], told: _, ...item } = draft;
  const sites = (item.sites ?? []).filter((id) => !isNamed(id));
  const news = withoutRepeats(sentences, isNamed);
  if (news.length === sentences.length) return { ...draft, sites };
  return { ...item, sites, reason: news.map(({ text }) => text).join(" ") || "Its sites are named above." };
}

function withProblemsOf(sites: readonly TroubledSite[] = [], draft: DraftItem): AttentionItem {
  const { sentences: _, told: __, ...item } = draft;
  if (sites.length === 0) return item;
  const advice = [item.next ?? [], adviceFor(sites)].flat();
  const more = linesOf(sites).map((line) => `Also at ${line}`);
  return { ...item, more, ...(advice.length > 0 && { next: advice.join(" ") }) };
}

function ownItems(sites: readonly TroubledSite[]): AttentionItem[] {
  return [...Map.groupBy(sites, ({ first }) => first?.key).values()]
    .flatMap((group) => (group[0]?.first ? { group, first: group[0].first } : []))
    .toSorted((a, b) => a.first.rank - b.first.rank)
    .map(({ group, first }) => itemOf(group, first));
}

/** The item links to the site's page if there is only one site, and otherwise to their list. */
function itemOf(sites: readonly TroubledSite[], first: SiteProblem): AttentionItem {
  const { id } = sites[0] as TroubledSite;
  const [reason = "", ...more] = linesOf(sites);
  const advice = adviceFor(sites);
  return {
    key: first.key,
    sign: SITE_STATE[first.state],
    title: `${formatCount(sites.length, "site")} ${first.title}`,
    reason,
    ...(more.length > 0 && { more }),
    ...(advice.length > 0 && { next: advice.join(" ") }),
    sites: sites.map((site) => site.id),
    since: null,
    href: sites.length === 1 ? siteHref(id) : sitesHref({ is: first.state }),
  };
}

/** Each kind of problem has one piece of advice, and several kinds may share it. */
function adviceFor(sites: readonly TroubledSite[]): string[] {
  return [...new Set(problemsByKind(sites).flatMap(([problem]) => problem?.next ?? []))];
}

/** Sites with the same kinds of problems share a line. */
function linesOf(sites: readonly TroubledSite[]): string[] {
  return largestFirst(sites, ({ problems }) => problems.map(({ key }) => key).join()).map(lineOf);
}

function problemsByKind(sites: readonly TroubledSite[]): TroubledSite["problems"][] {
  const all = sites.flatMap(({ problems }) => problems);
  return [...Map.groupBy(all, ({ key }) => key).values()];
}

/** The line gives the most common reason for each kind of problem. */
function lineOf(sites: readonly TroubledSite[]): string {
  const reasons = problemsByKind(sites).map((problems) => {
    const [common = []] = largestFirst(problems, ({ reason }) => reason);
    return `${common[0]?.reason}${common.length < sites.length ? ` (${common.length} of them)` : ""}`;
  });
  const names = sites.map(({ id }) => id);
  return `${listFirst(names, 5)}: ${reasons.join("; also: ")}`;
}

function largestFirst<T>(all: readonly T[], keyOf: (each: T) => string): T[][] {
  return [...Map.groupBy(all, keyOf).values()].toSorted((a, b) => b.length - a.length);
}
