import { keyOfLoss, type Loss } from "../../../shared/contract/messages/losses.ts";
import type { ReportItem } from "../../../shared/contract/messages/report.ts";
import { hasSafeguard } from "./purpose.ts";
import type { Figures } from "./reason.ts";
import { type Run } from "./run.ts";

/** This key of a loss stands for a version without any Pods. */
export const ALL_PODS = "all pods";

export type SiteLoss = Figures["losses"]["losses"][number];

export function sitesWith({ site, others = [] }: SiteLoss): string[] {
  return [site, ...others];
}

/** Returns the loss with these sites, or nothing if there are none. */
export function atSites(original: SiteLoss, [site, ...others]: readonly string[]): SiteLoss[] {
  const { others: _, ...loss } = original;
  return site === undefined ? [] : [{ ...loss, site, ...(others.length > 0 && { others }) }];
}

/** Among the known losses of a run, this stands for a loss that is excused at one site only. */
export function keyAtSite(key: string, site: string): string {
  return `at ${site}: ${key}`;
}

/** Returns the losses of a site for which the run must pause. */
export function unacceptedLosses(site: string, item: ReportItem | undefined, run: Run): Loss[] {
  if (item?.losses === undefined || !hasSafeguard(run, "losses")) return [];
  const isAccepted = (key: string) =>
    run.knownLosses?.includes(key) ||
    run.acceptedLosses?.includes(key) ||
    run.knownLosses?.includes(keyAtSite(key, site));
  // A version without Pods has a pause of its own, and nobody expects its Services to have any.
  const hasNoPods = run.stopsPods || (run.target.hasPods === false && isAccepted(ALL_PODS));
  return item.losses.filter((loss) => !isAccepted(keyOfLoss(loss)) && !(hasNoPods && loss.kind === "pods"));
}

export function withLossesAccepted(run: Run, keys: readonly string[]): Run {
  return { ...run, acceptedLosses: [...(run.acceptedLosses ?? []), ...keys] };
}
