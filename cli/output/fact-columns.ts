import type { FactsView } from "../../shared/contract/api/facts.ts";
import type { SiteRow } from "../../shared/contract/api/site.ts";
import { type Cause, detailOf } from "../../shared/findings/causes.ts";
import { NODE_TRAITS } from "../../shared/texts/facts-text.ts";

export type FactColumn = readonly [title: string, cell: (facts: FactsView, site: SiteRow) => string];

const ofNodes = (trait: (typeof NODE_TRAITS)[number]) => (facts: FactsView) =>
  [...new Set(facts.nodes.map((node) => node[trait]))].toSorted().join("; ");
const nodeCount = ({ nodes, moreNodes = 0, forbidden }: FactsView) =>
  forbidden === "nodes" ? "" : `${nodes.length + moreNodes}`;
const notReady = ({ nodes }: FactsView) => nodes.flatMap((node) => (node.notReadySince ? node.name : [])).join("; ");

function leastFree({ nodes, diskFree }: FactsView): string {
  const known = [diskFree, ...nodes.map((node) => node.diskFree)].filter((free) => free !== undefined);
  return known.length === 0 ? "" : `${Math.min(...known)}`;
}

const OF_MACHINES: ReadonlySet<string> = new Set<Cause>(["node", "disk", "memory", "clock", "kube-certificate"]);

function machineWarnings({ findings }: SiteRow): string {
  const warnings = findings.filter(({ cause }) => OF_MACHINES.has(cause));
  return warnings.map((finding) => detailOf(finding, null)).join("; ");
}

export const WIDE_FACTS: readonly FactColumn[] = [
  ["NODES", nodeCount],
  ["KUBERNETES", ofNodes("kubernetes")],
];

/** Each title contains a space, so that it cannot clash with the name of a label or a bundle. */
export const CSV_FACTS: readonly FactColumn[] = [
  ["node count", nodeCount],
  ["nodes not ready", notReady],
  ...NODE_TRAITS.map((trait): FactColumn => [`node ${trait}`, ofNodes(trait)]),
  ["disk free percent", leastFree],
  ["certificate ends", ({ certificateEnds = "" }) => certificateEnds],
  // The sign is dropped, because a spreadsheet would receive a negative number as text.
  ["clock error seconds", ({ clockErrorSeconds }) => `${Math.abs(clockErrorSeconds)}`],
  ["root number", ({ root }) => `${root}`],
  ["machine warnings", (_facts, site) => machineWarnings(site)],
];

/** Returns no columns if no site reports facts. */
export function factColumns(columns: readonly FactColumn[], sites: readonly SiteRow[]): readonly FactColumn[] {
  return sites.some(({ facts }) => facts !== undefined) ? columns : [];
}
