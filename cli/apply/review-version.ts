/**
 * `skerry release`, `plan` and `apply` all check and describe a version here, so that they refuse
 * the same harms and show the same differences.
 */

import { formatTimestamp } from "../../shared/contract/documents/schema-types.ts";
import { refuseNewSecrets } from "../checkout/print-commit.ts";
import type { RolloutOfBundle } from "../checkout/rollout-files.ts";
import type { MirrorOptions } from "../features/images/version-images.ts";
import type { ChangeLine } from "../inspect/field-changes.ts";
import { describeRelease, plannedContent, stopSentence } from "../release/describe-version.ts";
import type { ReleasePlan } from "../release/plan-release.ts";
import type { ReleaseReview } from "../release/review-release.ts";
import { requireChecks } from "./check-bridge.ts";
import type { Comparison, OpenRollout, Step } from "./comparison.ts";
import { describeMove } from "./describe-move.ts";
import { diffAtSites } from "./describe-sites.ts";
import { rolloutAtBase } from "./fleet-files.ts";
import type { PreviewedVersion, RunPreview } from "./run-preview.ts";
import type { SiteMove } from "./site-objects.ts";
import { otherRollouts } from "./unreached-sites.ts";

export interface VersionToReview<Rollout extends OpenRollout> {
  plan: ReleasePlan;
  /** These rollouts get the version, now or after their present run. */
  rollouts: readonly Rollout[];
  /** These files get the version now, or a further signature. */
  toSign: readonly RolloutOfBundle[];
  isRollback: boolean;
  /** Is true if the version undoes a change that other rollouts may still have. */
  undoesChange: boolean;
  mirror: MirrorOptions;
  printsNotes?: true;
  /** Returns further lines about a rollout that starts now. `schedule` says when it does. */
  remarksOn?(rollout: Rollout, schedule: string): Promise<string[]>;
}

export interface ReviewedVersion extends Pick<Step, "effects" | "paths" | "rollsBack" | "stops"> {
  review: ReleaseReview;
  changes: ChangeLine[];
}

/** Throws if the version cannot reach its sites, or would do a harm that nobody has accepted. */
export async function reviewVersion<Rollout extends OpenRollout>(
  comparison: Comparison,
  { plan, rollouts, toSign, isRollback, undoesChange, mirror, remarksOn, printsNotes }: VersionToReview<Rollout>,
  runs: RunPreview,
): Promise<ReviewedVersion> {
  const { signing } = comparison;
  const { draft, before, built, history } = plan;
  const paths = [...draft.paths, ...rollouts.map(({ file }) => file)];
  const { source, isPublished, isRevert: isKnownGood, root } = plan;
  const { acceptance } = built;
  const folder = { path: draft.path, source, built };
  const given = { after: plannedContent(plan), isPublished, folder, acceptance, history, before, isKnownGood };
  const { moves } = await requireChecks(
    comparison,
    { ...given, mayBeSkipped: source.mayBeSkipped, rollouts, paths, printsNotes },
    { draft, root, mirror },
    runs,
  );
  const review = { moves, toSign };
  await refuseNewSecrets(draft.folder, [...draft.edits.keys()], draft.edits);
  const shown = { before, after: plannedContent(plan), target: targetOf(plan, signing.context.now), history, paths };
  const preface: ChangeLine[] = [];
  const ofFiles: ChangeLine[] = [];
  const sites = new Map<string, SiteMove>();
  const effects = new Set<string>();
  let stops: string | undefined;
  let rollsBack: Step["rollsBack"];
  for (const rollout of rollouts) {
    const values = [(await rolloutAtBase(comparison, rollout.file))?.values, rollout.spec.values];
    if (!isRollback) stops ??= stopSentence(before, built, values);
    const moved = await describeMove(comparison, rollout, { ...shown, by: isRollback ? "rollback" : "apply" }, runs);
    if (toSign.some(({ name }) => name === rollout.name)) {
      for (const line of [moved.schedule, ...((await remarksOn?.(rollout, moved.schedule)) ?? [])]) effects.add(line);
    } else {
      runs.starting.delete(rollout.name);
      effects.add(`${rollout.name}: not yet`);
    }
    preface.push(...moved.preface);
    for (const line of moved.changes) ofFiles.push(line);
    for (const site of moved.sites) sites.set(site.id, site);
    if (rollsBack !== "partly") rollsBack = moved.rollsBack;
  }
  const moved = plan.rollouts.map(({ name }) => name);
  const others = await otherRollouts(comparison, { ...shown, moved, isRevert: undoesChange, paths: draft.paths }, runs);
  const changes = [...preface, ...describeRelease(plan, review, diffAtSites([...sites.values()])), ...ofFiles];
  return { review, changes, effects: [...effects, ...others], paths, rollsBack, stops };
}

/** A version that is not published yet comes after all others. */
function targetOf({ built, version, history }: ReleasePlan, now: number): PreviewedVersion {
  const next = { ...built.manifest, version, seq: Number.MAX_SAFE_INTEGER, createdAt: formatTimestamp(now) };
  return (
    history.versions.find(({ manifest }) => manifest.version === version) ?? { manifest: next, digest: built.digest }
  );
}
