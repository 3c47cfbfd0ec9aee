import type { RolloutView, RunView } from "../../../shared/contract/api/fleet.ts";
import type { RolloutDetails, RunDetails, RunSummary } from "../../../shared/contract/api/rollout.ts";
import type { SiteOutcome } from "../../../shared/contract/documents/rollout.ts";
import { formatTimestamp } from "../../../shared/contract/documents/schema-types.ts";
import type { AnyRun } from "../../rollout/model/archived-run.ts";
import { runNumber } from "../../rollout/model/run-id.ts";
import type { VersionAccounts } from "../bundles/version-accounts.ts";

/** `runs` holds the runs of this rollout with their views, oldest first. */
export function rolloutDetails(
  rollout: RolloutView,
  runs: readonly (readonly [run: AnyRun, view: RunView])[],
  accounts: VersionAccounts,
): RolloutDetails {
  return { ...rollout, runs: runs.map(([run, view]) => runSummary(run, view, accounts)).toReversed() };
}

/** The runs of a rollout are numbered from 1, so a gap shows that the retention has deleted one. */
export function runsCompleteSince(runs: readonly AnyRun[]): string | undefined {
  const numbers = new Set(runs.map(({ id }) => runNumber(id))).add(0);
  const afterGap = runs.findLast(({ id }) => !numbers.has(runNumber(id) - 1));
  return afterGap && formatTimestamp(afterGap.startedAt);
}

export function runDetails(run: AnyRun, view: RunView): RunDetails {
  return { ...view, ...originOf(run, view) };
}

function runSummary(run: AnyRun, view: RunView, accounts: VersionAccounts): RunSummary {
  const { id, version, digest, back, startedAt, phase, since, wave, words, verbs } = view;
  const counts: RunSummary["counts"] = {};
  for (const [outcome, sites] of view.waves.flatMap((each) => Object.entries(each.counts) as [SiteOutcome, number][])) {
    counts[outcome] = (counts[outcome] ?? 0) + sites;
  }
  return {
    id,
    version,
    digest,
    back,
    ...(view.recordsOnly && { recordsOnly: true }),
    ...(view.removes && { removes: true }),
    startedAt,
    phase,
    since,
    wave,
    words,
    verbs,
    ...originOf(run, view),
    counts,
    ...resultOf(run, accounts),
  };
}

/** A run can fail, be resumed and then complete, so the latest milestone decides the result. */
export function resultOf(run: AnyRun, accounts: VersionAccounts): Pick<RunSummary, "result"> {
  const { phase, milestones = {} } = run;
  if (phase.kind !== "superseded") return {};
  if (accounts.isReverted(run)) return { result: "reverted" };
  const [result] = (["completed", "failed"] as const)
    .filter((name) => milestones[name] !== undefined)
    .toSorted((a, b) => (milestones[b] ?? 0) - (milestones[a] ?? 0));
  return result === undefined ? {} : { result };
}

function originOf({ commit, startedBy, reason, approvals }: AnyRun, { waves }: RunView) {
  return {
    commit,
    startedBy: startedBy ?? null,
    reason: reason ?? null,
    approvals: approvals.map(({ opens, who, reason, at }) => ({
      wave: waves[opens]?.name ?? null,
      approved: waves[opens - 1]?.name ?? null,
      who,
      reason,
      at: formatTimestamp(at),
    })),
  };
}
