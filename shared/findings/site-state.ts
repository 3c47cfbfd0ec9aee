/** A site shows one state, and the page, the terminal and all filters use the same word for it. */
import { type FindingView, SITE_STATES, type SiteState } from "../contract/api/finding.ts";
import type { HealthCounts, SiteView } from "../contract/api/fleet.ts";
import type { Label } from "../texts/labels.ts";
import { countHealth, type Health } from "../texts/site-health.ts";
import { SEVERITIES, type Severity } from "./cause.ts";
import { siteRowOf } from "./causes.ts";
import { groupOfSite } from "./state-groups.ts";

export const STATE_LABELS: Readonly<Record<SiteState, Label>> = {
  retired: { text: "retired", icon: "dash", tone: "none" },
  offline: { text: "offline", icon: "away", tone: "away" },
  unknown: { text: "unknown", icon: "question", tone: "unknown" },
  unhealthy: { text: "unhealthy", icon: "bang", tone: "bad" },
  "cannot-roll-back": { text: "cannot roll back", icon: "cross", tone: "bad" },
  crashing: { text: "crashing", icon: "bang", tone: "bad" },
  "rolled-back": { text: "rolled back", icon: "undo", tone: "warn" },
  refused: { text: "refused", icon: "dash", tone: "warn" },
  updating: { text: "updating", icon: "arrow", tone: "moving" },
  waiting: { text: "waiting", icon: "clock", tone: "moving" },
  healthy: { text: "healthy", icon: "check", tone: "good" },
  empty: { text: "empty", icon: "ring", tone: "none" },
};

/** Returns the worst state that a finding gives the site. */
export function stateOf(findings: readonly FindingView[], runsAnything: boolean): SiteState {
  let worst = SITE_STATES.indexOf(runsAnything ? "healthy" : "empty");
  for (const finding of findings) {
    const { state } = siteRowOf(finding);
    if (finding.cause === "starting" && findings.some((each) => siteRowOf(each).isOfAgent)) continue;
    if (state !== undefined) worst = Math.min(worst, SITE_STATES.indexOf(state));
  }
  return SITE_STATES[worst] ?? "unknown";
}

/** A newer hub may have a state that this program does not know. */
export function shownState({ state }: Pick<SiteView, "state">): SiteState {
  return SITE_STATES.find((known) => known === state) ?? "unknown";
}

/** Returns the findings of a site with the most severe first. */
export function worstFirst<T extends FindingView>(findings: readonly T[] = []): T[] {
  const rank = (finding: T): number => SEVERITIES.indexOf(siteRowOf(finding).severity);
  return findings.toSorted((a, b) => rank(a) - rank(b));
}

/** Being offline or updating is normal, unless it lasts or the site was unhealthy before. */
export function shownSeverity(finding: FindingView): Severity {
  const { unhealthy, isOverdue } = finding.facts ?? {};
  return unhealthy ? "error" : isOverdue ? "warning" : siteRowOf(finding).severity;
}

/** The state with the most sites comes first. States without sites are left out. */
export function countStates(sites: readonly Pick<SiteView, "state">[]): [SiteState, number][] {
  const byState = Map.groupBy(sites, shownState);
  return SITE_STATES.flatMap((state): [SiteState, number][] => {
    const count = byState.get(state)?.length;
    return count === undefined ? [] : [[state, count]];
  }).toSorted(([, a], [, b]) => b - a);
}

/** Health says whether the site's applications work right now. It is null for a retired site. */
export function healthOfState(state: SiteState, bundles: readonly { state: string }[]): Health | null {
  if (state === "retired") return null;
  if (state === "offline" || state === "unknown" || state === "unhealthy") return state;
  return bundles.some((each) => each.state === "applying" || each.state === "verifying") ? "updating" : "healthy";
}

/** These counts are part of the JSON of `skerry fleet status`. */
export function fleetHealth(sites: readonly SiteView[]): HealthCounts {
  const failed = sites.filter((site) => {
    const state = shownState(site);
    return groupOfSite(site) === "failed" && ["offline", "unknown", "cannot-roll-back"].includes(state);
  }).length;
  const counts = countHealth(sites.map((site) => healthOfState(shownState(site), site.bundles)));
  return { ...counts, ...(failed > 0 && { failed }) };
}
