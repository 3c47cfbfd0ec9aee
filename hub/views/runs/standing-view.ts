import type { RolloutView } from "../../../shared/contract/api/fleet.ts";
import type { RolloutWarning, RolloutWarningCode, StandingView } from "../../../shared/contract/api/standing.ts";
import { shortenDigest } from "../../../shared/contract/documents/schema-types.ts";
import type { BehindReason } from "../../../shared/texts/behind-reasons.ts";
import { command } from "../../../shared/texts/behind-reasons.ts";
import { formatCount, releaseName, targetName } from "../../../shared/texts/labels.ts";
import { revertCommand } from "../../../shared/texts/revert-advice.ts";
import { versionKey } from "../../fleet/commits.ts";
import { soaksOf } from "../../rollout/facts/run-course.ts";
import type { AnyRun } from "../../rollout/model/archived-run.ts";
import { keepsVersions } from "../../rollout/model/purpose.ts";
import { isStopped } from "../../rollout/model/run.ts";
import { runNumber } from "../../rollout/model/run-id.ts";
import { revertFactsOf } from "../../rollout/status/revert-facts.ts";
import { aboutSites, finishSentences, joinSentences, type Sentence } from "../../rollout/status/sentences.ts";
import type { Standing } from "../../rollout/status/standing.ts";
import { siteExplanation } from "../failures/failure-reasons.ts";
import type { Snapshot } from "../snapshot.ts";
import { waitingVersions } from "./promotion-view.ts";

type Warning = (RolloutWarning & { code: RolloutWarningCode }) | null;

/** A single superseded version is an ordinary fix, so the warning needs this many in a row. */
const OUTRUN_VERSIONS = 2;
/** A rollout with planned waves gets the warning after so many times its soaks. */
const OUTRUN_SOAKS = 3;
const MAX_SERVED_NAMES = 5;

export function standingView(standing: Standing, snapshot: Snapshot): StandingView {
  // The advice of the other warnings needs a file.
  const checks = standing.serves
    ? [pausedCatchUp, deletedFile]
    : [pausedCatchUp, stoppedStable, stoppedBefore, stoppedElsewhere, outrun, notPromoted];
  return {
    stable: versionView(standing.stable),
    candidate: versionView(standing.candidate),
    isStopped: standing.isStopped,
    behind: standing.behind.size,
    warnings: checks.flatMap((check) => check(standing, snapshot) ?? []),
  };
}

/** A rollout that has ended shows the version with which it completed last, and has no sites. */
export function endedStandingView(last: AnyRun): StandingView {
  const hasCompleted = last.stage.kind === "completed" && !isStopped(last);
  const stable = hasCompleted ? versionView({ run: last.id, target: last.target }) : null;
  return { stable, candidate: null, isStopped: isStopped(last), behind: 0, warnings: [] };
}

function versionView(of: Standing["candidate"]): StandingView["candidate"] {
  return (
    of && {
      run: of.run,
      version: of.target.version,
      values: of.target.given,
      ...(of.target.removes && { removes: true }),
    }
  );
}

export function pausedCatchUp(standing: Standing, { members }: Snapshot): Warning {
  const { rollout, bundle, stable } = standing;
  // The entry about the crashes already needs a person.
  if (stable?.pausedBy?.kind !== "gate") return null;
  const { digest, removes } = stable.target;
  const what = removes ? "The removal" : "The stable version";
  const failed = stable.pausedBy.verdict.sites.first.map(({ site }) => site);
  const cause = siteExplanation(
    members.find(({ id }) => id === failed[0]),
    bundle,
    shortenDigest(digest),
  );
  return {
    code: "catch-up-paused",
    title: `Catching up to ${releaseName(stable.target)} is paused in rollout ${rollout}`,
    ...messageOf([
      aboutSites(failed, (names) => `${what} failed at ${names}`) ?? `${what} failed at too many late sites`,
      cause !== null && aboutSites(failed.slice(0, 1), (name) => `${name} reports: ${cause}`),
      waitingSites(standing, "failures"),
    ]),
    next: `Release a fix, or let the other sites catch up with ${command(`rollout resume ${rollout}`)}.`,
  };
}

