import type { CrashesView } from "../../../shared/contract/api/crashes.ts";
import type { RevertView, RolloutView, RunView, WaveView } from "../../../shared/contract/api/fleet.ts";
import { describeSuspension } from "../../../shared/contract/messages/suspension.ts";
import { formatExactDuration } from "../../../shared/format-duration.ts";
import { listFirst } from "../../../shared/list-first.ts";
import { crashDetails } from "../../../shared/texts/crash-text.ts";
import { forecastClause, forecastSentence } from "../../../shared/texts/forecast-text.ts";
import { waveState } from "../../../shared/texts/gate-text.ts";
import { formatCount, runVersion, standingText } from "../../../shared/texts/labels.ts";
import { LANE_EFFECTS, laneOfRun } from "../../../shared/texts/lane-text.ts";
import { bringsVersion, revertCommand } from "../../../shared/texts/revert-advice.ts";
import { otherTrouble, runHeadline } from "../../../shared/texts/run-headline.ts";
import { atTime, formatTime, withLocalTimes } from "../../../shared/texts/time-text.ts";
import { revertEffect, revertWarnings } from "../../../shared/texts/verb-effect.ts";
import { formatTable } from "../../output/table.ts";

/** At most this many sites are named for each reason. */
const LISTED_SITES = 3;

export const STANDING_TITLES: readonly string[] = ["STABLE", "CANDIDATE"];

export function standingCells({ stable, candidate }: Pick<RolloutView, "stable" | "candidate">): string[] {
  return [stable, candidate].map((each) => (each ? runVersion(each) : "-"));
}

function standingLines(rollout: RolloutView): string[] {
  const text = standingText(rollout);
  return [
    ...(text === null ? [] : [`rollout ${rollout.name}: ${text}`]),
    ...(rollout.waiting === undefined ? [] : [`${rollout.waiting.message} ${rollout.waiting.next}`]),
    ...(rollout.ignoredLane === undefined ? [] : [rollout.ignoredLane]),
    ...(rollout.warnings ?? []).map(({ title, message, next }) => `warning: ${title}. ${message} ${next}`),
  ];
}

/** If the run has no time, its status already says what it waits for. */
export function runLine(run: RunView, now: number): string {
  const forecast = forecastClause(run, now) === null ? "" : ` ${forecastSentence(run, now)}`;
  return withLocalTimes(whatHappened(run), now) + forecast;
}

function titleOf(run: RunView): string {
  const { id, bundle, version, removes } = run;
  const lane = laneOfRun(run);
  return `${id} ${bundle} ${removes ? "removal" : version}${lane === undefined ? "" : ` (${lane})`}`;
}

/** It matters more that a run was reverted than that a newer run has followed it. */
function shownPhase({ wasReverted, phase }: RunView): string {
  return wasReverted ? "reverted" : phase;
}

function whatHappened(run: RunView): string {
  const { words } = run;
  const phase = shownPhase(run);
  const beginsWithPhase = words.toLowerCase().startsWith(phase);
  return `${titleOf(run)} ${beginsWithPhase ? phase + words.slice(phase.length) : `${phase}: ${words}`}`;
}

/** Says how far the run has come, what happened, and what to do next. */
function summaryLines(run: RunView, now: number): string[] {
  const { words } = run;
  const phase = shownPhase(run);
  const headline = runHeadline(run);
  const head = headline ? [`${titleOf(run)} ${phase}: ${headline.text}`, words] : [whatHappened(run)];
  return [
    ...head.map((line) => withLocalTimes(line, now)),
    ...[forecastSentence(run, now) ?? []].flat(),
    ...causeLines(run, now),
    ...[otherTrouble(run) ?? []].flat(),
  ];
}

/** Says in the sites' own words why they have failed, and what to do next. */
export function causeLines(run: RunView, now: number): string[] {
  const isPausedBy = ({ pausedRuns }: CrashesView): boolean =>
    run.blockers?.[0]?.kind === "crashes" && pausedRuns.includes(run.id);
  return [
    ...reasonLines(run),
    // The advice of the crashes that have paused the run is the run's own next step.
    ...(run.crashes ?? []).flatMap((each) => [
      withLocalTimes(crashDetails(each), now),
      ...(isPausedBy(each) ? [] : [each.next]),
    ]),
    ...(run.inCommon ?? []).map((trait) => `in common: ${trait.words}`),
    ...(run.next === undefined ? [] : [run.next]),
  ];
}

