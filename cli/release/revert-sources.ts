/**
 * This file finds the edits that take reverted versions out of `main`. It undoes what differs
 * between the sources of two versions, so it needs no knowledge of how the changes were merged.
 */

import { parseDocument } from "yaml";
import type { BundleManifest } from "../../shared/contract/documents/bundle-manifest.ts";
import { equalJson } from "../../shared/contract/documents/canonical-json.ts";
import { duration } from "../../shared/contract/documents/schema-types.ts";
import { AppError } from "../../shared/errors.ts";
import { compareVersions } from "../../shared/version-order.ts";
import { followedPaths } from "../build/content/hotfix-files.ts";
import type { Draft } from "../checkout/draft.ts";
import { editYaml } from "../checkout/edit-yaml.ts";
import { readHistory, versionOrder } from "../git/bundle-history.ts";
import { mergeFile } from "../git/merge-file.ts";
import { findBlobs, objectId, type Repository } from "../git/repository.ts";
import { gitText } from "../git/run-git.ts";

export interface SourceRevert {
  bundle: string;
  versions: readonly string[];
  to: string;
}

/** Changes that were committed after the reverted versions stay. Throws if they are in the way. */
export async function revertedSources(
  repository: Repository,
  { bundle, versions, to }: SourceRevert,
): Promise<Draft["edits"]> {
  // A hotfix may be published after a higher version, so the order of the branch does not count.
  const published = (await readHistory(repository, bundle)).versions
    .map(({ manifest }) => ({ ...manifest, pair: versionOrder(manifest) }))
    .toSorted(compareVersions);
  const find = (version: string) => {
    const found = published.find((each) => each.version === version);
    if (found !== undefined) return found;
    throw new AppError("not-found", `${bundle} has no version ${version}`, {
      fix: `run \`skerry bundle ls ${bundle}\` to see its versions`,
    });
  };
  const target = find(to);
  const reverted = versions.map(find).toSorted(compareVersions);
  if (reverted.some((each) => compareVersions(each, target) <= 0))
    throw new AppError("usage", `--to ${to} must be lower than the versions to take out`);
  const kept = published.filter((each) => compareVersions(each, target) <= 0);
  const edits = new Map<string, Buffer | null>();
  for (const [path, bad] of new Map(reverted.map((each) => [each.source.path, each]))) {
    const good = kept.findLast(({ source }) => source.path === path);
    const [from, back] = [await sourceCommit(repository, bad), await sourceCommit(repository, good ?? target)];
    // A hotfix reads the shared files of an earlier commit, so their changes are not its own.
    // A shared file that only the reverted version reads stays too, because others may read it.
    const paths = good === undefined ? [path] : await followedPaths({ folder: repository.folder, path, treeish: back });
    for (const [file, bytes] of await undo(repository, { from, back, paths })) edits.set(file, bytes);
  }
  return edits;
}

async function undo(
  { folder, commit }: Repository,
  { from, back, paths }: { from: string; back: string; paths: readonly string[] },
): Promise<Map<string, Buffer | null>> {
  const diff = await gitText(folder, ["diff", "-z", "--name-only", "--no-renames", back, from, "--", ...paths]);
  const edits = new Map<string, Buffer | null>();
  for (const file of diff.split("\0").filter((name) => name !== "")) {
    const names = [from, commit, back].map((each) => `${each}:${file}`);
    const [base = null, ours = null, earlier = null] = await findBlobs(folder, names);
    const theirs = file.endsWith("/bundle.yaml") && base && earlier ? withLastingKeys(earlier, base) : earlier;
    const merged = await mergeFile({ base, ours, theirs });
    if (merged === "conflict") {
      throw new AppError("busy", "a later commit has changed the same lines, so nothing was taken out", {
        where: file,
        fix: `edit the files yourself; \`git diff ${back.slice(0, 12)} ${from.slice(0, 12)} -- ${paths.join(" ")}\` shows the reverted change`,
      });
    }
    if (merged !== ours) edits.set(file, merged);
  }
  return edits;
}

/** These keys of bundle.yaml say how to release, and are no part of a reverted change. */
const LASTING_KEYS = ["version", "epoch", "rollouts", "cosign", "imageMirror"];

/** Returns the earlier bundle.yaml with the lasting keys of the later one. */
function withLastingKeys(earlier: Buffer, later: Buffer): Buffer {
  const [before, after] = [parseDocument(String(earlier)), parseDocument(String(later))];
  // A floor such as `this` belongs to its version, but an age is a lasting setting.
  const keys = duration.safeParse(after.get("floor")).success ? [...LASTING_KEYS, "floor"] : LASTING_KEYS;
  if (equalJson(before.toJS(), after.toJS(), keys)) return later;
  const text = editYaml(String(earlier), (document) => {
    for (const key of keys) {
      if (after.has(key)) document.set(key, after.get(key, true));
      else document.delete(key);
    }
  });
  return Buffer.from(text);
}

/** A squash merge drops the commit that a version names, and is the next change of its sources. */
async function sourceCommit({ folder, commit }: Repository, manifest: BundleManifest): Promise<string> {
  const { name, version, source, createdAt } = manifest;
  if ((await objectId(folder, `${source.commit}^{commit}`)) !== null) return source.commit;
  const paths = await followedPaths({ folder, path: source.path, treeish: commit });
  const later = ["rev-list", "--first-parent", "--reverse", `--since=${createdAt}`, commit, "--", ...paths];
  const [first = ""] = (await gitText(folder, later)).split("\n");
  const isShallow = (await gitText(folder, ["rev-parse", "--is-shallow-repository"])) === "true";
  if (first !== "" && !isShallow) return first;
  throw new AppError("not-found", `this clone lacks the commit of ${name} ${version}`, {
    fix: "use a clone with the whole history",
  });
}
