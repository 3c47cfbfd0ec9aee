import { isReportOf } from "../../../shared/messages/report.ts";
import { ownValue } from "../../../shared/own-value.ts";
import { SITE_VERBS, type SiteVerb } from "../../../shared/run-verbs.ts";
import { ineligibleReason } from "../../common/waves/eligibility.ts";
import type { Target } from "../../common/waves/plan.ts";
import { obstacleOf } from "../../fleet/blocked.ts";
import { commitsOf, versionKey } from "../../fleet/commits.ts";
import type { Assigned, FleetMember } from "../../fleet/site.ts";
import type { AnyRun, RunLookup } from "../archived-run.ts";
import { isPausedWithFleet } from "../fleet-pause.ts";
import type { Effect, Run } from "../run.ts";
import { failureOf, holdOfBundle, itemOf, refusalCode } from "./evidence.ts";

/**
 * Assigns a site the same version again, with its current record. No run starts, and no gate is
 * checked.
 */

type ReassignVerb = Extract<SiteVerb, "retry" | "redeploy">;

/**
 * For sites that run nothing of a bundle and cannot start it, because their record is newer than
 * the one in the assignment: the box was replaced, lost its data, or got a new record before its
 * first start. A bundle for which the run has `effects` in the same turn is left to the run. During
 * a pause, a site gets only what it had committed, or its return.
 */
export function reassignForNewRecord(
  members: Iterable<FleetMember | undefined>,
  runs: RunLookup,
  effects: readonly Effect[],
): Effect[] {
  const outdated = [...members].flatMap((member) => (member === undefined ? [] : outdatedAssignments(member)));
  if (outdated.length === 0) return [];
  const decided = new Set(effects.map((effect) => (effect.kind === "notice" ? "" : `${effect.site} ${effect.bundle}`)));
  return outdated.flatMap(({ member, bundle, assigned }): Effect[] => {
    const { id: site, record } = member;
    const run = runs.get(assigned.run);
    if (run === undefined || decided.has(`${site} ${bundle}`)) return [];
    if (reassignBlocker(member, bundle, runs, "redeploy") !== null) return [];
    const committed = commitsOf(member.site, bundle).at(-1);
    const hadIt = committed !== undefined && versionKey(committed) === versionKey(assigned);
    if (!hadIt && assigned.isReturn !== true && (run.phase.kind === "paused" || isPausedWithFleet(run))) {
      return committed === undefined ? [] : [{ kind: "withdraw", run: run.id, site, bundle }];
    }
    const version = assignedTarget(assigned, run)?.version;
    const words = `does not run ${bundle}: ${version} is assigned again, with site record ${record} instead of ${assigned.record}`;
    return [
      { kind: "again", run: assigned.run, site, bundle },
      { kind: "notice", words, site, code: null },
    ];
  });
}

/** What holds versions back now. */
export interface Pauses {
  isFleetPaused: boolean;
  /** Those that are paused. */
  runs: readonly Run[];
}

export interface Reassignment {
  effects: Extract<Effect, { kind: "again" | "allow" }>[];
  /** Why bundles are not assigned again. */
  refused: string[];
}

/**
 * `redeploy`: what the site does not run as it is assigned. `retry`: what failed there, or was sent
 * back by a person.
 */
export function reassignOnRequest(
  member: FleetMember,
  verb: ReassignVerb,
  runs: RunLookup,
  pauses: Pauses,
): Reassignment {
  const { id: site, record } = member;
  const assigned = Object.entries(member.assigned);
  if (assigned.length === 0) return { effects: [], refused: [`nothing is assigned to ${site}`] };
  const isConcerned = verb === "retry" ? hasFailed : isNotDeployed;
  const isKept = ({ keptFrom }: Assigned) => verb === "retry" && keptFrom !== undefined;
  const concerned = assigned.filter(([bundle, each]) => isKept(each) || isConcerned(member, bundle, each));
  if (concerned.length === 0) {
    const reason =
      verb === "retry" ? "no assigned version failed" : `all bundles run as assigned, with site record ${record}`;
    return { effects: [], refused: [`nothing to ${verb} at ${site}: ${reason}`] };
  }
  const effects: Reassignment["effects"] = [];
  const refused = new Set<string>();
  for (const [bundle, assignment] of concerned) {
    // Its run then assigns the version, as far as waves and pauses allow that.
    if (isKept(assignment)) {
      effects.push({ kind: "allow", run: assignment.run, site, bundle });
      continue;
    }
    const blocker = reassignBlocker(member, bundle, runs, verb) ?? pauseOf(member, assignment, runs, pauses);
    // An agent before 0.4.0 would use a retry from before a failure to start the version again.
    const retry = hasFailed(member, bundle, assignment) || hasFailed(member, bundle, { ...assignment, record });
    if (blocker === null) effects.push({ kind: "again", run: assignment.run, site, bundle, ...(retry && { retry }) });
    else refused.add(blocker);
  }
  return { effects, refused: [...refused] };
}

