import { matchesLabels } from "../../../shared/contract/documents/label-selector.ts";
import { keptVersions } from "../../../shared/contract/documents/rollout.ts";
import { durationMs } from "../../../shared/contract/documents/schema-types.ts";
import { isHigherVersion } from "../../../shared/semver.ts";
import { versionKey } from "../../fleet/commits.ts";
import type { PauseEntry } from "../../fleet/pause-entry.ts";
import type { Fleet } from "../../fleet/site.ts";
import { hasSafeguard } from "../model/purpose.ts";
import { type BlockingRun, type Reason, WHOLE_RUN } from "../model/reason.ts";
import {
  isFinal,
  isStopped,
  isUnderWay,
  type Pause,
  type Run,
  rulesOf,
  type SiteRules,
  servesOnlyLateSites,
} from "../model/run.ts";
import type { SeenRollout } from "../model/seen-rollout.ts";
import { isPause, reasonOf } from "../status/reasons.ts";
import { describeStop } from "../status/run-status.ts";
import { completedAt, type History, stopsOf } from "./history.ts";
import { comesAfter } from "./lineage.ts";
import { runAgainstStops } from "./stopped-versions.ts";

/**
 * A blocker is a reason why a run may not give its version to further sites. `resume` ends the
 * blockers of the first kind that the run has, and `crashes` together with a pause for failures,
 * but never `stopped` or `mirror`.
 */
export interface Blocker {
  /** This is the kind of the reason, except that all pauses of gates share the kind `gate`. */
  kind: Pause["kind"] | ReasonOfFleet["kind"];
  /** The id stays the same for as long as the blocker lasts. */
  id: string;
  reason: Reason;
}

/** A run does not store these reasons. They follow from the files, the fleet and other runs. */
type ReasonOfFleet = Reason<
  | "fleet"
  | "freeze"
  | "file"
  | "mirror"
  | "elsewhere"
  | "stopped"
  | "staging"
  | "after"
  | "queued"
  | "stopped-change"
  | "comparing"
>;

function blockerWithId(id: string, reason: ReasonOfFleet): Blocker {
  return { kind: reason.kind, id, reason };
}

export interface BlockerFacts {
  /** These are the runs of the same bundle that are not archived. */
  runs: readonly Run[];
  history: History;
  members: Fleet;
  /** These are the pauses of the fleet and the freezes that are in effect. */
  fleetPauses: readonly PauseEntry[];
  files: ReadonlyMap<string, SeenRollout>;
  /** Says why a restored hub starts nothing yet, or is null. */
  restored: string | null;
  unavailable?: ReadonlySet<string>;
  now: number;
}

/**
 * Returns every reason why the run may not give its version to further sites. The run proceeds if
 * the list is empty.
 */
export function blockers(run: Run, facts: BlockerFacts): Blocker[] {
  if (servesOnlyLateSites(run)) return blockersOfCatchUp(run, facts);
  return [...ownBlockers(run, facts), ...otherRollout(run, facts)];
}

/**
 * What pauses the candidate does not concern the stable version, except for a restore, in which a
 * revert of the stable version may have been lost.
 */
function blockersOfCatchUp(run: Run, facts: BlockerFacts): Blocker[] {
  const last = facts.runs.findLast(({ rollout }) => rollout === run.rollout) as Run;
  const restores = facts.restored === null ? (isFinal(last) ? [] : last.pauses) : [restorePause(run, facts.restored)];
  return [
    ...storedPauses(restores, "restore"),
    ...pausesOfFleet(rulesOf(run), facts.fleetPauses),
    ...precedingRollouts(run, facts).filter(({ id }) => !run.passes.includes(id)),
    ...stoppedVersion(run, facts),
    ...unavailableVersion(run, facts),
  ];
}

export function restorePause({ rollout }: Run, cause: string): Pause {
  const message = `${cause}; to continue, run \`skerry rollout resume ${rollout} --reason TEXT\``;
  return { kind: "restore", message };
}

/** Returns true if a rollout has reverted or aborted the run's version or its content. */
export function isStop({ kind }: Blocker): boolean {
  return kind === "stopped" || kind === "staging";
}

/** Returns true if the blocker is a pause of the whole fleet or a freeze. */
export function isOfFleet({ kind }: Blocker): boolean {
  return kind === "fleet" || kind === "freeze";
}

export function isOfMirror({ kind }: Blocker): boolean {
  return kind === "mirror";
}

/** The other blockers only delay a run that has not begun, and end without a person's help. */
export function isPausing({ reason }: Blocker): boolean {
  return isPause(reason);
}

