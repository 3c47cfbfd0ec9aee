import { isSettled } from "../../../shared/messages/report.ts";
import { isAllowedByRecord } from "../../common/waves/eligibility.ts";
import type { Target } from "../../common/waves/plan.ts";
import { isSameVersion, versionKey } from "../../fleet/commits.ts";
import type { FleetMember } from "../../fleet/site.ts";
import { type BundleFacts, targetOf } from "../facts/bundle-facts.ts";
import { siteState, valuesSince } from "../facts/evidence.ts";
import { stopsOf } from "../facts/history.ts";
import type { Desired } from "./desired-version.ts";
import { isChange, offeredVersion } from "./offered-version.ts";
import { pathTo } from "./steps.ts";
import type { Wait } from "./wait.ts";

export interface DriveVersions {
  /** The site should run the last of these versions. The list is empty if there is none for it. */
  targets: readonly Target[];
  record: number;
  back: boolean;
  /** Says why the site does not get the newest version of its rollout. */
  note: string | null;
}

const WHY: Partial<Record<Wait["reason"], string>> = {
  wave: "its wave has not begun",
  blocked: "its run is paused or stopped",
  held: "the site is held",
  pinned: "the site was reverted",
  "gave-up": "it failed at this site",
};

/**
 * Returns what a USB drive should bring to a site for one bundle, or null if the site has nothing
 * to do with the bundle. The drive also has the version that the site runs already, because the
 * machine may have been replaced since its last report.
 */
export function versionsForDrive(member: FleetMember, facts: BundleFacts): DriveVersions | null {
  if (!isAllowedByRecord(member, facts.bundle)) return null;
  const site = siteState(member, facts.bundle);
  const { item, sent } = site;
  const desired = offeredVersion(member, facts, "drive");
  const { owner, revision, reason } = desired;
  if (owner === undefined && revision === null && item === undefined) return null;
  const present = item !== undefined && isSettled(item) ? targetOf(item, sent, facts) : undefined;
  const target = isChange(desired) || item === undefined ? revision?.target : present;
  const isRollback = reason === "rolling-back" || reason === "pinned";
  const rollout = owner?.run.rollout ?? "";
  const isStopped = target && !isRollback && stopsOf(facts.history, versionKey(target), rollout).length > 0;
  const path = target && owner && !isRollback ? pathTo({ rollout, target }, site, facts) : null;
  const steps = path?.kind === "steps" ? path.steps.map(({ run }) => run.target) : [];
  const record = revision?.record ?? item?.record ?? member.record;
  return {
    targets: target === undefined || isStopped ? [] : [...steps, target],
    record,
    back: isRollback || (isChange(desired) && revision?.mayGoDown === true),
    note: isStopped ? `${target.version} is stopped` : noteOf(desired, target, record < valuesSince(site)),
  };
}

function noteOf(
  { owner, waits, rollbackPlan, reason }: Desired,
  target: Target | undefined,
  hasOldValues: boolean,
): string | null {
  if (rollbackPlan?.kind === "stays") return `the site cannot roll back: ${rollbackPlan.why}`;
  if (reason === "rolling-back") return "a rollback";
  if (owner === undefined) return null;
  const { rollout } = owner.run;
  const fix = `skerry rollout start ${rollout} --records-only --reason TEXT`;
  if (waits === null) return hasOldValues ? `not its newest values: run \`${fix}\`` : null;
  const hasVersion = target !== undefined && isSameVersion(target, owner.run.target);
  if (hasVersion && !hasOldValues) return null;
  const why = waits.why ?? WHY[waits.reason] ?? `see \`skerry rollout status ${rollout}\``;
  return `not ${hasVersion ? "its newest values" : owner.run.target.version}: ${why}`;
}
