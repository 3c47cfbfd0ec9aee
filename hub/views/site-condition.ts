import { shortenDigest } from "../../shared/documents/schema-types.ts";
import { describeBlocked, runningProblem } from "../../shared/messages/blocked.ts";
import { describeProblem, isHealthy, isReportOf, type ReportItem } from "../../shared/messages/report.ts";
import { ownValue } from "../../shared/own-value.ts";
import type { Condition, Connection, SiteCause } from "../common/contract/fleet.ts";
import { SILENCE } from "../common/texts/site-reason.ts";
import { obstacleOf } from "../fleet/blocked.ts";
import { cloneProblem } from "../fleet/clones.ts";
import type { Assigned, FleetMember, Site } from "../fleet/site.ts";
import { isFinal, type Run } from "../rollout/run.ts";
import { connectionOf, reportValidMs } from "../rollout/sites/connection.ts";
import { failureOf, holdReason, itemOf } from "../rollout/sites/evidence.ts";
import { siteExplanation } from "./failure-reasons.ts";
import { type EstablishedRollout, establishedRollouts, missingBundle } from "./missing-bundles.ts";
import { nodeProblem } from "./site-facts.ts";
import type { RunSnapshot, Snapshot } from "./snapshot.ts";
import { wantedRefusals } from "./wanted-refusals.ts";

/**
 * This module decides whether a site is healthy, and if not, why. The command line, the web UI,
 * metrics and alerts all use it. One site takes about a microsecond, so a whole fleet can be
 * evaluated at any time.
 */

export interface ConditionContext {
  /** This is the time on the hub's clock, in ms. */
  now: number;
  /** Aborted and superseded runs are left out. */
  runs: readonly RunSnapshot[];
  /** Holds the runs that have been reverted, including superseded runs. */
  rollbacks: readonly Run[];
  established: readonly EstablishedRollout[];
  connected: Snapshot["connected"];
}

export interface SiteCondition {
  condition: Condition;
  /** Is null for a healthy, empty or retired site. The message can follow the site's name. */
  cause: { code: SiteCause; message: string } | null;
  connection: Connection;
  /** Is true if the last report is too old to be relied on. */
  isStale: boolean;
}

export function conditionContext(snapshot: Snapshot): ConditionContext {
  const { now, runs, connected } = snapshot;
  const rollbacks = runs.map(({ run }) => run).filter(({ revert }) => revert !== undefined);
  return {
    now,
    runs: runs.filter(({ run }) => !isFinal(run)),
    rollbacks,
    established: establishedRollouts(snapshot),
    connected,
  };
}

export function siteCondition(member: FleetMember, context: ConditionContext): SiteCondition {
  const { report } = member.site;
  const validMs = reportValidMs(member, context.runs);
  const isStale = report !== null && context.now - report.at > validMs;
  const connection = connectionOf(member, context, validMs);
  if (member.retired) return { condition: "retired", cause: null, connection, isStale };
  const items = report?.body.items ?? [];
  const facts = { member, items, connection, isStale, context };
  for (const check of CHECKS) {
    const found = check(facts);
    if (found === null) continue;
    const [condition, code, message] = found;
    return { condition, cause: { code, message }, connection, isStale };
  }
  return { condition: items.length === 0 ? "empty" : "healthy", cause: null, connection, isStale };
}

interface Facts extends Pick<SiteCondition, "connection" | "isStale"> {
  member: FleetMember;
  items: readonly ReportItem[];
  context: ConditionContext;
}

type Finding = readonly [Condition, SiteCause, message: string] | null;

/** The first check that finds something decides. A site is healthy only if none finds anything. */
const CHECKS: readonly ((facts: Facts) => Finding)[] = [
  twoMachines,
  agentProblem,
  noRollback,
  failedVersion,
  noConnection,
  noFreshReport,
  unfinishedUpdate,
  unhealthyObjects,
  lacksBundle,
  troubledNode,
  delayedUpdate,
];

/** This check comes first, because the reports of a cloned site may come from the copy. */
function twoMachines({ member }: Facts): Finding {
  const message = cloneProblem(member.site);
  return message === null ? null : ["failed", "cloned", message];
}

function agentProblem({ member, connection }: Facts): Finding {
  const problem = member.site.report?.body.problem;
  return problem === undefined || connection === "offline" ? null : ["failed", problem.kind, describeProblem(problem)];
}

function noRollback({ member, context }: Facts): Finding {
  for (const { target, sites } of context.rollbacks) {
    const { returnTo, why } = sites.get(member.id) ?? {};
    if (returnTo === null)
      return ["failed", "not-reverted", `cannot roll back from ${target.bundle} ${target.version}, because ${why}`];
  }
  return null;
}

