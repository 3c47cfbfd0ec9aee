/** This file tells `skerry apply` whether the run of a rollout file should be left to finish. */
import type { CourseState, CourseView } from "../../../shared/contract/api/promotion.ts";
import { formatTimestamp } from "../../../shared/contract/documents/schema-types.ts";
import { versionKey } from "../../fleet/commits.ts";
import type { AnyRun } from "../model/archived-run.ts";
import { keepsVersions } from "../model/purpose.ts";
import type { Reason } from "../model/reason.ts";
import { isStopped } from "../model/run.ts";
import type { SeenRollout } from "../model/seen-rollout.ts";
import { phaseSince } from "../status/phase.ts";
import { findingOf, rowOf } from "../status/reasons.ts";
import { precedingOf } from "./blockers.ts";
import { type History, stopsOf } from "./history.ts";
import { rolloutRecord } from "./rollout-record.ts";
import { stoppedVersions } from "./stopped-versions.ts";

/** Shops that are closed for a long weekend come back within this time. */
const STALLED_AFTER_MS = 3 * 86_400_000;
/** The branch of a bundle keeps no more versions than this. */
const MAX_COMPLETED = 100;

export interface CourseFacts {
  file: Pick<SeenRollout, "name" | "version" | "refused">;
  /** These are all runs of the rollout, oldest first. */
  runs: readonly AnyRun[];
  /** Lists what holds the last of these runs. */
  heldBy: readonly Reason[];
  /** This is the history of the rollout's bundle. */
  history: History;
  now: number;
}

/** Returns null if the rollout has had no run. */
export function courseOf(facts: CourseFacts): CourseView | null {
  const { file, history, now } = facts;
  const runs = facts.runs.filter((run) => !keepsVersions(run));
  const last = runs.at(-1);
  if (last === undefined) return null;
  const { proven } = rolloutRecord({ name: file.name, isDeleted: false }, runs, []);
  const soaks = soaksOf(last);
  const state = stateOf(last, facts);
  const since = troubleSince(state, facts.runs.at(-1) ?? last, last, history);
  const after = "spec" in last ? precedingOf(last) : [];
  const stops = stoppedVersions(history, { rollout: file.name, after }, now);
  return {
    version: file.version ?? last.target.version,
    state,
    isOutrun: soaks > 0 && now - (outrunSince(runs) ?? now) > soaks,
    completed: proven.slice(-MAX_COMPLETED).map(({ target }) => target.version),
    ...(since !== undefined && { troubleSince: formatTimestamp(since) }),
    ...(stops.length > 0 && {
      stops: stops.map(({ stopped, good }) => ({ version: stopped.version, good: good.version })),
    }),
  };
}

/**
 * A revert usually ends trouble that began earlier, and a fix that was merged in between is a fix,
 * so the earliest sign counts. `newest` may be a run that only brings site records.
 */
function troubleSince(state: CourseState, newest: AnyRun, last: AnyRun, history: History): number | undefined {
  if (state !== "paused" && state !== "suspect" && state !== "stopped" && state !== "fleet-paused") return undefined;
  const { phase, suspicion } = newest;
  const stopping = [last, ...stopsOf(history, versionKey(last.target), last.rollout).map(({ run }) => run)];
  const times = [
    phase.kind === "paused" ? phase.since : undefined,
    suspicion?.since,
    ...(state === "stopped"
      ? stopping.map(({ milestones, revert, abort }) => milestones?.failed ?? (revert ?? abort)?.at)
      : []),
  ].filter((time) => time !== undefined);
  return times.length === 0 ? phaseSince(newest) : Math.min(...times);
}

/** Returns the time in ms that the soaks of all waves take. */
export function soaksOf(run: AnyRun): number {
  const { waves } = "plan" in run ? run.plan : run;
  return waves.reduce((sum, { soakSeconds }) => sum + soakSeconds * 1000, 0);
}

/**
 * Returns the start of the first run that was replaced although it went well, among those since the
 * last completion. It is null if there is no such run.
 */
export function outrunSince(runs: readonly AnyRun[]): number | null {
  const unfinished = runs.slice(runs.findLastIndex(({ stage }) => stage.kind === "completed") + 1, -1);
  return unfinished.find((run) => !isStopped(run) && run.milestones?.failed === undefined)?.startedAt ?? null;
}

function stateOf(run: AnyRun, { file, heldBy, now }: CourseFacts): CourseState {
  if (isStopped(run) || heldBy.some(({ kind }) => kind === "stopped" || kind === "staging")) return "stopped";
  const own = heldBy.filter(({ kind }) => kind !== "file" && kind !== "fleet");
  if (own.some((reason) => rowOf(reason).effect === "pauses" || reason.kind === "conflict")) return "paused";
  if (own.some((reason) => rowOf(reason).effect === "doubts" || reason.kind === "mirror")) return "suspect";
  if (heldBy.some(({ kind }) => kind === "fleet")) return "fleet-paused";
  if (file.refused !== null) return "refused";
  if (run.stage.kind === "completed") return "completed";
  // Sites that never come back must not keep all newer versions from the others.
  const isOverdue = now - (run.begunAt ?? now) > soaksOf(run) + STALLED_AFTER_MS;
  return isOverdue && findingOf(heldBy) === "run-quorum" ? "stalled" : "going";
}
