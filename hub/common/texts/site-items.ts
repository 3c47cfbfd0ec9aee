/** This file turns the problems of all sites into items, so that each site is named only once. */
import { listFirst } from "../../../shared/list-first.ts";
import type { SiteView } from "../contract/fleet.ts";
import type { AttentionItem } from "./attention-item.ts";
import { formatCount, SITE_STATE } from "./labels.ts";
import { siteHref, sitesHref } from "./links.ts";
import { delaysOf, type SiteProblem, siteProblems } from "./site-problems.ts";

interface TroubledSite {
  id: string;
  first: SiteProblem;
  others: Pick<SiteProblem, "key" | "reason" | "next">[];
}

/**
 * Each site is in the item of its most urgent problem, and its line there has its other problems,
 * too. `told` holds the sites whose failed update is reported by the item of a run or a rollout.
 */
export function siteItems(sites: readonly SiteView[], told: ReadonlySet<string>): AttentionItem[] {
  const troubled = sites.flatMap((site): TroubledSite[] => {
    const [first, ...others] = siteProblems(site, told.has(site.id));
    if (first === undefined) return [];
    const delays = delaysOf(site).map(({ rollout, reason, message }) => ({
      key: `behind ${rollout} ${reason}`,
      reason: message,
    }));
    return [{ id: site.id, first, others: [...others, ...delays] }];
  });
  const sorted = troubled.toSorted((a, b) => a.first.rank - b.first.rank);
  return [...Map.groupBy(sorted, ({ first }) => first.key).values()].map(itemOf);
}

/**
 * Sites with the same kinds of problems share a line. The item links to the site's page if there is
 * only one site, and otherwise to the list of the sites.
 */
function itemOf(sites: readonly TroubledSite[]): AttentionItem {
  const { id, first } = sites[0] as TroubledSite;
  const groups = largestFirst(sites, ({ others }) => others.map(({ key }) => key).join());
  const [reason = "", ...more] = groups.map(lineOf);
  const problems = sites.flatMap((site) => [site.first, ...site.others]);
  const advice = [...Map.groupBy(problems, ({ key }) => key).values()].flatMap(([problem]) => problem?.next ?? []);
  return {
    key: first.key,
    sign: SITE_STATE[first.state],
    title: `${formatCount(sites.length, "site")} ${first.title}`,
    reason,
    ...(more.length > 0 && { more }),
    ...(advice.length > 0 && { next: [...new Set(advice)].join(" ") }),
    sites: sites.map((site) => site.id),
    since: null,
    href: sites.length === 1 ? siteHref(id) : sitesHref({ is: first.state }),
  };
}

/** The line gives the most common reason for each kind of problem. */
function lineOf(sites: readonly TroubledSite[]): string {
  const kinds = Map.groupBy(
    sites.flatMap(({ first, others }) => [first, ...others]),
    ({ key }) => key,
  );
  const reasons = [...kinds.values()].map((problems) => {
    const [common = []] = largestFirst(problems, ({ reason }) => reason);
    return `${common[0]?.reason}${common.length < sites.length ? ` (${common.length} of them)` : ""}`;
  });
  const names = sites.map(({ id }) => id);
  return `${listFirst(names, 5)}: ${reasons.join("; also: ")}`;
}

function largestFirst<T>(all: readonly T[], keyOf: (each: T) => string): T[][] {
  return [...Map.groupBy(all, keyOf).values()].toSorted((a, b) => b.length - a.length);
}
