import { shortenDigest } from "../../shared/documents/schema-types.ts";
import { describeBlocked, runningProblem } from "../../shared/messages/blocked.ts";
import { describeProblem, isHealthy, isReportOf, type ReportItem } from "../../shared/messages/report.ts";
import { ownValue } from "../../shared/own-value.ts";
import type { Condition, Connection, SiteCause } from "../common/contract/fleet.ts";
import { type Health, healthOf, isMoving } from "../common/texts/site-health.ts";
import { SILENCE } from "../common/texts/site-reason.ts";
import { obstacleOf } from "../fleet/blocked.ts";
import { cloneProblem } from "../fleet/clones.ts";
import type { Assigned, FleetMember, Site } from "../fleet/site.ts";
import { failureOf, holdReason, itemOf } from "../rollout/facts/evidence.ts";
import { isFinal, type Run } from "../rollout/model/run.ts";
import { connectionOf, reportValidMs } from "../rollout/status/connection.ts";
import { assignedBundles, type LaggingRollout, laggingRollouts, missingBundle } from "./behind.ts";
import { siteExplanation } from "./failure-reasons.ts";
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
  lagging: readonly LaggingRollout[];
  connected: Snapshot["connected"];
}

/** The message can follow the site's name. */
interface Cause {
  code: SiteCause;
  message: string;
}

export interface SiteCondition {
  /** This is the condition of the first cause. */
  condition: Condition;
  /** This is the first of `causes`, or null for a healthy, empty or retired site. */
  cause: Cause | null;
  causes: Cause[];
  /** All causes count for the health. It is null for a retired site. */
  health: Health | null;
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
    lagging: laggingRollouts(snapshot),
    connected,
  };
}

export function siteCondition(member: FleetMember, context: ConditionContext): SiteCondition {
  const { report } = member.site;
  const validMs = reportValidMs(member, context.runs);
  const isStale = report !== null && context.now - report.at > validMs;
  const connection = connectionOf(member, context, validMs);
  if (member.retired) return { condition: "retired", cause: null, causes: [], health: null, connection, isStale };
  const items = report?.body.items ?? [];
  const failed = failedVersions(member, items, context);
  const findings = findingsOf({ member, items, failed, connection, isStale, context });
  const condition = findings[0]?.[0] ?? (items.length === 0 ? "empty" : "healthy");
  const causes = findings.map(([, code, message]): Cause => ({ code, message }));
  const health = healthOf({ condition, causes, connection, stale: isStale }, items, Object.keys(member.assigned));
  return { condition, cause: causes[0] ?? null, causes, health, connection, isStale };
}

interface FailedVersion {
  bundle: string;
  digest: string;
}

interface Facts extends Pick<SiteCondition, "connection" | "isStale"> {
  member: FleetMember;
  items: readonly ReportItem[];
  failed: readonly FailedVersion[];
  context: ConditionContext;
}

type Finding = readonly [Condition, SiteCause, message: string];

/** The checks are ordered by urgency. A site is healthy only if none of them finds anything. */
const CHECKS: readonly ((facts: Facts) => Finding[])[] = [
  twoMachines,
  agentProblem,
  noRollback,
  failures,
  noFreshReport,
  unfinishedUpdates,
  unhealthyObjects,
  missingBundles,
  troubledNode,
  delayedUpdate,
];

function findingsOf(facts: Facts): Finding[] {
  const findings: Finding[] = [];
  for (const check of CHECKS) {
    const found = check(facts);
    if (found.length === 0) continue;
    findings.push(...found);
    // The later checks describe the present, about which an old report says nothing.
    if (check === noFreshReport) break;
  }
  return findings;
}

/** This check comes first, because the reports of a cloned site may come from the copy. */
function twoMachines({ member }: Facts): Finding[] {
  const message = cloneProblem(member.site);
  return message === null ? [] : [["failed", "cloned", message]];
}

function agentProblem({ member, connection }: Facts): Finding[] {
  const problem = member.site.report?.body.problem;
  return problem === undefined || connection === "offline" ? [] : [["failed", problem.kind, describeProblem(problem)]];
}

function noRollback({ member, context }: Facts): Finding[] {
  for (const { target, passed = [], sites } of context.rollbacks) {
    const { rollbackTo, why } = sites.get(member.id) ?? {};
    if (rollbackTo !== null) continue;
    // A file that steps back also reverts the versions that it passes, and the site may run one.
    const running = itemOf(member.site, target.bundle)?.digest;
    const { version } = passed.find((each) => shortenDigest(each.target.digest) === running)?.target ?? target;
    return [["failed", "not-reverted", `cannot roll back from ${target.bundle} ${version}, because ${why}`]];
  }
  return [];
}