function deletedFile({ rollout, bundle, stable, serves = new Set() }: Standing): Warning {
  const sites = [...serves].toSorted();
  const effect = stable?.target.removes
    ? `It keeps other rollouts from installing ${bundle} there`
    : `They get no updates of ${bundle}`;
  return {
    code: "file-deleted",
    title: `Rollout ${rollout} has no file, but still serves ${formatCount(sites.length, "site")}`,
    ...messageOf([
      `rollouts/${rollout}.yaml was deleted, and no other rollout has taken over its sites`,
      effect,
      aboutSites(sites, (names) => `This concerns ${names}`, MAX_SERVED_NAMES),
      stable && !stable.target.removes && `A new site that the file selected still gets ${stable.target.version}`,
    ]),
    next: `Restore the file, select these sites in another file, or end the rollout with ${command(`rollout abort ${rollout}`)}.`,
  };
}

function stoppedStable(standing: Standing, { runs }: Snapshot): Warning {
  const { rollout, bundle, stable, candidate } = standing;
  if (stable?.isStopped !== true) return null;
  const isReplaced = candidate !== null && !standing.isStopped;
  const lift = candidate === null ? `, or lift the stop with ${command(`rollout start ${rollout}`)}` : "";
  const kept = candidate === null && runs.find(({ run, siteSummary }) => run.id === stable.run && siteSummary.keeping);
  const advice = kept
    ? `To revert it here too, run ${revertCommand(revertFactsOf(kept.run))}.`
    : `Release a fix${lift}.`;
  return {
    code: "stable-stopped",
    title: `The stable version of rollout ${rollout} is stopped`,
    ...messageOf([
      `${bundle} ${stable.target.version} was reverted or aborted`,
      "Sites that run it keep it, and new sites get it, but no other site catches up to it",
      waitingSites(standing, "stopped"),
    ]),
    next: isReplaced ? `Let ${targetName(candidate.target)} complete.` : advice,
  };
}

function waitingSites({ behind }: Standing, reason: BehindReason): Sentence {
  const sites = [...behind].flatMap(([site, each]) => (each.reason === reason ? site : []));
  return aboutSites(sites, (names) => `${names} ${sites.length === 1 ? "stays" : "stay"} behind`);
}

function messageOf(parts: readonly Sentence[]): Pick<RolloutWarning, "message" | "sentences"> {
  const sentences = finishSentences(parts);
  return {
    message: joinSentences(sentences),
    ...(sentences.some(({ sites }) => sites !== undefined) && { sentences }),
  };
}

/** Such a run is not paused, because it begins by itself if the other rollout tries again. */
function stoppedBefore(standing: Standing, { runs, standings = [] }: Snapshot): Warning {
  const seen = standing.isStopped ? runs.find(({ run }) => run.id === standing.candidate?.run) : undefined;
  const first = seen?.heldBy[0];
  if (seen === undefined || first?.kind !== "after") return null;
  const { bundle, version } = seen.run.target;
  const other = first.rollout;
  if (!standings.some((each) => each.rollout === other && each.isStopped)) return null;
  return {
    code: "after-stopped",
    title: `Rollout ${standing.rollout} waits for a stopped version`,
    message: `${bundle} ${version} must first complete in rollout ${other}, where it is stopped.`,
    next: `Release a fix, or try the version again with ${command(`rollout start ${other}`)}.`,
  };
}

