import type { RunStatus } from "../../../shared/api/run-status.ts";
import { ownValue } from "../../../shared/own-value.ts";
import { isOrAre } from "../../../shared/texts/site-health.ts";
import type { FleetMember } from "../../fleet/site.ts";
import { openWave, type Run } from "../../rollout/model/run.ts";
import { type EarlierTrouble, NO_PODS } from "../../rollout/model/site-progress.ts";
import { aboutSites, type Sentence } from "../../rollout/status/sentences.ts";
import { siteExplanation } from "../failures/failure-reasons.ts";

/** These sentences explain sites that have broken, or whose health says nothing about a version. */

const MAX_TROUBLES = 3;

/** `versions` maps short digests to version names. */
export function excusedSentences(status: RunStatus, run: Run, versions: ReadonlyMap<string, string>): Sentence[] {
  const troubleAt = (site: string) => {
    const { unhealthyBefore: trouble, code, why = "" } = run.sites.get(site) ?? {};
    if (code === NO_PODS) return why;
    return `${trouble?.workload} was already unhealthy there with ${versionOf(trouble, versions)}`;
  };
  const excused = "excused" in status ? (status.excused ?? []) : [];
  const stopped = "deferred" in status ? status.deferred.first.filter(({ code }) => code === NO_PODS) : [];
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

/**
 * The failure rule counts a broken site like one that never became healthy, so this tells them
 * apart.
 */
export function brokenLater(status: RunStatus, { sites, target }: Run): Sentence {
  const failed = status.kind === "paused" && status.why.kind === "failures" ? status.why.failed : [];
  const broken = failed.flatMap(({ site }) => (sites.get(site)?.isBroken ? site : []));
  return aboutSites(
    broken,
    (names) => `${names} had been healthy with ${target.version} at first, and became unhealthy later`,
  );
}

/** Says what happens if the broken sites of an earlier wave stay unhealthy. */
export function stepForBrokenWave({ rollout, spec }: Run): string {
  const stop = spec.failure.then === "pause" ? "pauses" : "pauses, or its failure rule reverts it";
  return `If these sites stay unhealthy for ${spec.site.deadline}, the run ${stop}. To revert the version now, run \`skerry rollout revert ${rollout} --reason TEXT\``;
}

export function stepForHarm({ rollout, spec }: Run): string {
  return `The run goes on by itself if these sites recover within ${spec.site.deadline}, and otherwise pauses. To revert the version now, run \`skerry rollout revert ${rollout} --reason TEXT\``;
}

/** Says how to go on if the version is not the reason why sites are unhealthy. */
export function stepPastUnhealthySites(status: RunStatus, run: Run): string | null {
  const open = openWave(run);
  if (open === null || !isStoppedByUnhealthySites(status, run, open)) return null;
  return `To go on without these sites, run \`skerry rollout promote ${run.rollout} --wave ${run.plan.waves[open]?.name} --reason TEXT\`, which ends the open wave`;
}

function isStoppedByUnhealthySites(status: RunStatus, { sites }: Run, open: number): boolean {
  if (status.kind !== "paused") return "broken" in status || "silent" in status;
  const { why } = status;
  if (!("failed" in why)) return "unhealthyBefore" in why;
  const progresses = why.failed.map(({ site }) => sites.get(site));
  return progresses.length > 0 && progresses.every((progress) => progress?.isBroken && progress.wave < open);
}
