import { isHealthy, isSettled } from "../../shared/messages/report.ts";
import { suspensionsOf } from "../../shared/messages/suspension.ts";
import type { Failure, RunStatus, SiteNote, SiteSample } from "../common/contract/run-status.ts";
import type { FleetMember } from "../fleet/site.ts";
import { holdReason, itemOf } from "../rollout/facts/evidence.ts";

/** Returns details about a site in a run that people need to know, but that no gate depends on. */
export type NoteOf = (site: Pick<Failure, "site" | "outcome">) => { note?: SiteNote; node?: string };

export function siteNotes(bundle: string, members: ReadonlyMap<string, FleetMember>): NoteOf {
  const isTrue = (note: SiteNote, applies: boolean) => (applies ? { note } : {});
  return ({ site: id, outcome }) => {
    const site = members.get(id)?.site;
    if (site === undefined) return {};
    const node = itemOf(site, bundle)?.awaitedNode;
    if (node !== undefined && (outcome === "applying" || outcome === "verifying")) return { note: "node-down", node };
    switch (outcome) {
      case "held":
        return isTrue("suspended", holdReason(site) === null && suspensionsOf(site.report?.body, bundle).length > 0);
      case "notified":
      case "preparing":
        return isTrue("disconnected", site.presence === "offline" || site.heardAt === 0);
      case "applying":
        return isTrue("disconnected", site.presence === "offline");
      case "verifying": {
        const item = itemOf(site, bundle);
        if (item !== undefined && isSettled(item) && !isHealthy(item)) return { note: "unhealthy" };
        return isTrue("disconnected", site.presence === "offline");
      }
      default:
        return {};
    }
  };
}

/** Adds notes to the sites that the status names. */
export function withNotes(status: RunStatus, noteOf: NoteOf): RunStatus {
  const noted = ({ count, first }: SiteSample) => ({
    count,
    first: first.map((site) => ({ ...site, ...noteOf(site) })),
  });
  return {
    ...status,
    ...("waitingFor" in status && { waitingFor: noted(status.waitingFor) }),
    ...("held" in status && { held: noted(status.held) }),
    ...("behind" in status && { behind: noted(status.behind) }),
    ...("finishing" in status && { finishing: noted(status.finishing) }),
  };
}
