import type { FleetView } from "../../contract/api/fleet.ts";
import type { StatusView } from "../../contract/api/status.ts";
import { isRestored } from "../../texts/freeze-text.ts";
import { namesIn } from "../../texts/site-words.ts";
import { countStates } from "../site-state.ts";
import { entriesOf, type StatusSite } from "./entries.ts";
import { withoutFindings } from "./entry.ts";
import { isExpected, isUsuallySilent } from "./silence.ts";
import { bundleStages } from "./stages.ts";

/**
 * The hub computes the status from the few facts that it needs. A client that has the whole fleet
 * gets the same status from this function.
 */
export function statusOf(view: Omit<FleetView, "sites"> & { sites: readonly StatusSite[] }): StatusView {
  const { fleet, now, dependencies, problems, paused, freezes, joining, sites, findings } = view;
  const context = { fleet: view, now: Date.parse(now) };
  const waitsAfterRestore = (site: StatusSite): boolean =>
    site.findings?.some(({ facts }) => facts?.["reason"] === "restore") === true;
  const expected = sites.filter(isExpected);
  const entries = entriesOf(findings, sites, context).map(withoutFindings);
  const names = new Map(sites.map(({ id, displayName }) => [id, displayName]));
  return {
    fleet,
    now,
    dependencies,
    problems,
    paused,
    freezes,
    joining,
    findings,
    ...(view.justStartedAt && { justStartedAt: view.justStartedAt }),
    states: countStates(sites).map(([state, count]) => ({ state, count })),
    offline: {
      count: expected.filter((site) => site.state === "offline" && !isUsuallySilent(site)).length,
      of: expected.length,
    },
    unproven: sites.filter(({ unproven }) => unproven).length,
    isRestored: isRestored({ ...view, sites: [] }) || sites.some(waitsAfterRestore),
    entries,
    names: namesIn(JSON.stringify(entries), (id) => names.get(id)),
    bundles: bundleStages(context),
  };
}
