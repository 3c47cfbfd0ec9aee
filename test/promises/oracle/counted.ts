/** `skerry fleet status` names only a few sites. This file proves which other sites it counts. */
import type { Entry, Shown, SiteFinding } from "./facts.ts";

/**
 * Returns the entries that count the site. The site must have the finding that a title is about,
 * and the printed number must be that of all sites with this finding, so that none can be missing.
 */
export function entriesCounting(shown: Shown, site: string): Entry[] {
  const keys = new Set(shown.entries.flatMap((entry) => [entry, ...entry.explains]).map(({ key }) => key));
  const counts = (entry: Entry, isPlaced: (explainedBy: string) => boolean): boolean => {
    const findings = shown.findings.filter((each) => isAbout(entry, each, shown) && isPlaced(each.explainedBy ?? ""));
    const sites = new Set(findings.map((finding) => finding.site));
    return sites.has(site) && printedCounts(shown, entry).includes(sites.size);
  };
  return shown.entries.filter((entry) => {
    const isBelow = (parent: string): boolean => [entry, ...entry.explains].some(({ key }) => key === parent);
    return counts(entry, (parent) => !keys.has(parent)) || entry.explains.some((each) => counts(each, isBelow));
  });
}

function isAbout({ key, cause, bundle, rollout }: Entry, finding: SiteFinding, shown: Shown): boolean {
  if (finding.cause !== cause || (bundle ?? finding.bundle) !== finding.bundle) return false;
  if ((rollout ?? finding.rollout) !== finding.rollout) return false;
  if (key === "last-seen-unhealthy") return finding.facts?.["unhealthy"] !== undefined;
  const isLongSilent = shown.findings.some(
    (each) =>
      each.site === finding.site && (each.facts?.["isOverdue"] || /^(long-offline|never-connected)$/.test(each.cause)),
  );
  if (key === "offline") return isLongSilent;
  // The manual says that a long silence replaces the entries about being behind.
  return !(isLongSilent && /^behind-(?!restore|upgrade)/.test(cause));
}

/** `pos is unhealthy at 3 sites (for 4 min; 2 more for 40 d)` counts five sites. */
function printedCounts({ fleet, states }: Shown, { title }: Entry): number[] {
  const [, count] = /\b(\d+) (?:offline )?sites?\b/.exec(title) ?? [];
  const expected = states.filter(({ page }) => page !== "retired").length;
  // Only the lines below the headline count. In a list, a title begins in lower case.
  const [, ...endings] = fleet.slice(fleet.indexOf("\n")).toLowerCase().split(` ${title.toLowerCase()}`);
  return endings.map((ending) =>
    title === "The whole fleet is offline"
      ? expected
      : Number(count) + Number(/^ \([^)]*?(\d+) more for /.exec(ending)?.[1] ?? 0),
  );
}
