import { ownValue } from "../../../shared/own-value.ts";
import { isOrAre } from "../../../shared/texts/site-health.ts";
import type { FleetMember } from "../../fleet/site.ts";
import type { RunOutlook } from "../../rollout/model/outlook.ts";
import type { Run } from "../../rollout/model/run.ts";
import { type EarlierTrouble } from "../../rollout/model/site-progress.ts";
import { countingReason } from "../../rollout/status/reasons.ts";
import { aboutSites, type Sentence } from "../../rollout/status/sentences.ts";
import { siteExplanation } from "../failures/failure-reasons.ts";

/** These sentences explain sites that have broken, or whose health says nothing about a version. */

const MAX_TROUBLES = 3;

/** `versions` maps short digests to version names. */
export function excusedSentences(
  { heldBy, siteSummary: { excused = [] } }: RunOutlook,
  run: Run,
  versions: ReadonlyMap<string, string>,
): Sentence[] {
  const troubleAt = (site: string) => {
    const { unhealthyBefore: trouble, waitsFor, why = "" } = run.sites.get(site) ?? {};
    if (waitsFor === "untested") return why;
    return `${trouble?.workload} was already unhealthy there with ${versionOf(trouble, versions)}`;
  };
  const reason = countingReason(heldBy);
  const deferred = reason !== undefined && "absent" in reason ? reason.absent.deferred.first : [];
  const stopped = deferred.filter(({ waitsFor }) => waitsFor === "untested");
  return [...Map.groupBy([...excused, ...stopped.map(({ site }) => site)], troubleAt)]
    .toSorted(([, a], [, b]) => b.length - a.length)
    .slice(0, MAX_TROUBLES)
    .map(([trouble, sites]) =>
      aboutSites(sites, (names) => `${names} ${isOrAre(sites.length)} not counted, because ${trouble}`),
    );
}

/**
 * Explains why a site has given up a version, and adds if the same workload was unhealthy before.
 */
export function withEarlierTrouble(
  member: FleetMember,
  bundle: string,
  digest: string,
  { runs, versions }: { runs: readonly { run: Run }[]; versions: ReadonlyMap<string, string> },
): string | null {
  const explanation = siteExplanation(member, bundle, digest);
  const run = runs.findLast((each) => each.run.id === ownValue(member.assigned, bundle)?.run)?.run;
  const { isExcusable, unhealthyBefore } = run?.sites.get(member.id) ?? {};
  if (explanation === null || !isExcusable || !run?.target.digest.startsWith(digest)) return explanation;
  return `${explanation}; this workload was already unhealthy with ${versionOf(unhealthyBefore, versions)}`;
}

function versionOf(trouble: EarlierTrouble | undefined, versions: ReadonlyMap<string, string>): string {
  return versions.get(trouble?.digest ?? "") ?? "the previous version";
}
