import type { BehindView } from "../../../shared/contract/api/standing.ts";
import { shortenDigest } from "../../../shared/contract/documents/schema-types.ts";
import { type Lag, lagAdvice } from "../../../shared/findings/behind-causes.ts";
import { detailOf, type Finding } from "../../../shared/findings/causes.ts";
import { ownValue } from "../../../shared/own-value.ts";
import type { BehindReason } from "../../../shared/texts/behind-reasons.ts";
import { ineligibleReason } from "../../../shared/waves/eligibility.ts";
import type { Target } from "../../../shared/waves/plan.ts";
import { versionKey } from "../../fleet/commits.ts";
import { countedFrom } from "../../fleet/gaps.ts";
import type { FleetMember } from "../../fleet/site.ts";
import { offlineSince } from "../../fleet/trouble-record.ts";
import { holdReason, itemOf } from "../../rollout/facts/evidence.ts";
import { keepsVersions } from "../../rollout/model/purpose.ts";
import type { Standing } from "../../rollout/status/standing.ts";
import type { KnownVersions } from "../bundles/known-versions.ts";
import { siteExplanation } from "../failures/failure-reasons.ts";
import { type OpensAt, windowOpenings } from "../runs/window-openings.ts";
import type { Snapshot } from "../snapshot.ts";

/** Describes a rollout in which at least one site is behind. */
export interface LaggingRollout extends Standing, KnownVersions {
  opensAt: OpensAt;
  connected: Snapshot["connected"];
  /** Whether the site's silence has reached the limit `alerts.offline`. */
  isOverdue(member: FleetMember): boolean;
}

/** The list is usually empty, and the views then do no work for any site. */
export function laggingRollouts(
  { standings = [], runs, now, connected, trouble }: Snapshot,
  known: KnownVersions,
): LaggingRollout[] {
  const isOverdue = ({ id, site }: FleetMember): boolean =>
    trouble !== undefined &&
    ownValue(trouble.silences, id) === offlineSince(site) &&
    now - countedFrom(offlineSince(site), trouble, now) >= trouble.offlineMs;
  return standings
    .filter(({ behind }) => behind.size > 0)
    .map((standing) => {
      const run = runs.findLast((seen) => seen.run.rollout === standing.rollout && !keepsVersions(seen.run))?.run;
      return { ...standing, ...known, connected, isOverdue, opensAt: windowOpenings(run?.spec.windows, now) };
    });
}

type LagFinding = Extract<Finding, { cause: `behind-${string}` }>;

/** This field of the API has an entry for each bundle in which the site is behind. */
export function behindViews(member: FleetMember, rollouts: readonly LaggingRollout[]): BehindView[] {
  return rollouts.flatMap((lagging) => {
    const [behind, lag] = [lagging.behind.get(member.id), lagOf(member, lagging)];
    if (behind === undefined || lag === null) return [];
    const [{ rollout, bundle }, next] = [lagging, lagAdvice(lag) ?? null];
    const [message, { opensAt }] = [detailOf(lag, null), lag.facts];
    return { rollout, bundle, reason: behind.reason, message, needsPerson: next !== null, next, opensAt };
  });
}

/**
 * Returns the bundles that are assigned to the site. The hub also names the last known good version
 * of an empty machine that may not start it, and that counts only during a hold, which explains it.
 */
export function assignedBundles(
  { site, assigned }: FleetMember,
  among: readonly string[] = Object.keys(assigned),
): string[] {
  return among.filter(
    (bundle) =>
      assigned[bundle]?.ended === undefined || itemOf(site, bundle) !== undefined || holdReason(site) !== null,
  );
}

/** With these reasons, a person has chosen that the site has no version, or it is owed none yet. */
const NOT_MISSING: ReadonlySet<BehindReason> = new Set(["skipped", "held", "owner", "no-stable"]);

/** Finds that the site neither runs nor has been assigned a bundle that has a stable version. */
export function missingBundle(member: FleetMember, rollout: LaggingRollout): Finding | null {
  const lag = rollout.stable === null ? null : lagOf(member, rollout);
  if (lag === null || NOT_MISSING.has(lag.facts.reason)) return null;
  const hasIt = assignedBundles(member).includes(rollout.bundle) || itemOf(member.site, rollout.bundle) !== undefined;
  return hasIt ? null : { ...lag, cause: lagAdvice(lag) === undefined ? "first-version" : "missing" };
}

/** With these reasons, the site has an assignment, which it cannot follow while it is offline. */
const ASSIGNED: ReadonlySet<BehindReason> = new Set(["updating", "takeover", "rolling-back", "step"]);

/** Returns null if the site is not behind in this rollout. */
export function lagOf(member: FleetMember, lagging: LaggingRollout): LagFinding | null {
  const behind = lagging.behind.get(member.id);
  if (behind === undefined) return null;
  const { rollout, bundle, candidate } = lagging;
  const wanted = wantedVersion(member, behind.reason, lagging);
  const isOffline = member.site.presence === "offline" || lagging.connected?.has(member.id) === false;
  const awaitsTurn = behind.reason === "candidate" || behind.reason === "window" || behind.reason === "pace";
  const reason =
    (ASSIGNED.has(behind.reason) && isOffline) || (awaitsTurn && lagging.isOverdue(member)) ? "offline" : behind.reason;
  const mayHaveFailed = wanted !== undefined && (reason === "failed" || reason === "not-ready");
  const words = behind.why ?? (mayHaveFailed ? siteExplanation(member, bundle, shortenDigest(wanted.digest)) : null);
  const isBelowFloor = reason === "ahead" && wanted && ineligibleReason(member, wanted)?.code === "floor";
  const facts = {
    reason,
    ...difference(member, wanted, lagging),
    candidate: candidate?.target.removes ? null : (candidate?.target.version ?? ""),
    opensAt: reason === "window" ? lagging.opensAt(member.labels) : null,
    ...(isBelowFloor && { isBelowFloor }),
  };
  return {
    cause: `behind-${reason}`,
    site: member.id,
    rollout,
    bundle,
    words: words ?? undefined,
    facts,
  } as LagFinding;
}

function wantedVersion(
  { assigned }: FleetMember,
  reason: BehindReason,
  { bundle, stable, candidate }: Standing,
): Target | undefined {
  const sent = ownValue(assigned, bundle);
  const isSent = sent !== undefined && candidate !== null && versionKey(sent) === versionKey(candidate.target);
  const isCandidate =
    reason === "no-stable" || (isSent && (reason === "updating" || reason === "takeover" || reason === "failed"));
  return (isCandidate ? candidate : (stable ?? candidate))?.target;
}

function difference(
  { site }: FleetMember,
  wanted: Target | undefined,
  { bundle, versions, removals }: LaggingRollout,
): Pick<Lag, "runs" | "wanted" | "removes"> {
  const item = itemOf(site, bundle);
  if (item === undefined || removals.has(item.digest))
    return { runs: null, wanted: wanted?.version ?? null, ...(wanted?.removes && { removes: true }) };
  const runs = versions.get(item.digest) ?? item.digest.slice(0, 12);
  if (wanted === undefined || versionKey(wanted) === versionKey(item)) return { runs, wanted: null };
  if (wanted.digest.startsWith(item.digest)) return { runs, wanted: runs };
  return { runs, wanted: wanted.version, ...(wanted.removes && { removes: true }) };
}
