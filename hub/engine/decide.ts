import { AppError } from "../../shared/errors.ts";
import { type ChangedSet, changedSets } from "../assignments/assignment-sets.ts";
import type { AuditEntry } from "../common/audit/entry.ts";
import { type RunStatus } from "../common/contract/run-status.ts";
import { withLocation } from "../common/repository/open-rollout-file.ts";
import { approvalWarnings } from "../common/waves/approvals.ts";
import type { FleetMember } from "../fleet/site.ts";
import { pauseInputs, suspendSettled } from "../rollout/after-restore.ts";
import { type AnyRun, type ArchivedRun, runLookup, runsToArchive } from "../rollout/archived-run.ts";
import { fleetPauseInputs, pausesOf } from "../rollout/fleet-pause.ts";
import { inheritedPause, startNextRun } from "../rollout/next-run.ts";
import { isOver } from "../rollout/phase.ts";
import { promotionInputs } from "../rollout/promotions.ts";
import type { ReconnectStatus } from "../rollout/reconnect-status.ts";
import { withoutFinishedRollback } from "../rollout/rollback.ts";
import type { Effect, Run, RunInput } from "../rollout/run.ts";
import { runNumber } from "../rollout/run-id.ts";
import { nextRunCheck } from "../rollout/run-next-check.ts";
import { isBlockedByOtherRollout, isFinal, orderInputs, SiteOverlaps } from "../rollout/run-order.ts";
import { describeJobs } from "../rollout/run-status.ts";
import { reassignForNewRecord } from "../rollout/sites/reassign.ts";
import type { SiteCounts } from "../rollout/sites/site-counts.ts";
import { step } from "../rollout/step.ts";
import { notice } from "../store/notice.ts";
import type { FleetPause, Notice, SeenRollout, SiteAssignment } from "../store/store.ts";
import { stoppedBy } from "../views/fleet-pause.ts";
import { type AuditedCommand, auditEntries } from "./audit-entries.ts";
import { type RolloutChange, refusedChange } from "./rollout-changes.ts";

export interface FleetState {
  fleetName: string;
  term: number;
  rootNumber: number;
  lifetimeMs: number;
  /** Oldest first. */
  runs: ReadonlyMap<string, Run>;
  archive: ReadonlyMap<string, ArchivedRun>;
  members: ReadonlyMap<string, FleetMember>;
  assignments: ReadonlyMap<string, SiteAssignment>;
  /** Why nothing starts after a restore until a person resumes a run. Null in normal operation. */
  restored: string | null;
  /** New runs are paused. */
  paused?: FleetPause | undefined;
  /** The sites for which a hub waits after its start; null once they are back. */
  returning: ReconnectStatus | null;
  /** As of the last decision. */
  runStatuses: ReadonlyMap<string, RunStatus>;
}

/** What happened since the last decision, other than reports and time. */
export interface DecisionInput {
  command?: AuditedCommand;
  changes?: readonly RolloutChange[];
  /** By run. */
  inputs?: ReadonlyMap<string, readonly RunInput[]>;
  /** Runs that stay paused, now for another reason. They take the place of the stored ones. */
  repaused?: readonly Run[];
  /** Of commands for single sites. */
  effects?: readonly Effect[];
}

/** Makes the cost of a decision depend on the changes, not on the size of the fleet. */
export interface SinceLastDecision {
  cache: DecisionCache;
  changed: ReadonlySet<string>;
}

export interface DecisionCache {
  /** By run. */
  tallies: ReadonlyMap<string, SiteCounts>;
  siteOverlap: SiteOverlaps;
  term: number;
  rootNumber: number;
  wasReconnecting: boolean;
  allSetsCheckedAt: number;
  /** When time alone may change something next. */
  nextCheckAt: number;
}

