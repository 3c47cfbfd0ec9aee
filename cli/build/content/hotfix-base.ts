/**
 * The folder of a hotfix names its `base`, and holds only what differs from the sources of that
 * version. This file puts the two together.
 */

import { parse, parseDocument } from "yaml";
import type { BundleManifest } from "../../../shared/contract/documents/bundle-manifest.ts";
import { AppError } from "../../../shared/errors.ts";
import { readHistory } from "../../git/bundle-history.ts";
import { remembered } from "../../git/git-session.ts";
import { type BundleFolder, filesAt, openRepository, readCommittedText, treeAt } from "../../git/repository.ts";
import { gitTextOrNull } from "../../git/run-git.ts";
import { writeTree } from "../../git/write-commit.ts";
import { type BundleSource, type ImageRule, namesBase, readBundleSource } from "../bundle-source.ts";
import { isSameRepository } from "../images/image-name.ts";
import { formatLock, readLock } from "../images/lock-file.ts";
import { sourcesOf } from "../version-sources.ts";
import { SHARED_FILES } from "./hotfix-files.ts";

/** This entry of a manifest's `source.inputs` names the base. Agents of 0.13.0 accept it there. */
export const HOTFIX_OF = "hotfix of";

/** These keys of bundle.yaml were written for the base alone. */
const NOT_INHERITED = new Set(["version", "base", "rollouts", "floor", "epoch"]);

type MergeYaml = (own: string, ofBase: string) => string;

const NO_COMMIT = "0".repeat(40);

/** Returns undefined unless the version is a hotfix that names its base. */
export function baseOf(manifest: Pick<BundleManifest, "source"> | undefined): string | undefined {
  return manifest?.source.inputs[HOTFIX_OF];
}

/** Returns the folder in a tree in which it is complete. Only the folder of a hotfix changes. */
export function withBase(bundle: BundleFolder): Promise<BundleFolder> {
  return completed(bundle, mergedYaml);
}

/** Works like `withBase`, but bundle.yaml is as if people had made the fix in the base's folder. */
export function asFixedBase(bundle: BundleFolder): Promise<BundleFolder> {
  return completed(bundle, fixedYaml);
}

async function completed(bundle: BundleFolder, merge: MergeYaml): Promise<BundleFolder> {
  const { folder, path } = bundle;
  const file = `${path}/bundle.yaml`;
  const text = (await readCommittedText(bundle, file)) ?? "";
  if (!namesBase(text)) return bundle;
  const complete = async (): Promise<string> => {
    const base = await sourcesOfBase(folder, readBundleSource(text, file), merge);
    const own = await filesAt(folder, bundle.treeish, `${path}/`);
    const yaml = merge(text, (await readCommittedText(base, `${base.path}/bundle.yaml`)) ?? "");
    const lock = `${path}/lock.yaml`;
    const files = [
      { path, tree: (await treeAt(base)) ?? "" },
      ...own.map((each) => ({ path: each.path, oid: each.oid })),
      { path: file, bytes: yaml },
      ...(own.some((each) => each.path === lock) ? [{ path: lock, bytes: await mergedLock(bundle, base) }] : []),
    ];
    return await writeTree(folder, files, base.shared);
  };
  const treeish = await remembered([merge.name, folder, path, (await treeAt(bundle)) ?? ""], complete);
  return { folder, path, treeish };
}

/** A tag may have moved since the base, or since an earlier version of the hotfix, was built. */
export async function digestsOfHotfix(bundle: BundleFolder, { name, base }: BundleSource): Promise<[string, string][]> {
  if (base === undefined) return [];
  const isRelated = (each: BundleManifest): boolean =>
    each.version === base || (baseOf(each) === base && each.source.path === bundle.path);
  const related = (await manifestsOf(bundle.folder, name)).filter(isRelated).toReversed();
  return related.flatMap(({ images }) => images.map(({ ref, digest }): [string, string] => [ref, digest]));
}

async function manifestsOf(folder: string, name: string): Promise<BundleManifest[]> {
  return (await readHistory(await openRepository(folder), name)).versions.map(({ manifest }) => manifest);
}

