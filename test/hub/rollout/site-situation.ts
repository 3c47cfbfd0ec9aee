import { desiredVersion } from "../../../hub/rollout/desired/desired-version.ts";
import type { SiteState } from "../../../hub/rollout/facts/evidence.ts";
import { pendingProgress } from "../../../hub/rollout/model/site-progress.ts";
import type { SiteContext } from "../../../hub/rollout/progress/site-context.ts";
import { shortenDigest } from "../../../shared/contract/documents/schema-types.ts";
import type { ReportItem } from "../../../shared/contract/messages/report.ts";
import { digestOf } from "./samples.ts";
import { fleetAfter } from "./tables/events.ts";

export const ON_V1 = "a opens, b opens, north completes v1";
export const NOTIFIED = `${ON_V1}, north names v2`;
export const COMMITTED = `${NOTIFIED}, a commits`;
export const V1 = shortenDigest(digestOf(1));
export const TILL = { digest: V1, workload: "apps/v1 Deployment shop/till", objects: 1 };
export const SCALE = { ...TILL, workload: "apps/v1 Deployment shop/scale" };
export const SICK = { unhealthy: SCALE.workload, healthyFor: 0, objects: { total: 3, healthy: 2, drifted: 0 } };
export const TIMEOUTS = { deadline: 1_800_000, offlineAfter: 300_000, reportEvery: 600_000 };

/** Plays the events of a table row, and returns what a run then knows about the site `a`. */
export function situation(events: string, name = "north") {
  const fleet = fleetAfter(events);
  const { hub } = fleet;
  const [site, run, facts] = [fleet.site("a").state, hub.run(name), hub.facts()];
  const context: SiteContext = { run, facts, isBlocked: false, timeouts: TIMEOUTS, now: hub.now, takeSlot: () => true };
  const before = run.sites.get("a") ?? pendingProgress(0, hub.now);
  const desired = desiredVersion(site, facts, context.takeSlot);
  return { fleet, hub, site, member: site.member, run, facts, context, before, desired };
}

export function reporting(site: SiteState, change: Partial<ReportItem>): SiteState {
  return { ...site, item: { ...(site.item as ReportItem), ...change } };
}
