import { matchesLabels } from "../../../shared/documents/label-selector.ts";
import { durationMs } from "../../../shared/documents/schema-types.ts";
import type { BlockingRun, PauseReason, RunStatus } from "../../common/contract/run-status.ts";
import { versionKey } from "../../fleet/commits.ts";
import type { PauseEntry } from "../../fleet/pause-entry.ts";
import type { Fleet } from "../../fleet/site.ts";
import { isFinal, isStopped, isUnderWay, type Pause, type Run, rulesOf } from "../model/run.ts";
import type { SeenRollout } from "../model/seen-rollout.ts";
import { describeStop } from "../status/run-status.ts";
import { completedAt, type History, stopsOf } from "./history.ts";
import { comesAfter } from "./lineage.ts";

/** A blocker is a reason why a run may not give its version to further sites. */
export type Blocker = PausingBlocker | WaitingBlocker;

/**
 * These blockers show the run as paused. `resume` ends the blockers of the first kind that the run
 * has, but never `stopped` or `mirror`.
 */
export interface PausingBlocker {
  kind: Pause["kind"] | "fleet" | "freeze" | "file" | "staging" | "stopped" | "mirror";
  /** The id stays the same for as long as the blocker lasts. */
  id: string;
  because: PauseReason;
}

/** These blockers delay a run that has not begun. The run will begin without a person's help. */
export interface WaitingBlocker {
  kind: "after" | "queued";
  id: string;
  status: Extract<RunStatus, { kind: "after" | "queued" }>;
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
  if (run.catchUp !== undefined) return blockersOfCatchUp(run, facts);
  return [...ownBlockers(run, facts), ...otherRollout(run, facts)];
}

/**
 * What pauses the candidate does not concern the stable version, except for a restore, in which a
 * revert of the stable version may have been lost.
 */
function blockersOfCatchUp(run: Run, facts: BlockerFacts): Blocker[] {
  const last = facts.runs.findLast(({ rollout }) => rollout === run.rollout) as Run;
  const restores =
    facts.restored === null ? (isFinal(last) ? {} : last) : { pauses: [restorePause(run, facts.restored)] };
  return [
    ...storedPauses(restores, "restore"),
    ...pausesOfFleet(run, facts.fleetPauses),
    ...precedingRollouts(run, facts).filter(({ id }) => run.passes?.includes(id) !== true),
    ...stoppedVersion(run, facts),
    ...unavailableVersion(run, facts),
  ];
}

