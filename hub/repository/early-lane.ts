/**
 * A pull request merges a change together with its `lane`, and `skerry apply` writes the version
 * of that change later. Until then, the lane stands beside the version that is to be replaced.
 */
import { AppError } from "../../shared/errors.ts";
import { openRolloutFile } from "../../shared/repository/open-rollout-file.ts";
import type { FleetSource, MainCommit, Publication, RolloutFile } from "./repository-state.ts";

type Entries = ReadonlyMap<string, string> | null;

/**
 * Returns true if the file has a lane without `laneVersion` that is meant for a later version.
 * `built` is the source of the file's version, and `commits` is the history of `main`.
 */
export async function isLaneEarly(
  source: FleetSource,
  name: string,
  { spec, commit }: Extract<RolloutFile, { kind: "read" }>,
  built: Publication["source"],
  commits: readonly MainCommit[],
): Promise<boolean> {
  if (spec.lane === undefined || spec.laneVersion !== undefined) return false;
  const index = commits.findIndex(({ id }) => id === commit);
  const head = commits[0]?.id;
  const parent = index === -1 ? undefined : commits[index + 1]?.id;
  if (head === undefined || parent === undefined) return false;
  // Somebody who writes a version beside a lane means that version.
  if ((await versionAt(source, parent, name)) !== spec.version) return false;
  // The fix may be in a file that several bundles share, and the hub does not know which those are.
  const merged = changedNames(await source.entries(parent, ""), await source.entries(commit, ""));
  if (merged.some((entry) => entry !== "rollouts")) return true;
  const ofVersion = await source.entries(built.commit, built.path);
  return changedNames(ofVersion, await source.entries(head, built.path)).length > 0;
}

/** Returns null if the commit has no valid file of the rollout. */
async function versionAt(source: FleetSource, commit: string, name: string): Promise<string | null> {
  const path = `rollouts/${name}.yaml`;
  const bytes = await source.fileAt(commit, path);
  try {
    return bytes && openRolloutFile(bytes, path).spec.version;
  } catch (error) {
    if (error instanceof AppError) return null;
    throw error;
  }
}

function changedNames(before: Entries, after: Entries): string[] {
  if (before === null || after === null) return [];
  return [...before.keys(), ...after.keys()].filter((name) => before.get(name) !== after.get(name));
}
