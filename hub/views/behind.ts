import { shortenDigest } from "../../shared/documents/schema-types.ts";
import { ownValue } from "../../shared/own-value.ts";
import type { BehindView } from "../common/contract/standing.ts";
import { BEHIND_TEXT } from "../common/texts/behind-reasons.ts";
import { NOT_MISSING } from "../common/texts/site-reason.ts";
import type { Target } from "../common/waves/plan.ts";
import { versionKey } from "../fleet/commits.ts";
import type { FleetMember } from "../fleet/site.ts";
import { holdReason, itemOf } from "../rollout/facts/evidence.ts";
import type { Behind, BehindReason, Standing } from "../rollout/status/standing.ts";
import { siteExplanation } from "./failure-reasons.ts";
import { knownVersions } from "./known-versions.ts";
import type { Snapshot } from "./snapshot.ts";
import { digestsWith } from "./version-traits.ts";
import { type OpensAt, windowOpenings } from "./window-openings.ts";

/** Describes a rollout in which at least one site is behind. */
export interface LaggingRollout extends Standing {
  opensAt: OpensAt;
  /** Holds the short digests of the versions that remove their bundle. */
  removals: ReadonlySet<string>;
  /** Takes a short digest. */
  nameOf(digest: string): string;
}

/** The list is usually empty, and the views then do no work for any site. */
export function laggingRollouts(snapshot: Snapshot): LaggingRollout[] {
  const { standings = [], runs, now } = snapshot;
  let versions: ReadonlyMap<string, string> | undefined;
  let removals: ReadonlySet<string> | undefined;
  const nameOf = (digest: string): string => (versions ??= knownVersions(snapshot)).get(digest) ?? digest.slice(0, 12);
  return standings
    .filter(({ behind }) => behind.size > 0)
    .map((standing) => {
      const run = runs.findLast((seen) => seen.run.rollout === standing.rollout && !seen.run.keepsVersions)?.run;
      removals ??= digestsWith("removes", snapshot);
      return { ...standing, nameOf, removals, opensAt: windowOpenings(run?.spec.windows, now) };
    });
}

/** Returns an entry for each bundle in which the site is behind. */
export function behindViews(member: FleetMember, rollouts: readonly LaggingRollout[]): BehindView[] {
  const views: BehindView[] = [];
  for (const rollout of rollouts) {
    const behind = rollout.behind.get(member.id);
    if (behind !== undefined) views.push(behindView(member, behind, rollout));
  }
  return views;
}

/**
 * Returns the bundles that are assigned to the site. The hub also names the last known good version
 * of an empty machine that may not start it, and that counts only during a hold, which explains it.
 */
export function assignedBundles({ site, assigned }: FleetMember): string[] {
  return Object.keys(assigned).filter(
    (bundle) =>
      assigned[bundle]?.ended === undefined || itemOf(site, bundle) !== undefined || holdReason(site) !== null,
  );
}

/** Explains that the site neither runs nor has been assigned a bundle that has a stable version. */
export function missingBundle(member: FleetMember, rollout: LaggingRollout): BehindView | null {
  const behind = rollout.stable === null ? undefined : rollout.behind.get(member.id);
  if (behind === undefined || NOT_MISSING.has(behind.reason)) return null;
  const hasIt = assignedBundles(member).includes(rollout.bundle) || itemOf(member.site, rollout.bundle) !== undefined;
  return hasIt ? null : behindView(member, behind, rollout);
}

function behindView(member: FleetMember, { reason, why }: Behind, lagging: LaggingRollout): BehindView {
  const { rollout, bundle, candidate } = lagging;
  const wanted = wantedVersion(member, reason, lagging);
  const opensAt = reason === "window" ? lagging.opensAt(member.labels) : null;
  const facts = { site: member.id, rollout, candidate: candidate?.target.version ?? "", opensAt };
  const isAway = (reason === "updating" || reason === "rolling-back") && member.site.presence === "offline";
  const { cause, next } = BEHIND_TEXT[isAway ? "offline" : reason];
  const mayHaveFailed = wanted !== undefined && (reason === "failed" || reason === "not-ready");
  const detail = why ?? (mayHaveFailed ? siteExplanation(member, bundle, shortenDigest(wanted.digest)) : null);
  const message = `${difference(member, wanted, lagging)}, because ${cause(facts)}${detail === null ? "" : `: ${detail}`}`;
  return { rollout, bundle, reason, message, needsPerson: next !== undefined, next: next?.(facts) ?? null, opensAt };
}

function wantedVersion(
  { assigned }: FleetMember,
  reason: BehindReason,
  { bundle, stable, candidate }: Standing,
): Target | undefined {
  const sent = ownValue(assigned, bundle);
  const isSent = sent !== undefined && candidate !== null && versionKey(sent) === versionKey(candidate.target);
  const isCandidate = reason === "no-stable" || (isSent && (reason === "updating" || reason === "failed"));
  return (isCandidate ? candidate : (stable ?? candidate))?.target;
}

function difference(
  { site }: FleetMember,
  wanted: Target | undefined,
  { bundle, nameOf, removals }: LaggingRollout,
): string {
  const item = itemOf(site, bundle);
  if (item === undefined || (removals.has(item.digest) && !wanted?.removes))
    return `lacks the bundle ${bundle}${wanted === undefined ? "" : ` ${wanted.version}`}`;
  const runs = `runs ${bundle} ${nameOf(item.digest)}`;
  if (wanted === undefined || versionKey(wanted) === versionKey(item)) return runs;
  return wanted.digest.startsWith(item.digest)
    ? `${runs} with other values than its rollout`
    : `${runs} instead of ${wanted.version}`;
}
