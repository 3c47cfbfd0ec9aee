/** This file shows the versions that wait, with the same decision that `skerry apply` makes. */
import type { CourseView, WaitingView } from "../../../shared/contract/api/promotion.ts";
import { keptVersions } from "../../../shared/contract/documents/rollout.ts";
import { compareVersionOrder, formatTimestamp } from "../../../shared/contract/documents/schema-types.ts";
import { decidePromotions, needsPerson, type PromotionInput } from "../../../shared/promotion/decide.ts";
import { NOTHING_WAITS } from "../../../shared/promotion/waiting-file.ts";
import { rolloutsToStart, type WaitingVersion, waitingText } from "../../../shared/promotion/waiting-text.ts";
import { inOrderOfAfter } from "../../../shared/repository/order-of-rollouts.ts";
import type { PathVersion } from "../../../shared/verify/upgrade-path.ts";
import { compareVersions } from "../../../shared/version-order.ts";
import { precedingOf } from "../../rollout/facts/blockers.ts";
import { historyOf } from "../../rollout/facts/history.ts";
import { courseOf } from "../../rollout/facts/run-course.ts";
import type { AnyRun } from "../../rollout/model/archived-run.ts";
import { keepsVersions } from "../../rollout/model/purpose.ts";
import { phaseSince } from "../../rollout/status/phase.ts";
import { allRuns, type RunSnapshot, type Snapshot } from "../snapshot.ts";
import { runForecast } from "./run-forecast.ts";

/** The generated pipelines run each hour, and a Git host may start them late. */
const OVERDUE_AFTER_MS = 3 * 3_600_000;
const HOUR_MS = 3_600_000;

export interface Waiting extends WaitingVersion {
  /** These commits have caused the versions that wait, newest first. */
  merges: string[];
  /** Is true if a job should have started a version hours ago. */
  isOverdue: boolean;
}

/** Returns the course of each rollout that has had a run. */
export function courseViews(snapshot: Snapshot): Map<string, CourseView> {
  const runs = Map.groupBy(allRuns(snapshot), ({ rollout }) => rollout);
  const courses = new Map<string, CourseView>();
  const byBundle = Map.groupBy(allRuns(snapshot), ({ target }) => target.bundle);
  const histories = new Map([...byBundle].map(([bundle, ofBundle]) => [bundle, historyOf(ofBundle)]));
  for (const file of snapshot.rollouts) {
    const own = runs.get(file.name) ?? [];
    const history = histories.get(own.at(-1)?.target.bundle ?? "");
    if (history === undefined) continue;
    const heldBy = lastRun(file.name, snapshot)?.heldBy ?? [];
    const course = courseOf({ file, runs: own, heldBy, history, now: snapshot.now });
    if (course !== null) courses.set(file.name, course);
  }
  return courses;
}

const KNOWN = new WeakMap<Snapshot, Map<string, Waiting>>();

/** Maps each rollout in which versions wait to the newest of them. */
export function waitingVersions(snapshot: Snapshot): Map<string, Waiting> {
  const known = KNOWN.get(snapshot) ?? findWaiting(snapshot);
  KNOWN.set(snapshot, known);
  return known;
}

export function waitingView(waiting: Waiting): WaitingView {
  const { version, wait, endsAt, isOverdue } = waiting;
  return {
    version,
    needsPerson: wait === null ? isOverdue : needsPerson(wait),
    startsAt: endsAt,
    ...waitingText(waiting, null),
  };
}

function findWaiting(snapshot: Snapshot): Map<string, Waiting> {
  const files = [...(snapshot.rolloutFiles?.values() ?? [])];
  const bundles = new Set(
    files.flatMap((file) => (file.kind === "read" && file.waiting?.waiting[0] ? file.spec.bundle : [])),
  );
  if (bundles.size === 0) return new Map();
  const courses = courseViews(snapshot);
  return new Map([...bundles].flatMap((bundle) => waitingOfBundle(bundle, courses, snapshot)));
}

