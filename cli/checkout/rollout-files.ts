import { join } from "node:path";
import { isSeq, parseDocument } from "yaml";
import { equalJson } from "../../shared/contract/documents/canonical-json.ts";
import { dnsLabel, type LabelSelector } from "../../shared/contract/documents/schema-types.ts";
import { AppError } from "../../shared/errors.ts";
import { listFolder } from "../../shared/files/list-folder.ts";
import type { BundleSource } from "../build/bundle-source.ts";
import { readObjects, remembered } from "../git/git-session.ts";
import { findBlobs } from "../git/repository.ts";
import { gitText } from "../git/run-git.ts";
import { openRolloutOnce } from "../inspect/open-rollout.ts";
import { readText, readTextOrEmpty } from "../sign/signed-files.ts";
import type { Checkout } from "./checkout.ts";

/** A bundle's branch keeps at most this many versions, so older edits do not matter. */
const SEARCHED_EDITS = 100;
const TREE_ENTRY = /(?<=100\d{3} )[a-z0-9-]+\.yaml/g;

export interface RolloutOfBundle {
  name: string;
  /** The path is relative to the top of the repository. */
  file: string;
  /** This is the text in the work tree, or null for a file that the release creates. */
  text: string | null;
  /** A file that the release creates gets this text instead of the usual one. */
  firstText?: string;
  /**
   * This is the version that the hub reads on origin's `main`, or null if the file is not there.
   */
  deployed: string | null;
  /** This is the version in `text`. */
  written?: string;
  sites: LabelSelector;
}

/**
 * Returns all rollout files in the work tree that name the bundle. Throws if one of them is
 * invalid.
 */
export function rolloutsOf(checkout: Checkout, bundle: string): Promise<RolloutOfBundle[]> {
  return rolloutFinder(checkout)(bundle);
}

export type RolloutFinder = (bundle: string) => Promise<RolloutOfBundle[]>;

/** Works like `rolloutsOf`, but reads the files only once for all bundles. */
export function rolloutFinder(checkout: Checkout): RolloutFinder {
  let texts: Promise<RolloutText[]> | undefined;
  return async (bundle) => {
    texts ??= readRolloutTexts(checkout.repository.folder);
    return rolloutsAmong(await texts, checkout, bundle);
  };
}

interface RolloutText {
  entry: string;
  text: string;
  /** This is the bundle that the file names, or null if the file is too broken to tell. */
  named: string | null;
}

async function readRolloutTexts(folder: string): Promise<RolloutText[]> {
  const texts: RolloutText[] = [];
  for (const entry of (await listFolder(join(folder, "rollouts"))).filter((name) => name.endsWith(".yaml"))) {
    const text = await readText(join(folder, "rollouts", entry));
    texts.push({ entry, text, named: await bundleIn(text, `rollouts/${entry}`) });
  }
  return texts;
}

async function rolloutsAmong(
  texts: readonly RolloutText[],
  { repository, main }: Checkout,
  bundle: string,
): Promise<RolloutOfBundle[]> {
  const { folder } = repository;
  const rollouts: RolloutOfBundle[] = [];
  for (const { entry, text, named } of texts) {
    const file = `rollouts/${entry}`;
    // If a broken file were left out, a release could write a new one for all sites.
    if (named === null ? !`${entry} ${text}`.split(/[^\w-]/).includes(bundle) : named !== bundle) continue;
    const { spec } = await openRolloutOnce(text, file);
    const deployed = main === null ? null : await versionAt(folder, main, file);
    rollouts.push({
      name: entry.slice(0, -".yaml".length),
      file,
      text,
      deployed,
      written: spec.version,
      sites: spec.sites,
    });
  }
  return rollouts;
}

function bundleIn(text: string, file: string): Promise<string | null> {
  return openRolloutOnce(text, file).then(
    ({ spec }) => spec.bundle,
    () => dnsLabel.safeParse(parseDocument(text, { schema: "failsafe" }).get("bundle")).data ?? null,
  );
}

/** A broken file of another bundle must not stop a release, so this also reads invalid files. */
function versionAt(folder: string, commit: string, file: string): Promise<string | null> {
  return remembered(["version at", folder, commit, file], async () => {
    const [text = null] = await findBlobs(folder, [`${commit}:${file}`]);
    if (text === null) return null;
    return await openRolloutOnce(String(text), file).then(
      ({ spec }) => spec.version,
      () => valueIn(String(text), "version"),
    );
  });
}

function valueIn(text: string, key: string): string {
  return String(parseDocument(text, { schema: "failsafe" }).get(key));
}

/**
 * Returns the rollouts that get a new version. If a bundle has several rollout files, some may be
 * meant to stay behind, so bundle.yaml must name the ones to update.
 */
