import type { CrashesView } from "../contract/crashes.ts";
import type { FleetView, HealthCounts, RunView } from "../contract/fleet.ts";
import type { DraftItem } from "./attention-item.ts";
import { sitesBehind } from "./behind-groups.ts";
import { crashDetails } from "./crash-text.ts";
import { bundleHref, rolloutHref } from "./links.ts";

/** Returns an item of the list of what needs attention for each version that crashes. */
export function crashItems({ crashes = [], sites = [] }: Partial<Pick<FleetView, "crashes" | "sites">>): DraftItem[] {
  return crashes.map((view) => {
    const { bundle, digest, values, verdict, title, next, listedAt, rollouts, pausedRuns } = view;
    const rollout = rollouts.find((name) => pausedRuns.some((id) => id.startsWith(`${name}-`))) ?? rollouts[0];
    const told = new Map(
      rollouts.flatMap((name) => sitesBehind(sites, name, "failures").map((id) => [id, { behindIn: name }] as const)),
    );
    return {
      key: `crashes ${digest} ${values}`,
      sign: { icon: "bang", tone: verdict === "watched" ? "warn" : "bad" },
      title: pausedRuns.length === 0 ? title : `${title}, so its rollout is paused`,
      reason: crashDetails(view),
      next,
      told,
      sites: [...told.keys()],
      since: listedAt,
      href: rollout === undefined ? bundleHref(bundle) : rolloutHref(rollout),
    };
  });
}

/**
 * Returns the sentence that follows the fleet's headline if that names no trouble although a
 * version crashes. A site is healthy between two crashes.
 */
export function crashCaveat({ unhealthy, failed }: HealthCounts, crashes: readonly CrashesView[]): string | null {
  const bundles = [...new Set(crashes.flatMap(({ verdict, bundle }) => (verdict === "watched" ? [] : bundle)))];
  if (unhealthy > 0 || failed !== undefined || bundles.length === 0) return null;
  return `But ${bundles.join(" and ")} ${bundles.length === 1 ? "crashes" : "crash"} more than before.`;
}

/** Whether the item about the crashes already says all about the run's pause. */
export function isToldByCrashes({ id, blockers = [], crashes = [] }: RunView): boolean {
  return blockers.every(({ kind }) => kind === "crashes") && crashes.some(({ pausedRuns }) => pausedRuns.includes(id));
}

export { crashDetails };
