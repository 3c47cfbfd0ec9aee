import { shortenDigest } from "../../shared/documents/schema-types.ts";
import { listFirst } from "../../shared/list-first.ts";
import type { RunView } from "../common/contract/fleet.ts";
import type { PauseReason, RunStatus } from "../common/contract/run-status.ts";
import { countHealth, type Health, healthOf } from "../common/texts/site-health.ts";
import type { FleetMember } from "../fleet/site.ts";
import type { AnyRun } from "../rollout/archived-run.ts";
import { describePause, stepAfterPause } from "../rollout/pause-text.ts";
import { hasPause, isFailure, isFinal, type Run } from "../rollout/run.ts";
import { describeStatus, joinSentences } from "../rollout/run-status.ts";
import { itemOf } from "../rollout/sites/evidence.ts";
import { FAILURES } from "../rollout/sites/site-progress.ts";
import { knownVersions } from "./known-versions.ts";
import { conditionContext, siteCondition } from "./site-condition.ts";
import type { RunSnapshot, Snapshot } from "./snapshot.ts";
import { getsOtherValuesOnResume } from "./version-traits.ts";

/**
 * What people read first about a run, in this order: how its sites are now, what happened and why,
 * and what to do next.
 */
type RunSummary = Pick<RunView, "health" | "words" | "next">;

/** What the summaries of all runs share, so that it is computed once for a snapshot. */
export interface FleetFacts {
  members: ReadonlyMap<string, FleetMember>;
  /** The names of versions, by short digest. */
  versions: ReadonlyMap<string, string>;
  /** Null for a site that is retired or has left the fleet. */
  healthOf(site: string): Health | null;
}

/** `known` has the health of sites that the caller has computed already. */
export function fleetFacts(snapshot: Snapshot, known = new Map<string, Health | null>()): FleetFacts {
  const members = new Map(snapshot.members.map((member) => [member.id, member]));
  const context = conditionContext(snapshot);
  const compute = (member: FleetMember | undefined) => {
    if (member === undefined) return null;
    const { isStale: stale, ...condition } = siteCondition(member, context);
    return healthOf({ ...condition, stale }, member.site.report?.body.items ?? []);
  };
  return {
    members,
    versions: knownVersions(snapshot),
    healthOf: (site) => {
      if (!known.has(site)) known.set(site, compute(members.get(site)));
      return known.get(site) ?? null;
    },
  };
}

/** `olderValues` names the sites that lack the newest values of their site records. */
export function runSummary(seen: RunSnapshot, fleet: FleetFacts, olderValues: readonly string[] = []): RunSummary {
  const { run } = seen;
  const status = withPresentFailures(seen.status, run);
  const hasEnded = ["completed", "reverted", "aborted"].includes(run.phase.kind);
  const lacksValues = hasEnded && olderValues.length > 0;
  const words = joinSentences([
    run.phase.kind === "superseded" ? describeSuperseded(run) : describeStatus(status, run.target.version),
    ...(status.kind === "paused" ? recoveredSites(status.why, run, fleet) : []),
    lacksValues && `The newest values are not at ${listFirst(olderValues, 3)}`,
    warningBeforeResume(run, fleet),
  ]);
  const next = joinSentences([
    nextStep(seen),
    status.kind === "paused" && logsOfFailure(status.why),
    lacksValues && status.kind === "completed" && `To bring them, run \`skerry rollout start ${run.rollout}\``,
  ]);
  return { health: runHealth(run, fleet), words, ...(next !== "" && { next }) };
}

export function runHealth({ sites }: Run, fleet: FleetFacts): NonNullable<RunView["health"]> {
  return countHealth(Array.from(sites, ([site]) => fleet.healthOf(site)));
}

/** Every old run is superseded, so the text begins with how it had ended before. */
export function describeSuperseded({ revert, milestones, pauses, superseded }: AnyRun): string {
  const failure = pauses?.find(({ kind }) => kind === "gate")?.because;
  return joinSentences([
    revert && `Reverted ${describePause(revert.because, { partial: true })}`,
    !revert && milestones?.completed !== undefined && "Completed",
    !revert && failure && `Paused ${describePause(failure, { partial: true })}`,
    `Superseded by ${superseded?.by}`,
  ]);
}