/** Returns true if `resume` can end the blocker. */
export function isResumable(blocker: Blocker): boolean {
  return isPausing(blocker) && blocker.kind !== "stopped" && !isOfMirror(blocker);
}

function ownBlockers(run: Run, facts: BlockerFacts): Blocker[] {
  const stops = stoppedVersion(run, facts);
  const all = [
    ...storedPauses(run.pauses, "person"),
    ...storedPauses(run.pauses, "gate"),
    ...(stops.length === 0 ? failuresElsewhere(run) : []),
    ...storedPauses(run.pauses, "crashes"),
    ...storedPauses(run.pauses, "restore"),
    ...pausesOfFleet(rulesOf(run), facts.fleetPauses),
    ...invalidFile(run, facts),
    ...precedingRollouts(run, facts),
    ...stops,
    ...(stops.length === 0 ? stoppedChanges(run, facts) : []),
    ...unavailableVersion(run, facts),
  ];
  return all.filter(({ id }) => !run.passes.includes(id));
}

/** The id is the same for all rollouts, so that they pause a run only until its first `resume`. */
const FAILED_ELSEWHERE = "elsewhere";

export function waitsForOtherRollout({ failedIn = [], passes }: Run): boolean {
  return failedIn.length > 0 && !passes.includes(FAILED_ELSEWHERE);
}

/** The message names no rollout, because people with limited roles see it. */
function failuresElsewhere({ failedIn = [], target: { bundle, version } }: Run): Blocker[] {
  if (failedIn.length === 0) return [];
  const message = `${bundle} ${version} has failed in another rollout`;
  return [blockerWithId(FAILED_ELSEWHERE, { kind: "elsewhere", ...WHOLE_RUN, message })];
}

function storedPauses(pauses: readonly Pause[], kind: Pause["kind"]): Blocker[] {
  return pauses
    .filter((pause) => pause.kind === kind)
    .map((pause, index) => ({ kind, id: `${kind} ${index}`, reason: reasonOf(pause) }));
}

/** An emergency run ignores freezes, because it has to wait for its approvals anyway. */
export function pausesOfFleet({ lane }: SiteRules, entries: readonly PauseEntry[]): Blocker[] {
  const ofKind = (kind: "fleet" | "freeze") =>
    entries
      .filter(({ isFreeze = false }) => isFreeze === (kind === "freeze"))
      .map(({ who, reason }) => blockerWithId(`${kind} ${who} ${reason}`, { kind, ...WHOLE_RUN, who, reason }));
  return [...ofKind("fleet"), ...(lane === "emergency" ? [] : ofKind("freeze"))];
}

/**
 * A run's permission to pass a pause of the fleet ends with that pause, because the same pause may
 * be set again later.
 */
export function withoutEndedPasses(run: Run, fleetPauses: readonly PauseEntry[]): Run {
  if (run.passes.length === 0) return run;
  const holding = new Set(pausesOfFleet(rulesOf(run), fleetPauses).map(({ id }) => id));
  const passes = run.passes.filter((id) => holding.has(id) || !/^(fleet|freeze) /.test(id));
  return passes.length === run.passes.length ? run : { ...run, passes };
}

/** A run does not need its file once it has passed all waves. */
function invalidFile(run: Run, { files }: BlockerFacts): Blocker[] {
  const { rollout, stage } = run;
  const file = files.get(rollout);
  const message = file?.sha256 === null ? `rollouts/${rollout}.yaml was deleted` : (file?.refused ?? null);
  if (message === null || stage.kind === "completed" || !hasSafeguard(run, "validFile")) return [];
  return [blockerWithId(`file ${file?.commit} ${file?.sha256}`, { kind: "file", ...WHOLE_RUN, message })];
}

/**
 * Before it begins, a run waits for the rollouts in `after`. Once it has begun, it is blocked only
 * if one of those rollouts takes the version back.
 */
function precedingRollouts(waiting: Run, { history, files, now }: BlockerFacts): Blocker[] {
  const { spec, stage, target } = waiting;
  return (hasSafeguard(waiting, "after") ? (spec.after ?? []) : []).flatMap(({ rollout, soak = "0" }): Blocker[] => {
    const at = completedAt(history, rollout, target);
    // A rollout that has a kept version never gets the hotfix.
    const isPast = keptVersions(spec).length > 0 && isHigherVersion(files.get(rollout)?.version ?? "", target.version);
    if (stage.kind === "planned" && !isPast) {
      const [forSeconds, soakSeconds] = [
        at === undefined ? null : Math.floor((now - at) / 1000),
        durationMs(soak) / 1000,
      ];
      if (forSeconds !== null && forSeconds >= soakSeconds) return [];
      return [blockerWithId(`after ${rollout}`, { kind: "after", ...WHOLE_RUN, rollout, forSeconds, soakSeconds })];
    }
    // If the values are the same too, `stoppedVersion` already blocks the run.
    const stop = (at === undefined ? [...history.stops.values()].flat() : []).find(
      ({ run, target: { digest, values } }) =>
        run.rollout === rollout && digest === target.digest && values !== target.values,
    );
    if (stop === undefined) return [];
    const message = `it has reverted ${target.version}`;
    return [blockerWithId(`staging ${stop.id}`, { kind: "staging", ...WHOLE_RUN, rollout, message })];
  });
}