/** To be stored in one transaction, and published after it. */
export interface Decision {
  runs: readonly Run[];
  /** Runs that leave the memory. */
  archive: readonly ArchivedRun[];
  sets: readonly ChangedSet[];
  rollouts: readonly SeenRollout[];
  notices: readonly Notice[];
  audit: readonly AuditEntry[];
  runStatuses: ReadonlyMap<string, RunStatus>;
  /** For the next decision, once this one is stored. */
  cache: DecisionCache;
}

/** A hub at rest decides this often. */
export const MAX_IDLE_MS = 60_000;
/** Sets are renewed after half of their lifetime, so a check after each 1% is enough. */
const SET_CHECKS_PER_LIFETIME = 100;

/**
 * Moves all rollouts one step: changed files become runs, runs take a step, and their effects
 * become assignment sets. Without `since` everything is evaluated, with the same result.
 */
export function decide(
  fleet: FleetState,
  { command, changes = [], inputs = new Map(), repaused = [], effects = [] }: DecisionInput,
  now: number,
  since?: SinceLastDecision,
): Decision {
  const turn = new DecisionTurn(fleet, inputs, now, since);
  for (const run of repaused) turn.replaceRun(run);
  for (const change of changes) turn.applyChange(change);
  const decision = turn.decide(effects);
  return { ...decision, audit: auditEntries({ command, changes, decided: decision.runs, known: fleet.runs, now }) };
}

class DecisionTurn {
  private readonly fleet: FleetState;
  private readonly now: number;
  private readonly since: SinceLastDecision | undefined;
  private readonly runs: Map<string, Run>;
  private readonly commands: NonNullable<DecisionInput["inputs"]>;
  /** What changed files mean, by run. */
  private readonly inputs = new Map<string, RunInput[]>();
  private readonly rollouts: SeenRollout[] = [];
  private readonly notices: Notice[] = [];

  constructor(
    fleet: FleetState,
    inputs: NonNullable<DecisionInput["inputs"]>,
    now: number,
    since: SinceLastDecision | undefined,
  ) {
    this.fleet = fleet;
    this.now = now;
    // While the hub waits for sites it assigns nothing, so the next decision evaluates all of them.
    this.since = since?.cache.wasReconnecting === (fleet.returning !== null) ? since : undefined;
    this.runs = new Map(fleet.runs);
    this.commands = inputs;
  }

  replaceRun(run: Run): void {
    this.runs.set(run.id, run);
  }

  applyChange(change: RolloutChange): void {
    const { name, commit } = change.seen;
    const runs = [...this.runs.values()].filter((run) => run.rollout === name && !isOver(run));
    if (change.kind === "start") {
      this.startRun(change, runs);
      return;
    }
    this.rollouts.push(change.seen);
    if (change.kind === "stopped") {
      this.notices.push(notice(this.now, "refused", `rollout ${name}: ${change.words}`, change));
      for (const run of runs) this.addInput(run, { kind: "file", words: change.words });
      return;
    }
    const reason = "the rollout file is valid again and unchanged";
    for (const run of runs) {
      const isPausedByFile = run.phase.kind === "paused" && run.phase.because.kind === "file";
      if (isPausedByFile) this.addInput(run, { kind: "resume", who: `commit ${commit}`, reason });
    }
  }

