import { join } from "node:path";
import type { BundleManifest } from "../../../shared/contract/documents/bundle-manifest.ts";
import { dnsLabel } from "../../../shared/contract/documents/schema-types.ts";
import { AppError } from "../../../shared/errors.ts";
import { listFolder } from "../../../shared/files/list-folder.ts";
import { identityOf, type KubeObject, refOf } from "../../../shared/kubernetes/kube-object.ts";
import { readBundle, tryBuild } from "../../build/build-bundle.ts";
import { fileTitle } from "../../build/content/manifests.ts";
import { addMoveAnnotations } from "../../build/moves.ts";
import { readHistory, readNewestManifests } from "../../git/bundle-history.ts";
import type { BundleFolder, Repository } from "../../git/repository.ts";
import { gitText } from "../../git/run-git.ts";
import { writeWorkTree } from "../../git/write-commit.ts";
import type { BundleVersion } from "../../inspect/diff-bundles.ts";
import { findVersion } from "../../inspect/versions.ts";
import type { ReleasePlan } from "../plan-release.ts";
import { objectsByIdentity } from "../site-content.ts";

/** One state of another bundle. Its objects are keyed by `identityOf`. */
export interface OtherContent {
  name: string;
  scope: BundleManifest["scope"];
  objects: ReadonlyMap<string, KubeObject>;
  /** This is null if the folder cannot be built yet, so that its objects are not final. */
  version: BundleVersion | null;
}

export interface OtherBundle {
  name: string;
  /** The newest published version. It is null if there is none, or if it is of no concern. */
  released: OtherContent | null;
  /** What the next release of the bundle will have. */
  next: OtherContent;
}

/**
 * Finds the other bundles that have one of these objects. Only a folder that has changed since its
 * last release is built, and only if `readsFolders` is true or its last release has such an object.
 */
export async function findOtherBundles(
  repository: Repository,
  plan: Pick<ReleasePlan, "name" | "draft" | "root">,
  objects: readonly KubeObject[],
  readsFolders: boolean,
): Promise<OtherBundle[]> {
  const titles = new Set(objects.map((object) => `${fileTitle(object)}.json`));
  const newest = (await readNewestManifests(repository)).filter(({ name }) => name !== plan.name);
  const released = new Map<string, OtherContent>();
  // The names of the files spare reading most bundles. Only those of encrypted Secrets say nothing.
  const hasSecrets = objects.some(({ kind }) => kind === "Secret");
  for (const { name, version, files, secrets } of newest) {
    if (!(hasSecrets && secrets) && !files.some(({ path }) => titles.has(path.replace(/^(.*\/)?\d+-/, "")))) continue;
    const content = await orNull(async () => contentOfVersion(await findVersion(repository, name, version)));
    if (content !== null) released.set(name, content);
  }
  const next = new Map(released);
  for (const folder of readsFolders || released.size > 0 ? await changedFolders(repository, newest) : []) {
    const isOfConcern =
      readsFolders || [...released.values()].some(({ version }) => version?.manifest.source.path === folder.path);
    const content = isOfConcern && folder.path !== plan.draft.path ? await buildOnce(repository, folder, plan) : null;
    if (content !== null && content.name !== plan.name) next.set(content.name, content);
  }
  const identities = objects.map((object) => identityOf(refOf(object)));
  return [...next.values()]
    .map((content) => ({ name: content.name, released: released.get(content.name) ?? null, next: content }))
    .filter((other) => identities.some((each) => other.next.objects.has(each) || other.released?.objects.has(each)));
}

function contentOfVersion(version: BundleVersion): OtherContent {
  const { name, scope } = version.manifest;
  return { name, scope, objects: objectsByIdentity(version), version };
}

interface ChangedFolder extends BundleFolder {
  /** The id of the folder's own tree. */
  id: string;
}

async function changedFolders(repository: Repository, newest: readonly BundleManifest[]): Promise<ChangedFolder[]> {
  const { folder } = repository;
  const names = (await listFolder(join(folder, "bundles"))).filter((name) => dnsLabel.safeParse(name).success);
  const paths = names.map((name) => `bundles/${name}`);
  const treeish = await orNull(() => writeWorkTree(repository, "bundles"));
  if (treeish === null) return [];
  const trees = [
    ...paths.map((path) => `${treeish}:${path}`),
    ...newest.map(({ source }) => `${source.commit}:${source.path}`),
  ];
  const ids = (
    await gitText(folder, ["cat-file", "--batch-check=%(objectname)"], { input: `${trees.join("\n")}\n` })
  ).split("\n");
  const releasedIds = new Set(ids.slice(paths.length));
  return paths
    .map((path, index) => ({ folder, treeish, path, id: ids[index] ?? "" }))
    .filter(({ id }) => !releasedIds.has(id));
}

/** `release --all` would otherwise build each changed folder again for each bundle. */
const BUILT = new Map<string, OtherContent | null>();

async function buildOnce(
  repository: Repository,
  folder: ChangedFolder,
  { root }: Pick<ReleasePlan, "root">,
): Promise<OtherContent | null> {
  const key = `${folder.folder} ${folder.id}`;
  if (!BUILT.has(key)) BUILT.set(key, await orNull(() => buildFolder(repository, folder, root)));
  return BUILT.get(key) ?? null;
}

/** A broken bundle must not stop the release of another one. Its own release reports the errors. */
export async function orNull<T>(read: () => Promise<T>): Promise<T | null> {
  try {
    return await read();
  } catch (error) {
    if (error instanceof AppError || error instanceof SyntaxError) return null;
    throw error;
  }
}

async function buildFolder(
  repository: Repository,
  folder: BundleFolder,
  root: ReleasePlan["root"],
): Promise<OtherContent> {
  const history = async (name: string) => ({ ...(await readHistory(repository, name)), reserved: [] });
  const { built } = await tryBuild(repository, folder, root, history);
  if (built !== null) return contentOfVersion(built);
  // A new bundle has no delegation yet, and new images are not pinned before its release.
  const { source, files, overlays } = await readBundle(folder, root);
  const unpatched = addMoveAnnotations(files, source, overlays).filter(({ path }) =>
    overlays.every(({ patch }) => patch !== path),
  );
  const objects = new Map(unpatched.map(({ object }) => [identityOf(refOf(object)), object]));
  return { name: source.name, scope: source.policy.scope, objects, version: null };
}
