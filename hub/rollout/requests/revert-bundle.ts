/**
 * `skerry revert` takes a bundle back to one version in several rollouts. This file adds an
 * ordinary revert to the last run of each rollout file.
 */

import { AppError } from "../../../shared/errors.ts";
import { compareVersions } from "../../../shared/version-order.ts";
import type { Target } from "../../../shared/waves/plan.ts";
import { type BundleFacts, newestOfFile } from "../facts/bundle-facts.ts";
import type { RolloutRecord } from "../facts/rollout-record.ts";
import { isAutomatic, isUnrevertedRollbackRun, type Revert, type Run } from "../model/run.ts";
import { reasonOf } from "../status/reasons.ts";
import { applyVerb } from "./apply-verb.ts";
import { passedVersions, withPassed } from "./file-change.ts";
import { withRevert } from "./record-revert.ts";
import { defaultTargets, namedTarget } from "./revert-target.ts";
import { whyNotNow } from "./verb-rules.ts";

export interface BundleRevertRequest {
  bundle: string;
  /** Names the version to go back to. */
  to?: string | undefined;
  /** Limits the revert to these rollouts, because the person may not change the others. */
  rollouts?: readonly string[];
  /** Is true if some sites of the bundle are outside the person's role. */
  lacksSites?: boolean;
}

export interface BundleRevert {
  rollouts: readonly RolloutRecord[];
  /** This is null if no earlier version has completed, or if there are several choices. */
  target: Target | null;
  /** Is set if the rollouts would go back to different versions. Nothing is reverted then. */
  choices?: { to: string; rollouts: string[] }[];
  /** Holds the runs that the revert changes. It is empty if the request is a repetition. */
  runs: Run[];
}

type Request = BundleRevertRequest & { who: string; reason: string };

/** Throws `not-found` if the bundle has no rollout, or does not have the version. */
export function revertBundle(request: Request, facts: BundleFacts): BundleRevert {
  const { bundle, to } = request;
  const rollouts = facts.current
    .map(({ rollout }) => rollout)
    .filter(({ name }) => request.rollouts?.includes(name) ?? true)
    .toSorted((a, b) => a.name.localeCompare(b.name));
  if (rollouts.length === 0) throw noRollout(bundle);
  const targets = to === undefined ? defaultTargets(rollouts, facts) : [namedTarget(to, rollouts, facts)];
  if (targets.length > 1) {
    const choices = targets.map((each) => ({ to: each.target.version, rollouts: each.rollouts }));
    return { rollouts, target: null, choices, runs: [] };
  }
  const target = targets[0]?.target ?? null;
  return {
    rollouts,
    target,
    runs: rollouts.flatMap((rollout) => revertRollout(rollout, target, request, facts) ?? []),
  };
}

export function noRollout(bundle: string): AppError {
  return new AppError("not-found", `the hub has no rollout of ${bundle}`, {
    fix: "name an application that `skerry fleet status` lists",
  });
}

/** Without a target, only the present version is reverted. Returns null if nothing changes. */
function revertRollout(
  rollout: RolloutRecord,
  target: Target | null,
  request: Request,
  facts: BundleFacts,
): Run | null {
  const { who, reason, lacksSites = false } = request;
  const { hub, now } = facts;
  const present = newestOfFile(rollout, facts);
  const isAllowed = whyNotNow("revert", present, []) === null;
  if (target !== null && compareVersions(present.target, target) <= 0) {
    const isHalted = isAllowed && isUnrevertedRollbackRun(present) && present.target.digest === target.digest;
    return isHalted ? applyVerb(present, { verb: "revert", who, reason }, facts, hub.members).run : null;
  }
  const passed = target === null ? [] : versionsBetween(present, target, rollout, lacksSites, facts);
  const { revert, abort } = present;
  const wasLocal = (revert ?? abort) === undefined || (revert ?? abort)?.isLocal === true;
  const isDone = !isAllowed && revert?.covers === "rollout" && (lacksSites || !wasLocal);
  if (isDone && passed.length === 0) return null;
  const because = reasonOf({ kind: "person", who, reason });
  const run = withPassed(present, passed, hub.members, { because, at: now });
  const scope = {
    because,
    covers: "rollout",
    keepsValuesSince: firstStartOf(run, facts),
    // A limited role must not narrow a stop that already reaches all rollouts.
    ...(lacksSites && wasLocal && { isLocal: true as const }),
  } as const;
  return withRevert(run, scope, facts, hub.members);
}

/** A revert by a failure rule, or one that was aborted, may have left sites on its version. */
function versionsBetween(
  present: Run,
  content: Target,
  { proven, reverted }: RolloutRecord,
  isLocal: boolean,
  { history }: BundleFacts,
): Run["alsoReverted"] {
  const target = proven.findLast((run) => run.target.digest === content.digest)?.target ?? content;
  const unfinished = [...reverted.values()]
    .filter(({ run }) => run.id !== present.id && isIncomplete(run.revert as Revert))
    .filter((each) => compareVersions(each.target, target) > 0)
    .map((each) => ({ target: each.target }));
  const passed = [...passedVersions(present, target, history), ...unfinished];
  if (!isLocal) return passed;
  const isNew = ({ digest, values }: Target) =>
    present.alsoReverted.every((each) => each.target.digest !== digest || each.target.values !== values);
  return passed.flatMap((each) => (isNew(each.target) ? { ...each, isLocal } : []));
}

function isIncomplete(revert: Revert): boolean {
  return isAutomatic(revert) || revert.isAborted === true;
}

/** Returns when the rollout first started a run of a version that this run reverts. */
function firstStartOf(reverted: Run, { hub }: BundleFacts): number {
  const digests = new Set([reverted, ...reverted.alsoReverted].map(({ target }) => target.digest));
  return [...hub.archive.values(), ...hub.runs.values()]
    .filter(({ rollout, target }) => rollout === reverted.rollout && digests.has(target.digest))
    .reduce((first, { startedAt }) => Math.min(first, startedAt), reverted.startedAt);
}
