import { matchesLabels } from "../../shared/documents/label-selector.ts";
import { compareVersionOrder } from "../../shared/documents/schema-types.ts";
import { isReportOf } from "../../shared/messages/report.ts";
import type { PauseReason } from "../common/contract/run-status.ts";
import { ineligibleReason } from "../common/waves/eligibility.ts";
import type { Target } from "../common/waves/plan.ts";
import { commitsOf, versionKey } from "../fleet/commits.ts";
import type { FleetMember } from "../fleet/site.ts";
import type { AnyRun } from "./archived-run.ts";
import { earlierTargets } from "./earlier-targets.ts";
import type { Run } from "./run.ts";
import { runNumber } from "./run-id.ts";
import { inheritedPlace, isFinal } from "./run-order.ts";
import { type Course, type Direction, directionOf } from "./sites/direction.ts";
import { itemOf } from "./sites/evidence.ts";
import { type NewRun, startRun } from "./start-run.ts";
import { completionOf, type VersionHistory, versionHistory } from "./version-history.ts";

/** A new run, with what it takes over from the earlier runs of its rollout. */

export interface RunOrder
  extends Omit<NewRun, "back" | "known" | "place" | "highest" | "takenBack" | "aborted" | "repeats"> {
  /** The version is lower than that of the last run. */
  isLower: boolean;
  /** The versions of the bundle in the fleet repository, without values. */
  published: readonly Target[];
}

/** More than a site remembers. */
const MAX_TAKEN_BACK = 20;

/** `runs`: of all rollouts, oldest first. Throws what `createPlan` throws. */
export function startNextRun(
  { isLower, published, ...order }: RunOrder,
  runs: readonly AnyRun[],
  fleet: readonly FleetMember[],
  now: number,
): Run {
  const { rollout, target, spec } = order;
  const key = versionKey(target);
  const history = versionHistory(runs, rollout, target.bundle);
  const own = runs.filter((run) => run.rollout === rollout).toSorted((a, b) => runNumber(a.id) - runNumber(b.id));
  const live = own.filter((run) => "sites" in run);
  const last = live.at(-1);
  const lowered = isLower && last !== undefined ? [versionKey(last.target)] : [];
  const takenBack = [...new Set([...history.takenBack.keys(), ...lowered])].filter((each) => each !== key);
  const aborted = [...history.stopped].flatMap(([each, { phase }]) =>
    phase.kind === "aborted" && each !== key ? each : [],
  );
  const { highest } = history;
  const known = earlierTargets(target, runs, published, fleet);
  const course = { rollout, target, known, back: isLower, ...(highest && { highest }) };
  const selected = fleet.filter(
    (member) => matchesLabels(spec.sites, member.labels) && ineligibleReason(member, target) === null,
  );
  const continued = last !== undefined && versionKey(last.target) === key && isUnfinished(last) ? last : undefined;
  const had = continued === undefined ? sitesWith(target, history, live, fleet) : continued.plan.had;
  const repeats = continued === undefined ? repeatedFor(order, history, selected, had) : continued.repeats;
  const run = startRun(
    {
      ...order,
      ...course,
      back: continued?.back ?? isReturn(course, history, selected),
      ...(takenBack.length > 0 && { takenBack: takenBack.slice(-MAX_TAKEN_BACK) }),
      ...(aborted.length > 0 && { aborted: aborted.slice(-MAX_TAKEN_BACK) }),
      ...(repeats && { repeats }),
      ...inheritedPlace(live.filter((other) => !isFinal(other))),
    },
    fleet,
    now,
  );
  return had === undefined ? run : { ...run, plan: { ...run.plan, had } };
}

/** The next run with the same version continues its change. */
function isUnfinished({ milestones, phase, takesBack }: Run): boolean {
  if (takesBack !== undefined || milestones?.completed !== undefined) return false;
  return phase.kind !== "completed" && phase.kind !== "reverting" && phase.kind !== "reverted";
}

/**
 * A site that could not leave a version which was taken back is not meant to have it. Nor is one
 * that has it from a run that never completed.
 */
function sitesWith(
  target: Target,
  { takenBack, completed }: VersionHistory,
  earlier: readonly Run[],
  fleet: readonly FleetMember[],
): Run["plan"]["had"] {
  const key = versionKey(target);
  if (takenBack.has(key)) return undefined;
  const unfinished = completed.has(key) ? undefined : earlier.findLast((run) => versionKey(run.target) === key);
  const had = fleet.flatMap(({ id, site }) => {
    if (unfinished?.sites.has(id) === true && !Object.hasOwn(unfinished.plan.had ?? {}, id)) return [];
    const commit = commitsOf(site, target.bundle).at(-1);
    return commit?.record !== undefined && versionKey(commit) === key ? [[id, commit.record] as const] : [];
  });
  return had.length === 0 ? undefined : Object.fromEntries(had);
}

function repeatedFor(
  { target, reason }: Pick<Run, "target" | "reason">,
  { completed }: VersionHistory,
  selected: readonly FleetMember[],
  had: Run["plan"]["had"] = {},
): Run["repeats"] {
  if (!completed.has(versionKey(target))) return undefined;
  const hasNewRecord = selected.some(({ id, record }) => Object.hasOwn(had, id) && had[id] !== record);
  // Only `start` gives a reason.
  return reason !== undefined && hasNewRecord ? "records" : "sites";
}

/**
 * A return skips soaks and windows. So either it brings no site anything new, or the file went
 * down to a version that has passed all waves before.
 */
function isReturn(course: Course, history: VersionHistory, selected: readonly FleetMember[]): boolean {
  const { target, back: isLower } = course;
  const key = versionKey(target);
  if (history.stopped.has(key)) return false;
  if (isLower && completionOf(history, target.digest) !== undefined) return true;
  const directions = new Set(selected.map((member) => changeAt(course, member)));
  return !directions.has("up") && (isLower || directions.has("down"));
}

/** Other values or a newer record are a step up, too. */
function changeAt(course: Course, member: FleetMember): Direction {
  const direction = directionOf(course, member);
  const item = itemOf(member.site, course.target.bundle);
  if (direction !== "same" || item === undefined) return direction;
  return isReportOf(item, { ...course.target, record: member.record }) ? "same" : "up";
}

/**
 * The pause of `last` that holds for the next run, too; null if there is none. New values may cure
 * failures, but they do not answer the reason of a person.
 */
export function inheritedPause({ phase, target }: Run, next: Target): PauseReason | null {
  if (phase.kind !== "paused" || phase.because.kind === "file" || target.digest !== next.digest) return null;
  return phase.because.kind === "person" || target.values === next.values ? phase.because : null;
}

export function isLowerThan(last: Pick<Run, "target"> | undefined, { bundle, pair }: Target): boolean {
  return last?.target.bundle === bundle && compareVersionOrder(pair, last.target.pair) < 0;
}