/** What keeps a command for one site from starting this version; null if nothing does. */
function pauseOf({ id, record }: FleetMember, assigned: Assigned, runs: RunLookup, pauses: Pauses): string | null {
  if (assigned.isReturn === true && assigned.record === record) return null;
  const isLifted = runs.get(assigned.run)?.fleetPause?.isLifted === true;
  if (pauses.isFleetPaused && !isLifted) return "the fleet is paused: see `skerry fleet status`";
  // After an edit, the paused run is not the one that assigned the version.
  const run = pauses.runs.find(({ target, sites }) => sites.has(id) && versionKey(target) === versionKey(assigned));
  if (run === undefined) return null;
  return `${run.id} is paused: \`skerry rollout retry ${run.rollout}\` tries its failed sites again, and ends the pause`;
}

function isNotDeployed({ site, record }: FleetMember, bundle: string, assigned: Assigned): boolean {
  const item = itemOf(site, bundle);
  return item?.state !== "committed" || !isReportOf(item, { ...assigned, record });
}

function hasFailed({ site }: FleetMember, bundle: string, assigned: Assigned): boolean {
  const item = itemOf(site, bundle);
  if (item?.state === "failed" || item?.state === "stuck" || failureOf(item, assigned) !== null) return true;
  if (obstacleOf(site, bundle, assigned)?.kind === "refuses") return true;
  return refusalCode(site, bundle, assigned.digest) !== undefined;
}

/** Why the assigned version may not begin at the site now; null if it may. */
function reassignBlocker(member: FleetMember, bundle: string, runs: RunLookup, verb: ReassignVerb): string | null {
  const { site, id } = member;
  const assigned = ownValue(member.assigned, bundle);
  const run = runs.get(assigned?.run ?? "");
  const target = assigned && run && assignedTarget(assigned, run);
  if (assigned === undefined || run === undefined || target === undefined) {
    return `the run that assigned ${bundle} to ${id} is unknown`;
  }
  if (assigned.ended !== undefined) return `${run.id}, which assigned ${bundle} to ${id}, was stopped`;
  const phases: readonly string[] = SITE_VERBS[verb];
  if (!phases.includes(run.phase.kind) && assigned.isReturn !== true)
    return `${run.id}, which assigned ${bundle} to ${id}, is ${run.phase.kind}`;
  const record = site.report?.body.record ?? 0;
  const held = holdOfBundle(site, bundle);
  if (held !== null) return `${id} is held: ${held}`;
  if (record > member.record) return `${id} has site record ${record}, which this hub has not read yet`;
  return ineligibleReason(member, target)?.why ?? null;
}

/** The site has a newer record than these assignments name, and runs nothing of the bundles. */
function outdatedAssignments(member: FleetMember): { member: FleetMember; bundle: string; assigned: Assigned }[] {
  const record = member.site.report?.body.record ?? 0;
  return Object.entries(member.assigned)
    .filter(([bundle, assigned]) => assigned.record < record && itemOf(member.site, bundle) === undefined)
    .map(([bundle, assigned]) => ({ member, bundle, assigned }));
}

/** The run's target, or in a rollback the version that the site ran before. */
function assignedTarget({ digest, values }: Assigned, { target, known = [] }: AnyRun): Target | undefined {
  return [target, ...known].find((candidate) => candidate.digest === digest && candidate.values === values);
}