/** Returns at most one version of each bundle. Bundles that no longer work come first. */
function failedVersions(member: FleetMember, items: readonly ReportItem[], context: ConditionContext): FailedVersion[] {
  const all = [
    ...items.filter(({ state }) => state === "failed" || state === "stuck"),
    ...wantedRefusals(member),
    ...failedAssignments(member, context),
  ];
  return all.filter((version) => version === all.find(({ bundle }) => bundle === version.bundle));
}

function failures({ member, failed }: Facts): Finding[] {
  return failed.map(({ bundle, digest }) => {
    const explanation =
      siteExplanation(member, bundle, digest) ??
      whyNotStarted(member, bundle) ??
      // If a rollback is stuck, the site runs a different version from the one that failed.
      member.site.refusals?.findLast((refusal) => refusal.bundle === bundle)?.words;
    return ["failed", "failed", explanation ?? `failed or refused a version of ${bundle}`];
  });
}

/** A failure counts as long as the failed revision is assigned to the site and is not running. */
function failedAssignments({ id, site, assigned }: FleetMember, { runs }: ConditionContext): FailedVersion[] {
  const failed: FailedVersion[] = [];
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
      failed.push({ bundle, digest: shortenDigest(wanted.digest) });
  }
  return failed;
}

function whyNotStarted({ site, assigned }: FleetMember, bundle: string): string | null {
  const wanted = ownValue(assigned, bundle);
  const obstacle = wanted === undefined ? null : obstacleOf(site, bundle, wanted);
  return obstacle === null ? null : describeBlocked(obstacle);
}

function noFreshReport({ member: { site }, connection, isStale }: Facts): Finding[] {
  if (connection === "offline") return [["offline", "offline", SILENCE.offline]];
  if (connection === "never") return [["unknown", "no-report", SILENCE.never]];
  if (site.report === null || (site.boot !== null && site.report.body.boot !== site.boot))
    return [["unknown", "no-report", "has not reported since its agent started"]];
  return isStale ? [["unknown", "no-report", SILENCE.stale]] : [];
}

function unfinishedUpdates({ member, items, failed }: Facts): Finding[] {
  const { site, assigned } = member;
  const bundles = items.filter(isMoving).map(({ bundle }) => bundle);
  for (const bundle of assignedBundles(member)) {
    const [item, wanted] = [itemOf(site, bundle), assigned[bundle] as Assigned];
    const hasBegun = item !== undefined && (isReportOf(item, wanted) || isMoving(item));
    if (!hasBegun && !isDelayed(site, bundle, wanted)) bundles.push(bundle);
  }
  return bundles
    .filter((bundle) => !failed.some((version) => version.bundle === bundle))
    .map((bundle) => unfinishedUpdate(member, bundle));
}

function unfinishedUpdate(member: FleetMember, bundle: string): Finding {
  const { site, assigned } = member;
  if (holdReason(site) !== null && itemOf(site, bundle) === undefined) {
    return ["unhealthy", "missing", `lacks the bundle ${bundle}, and gets it when its hold has ended`];
  }
  const why =
    whyNotStarted(member, bundle) ??
    siteExplanation(member, bundle, shortenDigest(ownValue(assigned, bundle)?.digest ?? "")) ??
    itemOf(site, bundle)?.waitingOn;
  return ["moving", "updating", `has not finished the update of ${bundle}${why === undefined ? "" : `: ${why}`}`];
}

function unhealthyObjects({ member, items }: Facts): Finding[] {
  return items
    .filter((item) => (item.state === "committed" || item.state === "reverted") && !isHealthy(item))
    .map((item) => {
      const blocked = member.site.report?.body.blocked?.find(({ bundle }) => bundle === item.bundle);
      return ["unhealthy", "objects", runningProblem({ ...item, blocked }) ?? `${item.bundle} is not healthy`];
    });
}

/** A delay may last for days, so this check comes last. */
function delayedUpdate({ member }: Facts): Finding[] {
  const [bundle] = Object.entries(member.assigned).find(([name, wanted]) => isDelayed(member.site, name, wanted)) ?? [];
  if (bundle === undefined) return [];
  return [["moving", "delayed", `starts the update of ${bundle} later: ${whyNotStarted(member, bundle)}`]];
}

function isDelayed(site: Site, bundle: string, wanted: Assigned): boolean {
  return obstacleOf(site, bundle, wanted)?.until !== undefined;
}

function missingBundles({ member, context }: Facts): Finding[] {
  const found: Finding[] = [];
  for (const rollout of context.lagging) {
    const missing = missingBundle(member, rollout);
    if (missing === null) continue;
    found.push(
      missing.needsPerson ? ["unhealthy", "missing", missing.message] : ["moving", "updating", missing.message],
    );
  }
  return found;
}

function troubledNode({ member }: Facts): Finding[] {
  const facts = member.site.report?.body.facts;
  const message = facts === undefined ? null : nodeProblem(facts);
  return message === null ? [] : [["unhealthy", "node", message]];
}