  decide(commandEffects: readonly Effect[]): Omit<Decision, "audit"> {
    const { fleet, now, since } = this;
    const { term, rootNumber } = fleet;
    const stepped = this.stepRuns();
    const effects = [...commandEffects, ...stepped.effects];
    const sitesToCheck = this.sitesToCheck();
    if (fleet.restored === null && fleet.returning === null) {
      const members = sitesToCheck === null ? fleet.members.values() : sitesToCheck.map((id) => fleet.members.get(id));
      effects.push(...reassignForNewRecord(members, runLookup(this.runs, fleet.archive), effects));
    }
    for (const effect of effects) {
      if (effect.kind !== "notice") continue;
      const where = effect.site === null ? "" : `${effect.site}: `;
      this.notices.push(notice(now, "run", where + effect.words, effect));
    }
    return {
      runs: [...this.runs.values()].filter((run) => fleet.runs.get(run.id) !== run),
      archive: runsToArchive(fleet.runs.values()),
      sets: this.changedSets(effects, sitesToCheck),
      rollouts: this.rollouts,
      notices: this.notices,
      runStatuses: stepped.runStatuses,
      cache: {
        tallies: stepped.tallies,
        siteOverlap: stepped.siteOverlap,
        term,
        rootNumber,
        wasReconnecting: fleet.returning !== null,
        nextCheckAt: stepped.nextCheckAt,
        allSetsCheckedAt: sitesToCheck === null ? now : (since?.cache.allSetsCheckedAt ?? now),
      },
    };
  }

  private stepRuns() {
    const { fleet, now, since } = this;
    const effects: Effect[] = [];
    const runStatuses = new Map<string, RunStatus>();
    const tallies = new Map<string, SiteCounts>();
    const siteOverlap = new SiteOverlaps(since?.cache.siteOverlap);
    let nextCheckAt = now + MAX_IDLE_MS;
    for (const before of this.runs.values()) {
      if (isOver(before) && fleet.runStatuses.has(before.id)) continue;
      const own = this.inputs.get(before.id) ?? [];
      const run = fleet.restored === null ? before : suspendSettled(before, fleet.restored, now);
      const commands = this.commands.get(run.id) ?? [];
      // The order of rollouts comes first, because it decides which commands are allowed.
      const inputs = [
        ...orderInputs(run, this.runs, now, siteOverlap),
        ...commands,
        ...own,
        ...(fleet.restored === null ? [] : pauseInputs(run, fleet.restored, [...commands, ...own])),
        ...promotionInputs(run, () => this.allRuns()),
        ...fleetPauseInputs(run, this.fleetPauseOf(run), commands, own),
      ];
      const counts = since?.cache.tallies.get(run.id);
      const previous = counts && { counts, changed: since?.changed ?? [] };
      const result = step(run, fleet.members, inputs, now, previous, fleet.returning);
      this.runs.set(run.id, withoutFinishedRollback(result.run, result.counts, this.runs.values()));
      runStatuses.set(run.id, result.status);
      // After a restore, the rollback of a superseded run waits for a person, too.
      effects.push(...result.effects.filter(({ kind }) => fleet.restored === null || kind !== "assign"));
      if (result.counts === null) continue;
      tallies.set(run.id, result.counts);
      nextCheckAt = Math.min(nextCheckAt, nextRunCheck(result.run, result.counts, now));
    }
    return { effects, runStatuses, tallies, siteOverlap, nextCheckAt };
  }

  /** Sites whose set may be out of date though no run has an effect for them; null: all sites. */
  private sitesToCheck(): string[] | null {
    const { fleet, now, since } = this;
    if (since === undefined) return null;
    const { term, rootNumber, allSetsCheckedAt } = since.cache;
    const isDue = now < allSetsCheckedAt || now - allSetsCheckedAt >= fleet.lifetimeMs / SET_CHECKS_PER_LIFETIME;
    if (isDue || term !== fleet.term || rootNumber !== fleet.rootNumber) return null;
    // A set also says how often its site reports, and that depends on which wave is open.
    const moved = [...this.runs.values()].filter((run) => hasChangedWave(fleet.runs.get(run.id), run));
    return [...new Set([...since.changed, ...moved.flatMap(({ sites }) => [...sites].map(([site]) => site))])];
  }

