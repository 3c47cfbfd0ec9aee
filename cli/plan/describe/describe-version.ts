/** This file says what a version changes, in the same words for `release`, `plan` and `apply`. */

import type { Rollout } from "../../../shared/contract/documents/rollout.ts";
import type { KubeObject } from "../../../shared/kubernetes/kube-object.ts";
import { replicasOfWorkloads, runsPods } from "../../../shared/kubernetes/runs-pods.ts";
import { ownValue } from "../../../shared/own-value.ts";
import { SHARED_FILES } from "../../build/content/hotfix-files.ts";
import { commitChanges } from "../../build/content/locked-git.ts";
import { diffNotes } from "../../checks/moves/diff-notes.ts";
import type { Move } from "../../checks/moves/find-moves.ts";
import { allVersions, type BundleHistory } from "../../git/bundle-history.ts";
import { type BundleVersion, type Differ, diffBundles, removalEffect } from "../../inspect/diff-bundles.ts";
import { type ChangeLine, weighted } from "../../inspect/field-changes.ts";

export function describeVersion(
  before: BundleVersion | null,
  after: BundleVersion,
  history: BundleHistory,
  diff: Differ = diffBundles,
  moves: readonly Move[] = [],
): ChangeLine[] {
  const { epoch, source, remove } = after.manifest;
  const sharedCommit = source.inputs[SHARED_FILES]?.slice(0, 9);
  const oldEpoch = before?.manifest.epoch ?? epoch;
  const lines = diff(before, after, { notes: diffNotes(before, after, moves), published: allVersions(history) });
  const removal = (): string =>
    moves.some(({ stage }) => stage === "handed-over")
      ? "the sites delete only the objects that are not marked to stay"
      : removalEffect(before === null ? [] : [before], after);
  return [
    ...weighted("vital", [
      ...(oldEpoch === epoch ? [] : [`epoch of the delegation: ${oldEpoch} -> ${epoch}`]),
      ...commitChanges(before?.manifest.source.inputs ?? {}, source.inputs),
      ...(sharedCommit ? [`${source.path} reads the shared files as they were in the commit ${sharedCommit}`] : []),
      ...(lines.length > 0 ? [] : [diff === diffBundles ? "the same content" : "the sites keep the same objects"]),
    ]),
    ...lines,
    ...weighted("vital", remove === true ? [removal()] : []),
  ];
}

/**
 * Returns a sentence if the bundle had Pods, and has none after this change. `values` are those of
 * a rollout file, before and after the change.
 */
export function stopSentence(
  before: BundleVersion | null,
  after: BundleVersion,
  values: readonly (Rollout["values"] | undefined)[] = [],
): string | undefined {
  const { name, remove } = after.manifest;
  if (before === null || remove === true || hasPods(after, values[1]) || !hasPods(before, values[0])) return undefined;
  return `This stops the application ${name}, because it leaves no Pod, so a second wave needs a person.`;
}

/** Like the hub, this leaves out the patches of overlays. */
function hasPods(
  { manifest: { overlays = [], variables }, files }: BundleVersion,
  values: Rollout["values"] = {},
): boolean {
  const objects = files
    .filter(({ path }) => overlays.every(({ patch }) => patch !== path))
    .map(({ bytes }) => JSON.parse(Buffer.from(bytes).toString()) as KubeObject);
  return runsPods(replicasOfWorkloads(objects), (name) => ownValue(values, name) ?? ownValue(variables, name)?.default);
}