/** The warning names no rollout and no person, because these may be another customer's. */
function stoppedElsewhere(standing: Standing, { runs }: Snapshot): Warning {
  const { rollout, candidate, stable } = standing;
  const run = runs.find((seen) => seen.run.id === (candidate ?? stable)?.run)?.run;
  if (!standing.isStoppedElsewhere || standing.isStopped || run === undefined) return null;
  return {
    code: "stopped-elsewhere",
    title: `Rollout ${rollout} has ${releaseName(run.target)}, which another rollout has stopped`,
    message: "The person who reverted or aborted it has no role for these sites, so they still get it.",
    next: `If the version is bad here too, run ${revertCommand(revertFactsOf(run))}.`,
  };
}

function outrun({ rollout, candidate, isStopped: hasEnded }: Standing, { runs, archive, now }: Snapshot): Warning {
  const newest = runs.find(({ run }) => run.id === candidate?.run)?.run;
  if (newest === undefined || hasEnded || hasReachedLastWave(newest)) return null;
  const earlier = [...archive, ...runs.map(({ run }) => run)]
    .filter((run) => run.rollout === rollout && run !== newest)
    .toSorted((a, b) => runNumber(a.id) - runNumber(b.id));
  const last = earlier.findLastIndex(
    (run) => hasReachedLastWave(run) || isStopped(run) || run.milestones?.failed !== undefined,
  );
  // A run that has not begun waited for a soak only if the rollout follows another one.
  const soaksBefore = newest.spec.after?.some(({ soak }) => soak !== undefined) === true;
  const superseded = earlier.slice(last + 1).filter(({ begunAt }) => begunAt !== undefined || soaksBefore);
  const versions = new Set(superseded.map(({ target }) => versionKey(target)));
  versions.delete(versionKey(newest.target));
  if (versions.size < OUTRUN_VERSIONS) return null;
  const isPlanned = newest.spec.waves === "auto";
  // With planned waves, `skerry apply` lets merges replace runs for a while, and then ends that.
  if (isPlanned && now - (superseded[0]?.startedAt ?? now) <= OUTRUN_SOAKS * soaksOf(newest)) return null;
  const advice = isPlanned
    ? "`skerry apply` does that by itself, if its job can reach the hub with SKERRY_TOKEN."
    : `With \`waves: auto\` in rollouts/${rollout}.yaml, \`skerry apply\` does that by itself.`;
  return {
    code: "outrun",
    title: `Releases come faster than the soak of rollout ${rollout}`,
    message: `${versions.size} versions in a row were superseded before their last wave, so the sites of that wave got none of them.`,
    next: `Let ${targetName(newest.target)} complete before the next release. ${advice}`,
  };
}

function notPromoted({ rollout }: Standing, snapshot: Snapshot): Warning {
  const waiting = waitingVersions(snapshot).get(rollout);
  if (waiting?.isOverdue !== true) return null;
  return {
    code: "not-promoted",
    title: `No job has started ${waiting.bundle} ${waiting.version} in rollout ${rollout}`,
    message: `The version has waited for the run of ${waiting.present}, and could have started hours ago.`,
    next: "Run `skerry apply`, and check that the pipeline runs it each hour.",
  };
}

function hasReachedLastWave(run: AnyRun): boolean {
  const { length } = "plan" in run ? run.plan.waves : run.waves;
  return run.stage.kind === "completed" || (run.stage.kind === "rolling" && run.stage.wave === length - 1);
}

/**
 * Pipelines take a rollout's last run for the run of its file. Returns a message if that is wrong,
 * because the last run only brings site records while the file's version is stopped.
 */
export function whyNoRunOfFile(
  { name, version }: Pick<RolloutView, "name" | "version">,
  { runs, standings = [] }: Snapshot,
): string | null {
  const last = runs.findLast(({ run }) => run.rollout === name)?.run;
  if (last === undefined || !keepsVersions(last)) return null;
  const isFileStopped = standings.some((each) => each.rollout === name && each.isStopped);
  if (!isFileStopped && version === last.target.version) return null;
  return `${last.target.bundle} ${version} was stopped, and ${last.id} only brings new site records`;
}