export function precedingOf({ spec }: Pick<Run, "spec">): string[] {
  return (spec.after ?? []).map(({ rollout }) => rollout);
}

function stoppedVersion(run: Run, { history }: BlockerFacts): Blocker[] {
  const preceding = run.stage.kind === "completed" ? [] : precedingOf(run);
  const [stop] = hasSafeguard(run, "stops") ? stopsOf(history, versionKey(run.target), run.rollout, ...preceding) : [];
  const stopped = isStopped(run) ? run : stop && { ...stop.run, target: stop.target };
  if (stopped === undefined) return [];
  const { id, rollout } = stopped;
  return [blockerWithId(`stopped ${id}`, { kind: "stopped", ...WHOLE_RUN, rollout, message: describeStop(stopped) })];
}

/** A run that has begun goes on during the comparison, which takes seconds unless Git is down. */
function stoppedChanges(run: Run, { history, now }: BlockerFacts): Blocker[] {
  const { due, kept } = runAgainstStops(run, history, now);
  const [first] = kept;
  if (first !== undefined) {
    const stopped = kept.map((each) => each.stopped.version);
    const figures = { stopped, good: first.good.version, changes: first.changes };
    return [blockerWithId(`stopped-change ${stopped}`, { kind: "stopped-change", ...WHOLE_RUN, ...figures })];
  }
  if (due.length === 0 || run.stage.kind !== "planned") return [];
  return [blockerWithId("comparing", { kind: "comparing", ...WHOLE_RUN })];
}

function unavailableVersion(run: Run, { unavailable }: BlockerFacts): Blocker[] {
  const { bundle, version, digest } = run.target;
  if (!hasSafeguard(run, "mirror") || unavailable?.has(digest) !== true) return [];
  const message = `sites cannot download ${bundle} ${version} from the hub's mirror`;
  return [blockerWithId("mirror", { kind: "mirror", ...WHOLE_RUN, message })];
}

/** Two rollouts never update the same bundle at a site at the same time, so one of them waits. */
function otherRollout(run: Run, facts: BlockerFacts): Blocker[] {
  if (run.stage.kind !== "planned") return [];
  for (const other of facts.runs) {
    const shared = goesFirst(other, run, facts) ? sharedSites(run, other, facts) : null;
    if (shared !== null) return [blockerWithId(`queued ${other.id}`, { kind: "queued", ...WHOLE_RUN, first: shared })];
  }
  return [];
}

/**
 * A run that has not begun, and is blocked itself, lets others go first. So does the run of a
 * deleted file, which leaves its sites to its successor.
 */
function goesFirst(other: Run, run: Run, facts: BlockerFacts): boolean {
  if (other.rollout !== run.rollout && comesAfter(run, other.id)) return false;
  if (isUnderWay(other)) return true;
  if (other.stage.kind !== "planned" || isFinal(other) || ownBlockers(other, facts).length > 0) return false;
  return other.place < run.place || (other.place === run.place && other.id < run.id);
}

/**
 * Caches the sites that two runs share. Sites never leave a run, so an entry is valid until one of
 * the runs gains sites.
 */
const SHARED = new WeakMap<Run["plan"], Map<string, { sizes: string; sites: readonly string[] }>>();

/** Returns null unless both files still select one of the sites that are in both runs. */
function sharedSites(run: Run, other: Run, { members }: BlockerFacts): BlockingRun | null {
  const sizes = `${run.sites.size} ${other.sites.size}`;
  const answers = SHARED.get(run.plan) ?? new Map<string, { sizes: string; sites: readonly string[] }>();
  const known = answers.get(other.id);
  const sites =
    known?.sizes === sizes ? known.sites : [...run.sites].map(([id]) => id).filter((id) => other.sites.has(id));
  SHARED.set(run.plan, answers.set(other.id, { sizes, sites }));
  const site = sites.find((id) =>
    [run, other].every(({ spec }) => matchesLabels(spec.sites, members.get(id)?.labels ?? {})),
  );
  return site === undefined ? null : { run: other.id, rollout: other.rollout, site, sites: sites.length };
}
