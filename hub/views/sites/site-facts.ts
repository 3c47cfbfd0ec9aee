import type { FactsView } from "../../../shared/contract/api/facts.ts";
import { LOW_DISK, type NodeFacts, type SiteFacts } from "../../../shared/contract/messages/facts.ts";
import type { Site } from "../../fleet/site.ts";

/** Returns undefined if the site has reported no facts. */
export function factsView({ report }: Site): FactsView | undefined {
  if (report?.body.facts === undefined) return undefined;
  const { facts, root } = report.body;
  return { ...facts, clockErrorSeconds: clockError(report), root };
}

export function troubledNodes(facts: SiteFacts | undefined): NodeFacts[] {
  return (facts?.nodes ?? []).filter(({ notReadySince, pressure }) => (notReadySince ?? pressure) !== undefined);
}

/**
 * The agent's volume is usually on a node's disk, so it is named only if no node's disk is full.
 */
export function fullDisks(facts: SiteFacts | undefined): { node: string | null; free: number }[] {
  const disks = [];
  for (const { name, diskFree = 100 } of facts?.nodes ?? []) {
    if (diskFree < LOW_DISK) disks.push({ node: name, free: diskFree });
  }
  const free = facts?.diskFree ?? 100;
  return disks.length === 0 && free < LOW_DISK ? [{ node: null, free }] : disks;
}

/** Returns how far the site's clock is ahead, in seconds, truncated to whole minutes. */
export function clockError({ body, at, imported }: NonNullable<Site["report"]>): number {
  // A report on a USB drive can take days to arrive.
  if (imported) return 0;
  return 60 * Math.trunc((Date.parse(body.at) - at) / 60_000) || 0;
}
