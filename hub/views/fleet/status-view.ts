import type { FindingView } from "../../../shared/contract/api/finding.ts";
import type { FleetView, SiteView } from "../../../shared/contract/api/fleet.ts";
import type {
  MapSite,
  OpenAlert,
  StatusChange,
  StatusView,
  StatusWithMap,
} from "../../../shared/contract/api/status.ts";
import { equalJson } from "../../../shared/contract/documents/canonical-json.ts";
import type { StatusSite } from "../../../shared/findings/status/entries.ts";
import { statusOf } from "../../../shared/findings/status/fleet-status.ts";
import { isUsuallySilent } from "../../../shared/findings/status/silence.ts";
import { fleetContext } from "../findings/detector.ts";
import { siteFindings } from "../findings/site-findings.ts";
import { runViewForStatus } from "../runs/run-view.ts";
import type { Snapshot } from "../snapshot.ts";
import { joiningView, type ViewSources, viewAround } from "./fleet-view.ts";

const MAX_ALERTS = 30;

interface StatusSources extends Pick<ViewSources, "connections"> {
  hub: Pick<ViewSources["hub"], "read">;
  joins: Pick<ViewSources["joins"], "summary">;
}

export function currentStatus({ hub, joins, connections }: StatusSources): StatusWithMap {
  const snapshot = hub.read();
  const [view, alerts] = [statusSource(snapshot, connections()), snapshot.alerts?.()];
  return {
    now: view.now,
    status: { ...statusOf({ ...view, joining: joiningView(joins) }), ...(alerts && { alerts: alertList(alerts) }) },
    sites: view.sites.map(mapSite),
  };
}

function alertList(alerts: readonly OpenAlert[]): StatusView["alerts"] {
  const { waiting = [], delivered = [] } = Object.groupBy(alerts.toReversed(), ({ waitsFor }) =>
    waitsFor.length > 0 ? "waiting" : "delivered",
  );
  return { count: alerts.length, undelivered: waiting.length, first: [...waiting, ...delivered].slice(0, MAX_ALERTS) };
}

/** Needs only the findings of each site, which cost much less than the views of all its bundles. */
export function statusSource(
  snapshot: Snapshot,
  connected: ReturnType<StatusSources["connections"]>,
): Omit<FleetView, "sites"> & { sites: (StatusSite & { findings: FindingView[] })[] } {
  const context = fleetContext(snapshot);
  const sites = snapshot.members.map((member) => {
    const { id, labels, site, description } = member;
    const { state, findings } = siteFindings(member, context);
    const bundles =
      site.report?.body.items.filter(
        ({ digest, state: step }) => step !== "committed" || !context.removals.has(digest),
      ) ?? [];
    return {
      id,
      displayName: description?.displayName,
      labels,
      state,
      findings,
      bundles,
      unproven: connected.get(id) === null,
    };
  });
  return viewAround(sites, snapshot, runViewForStatus);
}

export function mapSite(site: MapSite & Pick<SiteView, "findings">): MapSite {
  const { id, labels, state } = site;
  return { id, labels, state, ...(state === "offline" && isUsuallySilent(site) && { isUsual: true }) };
}

/** Returns null if only the time has changed. */
export function statusChange(before: StatusWithMap, after: StatusWithMap): StatusChange | null {
  const known = new Map<string, MapSite>(before.sites.map((site) => [site.id, site]));
  const sites = after.sites.filter((site) => !equalJson(known.get(site.id), site));
  for (const { id } of after.sites) known.delete(id);
  const isSame = sites.length + known.size === 0 && equalJson({ ...before.status, now: after.now }, after.status);
  return isSame ? null : { ...after, sites, removed: [...known.keys()] };
}