export function restorePause({ rollout }: Run, cause: string): Pause {
  const reason = `${cause}; to continue, run \`skerry rollout resume ${rollout} --reason TEXT\``;
  return { kind: "restore", because: { kind: "person", who: "hub", reason } };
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

/** Returns true if `resume` can end the blocker. */
export function isResumable(blocker: Blocker): boolean {
  return "because" in blocker && blocker.kind !== "stopped" && !isOfMirror(blocker);
}

function ownBlockers(run: Run, facts: BlockerFacts): Blocker[] {
  const all = [
    ...storedPauses(run, "person"),
    ...storedPauses(run, "gate"),
    ...storedPauses(run, "crashes"),
    ...storedPauses(run, "restore"),
    ...pausesOfFleet(run, facts.fleetPauses),
    ...invalidFile(run, facts),
    ...precedingRollouts(run, facts),
    ...stoppedVersion(run, facts),
    ...unavailableVersion(run, facts),
  ];
  return all.filter(({ id }) => run.passes?.includes(id) !== true);
}

function storedPauses({ pauses = [] }: Pick<Run, "pauses">, kind: Pause["kind"]): Blocker[] {
  return pauses.filter((pause) => pause.kind === kind).map((pause, index) => ({ ...pause, id: `${kind} ${index}` }));
}

/** An emergency run ignores freezes, because it has to wait for its approvals anyway. */
export function pausesOfFleet(run: Pick<Run, "spec" | "catchUp">, entries: readonly PauseEntry[]): PausingBlocker[] {
  const ofKind = (kind: "fleet" | "freeze") =>
    entries
      .filter(({ isFreeze = false }) => isFreeze === (kind === "freeze"))
      .map(({ who, reason }): PausingBlocker => {
        return { kind, id: `${kind} ${who} ${reason}`, because: { kind: "person", who, reason } };
      });
  return [...ofKind("fleet"), ...(rulesOf(run).lane === "emergency" ? [] : ofKind("freeze"))];
}

/**
 * A run's permission to pass a pause of the fleet ends with that pause, because the same pause may
 * be set again later.
 */
export function withoutEndedPasses(run: Run, fleetPauses: readonly PauseEntry[]): Run {
  if (run.passes === undefined) return run;
  const holding = new Set(pausesOfFleet(run, fleetPauses).map(({ id }) => id));
  const passes = run.passes.filter((id) => holding.has(id) || !/^(fleet|freeze) /.test(id));
  return passes.length === run.passes.length ? run : { ...run, passes };
}

/** A run does not need its file if it has passed all waves, or gives no version of the file. */
function invalidFile({ rollout, stage, keepsVersions }: Run, { files }: BlockerFacts): Blocker[] {
  const file = files.get(rollout);
  const message = file?.sha256 === null ? `rollouts/${rollout}.yaml was deleted` : (file?.refused ?? null);
  if (message === null || stage.kind === "completed" || keepsVersions) return [];
  return [{ kind: "file", id: `file ${file?.commit} ${file?.sha256}`, because: { kind: "file", words: message } }];
}

/**
 * Before it begins, a run waits for the rollouts in `after`. Once it has begun, it is blocked only
 * if one of those rollouts takes the version back.
 */
function precedingRollouts({ spec, isReturn, stage, target }: Run, { history, now }: BlockerFacts): Blocker[] {
  return (isReturn ? [] : (spec.after ?? [])).flatMap(({ rollout, soak = "0" }): Blocker[] => {
    const at = completedAt(history, rollout, target);
    if (stage.kind === "planned") {
      const [forSeconds, soakSeconds] = [
        at === undefined ? null : Math.floor((now - at) / 1000),
        durationMs(soak) / 1000,
      ];
      if (forSeconds !== null && forSeconds >= soakSeconds) return [];
      return [{ kind: "after", id: `after ${rollout}`, status: { kind: "after", rollout, forSeconds, soakSeconds } }];
    }
    // If the values are the same too, `stoppedVersion` already blocks the run.
    const stop = (at === undefined ? [...history.stops.values()].flat() : []).find(
      ({ run, target: { digest, values } }) =>
        run.rollout === rollout && digest === target.digest && values !== target.values,
    );
    if (stop === undefined) return [];
    const because = {
      kind: "person",
      who: `rollout ${rollout}`,
      reason: `it has taken ${target.version} back`,
    } as const;
    return [{ kind: "staging", id: `staging ${stop.id}`, because }];
  });
}

export function precedingOf({ spec }: Pick<Run, "spec">): string[] {
  return (spec.after ?? []).map(({ rollout }) => rollout);
}

function stoppedVersion(run: Run, { history }: BlockerFacts): Blocker[] {
  const preceding = run.stage.kind === "completed" ? [] : precedingOf(run);
  const [stop] = run.keepsVersions ? [] : stopsOf(history, versionKey(run.target), run.rollout, ...preceding);
  const stopped = isStopped(run) ? run : stop && { ...stop.run, target: stop.target };
  if (stopped === undefined) return [];
  const reason = `${describeStop(stopped)}; to give this version to further sites, run \`skerry rollout start ${run.rollout} --reason TEXT\``;
  const because = { kind: "person", who: `rollout ${stopped.rollout}`, reason } as const;
  return [{ kind: "stopped", id: `stopped ${stopped.id}`, because }];
}

/** A return never waits for the mirror, because sites keep their previous version on disk. */
function unavailableVersion({ target, isReturn, keepsVersions }: Run, { unavailable }: BlockerFacts): Blocker[] {
  if (isReturn || keepsVersions || unavailable?.has(target.digest) !== true) return [];
  const reason = `sites cannot download ${target.bundle} ${target.version} from the hub's mirror`;
  return [{ kind: "mirror", id: "mirror", because: { kind: "person", who: "hub", reason } }];
}

/** Two rollouts never update the same bundle at a site at the same time, so one of them waits. */
function otherRollout(run: Run, facts: BlockerFacts): Blocker[] {
  if (run.stage.kind !== "planned") return [];
  for (const other of facts.runs) {
    const shared = goesFirst(other, run, facts) ? sharedSites(run, other, facts) : null;
    if (shared !== null) return [{ kind: "queued", id: `queued ${other.id}`, status: { kind: "queued", ...shared } }];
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
  const [its, own] = [other.place ?? other.startedAt, run.place ?? run.startedAt];
  return its < own || (its === own && other.id < run.id);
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