/** `shared` is the tree that has the files which the base shares with other bundles. */
async function sourcesOfBase(
  folder: string,
  source: BundleSource,
  merge: MergeYaml,
): Promise<BundleFolder & { shared: string }> {
  const { name, base, where } = source;
  const manifest = (await manifestsOf(folder, name)).find(({ version }) => version === base);
  if (manifest === undefined) {
    throw new AppError("not-found", `version ${base} of ${name} is not published`, {
      where: where("/base"),
      fix: "name the version that the sites run, which `skerry fleet status` shows",
    });
  }
  // Only what was merged may be used, and a squash merge drops the commit that a version names.
  const isMerged = async (commit: string): Promise<boolean> =>
    (await gitTextOrNull(folder, ["merge-base", "--end-of-options", commit, "HEAD"])) === commit;
  const commit = (await isMerged(manifest.source.commit)) ? manifest.source.commit : NO_COMMIT;
  const written = await sourcesOf(await openRepository(folder), {
    ...manifest,
    source: { ...manifest.source, commit },
  });
  if (written === null || (await treeAt(written)) === null) {
    throw new AppError("not-found", `this clone lacks the sources of ${name} ${base}`, {
      where: where("/base"),
      fix: "run `git fetch --unshallow`",
    });
  }
  const whole = await completed(written, merge);
  const earlier = manifest.source.inputs[SHARED_FILES];
  return { ...whole, shared: earlier !== undefined && (await isMerged(earlier)) ? earlier : whole.treeish };
}

/** The hotfix's own lines come first, so that an error names the right one. */
function mergedYaml(own: string, ofBase: string): string {
  const document = parseDocument(own);
  const { images = [], accept = [], ...settings } = parse(ofBase) as { images?: ImageRule[]; accept?: string[] };
  const written = document.toJS() as { images?: ImageRule[]; accept?: string[] };
  for (const [key, value] of Object.entries(settings))
    if (!NOT_INHERITED.has(key) && !document.has(key)) document.set(key, value);
  const add = (key: string, items: readonly unknown[]): void => {
    if (!document.has(key)) document.set(key, document.createNode([]));
    for (const item of items) document.addIn([key], item);
  };
  // A tag policy would bring a newer image along with the fix.
  const tags = images.flatMap(({ name, tag }) => (tag === undefined ? [] : { name, tag }));
  add(
    "images",
    tags.filter(({ name }) => !written.images?.some((rule) => isSameRepository(rule.name, name))),
  );
  add(
    "accept",
    accept.filter((name) => !written.accept?.includes(name)),
  );
  return document.toString({ lineWidth: 0, defaultStringType: "QUOTE_DOUBLE", defaultKeyType: "PLAIN" });
}

function fixedYaml(own: string, ofBase: string): string {
  const document = parseDocument(ofBase);
  const rules = (document.toJS() as { images?: ImageRule[] }).images ?? [];
  const { images = [], ...settings } = parse(own) as { images?: ImageRule[] };
  const edits = Object.entries(settings).filter(
    ([key]) => !NOT_INHERITED.has(key) && !["kind", "name", "accept"].includes(key),
  );
  if (edits.length === 0 && images.length === 0) return ofBase;
  for (const [key, value] of edits) document.set(key, value);
  if (images.length > 0 && !document.has("images")) document.set("images", document.createNode([]));
  for (const rule of images) {
    const index = rules.findIndex(({ name }) => isSameRepository(name, rule.name));
    if (index === -1) document.addIn(["images"], document.createNode(rule, { flow: true }));
    else document.setIn(["images", index, "tag"], rule.tag);
  }
  return document.toString({ lineWidth: 0 });
}

async function mergedLock(bundle: BundleFolder, base: BundleFolder): Promise<string> {
  const own = await readLock(bundle);
  const { images, sizes, charts, git } = await readLock(base);
  return formatLock({
    images: { ...images, ...own.images },
    sizes: { ...sizes, ...own.sizes },
    charts: { ...charts, ...own.charts },
    git: { ...git, ...own.git },
  });
}
