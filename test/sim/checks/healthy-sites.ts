import type { SiteProgress } from "../../../hub/rollout/model/site-progress.ts";
import { type Facts, hasAccepted, type ObservedRun, verdictOf } from "./facts.ts";

/**
 * A site that becomes healthy must have said so after it acknowledged its assignment, for this
 * version, values and record.
 */
export function checkHealthySites(
  checker: Facts,
  run: ObservedRun,
  rows: readonly (readonly [string, SiteProgress])[],
): void {
  for (const [site, { outcome }] of rows) {
    if (outcome !== "succeeded" || run.sites.get(site)?.outcome === "succeeded") continue;
    const given = checker.given.get(run.id)?.get(site);
    const report = checker.heard.get(site)?.report?.body;
    const isProved = given !== undefined && report !== undefined && hasAccepted(report, given.introduced);
    if (isProved && verdictOf(report, given) === "healthy") continue;
    const said = report?.items.find(({ bundle }) => bundle === run.target.bundle);
    const words = `${site} counts as healthy on ${run.target.version} in ${run.id}, and said ${JSON.stringify(said)}`;
    checker.fail("evidence", words, [site, run.id]);
  }
}