export async function rolloutsToRelease(
  checkout: Checkout,
  source: BundleSource,
  findRollouts: RolloutFinder = rolloutFinder(checkout),
): Promise<RolloutOfBundle[]> {
  const files = await findRollouts(source.name);
  if (source.rollouts !== undefined) {
    const unknown = source.rollouts.find((name) => !files.some((each) => each.name === name));
    if (unknown === undefined) return files.filter(({ name }) => source.rollouts?.includes(name));
    throw new AppError("not-found", `there is no rollouts/${unknown}.yaml for the bundle ${source.name}`, {
      where: source.where("/rollouts"),
      fix: "correct the name, or write the file",
    });
  }
  const all = await withoutPartialRemovals(checkout, files);
  const names = all.map(({ name }) => name);
  if (all.length === 1 || (all.length > 1 && source.policy.remove === true)) return all;
  if (all.length > 1) {
    throw new AppError("config", `${all.length} rollout files name the bundle ${source.name}`, {
      where: source.where("/name"),
      fix: `say in bundle.yaml which of them a release changes: \`rollouts: [${names.join(", ")}]\``,
    });
  }
  const file = `rollouts/${source.name}.yaml`;
  if ((await listFolder(join(checkout.repository.folder, "rollouts"))).includes(`${source.name}.yaml`)) {
    throw new AppError("config", `the file is not a rollout of the bundle ${source.name}`, {
      where: file,
      fix: "correct its `bundle`, or write a rollout file with another name",
    });
  }
  return [{ name: source.name, file, text: null, deployed: null, sites: {} }];
}

/**
 * The rollout of a removal from some sites gets its versions only from a folder of its own name.
 */
export async function withoutPartialRemovals(
  { repository }: Checkout,
  rollouts: readonly RolloutOfBundle[],
): Promise<RolloutOfBundle[]> {
  const kept: RolloutOfBundle[] = [];
  for (const rollout of rollouts) {
    const { name } = rollout;
    const text = await readTextOrEmpty(join(repository.folder, "bundles", name, "bundle.yaml"));
    // Few files have the word, and the others need not be parsed.
    const removes = /\bremove\b/.test(text) && valueIn(text, "remove") === "true";
    const isRemoval = removes && valueIn(text, "rollouts").includes(name);
    if (!isRemoval || valueIn(text, "name") === name) kept.push(rollout);
  }
  return kept;
}

/** Describes a time during which a rollout file named one version. */
export interface NamedVersion {
  version: string;
  /** This commit wrote the version into the file. */
  commit: string;
  /** That commit has listed these versions under `keep`. */
  keep?: readonly string[] | undefined;
}

/** Returns the versions that a file has named, also under its earlier names, newest first. */
export async function namedVersions(folder: string, file: string, tip = "HEAD"): Promise<readonly NamedVersion[]> {
  const [head] = await readObjects(folder, [tip]);
  return remembered(["versions named", folder, file, head?.oid ?? ""], () => readNamedVersions(folder, file, tip));
}

async function readNamedVersions(folder: string, file: string, tip: string): Promise<NamedVersion[]> {
  const named: NamedVersion[] = [];
  for (const { commit, text } of await editsAt(folder, file, tip)) {
    const document = parseDocument(text, { schema: "failsafe" });
    const version = document.get("version");
    if (typeof version !== "string") continue;
    const keep = document.get("keep");
    if (named.at(-1)?.version === version) named.pop();
    named.push(isSeq(keep) ? { version, commit, keep: keep.items.map(String) } : { version, commit });
  }
  return named;
}

/** Returns the file's texts with the commits that wrote them, newest first. */
export async function editsAt(folder: string, file: string, tip: string): ReturnType<typeof editsOf> {
  // A plan asks about all files of a bundle for each changed file, and each answer starts Git.
  const [head] = await readObjects(folder, [tip]);
  return remembered(["edits of", folder, file, head?.oid ?? ""], () => editsOf(folder, file, tip));
}

/** Git's own `--follow` would also follow a copy, and a new rollout file often begins as one. */
async function editsOf(folder: string, file: string, tip: string): Promise<{ commit: string; text: string }[]> {
  const list = await gitText(folder, ["rev-list", "--first-parent", `-${SEARCHED_EDITS}`, tip, "--", file]);
  const commits = list.split("\n").filter((commit) => commit !== "");
  const texts = await findBlobs(
    folder,
    commits.map((commit) => `${commit}:${file}`),
  );
  const edits = commits.map((commit, index) => ({ commit, text: String(texts[index] ?? "") }));
  // The file was added by its oldest edit, or by the first one after its last deletion.
  const count = texts.includes(null) ? texts.indexOf(null) : edits.length;
  const added = edits[count - 1];
  const former = added && (await formerName(folder, added.commit, added.text));
  return former ? [...edits.slice(0, count), ...(await editsOf(folder, former, `${added.commit}^`))] : edits;
}

/** Returns the file for the same bundle and sites that the commit has deleted, if there is one. */
async function formerName(folder: string, commit: string, text: string): Promise<string | undefined> {
  // Reading the two trees needs no further process of Git.
  const trees = await readObjects(folder, [`${commit}^:rollouts`, `${commit}:rollouts`]);
  const [before = [], after = []] = trees.map(
    (tree): string[] => tree?.bytes.toString("latin1").match(TREE_ENTRY) ?? [],
  );
  const taskOf = (yaml: unknown): unknown[] => {
    const { bundle = null, sites = null } = parseDocument(String(yaml), { schema: "failsafe" }).toJSON() ?? {};
    return [bundle, sites];
  };
  for (const file of before.flatMap((name) => (after.includes(name) ? [] : `rollouts/${name}`))) {
    const [old] = await findBlobs(folder, [`${commit}^:${file}`]);
    if (equalJson(taskOf(old), taskOf(text))) return file;
  }
  return undefined;
}
