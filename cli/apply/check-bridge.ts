/** This file gives the checks their input, with the rollout file's version as the stable one. */

import type { RootDocument } from "../../shared/contract/documents/root.ts";
import { isHigherVersion } from "../../shared/semver.ts";
import { combineErrors } from "../build/error-list.ts";
import type { Draft } from "../checkout/draft.ts";
import { namedVersions } from "../checkout/rollout-files.ts";
import { checkVersion } from "../checks/check-version.ts";
import type { Baseline, CheckedRollout, CheckResult, VersionToCheck } from "../checks/version-to-check.ts";
import type { BundleVersion } from "../inspect/diff-bundles.ts";
import { findVersion } from "../inspect/versions.ts";
import type { Comparison, OpenRollout } from "./comparison.ts";
import { rolloutAtBase } from "./fleet-files.ts";
import { readCheckFacts } from "./read-check-facts.ts";
import type { ImageSources } from "./read-image-facts.ts";
import type { RunPreview } from "./run-preview.ts";

type Given = Pick<VersionToCheck, "after" | "isPublished" | "folder" | "acceptance" | "mayBeSkipped" | "history"> & {
  rollouts: readonly OpenRollout[];
  before: BundleVersion | null;
  isKnownGood: boolean;
  paths: readonly string[];
  printsNotes?: true | undefined;
};

/** Reports the warnings, and throws the refusals. */
export async function requireChecks(
  comparison: Comparison,
  { rollouts, before, isKnownGood, paths, printsNotes, ...given }: Given,
  options: { draft: Draft | null; root: RootDocument; mirror: ImageSources["mirror"] },
  runs: RunPreview,
): Promise<CheckResult> {
  const { signing, roots, notice } = comparison;
  const { name, from, version: number } = given.after.manifest;
  const checked = async (rollout: OpenRollout): Promise<CheckedRollout> => ({
    ...rollout,
    before: await rolloutAtBase(comparison, rollout.file),
  });
  const others = comparison.rollouts.filter(
    ({ spec, file }) => spec.bundle === name && rollouts.every((each) => each.file !== file),
  );
  const stops = await stopsOf(comparison, given.history, given.folder === null ? [...rollouts, ...others] : rollouts);
  const isRetry = stops.stops.some(({ stopped }) => stopped.manifest.version === number);
  const version: VersionToCheck = {
    ...given,
    rollouts: await Promise.all(rollouts.map(checked)),
    otherRollouts: await Promise.all(others.map(checked)),
    baseline: { named: before, stable: before, others: [], ...stops, isKnownGood: isKnownGood || isRetry },
    records: [...runs.records.values()].map(({ record }) => record),
    fleet:
      from !== undefined && (await runs.knowsSites(name)) ? ((await comparison.hub?.client.fleet(name)) ?? null) : null,
    runs: [],
  };
  const stopped = stops.stops.find((each) => each.stopped.manifest.version === before?.manifest.version);
  if (stopped !== undefined) version.baseline.stable = stopped.good;
  const result = checkVersion(version, await readCheckFacts(signing, roots, version, options));
  if (printsNotes) signing.context.print(result.notes);
  for (const text of [...result.warnings, ...result.effects]) notice("warning", paths, text);
  for (const text of result.reminders) notice("reminder", paths, text);
  for (const text of result.notChecked) notice("not checked", paths, text);
  if (result.refusals.length > 0) throw combineErrors(result.refusals);
  return result;
}

async function stopsOf(
  { signing, hub }: Comparison,
  history: VersionToCheck["history"],
  rollouts: readonly OpenRollout[],
): Promise<Pick<Baseline, "stops" | "earlierStops">> {
  const { repository } = signing.checkout;
  const manifests = new Map(history.versions.map(({ manifest }) => [manifest.version, manifest]));
  const stops: Baseline["stops"][number][] = [];
  const earlier: string[] = [];
  for (const { name, file, spec } of manifests.size > 1 ? rollouts : []) {
    const named = (await namedVersions(repository.folder, file))
      .map((each) => each.version)
      .filter((each) => manifests.has(each));
    const [present, previous] = named;
    if (present === undefined || previous === undefined) continue;
    const reverted = named.filter(
      (each, index) => isHigherVersion(each, named[index - 1] ?? "") && named.indexOf(each) === index,
    );
    const seen = hub?.rollouts.find((each) => each.name === name && each.isStopped);
    const stable = seen?.stable?.version ?? "";
    const isStopped = seen !== undefined && stable !== present;
    const last = isStopped ? present : reverted[0] === previous ? previous : undefined;
    const good = isStopped ? (manifests.has(stable) ? stable : previous) : present;
    if (isStopped) reverted.unshift(...named.slice(0, Math.max(1, named.indexOf(good))));
    earlier.push(...reverted.filter((each) => each !== last));
    if (last === undefined) continue;
    const read = (version: string) => findVersion(repository, spec.bundle, version);
    stops.push({ stopped: await read(last), good: await read(good) });
  }
  return { stops, earlierStops: earlier.flatMap((each) => manifests.get(each) ?? []) };
}