function failedVersion({ member, items, context }: Facts): Finding {
  const failed =
    wantedRefusals(member)[0] ??
    items.find(({ state }) => state === "failed" || state === "stuck") ??
    failedAssignment(member, context);
  if (failed === undefined) return null;
  const { bundle, digest } = failed;
  const explanation =
    siteExplanation(member, bundle, digest) ??
    whyNotStarted(member, bundle) ??
    // If a rollback is stuck, the site runs a different version from the one that failed.
    member.site.refusals?.findLast((refusal) => refusal.bundle === bundle)?.words;
  return ["failed", "failed", explanation ?? `failed or refused a version of ${bundle}`];
}

/** A failure counts as long as the failed revision is assigned to the site and is not running. */
function failedAssignment(
  { id, site, assigned }: FleetMember,
  { runs }: ConditionContext,
): { bundle: string; digest: string } | undefined {
  for (const [bundle, wanted] of Object.entries(assigned)) {
    const item = itemOf(site, bundle);
    if (item !== undefined && isReportOf(item, wanted)) continue;
    const obstacle = obstacleOf(site, bundle, wanted);
    // A site that is ahead has not failed, because it runs a version that a person gave it.
    const refuses = obstacle?.kind === "refuses" && obstacle.reason !== "ahead";
    // During a pause, the site stops reporting its refusal, but the run remembers it.
    const hasRefused =
      obstacle?.reason === "ended" &&
      runs.some(({ run }) => run.id === wanted.run && run.sites.get(id)?.outcome === "failed");
    if (refuses || hasRefused || failureOf(item, wanted) !== null)
      return { bundle, digest: shortenDigest(wanted.digest) };
  }
  return undefined;
}

function whyNotStarted({ site, assigned }: FleetMember, bundle: string): string | null {
  const wanted = ownValue(assigned, bundle);
  const obstacle = wanted === undefined ? null : obstacleOf(site, bundle, wanted);
  return obstacle === null ? null : describeBlocked(obstacle);
}

function noConnection({ connection }: Facts): Finding {
  return connection === "offline" ? ["offline", "offline", SILENCE.offline] : null;
}

function noFreshReport({ member: { site }, connection, isStale }: Facts): Finding {
  if (connection === "never") return ["unknown", "no-report", SILENCE.never];
  if (site.report === null || (site.boot !== null && site.report.body.boot !== site.boot))
    return ["unknown", "no-report", "has not reported since its agent started"];
  return isStale ? ["unknown", "no-report", SILENCE.stale] : null;
}

function unfinishedUpdate({ member, items }: Facts): Finding {
  const { site, assigned } = member;
  const isBehind = ([name, wanted]: [string, Assigned]): boolean => {
    const item = itemOf(site, name);
    return (item === undefined || !isReportOf(item, wanted)) && !isDelayed(site, name, wanted);
  };
  const bundle = items.find(isMoving)?.bundle ?? Object.entries(assigned).find(isBehind)?.[0];
  if (bundle === undefined) return null;
  if (holdReason(site) !== null && itemOf(site, bundle) === undefined) {
    return ["unhealthy", "missing", `lacks the bundle ${bundle}, and gets it when its hold has ended`];
  }
  const why =
    whyNotStarted(member, bundle) ??
    siteExplanation(member, bundle, shortenDigest(ownValue(assigned, bundle)?.digest ?? "")) ??
    itemOf(site, bundle)?.waitingOn;
  return ["moving", "updating", `has not finished the update of ${bundle}${why === undefined ? "" : `: ${why}`}`];
}

function unhealthyObjects({ member, items }: Facts): Finding {
  const item = items.find((each) => !isHealthy(each));
  if (item === undefined) return null;
  const blocked = member.site.report?.body.blocked?.find(({ bundle }) => bundle === item.bundle);
  return ["unhealthy", "objects", runningProblem({ ...item, blocked }) ?? `${item.bundle} is not healthy`];
}

/** A delay may last for days, so this check comes last and does not hide any other problem. */
function delayedUpdate({ member }: Facts): Finding {
  const [bundle] = Object.entries(member.assigned).find(([name, wanted]) => isDelayed(member.site, name, wanted)) ?? [];
  if (bundle === undefined) return null;
  return ["moving", "delayed", `starts the update of ${bundle} later: ${whyNotStarted(member, bundle)}`];
}

function isDelayed(site: Site, bundle: string, wanted: Assigned): boolean {
  return obstacleOf(site, bundle, wanted)?.until !== undefined;
}

function lacksBundle({ member, context }: Facts): Finding {
  const missing = missingBundle(member, context.established);
  // A held site waits on purpose, so it is neither moving nor unhealthy.
  if (missing === null || (missing.isComing && holdReason(member.site) !== null)) return null;
  return missing.isComing ? ["moving", "updating", missing.message] : ["unhealthy", "missing", missing.message];
}

function troubledNode({ member }: Facts): Finding {
  const facts = member.site.report?.body.facts;
  const message = facts === undefined ? null : nodeProblem(facts);
  return message === null ? null : ["unhealthy", "node", message];
}

function isMoving({ state }: ReportItem): boolean {
  return state === "applying" || state === "verifying" || state === "reverting";
}