function waitingOfBundle(bundle: string, courses: Map<string, CourseView>, snapshot: Snapshot): [string, Waiting][] {
  const published = [...(snapshot.bundles.get(bundle) ?? [])].flatMap(([version, each]): PathVersion[] =>
    each.kind === "accepted" ? [{ version, pair: each.pair, from: each.from }] : [],
  );
  const inputs = inputsOf(bundle, published, courses, snapshot);
  const promotions = decidePromotions(inputs, published);
  const after = (name: string): readonly string[] => inputs.find((each) => each.name === name)?.after ?? [];
  return inputs.flatMap(({ name, present, wanted }): [string, Waiting][] => {
    const next = promotions.find((each) => each.name === name);
    if (next === undefined || wanted === present) return [];
    const wait = next.version.version === present.version ? next.wait : null;
    const recorded = snapshot.rolloutFiles?.get(name)?.waiting?.waiting ?? [];
    const calmSince = Math.max(...inputs.flatMap((each) => sinceOf(lastRun(each.name, snapshot))));
    const waiting: Waiting = {
      bundle,
      rollout: name,
      version: wanted.version,
      present: present.version,
      wait,
      endsAt: wait?.kind === "run" || wait?.kind === "step" ? endOfRun(name, snapshot) : undefined,
      rollouts: rolloutsToStart(name, promotions, after),
      merges: recorded.toReversed().flatMap(({ merges }) => merges),
      isOverdue: wait === null && snapshot.now - calmSince > OVERDUE_AFTER_MS,
    };
    return [[name, waiting]];
  });
}

/** The hub knows no merges, so it decides as a job does that finds nothing new. */
function inputsOf(
  bundle: string,
  published: readonly PathVersion[],
  courses: Map<string, CourseView>,
  snapshot: Snapshot,
): PromotionInput[] {
  const find = (name: string): PathVersion[] => published.filter(({ version }) => version === name);
  const runs = allRuns(snapshot).filter((run) => run.target.bundle === bundle && !keepsVersions(run));
  const inputs = [...(snapshot.rolloutFiles ?? [])].flatMap(([name, file]): PromotionInput[] => {
    if (file.kind !== "read" || file.spec.bundle !== bundle) return [];
    const [present] = find(file.spec.version);
    if (present === undefined) return [];
    // The file has not reverted the versions that wait for a hotfix.
    const kept = keptVersions(file.spec);
    const own = runs.filter(({ rollout, target }) => rollout === name && !kept.includes(target.version));
    const { waiting: recorded, waited } = file.waiting ?? NOTHING_WAITS;
    const waiting = recorded.flatMap(({ version }) => find(version));
    // A person may have started the newest version, and reverted it since.
    const newest = waiting.at(-1) ?? present;
    const isLeft = compareVersions(newest, present) > 0 && own.every(({ target }) => target.version !== newest.version);
    const wanted = isLeft ? newest : present;
    // The hub compares no content, but a version that is older than the hotfix seldom has its fix.
    const isOlder = kept.length > 0 && compareVersionOrder(wanted.pair, present.pair) < 0;
    const hotfix = isOlder ? ("lacks the fix" as const) : undefined;
    const facts = {
      hotfix,
      wentBack: kept.length === 0 && wentBack(own, present),
      after: precedingOf(file),
      course: courses.get(name) ?? null,
    };
    return [{ name, present, wanted, change: "none", waiting, waited, mayWait: true, isNeeded: false, ...facts }];
  });
  return inOrderOfAfter(inputs, ({ after }) => after);
}

function wentBack(runs: readonly AnyRun[], present: PathVersion): boolean {
  const before = runs.findLast(({ target }) => target.version !== present.version);
  return before !== undefined && compareVersions(before.target, present) > 0;
}

function lastRun(rollout: string, { runs }: Snapshot): RunSnapshot | undefined {
  return runs.findLast(({ run }) => run.rollout === rollout);
}

function sinceOf(seen: RunSnapshot | undefined): number[] {
  return seen === undefined ? [] : [phaseSince(seen.run)];
}

/** The time is rounded down to the hour, because each change of it is sent to the Git host. */
function endOfRun(rollout: string, snapshot: Snapshot): string | undefined {
  const seen = lastRun(rollout, snapshot);
  const members = new Map(snapshot.members.map((member) => [member.id, member]));
  const end = seen && runForecast(seen, { ...snapshot, members })?.end;
  if (!end) return undefined;
  const hour = Math.floor(Date.parse(end) / HOUR_MS) * HOUR_MS;
  return hour > snapshot.now ? formatTimestamp(hour) : undefined;
}
