import type { AuditEntry } from "../../shared/audit/entry.ts";
import { ownValue } from "../../shared/own-value.ts";
import { type ChangedSet, changedSets } from "../assignments/assignment-sets.ts";
import type { BundleCrashes, CrashEntry } from "../features/crashes/crash-entry.ts";
import { type CrashSchedule, followCrashes } from "../features/crashes/follow-crashes.ts";
import type { ReconnectStatus } from "../fleet/reconnects.ts";
import type { FleetMember } from "../fleet/site.ts";
import type { HubFacts } from "../rollout/facts/bundle-facts.ts";
import { itemOf } from "../rollout/facts/evidence.ts";
import type { ArchivedRun } from "../rollout/model/archived-run.ts";
import type { Run } from "../rollout/model/run.ts";
import type { SeenRollout } from "../rollout/model/seen-rollout.ts";
import type { RolloutChange } from "../rollout/requests/apply-file.ts";
import { runsToArchive } from "../rollout/retention/runs-to-archive.ts";
import { noticesOf } from "../rollout/status/notices.ts";
import { nextChecks, previousSteps, type RunState, type Step, step } from "../rollout/step.ts";
import { notice } from "../store/notice.ts";
import type { Notice, SiteAssignment } from "../store/store.ts";
import { applyChanges } from "./apply-changes.ts";
import { type AuditedCommand, auditEntries } from "./audit-entries.ts";

export interface FleetState extends HubFacts {
  fleetName: string;
  rootNumber: number;
  lifetimeMs: number;
  assignments: ReadonlyMap<string, SiteAssignment>;
  /** The keys are bundle names. */
  crashes?: ReadonlyMap<string, readonly CrashEntry[]>;
  /** Describes the sites that a hub waits for after its start. It is null once they are back. */
  returning: ReconnectStatus | null;
}

/** Holds what happened since the last decision, apart from reports and the passing of time. */
export interface DecisionInput {
  command?: AuditedCommand;
  changes?: readonly RolloutChange[];
  /** A command has added or removed a fact in these runs. They replace the stored runs. */
  runs?: readonly Run[];
  /** A command has accepted crashes of this bundle. These entries replace the stored ones. */
  crashes?: BundleCrashes;
  /** These notices describe the command. */
  notices?: readonly Notice[];
}

/** Makes the cost of a decision depend on the changes, not on the size of the fleet. */
export interface SinceLastDecision {
  cache: DecisionCache;
  /** Holds each changed site as the last decision saw it, or undefined if the site is new. */
  changed: ReadonlyMap<string, FleetMember | undefined>;
}

export interface DecisionCache {
  /** The keys are bundle names. */
  steps: ReadonlyMap<string, Omit<Step, "desired">>;
  term: number;
  rootNumber: number;
  allSetsCheckedAt: number;
  crashSchedule: CrashSchedule;
  /** This is the next time at which something may change without any input. */
  nextCheckAt: number;
}

/** A decision must be stored in one transaction, and published only afterwards. */
export interface Decision {
  runs: readonly Run[];
  /** These runs are removed from memory. */
  archive: readonly ArchivedRun[];
  sets: readonly ChangedSet[];
  rollouts: readonly SeenRollout[];
  crashes: readonly BundleCrashes[];
  notices: readonly Notice[];
  audit: readonly AuditEntry[];
  /** Holds the states of all runs, including those that have not changed. */
  states: readonly RunState[];
  /** The next decision may use this cache once this decision is stored. */
  cache: DecisionCache;
}

/** Even an idle hub makes a decision this often, because the downtime of sites grows meanwhile. */
export const MAX_IDLE_MS = 60_000;
/** Sets are renewed after half of their lifetime, so a check after each 1% is enough. */
const SET_CHECKS_PER_LIFETIME = 100;

/**
 * Makes one pass over the fleet. Changed files become facts, each bundle takes a step, and the
 * desired versions become assignment sets. Without `since`, everything is evaluated, and the result
 * is the same.
 */