/** `revert` is what a revert would do, or null if the run cannot be reverted at the moment. */
export function runDetails(
  run: RunView,
  revert: RevertView | null,
  now: number,
  dryRun: readonly string[] = [],
  rollout?: RolloutView,
): string[] {
  const { values, startedAt, since, left, verbs, waves } = run;
  const hubValues = Object.entries(values).map(([name, value]) => `${name}=${String(value)}`);
  const rows = waves.map(({ name, state, counts, sites, success, soakSeconds, approvals }) => [
    name,
    waveState(run, { state }),
    `${sites.length}`,
    outcomesText({ counts, sites }),
    `${success} healthy${soakSeconds === 0 ? "" : ` for ${formatExactDuration(soakSeconds)}`}${approvals === undefined ? "" : `, then ${formatCount(approvals, "approval")}`}`,
  ]);
  const lane = laneOfRun(run);
  return [
    ...summaryLines(run, now),
    "",
    ...(run.change === undefined ? [] : [`${run.version} brings: ${run.change}`]),
    ...(rollout === undefined ? [] : standingLines(rollout)),
    `started ${atTime(startedAt, now)}, ${run.phase} since ${formatTime(since, now)}${run.back ? ", a rollback run" : ""}`,
    ...(lane === undefined ? [] : [`in the ${lane} lane: it ${LANE_EFFECTS[lane]}`]),
    ...(hubValues.length === 0 ? [] : [`values ${hubValues.join(" ")}`]),
    ...formatTable([["WAVE", "STATE", "SITES", "OUTCOMES", "GATE"], ...rows]),
    ...(run.suspended ?? []).map(({ site, ...each }) => `${site}: ${withLocalTimes(describeSuspension(each), now)}`),
    ...left.map(({ site, why }) => `left out ${site}: ${why}`),
    ...(dryRun.length === 0 ? [] : ["", ...dryRun]),
    ...(revert === null ? [] : ["", ...revertLines(run, revert)]),
    "",
    `allowed verbs: ${verbs.join(", ") || "none"}`,
  ];
}

/** A site that has a note is counted under the note instead of its outcome. */
function outcomesText({ counts, sites }: Pick<WaveView, "counts" | "sites">): string {
  const all = new Map<string, number>(Object.entries(counts));
  for (const { outcome, note } of sites) {
    if (note === undefined) continue;
    all.set(outcome, (all.get(outcome) ?? 1) - 1).set(note, (all.get(note) ?? 0) + 1);
  }
  return [...all].flatMap(([word, count]) => (count === 0 ? [] : `${count} ${word}`)).join(", ");
}

/** Says why sites failed or are not ready. */
function reasonLines({ reasons }: RunView): string[] {
  return reasons.map(({ code, words, sites, first }) => {
    return `${listFirst(first, first.length, sites)}: ${words} (code ${code})`;
  });
}

function revertLines(run: RunView, revert: RevertView): string[] {
  const { left, jobs } = revert;
  return [
    `if you revert this run: ${revertEffect(revert)}`,
    ...revertWarnings(revert).map((warning) => `warning: ${warning}`),
    ...(revert.olderValues !== undefined && bringsVersion(run)
      ? [`with ${revertCommand(run)}, sites keep the values that have changed since the release`]
      : []),
    ...leftOutLines(left),
    ...jobs.map(({ job, sites }) => `revert does not undo Job ${job} (sites: ${sites})`),
  ];
}

export function leftOutLines(left: RevertView["left"]): string[] {
  return [...Map.groupBy(left, ({ why }) => why)].map(
    ([why, same]) => `revert leaves out ${listSites(same)}, ${same.length > 1 ? "each " : ""}because ${why}`,
  );
}

function listSites(sites: readonly { site: string }[]): string {
  return listFirst(
    sites.map(({ site }) => site),
    LISTED_SITES,
  );
}
