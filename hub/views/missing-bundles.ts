import { matchesLabels } from "../../shared/documents/label-selector.ts";
import type { SiteOutcome } from "../../shared/documents/rollout.ts";
import { shortenDigest } from "../../shared/documents/schema-types.ts";
import { ineligibleReason, isAllowedByRecord } from "../common/waves/eligibility.ts";
import type { FleetMember } from "../fleet/site.ts";
import type { AnyRun } from "../rollout/archived-run.ts";
import { isFinal, type Run } from "../rollout/run.ts";
import { itemOf } from "../rollout/sites/evidence.ts";
import { scopeCheck } from "./left-behind.ts";
import { allRuns, type Snapshot } from "./snapshot.ts";

/**
 * Describes a rollout that has completed at least once, so all its sites should have its bundle.
 */
export interface EstablishedRollout {
  last: Run;
  /** This is the newest completed run, or the last run if the completed run is archived. */
  completed: Run;
  /** Whether the site is in the scope of the versions of both runs. */
  isMeantFor(member: FleetMember): boolean;
}

export interface MissingBundle {
  message: string;
  /** Is true if a run will install the bundle without a person's help. */
  isComing: boolean;
}

const WAITING: ReadonlySet<SiteOutcome> = new Set(["pending", "preparing", "ready", "offline", "held", "deferred"]);

export function establishedRollouts(snapshot: Snapshot): EstablishedRollout[] {
  const deleted = new Set(snapshot.rollouts.filter(({ sha256 }) => sha256 === null).map(({ name }) => name));
  const isInScope = scopeCheck(snapshot);
  return [...Map.groupBy(allRuns(snapshot), ({ rollout }) => rollout)].flatMap(([name, runs]) => {
    const [last, completed] = [runs.at(-1), runs.findLast(hasCompleted)];
    if (deleted.has(name) || completed === undefined || last === undefined || !("sites" in last)) return [];
    const digests = [last, completed].map(({ target }) => shortenDigest(target.digest));
    const isMeantFor = (member: FleetMember) => digests.every((digest) => isInScope(member, digest));
    return [{ last, completed: "sites" in completed ? completed : last, isMeantFor }];
  });
}

function hasCompleted({ phase, milestones }: AnyRun): boolean {
  return phase.kind === "completed" || milestones?.completed !== undefined;
}

/** Returns the first bundle that the site should have, but neither runs nor has been assigned. */
export function missingBundle(member: FleetMember, rollouts: readonly EstablishedRollout[]): MissingBundle | null {
  const run = rollouts.find((rollout) => isMissing(member, rollout))?.last;
  if (run === undefined) return null;
  const progress = run.sites.get(member.id);
  const isStopped = isFinal(run) || run.phase.kind === "reverting" || run.phase.kind === "reverted";
  const isComing = !isStopped && progress !== undefined && WAITING.has(progress.outcome);
  const why = isComing
    ? `it waits in run ${run.id}`
    : (ineligibleReason(member, run.target)?.why ?? progress?.code ?? `run ${run.id} is ${run.phase.kind} without it`);
  return { message: `lacks the bundle ${run.target.bundle}: ${why}`, isComing };
}

function isMissing(member: FleetMember, { last, completed, isMeantFor }: EstablishedRollout): boolean {
  const { bundle } = last.target;
  if (Object.hasOwn(member.assigned, bundle) || itemOf(member.site, bundle) !== undefined) return false;
  // A person who skips a site has decided that it may stay without the bundle.
  const isFor = ({ spec, sites }: Run) =>
    matchesLabels(spec.sites, member.labels) && sites.get(member.id)?.outcome !== "skipped";
  return isFor(last) && isFor(completed) && isAllowedByRecord(member, bundle) && isMeantFor(member);
}
