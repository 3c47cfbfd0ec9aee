import { join } from "node:path";
import type { SiteView } from "../../shared/contract/api/fleet.ts";
import type { BundleManifest } from "../../shared/contract/documents/bundle-manifest.ts";
import type { RootDocument } from "../../shared/contract/documents/root.ts";
import { dnsLabel } from "../../shared/contract/documents/schema-types.ts";
import { AppError } from "../../shared/errors.ts";
import { listFolder } from "../../shared/files/list-folder.ts";
import { identityOf, type KubeObject, refOf } from "../../shared/kubernetes/kube-object.ts";
import { readBundle, tryBuild } from "../build/build-bundle.ts";
import { fileTitle } from "../build/content/manifests.ts";
import { addMoveAnnotations } from "../build/moves.ts";
import type { Checkout } from "../checkout/checkout.ts";
import { rolloutFinder, withoutPartialRemovals } from "../checkout/rollout-files.ts";
import type { OtherBundle, OtherContent } from "../checks/check-facts.ts";
import { objectsThatMayMove } from "../checks/moves/check-moves.ts";
import { objectsByIdentity } from "../checks/site-content.ts";
import type { VersionToCheck } from "../checks/version-to-check.ts";
import { readHistory, readNewestManifests } from "../git/bundle-history.ts";
import type { BundleFolder, Repository } from "../git/repository.ts";
import { gitText } from "../git/run-git.ts";
import { writeWorkTree } from "../git/write-commit.ts";
import type { BundleVersion } from "../inspect/diff-bundles.ts";
import { findVersion } from "../inspect/versions.ts";

/** Returns the newest version of each other bundle. */
export async function readNeighbours(repository: Repository, bundle: string): Promise<BundleVersion[]> {
  const neighbours: BundleVersion[] = [];
  for (const { name, version } of await readNewestManifests(repository)) {
    const content = name === bundle ? null : await orNull(() => findVersion(repository, name, version));
    if (content !== null) neighbours.push(content);
  }
  return neighbours;
}

/** Finds the other bundles with an object that the version adds, drops or marks for a move. */
export async function readOtherBundles(
  checkout: Checkout,
  version: VersionToCheck,
  root: RootDocument,
): Promise<OtherBundle[]> {
  const { objects, mayLeave } = objectsThatMayMove(version);
  if (objects.length === 0) return [];
  const { name, source } = version.after.manifest;
  const own = { name, path: version.folder?.path ?? source.path, root };
  const findRollouts = rolloutFinder(checkout);
  const others: OtherBundle[] = [];
  for (const other of await findContents(checkout.repository, own, objects, mayLeave)) {
    // A broken rollout file of another bundle must not stop this release.
    const rollouts = (await orNull(() => findRollouts(other.name))) ?? [];
    const serving = await withoutPartialRemovals(checkout, rollouts);
    const removals = rollouts.filter((each) => !serving.includes(each));
    others.push({ ...other, rollouts, removals, running: new Map() });
  }
  return others;
}

/** Adds the versions of the bundle that these sites run, or would roll back to. */
export async function withRunningVersions(
  repository: Repository,
  other: OtherBundle,
  sites: readonly SiteView[],
): Promise<OtherBundle> {
  const { versions } = await readHistory(repository, other.name);
  const states = sites.flatMap(({ bundles }) => bundles.filter(({ bundle }) => bundle === other.name));
  const running = new Map<string, BundleVersion>();
  for (const short of new Set(states.flatMap(({ digest, previous }) => [digest ?? [], previous ?? []].flat()))) {
    const published = versions.find(({ digest }) => digest.startsWith(short));
    if (published !== undefined)
      running.set(short, await findVersion(repository, other.name, published.manifest.version));
  }
  return { ...other, running };
}

/**
 * Only a folder that has changed since its last release is built, and only if `readsFolders` is
 * true or its last release has one of the objects.
 */
async function findContents(
  repository: Repository,
  own: { name: string; path: string; root: RootDocument },
  objects: readonly KubeObject[],
  readsFolders: boolean,
): Promise<Pick<OtherBundle, "name" | "released" | "next">[]> {
  const titles = new Set(objects.map((object) => `${fileTitle(object)}.json`));
  const newest = (await readNewestManifests(repository)).filter(({ name }) => name !== own.name);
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
    const content = isOfConcern && folder.path !== own.path ? await buildOnce(repository, folder, own.root) : null;
    if (content !== null && content.name !== own.name) next.set(content.name, content);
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
  root: RootDocument,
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

async function buildFolder(repository: Repository, folder: BundleFolder, root: RootDocument): Promise<OtherContent> {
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