/** Returns null where the run needs nothing from a person. */
export function nextStep({ run: { rollout }, status, blockers = [] }: RunSnapshot): string | null {
  switch (status.kind) {
    case "approval":
      return `An approver must run \`skerry rollout approve ${rollout}${status.wave === null ? "" : ` --wave ${status.wave}`}\``;
    case "reverted":
    case "aborted":
      return `Release a fix, or try this version again with \`skerry rollout start ${rollout}\``;
    case "paused": {
      const kind = blockers.find((blocker) => "because" in blocker)?.kind;
      if (kind === "fleet") return "To continue, run `skerry fleet resume`";
      if (kind === "freeze") return "The run continues by itself when the freeze ends";
      // The reason of these two pauses ends with the command that lifts them.
      return kind === "stopped" || kind === "restore" ? null : stepAfterPause(status.why, rollout);
    }
    default:
      return null;
  }
}

function logsOfFailure(why: PauseReason): string | null {
  const site = isFailure(why) && "failed" in why ? why.failed[0]?.site : undefined;
  return site === undefined ? null : `To see the logs, run \`skerry site logs ${site} --failed\``;
}

/** A pause stores the counts of its moment, but sites that had begun by then can fail later. */
function withPresentFailures(status: RunStatus, { plan, sites }: Run): RunStatus {
  if (status.kind !== "paused") return status;
  const { why } = status;
  if (why.kind !== "failures" && why.kind !== "cannotPass") return status;
  const wave = plan.waves.findIndex(({ name }) => name === why.wave);
  const results = [...sites].filter(([, progress]) => progress.wave === wave);
  const failed = results.flatMap(([site, { outcome, code }]) => (FAILURES.has(outcome) ? { site, outcome, code } : []));
  if (failed.length < why.failed.length) return status;
  const ended = failed.length + results.filter(([, { outcome }]) => outcome === "succeeded").length;
  // The share may have fallen below `over` since, and then the stored counts explain the pause.
  if (why.kind === "failures" && failed.length * why.ended < why.failed.length * ended && why.over !== "0%")
    return status;
  return { ...status, why: why.kind === "failures" ? { ...why, failed, ended } : { ...why, failed } };
}

/** Says which of the failed sites work again, and with which version. */
function recoveredSites(why: PauseReason, { target }: Run, { members, versions, healthOf }: FleetFacts): string[] {
  const failed = isFailure(why) && "failed" in why ? why.failed.map(({ site }) => site) : [];
  const digestAt = (site: string) => {
    const member = healthOf(site) === "healthy" ? members.get(site) : undefined;
    return member && itemOf(member.site, target.bundle)?.digest;
  };
  return [...Map.groupBy(failed, digestAt)].flatMap(([digest, sites]) => {
    if (digest === undefined) return [];
    const isAll = sites.length === failed.length && sites.length > 1;
    const subject = isAll ? (sites.length === 2 ? "Both" : "All of them") : listFirst(sites, 3);
    const [has, is] = sites.length === 1 ? ["has", "is"] : ["have", "are"];
    if (digest === shortenDigest(target.digest)) return `${subject} ${is} healthy again`;
    return `${subject} ${has} rolled back to ${versions.get(digest) ?? "the previous version"} and ${is} healthy`;
  });
}

/** Git still has the values of a reverted rotation, and a new hub does not know of the revert. */
function warningBeforeResume(run: Run, { members }: FleetFacts): string | null {
  if (!hasPause(run, "restore") || isFinal(run)) return null;
  const sites = [...members.values()].filter((member) => getsOtherValuesOnResume(run, member)).map(({ id }) => id);
  if (sites.length === 0) return null;
  const check = `\`skerry secret revert ${run.target.bundle} --dry-run\` compares the secret ones`;
  return `A resume gives ${listFirst(sites.toSorted(), 3)} newer site records, which may have other values; ${check}`;
}