  private startRun(change: Extract<RolloutChange, { kind: "start" }>, older: readonly Run[]): void {
    const { seen, spec, target, isLower, published, startedBy, reason, commitTime, author } = change;
    const { name: rollout, commit } = seen;
    const id = this.nextId(rollout);
    // The seed depends on the file alone, so `skerry rollout plan` shows the same plan.
    const seed = seen.sha256 ?? commit;
    const by = { ...commitTime, ...(startedBy !== null && { startedBy }), ...(reason !== undefined && { reason }) };
    const order = { id, rollout, commit, spec, target, isLower, published, seed, ...by, ...(author && { author }) };
    let run: Run;
    try {
      run = startNextRun(order, this.allRuns(), [...this.fleet.members.values()], this.now);
    } catch (error) {
      const refusal = withLocation(error, change.where);
      if (!(refusal instanceof AppError)) throw refusal;
      this.applyChange(refusedChange(seen, refusal));
      return;
    }
    for (const other of older) this.addInput(other, { kind: "superseded", by: run });
    this.runs.set(id, run);
    this.rollouts.push(seen);
    this.notices.push(notice(this.now, "run", describeStart(run), { who: startedBy ?? undefined }));
    for (const warning of approvalWarnings(spec, run.plan))
      this.notices.push(notice(this.now, "run", `${id}: ${warning}`));
    // A pause of the fleet concerns the new run in its own way.
    const ownPauses = older.filter((other) => stoppedBy(other, this.fleet.paused) === undefined);
    const [because] = ownPauses.flatMap((other) => inheritedPause(other, target) ?? []);
    if (because !== undefined) this.addInput(run, { kind: "inheritedPause", because });
  }

  /** Undefined where the pause of the fleet does not concern this run. */
  private fleetPauseOf(run: Run): FleetPause["by"][number] | undefined {
    return isFinal(run) ? undefined : pausesOf(run, this.fleet.paused?.by ?? []).at(-1);
  }

  private allRuns(): AnyRun[] {
    return [...this.fleet.archive.values(), ...this.runs.values()];
  }

  private nextId(rollout: string): string {
    const numbers = this.allRuns()
      .filter((run) => run.rollout === rollout)
      .map(({ id }) => runNumber(id));
    return `${rollout}-${Math.max(0, ...numbers) + 1}`;
  }

  private addInput(run: Run, input: RunInput): void {
    this.inputs.set(run.id, [...(this.inputs.get(run.id) ?? []), input]);
  }

  private changedSets(effects: readonly Effect[], alsoCheck: readonly string[] | null): ChangedSet[] {
    const { fleet, runs, now } = this;
    const { members, fleetName, term, rootNumber, lifetimeMs, assignments: current } = fleet;
    if (rootNumber === 0) return [];
    return changedSets({
      current,
      effects: effects.filter((effect) => !isBlockedByOtherRollout(effect, runs, members)),
      ...(alsoCheck !== null && { alsoCheck }),
      runs,
      archive: fleet.archive,
      fleet: members,
      fleetName,
      term,
      rootNumber,
      now,
      lifetimeMs,
    });
  }
}

function hasChangedWave(before: Run | undefined, { phase }: Run): boolean {
  if (before === undefined || before.phase.kind !== phase.kind) return before !== undefined;
  return phase.kind === "rolling" && before.phase.kind === "rolling" && before.phase.wave !== phase.wave;
}

/** `pos-2 planned: pos 1.1.0 for 3 sites in 2 waves; committed by ada`. */
function describeStart({ id, target, plan, sites, startedBy, reason, ran = [] }: Run): string {
  const { waves, left } = plan;
  const excluded = left.length === 0 ? "" : `, ${left.length} left out`;
  const count = `${sites.size} ${sites.size === 1 ? "site" : "sites"}`;
  const size = `${count} in ${waves.length} ${waves.length === 1 ? "wave" : "waves"}`;
  const starter = startedBy === undefined ? "" : `; ${reason === undefined ? "committed" : "started"} by ${startedBy}`;
  const why = reason === undefined ? "" : `: ${reason}`;
  return `${id} planned: ${target.bundle} ${target.version} for ${size}${excluded}${starter}${why}${describeJobs(ran)}`;
}
