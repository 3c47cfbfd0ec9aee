import type { Failure, SiteNote, SiteSample } from "../../../shared/contract/api/run-status.ts";
import { isHealthy, isReportOf } from "../../../shared/contract/messages/report.ts";
import { ownValue } from "../../../shared/own-value.ts";
import { isUnhealthy } from "../../fleet/bundle-health.ts";
import { itemOf } from "../../rollout/facts/evidence.ts";
import type { RunOutlook } from "../../rollout/model/outlook.ts";
import type { Run } from "../../rollout/model/run.ts";
import { isPause } from "../../rollout/status/reasons.ts";
import { rowOfWait } from "../../rollout/status/site-waits.ts";
import type { FleetFacts } from "./run-summary.ts";

/** Returns details about a site in a run that people need to know, but that no gate depends on. */
export type NoteOf = (site: Pick<Failure, "site" | "outcome">) => { note?: SiteNote; node?: string };

export function siteNotes(
  { sites, target: { bundle } }: Run,
  { members, healthOf }: Pick<FleetFacts, "members" | "healthOf">,
): NoteOf {
  const isTrue = (note: SiteNote, applies: boolean) => (applies ? { note } : {});
  return ({ site: id, outcome }) => {
    // Most sites of a run have one of these two outcomes, which have no notes.
    const member = outcome === "pending" || outcome === "succeeded" ? undefined : members.get(id);
    if (member === undefined) return {};
    const wait = rowOfWait(sites.get(id) ?? {});
    if (wait !== undefined && "note" in wait) return { note: wait.note };
    const { site } = member;
    // After a restart the hub has no presence of a site that stays away, but its state is offline.
    const isOffline = (): boolean => site.presence === "offline" || healthOf(id) === "offline";
    const node = itemOf(site, bundle)?.awaitedNode;
    if (node !== undefined && (outcome === "applying" || outcome === "verifying")) return { note: "node-down", node };
    switch (outcome) {
      case "ineligible":
        return isTrue("drive", site.report?.imported === true);
      case "notified":
      case "preparing":
        return isTrue("disconnected", isOffline() || site.heardAt === 0);
      case "applying":
        return isTrue("disconnected", isOffline());
      case "verifying": {
        const item = itemOf(site, bundle);
        if (item !== undefined && isUnhealthy(item)) return { note: "unhealthy" };
        return isTrue("disconnected", isOffline());
      }
      case "timedOut": {
        // A site that has committed the version, and then stays unhealthy, times out too.
        const [item, wanted] = [itemOf(site, bundle), ownValue(member.assigned, bundle)];
        const hasCommitted = item?.state === "committed" && wanted !== undefined && isReportOf(item, wanted);
        return isTrue("unhealthy", hasCommitted && !isHealthy(item));
      }
      default:
        return {};
    }
  };
}

/** Adds notes to the sites that the summary and the waits name. A pause tells of the past. */
export function withNotes({ heldBy, siteSummary }: RunOutlook, noteOf: NoteOf): RunOutlook {
  const noted = ({ count, first }: SiteSample) => ({
    count,
    first: first.map((site) => ({ ...site, ...noteOf(site) })),
  });
  const { completion, rollback, finishing } = siteSummary;
  return {
    siteSummary: {
      ...siteSummary,
      ...(completion && { completion: { ...completion, behind: noted(completion.behind) } }),
      ...(rollback && { rollback: { ...rollback, behind: noted(rollback.behind) } }),
      ...(finishing && { finishing: noted(finishing) }),
    },
    heldBy: heldBy.map((reason) => ({
      ...reason,
      ...(!isPause(reason) && { sites: noted(reason.sites) }),
      ...("absent" in reason && { absent: { ...reason.absent, held: noted(reason.absent.held) } }),
    })),
  };
}