export function decide(stored: FleetState, input: DecisionInput, now: number, since?: SinceLastDecision): Decision {
  const { command, changes = [] } = input;
  const { members: fleet, returning: reconnecting, term, rootNumber } = stored;
  const commanded = new Map([...stored.runs, ...(input.runs ?? []).map((run) => [run.id, run] as const)]);
  const { hub: changed, rollouts, notices } = applyChanges(changes, { ...stored, runs: commanded }, fleet, now);
  const crashes = crashesAfter(stored, input, changed, now, since);
  const hub = { ...changed, runs: crashes.runs };
  const previous = since && previousSteps(since.cache.steps.values(), since.changed, fleet);
  const steps = [...Map.groupBy(hub.runs.values(), ({ target }) => target.bundle)].map(([bundle, runs]) =>
    step({ bundle, runs, hub, fleet, reconnecting, now }, previous?.get(bundle)),
  );
  const byId = new Map(steps.flatMap(({ runs }) => runs.map((state) => [state.run.id, state] as const)));
  const states = [...hub.runs.keys()].map((id) => byId.get(id) as RunState);
  const runs = states.flatMap(({ run }) => (run === stored.runs.get(run.id) ? [] : [run]));
  const alsoCheck = sitesToCheck(stored, now, since);
  const wanted = { ...stored, current: stored.assignments, fleet, steps, now, ...(alsoCheck && { alsoCheck }) };
  const sets = rootNumber === 0 ? [] : changedSets(wanted);
  const counts = new Map(steps.flatMap((each) => [...each.counts]));
  const news = runs.flatMap((run) => newsOf(stored.runs.get(run.id) ?? hub.runs.get(run.id) ?? run, run, input, now));
  return {
    runs,
    // A run is archived in its stored form, so this decision must not have changed the run.
    archive: runsToArchive([...stored.runs.values()], counts).filter(({ id }) => !runs.some((run) => run.id === id)),
    sets,
    rollouts,
    crashes: crashes.changed,
    notices: [
      ...(input.notices ?? []),
      ...notices,
      ...crashes.notices,
      ...news,
      ...sets.flatMap((set) => newsOfSet(set, fleet, now)),
    ],
    audit: auditEntries({ command, changes, decided: runs, known: stored.runs, now }),
    states,
    cache: {
      steps: new Map(steps.map(({ desired: _desired, ...kept }) => [kept.facts.bundle, kept])),
      term,
      rootNumber,
      nextCheckAt: Math.min(now + MAX_IDLE_MS, crashes.dueAt, ...steps.flatMap((each) => nextChecks(each, now))),
      crashSchedule: crashes.schedule,
      allSetsCheckedAt: alsoCheck === null ? now : (since?.cache.allSetsCheckedAt ?? now),
    },
  };
}

/** Crashes are judged before the steps, so that a blamed version opens no further wave. */
function crashesAfter(stored: FleetState, input: DecisionInput, hub: HubFacts, now: number, since?: SinceLastDecision) {
  const accepted = new Map(stored.crashes);
  if (input.crashes !== undefined) accepted.set(input.crashes.bundle, input.crashes.entries);
  const lastTime = since && { schedule: since.cache.crashSchedule, changed: since.changed };
  const { entries: all, runs, news, schedule } = followCrashes(accepted, hub, now, lastTime);
  return {
    runs,
    schedule,
    changed: [...all].flatMap(([bundle, entries]) =>
      entries === stored.crashes?.get(bundle) ? [] : { bundle, entries },
    ),
    notices: news.map((message) => notice(now, "run", message)),
    dueAt: Math.min(...Array.from(schedule.values(), ({ dueAt }) => dueAt)),
  };
}

/**
 * Returns the sites whose set may be outdated although their desired version is unchanged. Null
 * stands for all sites.
 */
function sitesToCheck(stored: FleetState, now: number, since: SinceLastDecision | undefined): Iterable<string> | null {
  if (since === undefined) return null;
  const { term, rootNumber, allSetsCheckedAt } = since.cache;
  const isDue = now < allSetsCheckedAt || now - allSetsCheckedAt >= stored.lifetimeMs / SET_CHECKS_PER_LIFETIME;
  return isDue || term !== stored.term || rootNumber !== stored.rootNumber ? null : since.changed.keys();
}

/** A command that resumes a single run has its own notice, so no second notice is added here. */
function newsOf(before: Run, after: Run, { command }: DecisionInput, now: number): Notice[] {
  const all = noticesOf(before, after).map((each) =>
    notice(now, "run", (each.site === null ? "" : `${each.site}: `) + each.message, each),
  );
  if (!hasResumed(before, after) || command?.target === `run ${after.id}`) return all;
  const by = command?.target === "fleet" ? command : undefined;
  const message =
    by === undefined
      ? `${after.id} resumed: nothing holds it any more`
      : `${after.id} resumed by ${by.who}: ${by.reason}`;
  return [notice(now, "run", message, { who: by?.who }), ...all];
}

/**
 * Reports that a new machine gets its site's version again, because no run has a notice for that.
 */
function newsOfSet({ site, set }: ChangedSet, fleet: FleetState["members"], now: number): Notice[] {
  const member = fleet.get(site);
  return set.items.flatMap(({ bundle, version, digest, record, mode, ended }) => {
    const before = ownValue(member?.assigned, bundle);
    const isAgain = mode === "run" && ended !== true && before?.digest === digest && before.record < record;
    if (!isAgain || member === undefined || itemOf(member.site, bundle) !== undefined) return [];
    const message = `does not run ${bundle}: ${version} is assigned again, with site record ${record} instead of ${before.record}`;
    return [notice(now, "run", `${site}: ${message}`)];
  });
}

export function hasResumed(before: Run, { phase, superseded, abort, revert }: Run): boolean {
  return (
    before.phase.kind === "paused" &&
    phase.kind !== "paused" &&
    (superseded ?? abort) === undefined &&
    revert?.at === before.revert?.at
  );
}
