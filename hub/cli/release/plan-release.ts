import { join } from "node:path";
import type { BundleManifest } from "../../../shared/documents/bundle-manifest.ts";
import { type Delegation, delegationFor, type RootDocument } from "../../../shared/documents/root.ts";
import { AppError } from "../../../shared/errors.ts";
import { listFolder } from "../../../shared/files/list-folder.ts";
import { type BuiltBundle, readBundle, tryBuild } from "../build/build-bundle.ts";
import { readBundleSource } from "../build/bundle-source.ts";
import { combineErrors } from "../build/error-list.ts";
import type { CliContext } from "../context.ts";
import { allVersions, readSignedHistory } from "../git/bundle-history.ts";
import { filesAt, type Repository, readCommittedText } from "../git/repository.ts";
import { findVersion, readSigners, type VersionContent } from "../inspect/versions.ts";
import type { RootChain } from "../sign/root-chain.ts";
import type { Checkout } from "./checkout.ts";
import { chooseVersion } from "./choose-version.ts";
import { type Draft, openDraft, withFile } from "./draft.ts";
import { editYaml, withVersion } from "./edit-yaml.ts";
import { delegationToAdd, namespacesOf, withDelegation } from "./extend-root.ts";
import { firstBundleYaml } from "./first-files.ts";
import { hasNamed, type RolloutOfBundle, rolloutsToRelease } from "./rollout-files.ts";
import { updateImages } from "./update-images.ts";

export interface ReleaseRequest {
  /** The name of the folder in `bundles/`. */
  folder: string;
  images: readonly string[];
  version?: string | undefined;
  /** Release a version that removes the bundle from its sites. */
  remove?: boolean;
}

export interface ReleasePlan {
  name: string;
  version: string;
  /** With the version in its bundle.yaml. */
  draft: Draft;
  /** The content of the version. Its number and source commit are not final. */
  built: BuiltBundle;
  isPublished: boolean;
  /** The version that it replaces, for a diff. */
  before: VersionContent | null;
  /** The root that the version needs, and the delegation that is new in it. */
  root: RootDocument;
  newDelegation: Delegation | null;
  rollouts: RolloutOfBundle[];
  /** Those of `rollouts` that must get the version. */
  outdated: RolloutOfBundle[];
  /** Those that people took back from this version. */
  wentBack: RolloutOfBundle[];
}

/** Builds and checks everything that a release needs, and changes no file. */
export async function planRelease(
  { env, now, printNotes }: CliContext,
  checkout: Checkout,
  roots: RootChain,
  request: ReleaseRequest,
): Promise<ReleasePlan> {
  const { repository } = checkout;
  const opened = await openBundle(repository, request.folder);
  const file = `${opened.path}/bundle.yaml`;
  const draft = request.remove
    ? await asRemoval(opened)
    : await updateImages(opened, request.images, { env, printNotes });
  const text = (await readCommittedText(draft, file)) ?? "";
  const source = readBundleSource(text, file);
  const { name } = source;
  const rollouts = await rolloutsToRelease(checkout, source);
  const newDelegation = await firstDelegation(draft, name, roots.newest.document);
  const root = newDelegation ? withDelegation(roots.newest.document, newDelegation, now) : roots.newest.document;
  const history = async (bundle: string) => (await readSignedHistory(repository, bundle, roots.chain)).signed;
  const { built, faults, warnings } = await tryBuild(repository, draft, root, history);
  if (built === null) {
    printNotes("warning", warnings);
    throw combineErrors(faults);
  }
  const { signed, all } = await readSignedHistory(repository, name, roots.chain);
  const published = signed.versions.map(({ manifest }) => manifest.version);
  if (request.remove && published.length === 0) {
    throw new AppError("not-found", `no version of ${name} is published, so no site has it`, {
      fix: `delete the folder ${draft.path}`,
    });
  }
  const taken = [...new Set([...published, ...[...allVersions(all), ...signed.reserved].map((each) => each.version)])];
  // Content that is deployed needs no release, even if a newer version exists.
  const preferred = [request.version, ...rollouts.map(({ deployed }) => deployed), published[0]];
  const known = [...new Set(preferred)].filter((each): each is string => published.includes(each ?? ""));
  const contents = await Promise.all(known.map((each) => findVersion(repository, name, each)));
  const reusable = contents.flatMap((content): BundleManifest[] => {
    const { keys, threshold } = readSigners(content, roots.newest);
    return keys.length >= threshold ? [content.manifest] : [];
  });
  const version = chooseVersion(built.manifest, { taken, reusable }, request.version);
  const isPublished = published.includes(version);
  const behind = rollouts.filter(({ deployed }) => deployed !== version);
  const wentBack: RolloutOfBundle[] = [];
  for (const rollout of isPublished && request.version === undefined ? behind : []) {
    if (await hasNamed(checkout, rollout.file, version)) wentBack.push(rollout);
  }
  return {
    name,
    version,
    draft: await withFile(draft, file, withVersion(text, version)),
    built,
    isPublished,
    before: contents.find(({ manifest }) => manifest.version !== version) ?? null,
    root,
    newDelegation,
    rollouts,
    outdated: behind.filter((rollout) => !wentBack.includes(rollout)),
    wentBack,
  };
}

/** The folder as it is in the work tree, with a bundle.yaml if it has none. */
export async function openBundle(repository: Repository, name: string): Promise<Draft> {
  const path = `bundles/${name}`;
  const folders = await listFolder(join(repository.folder, "bundles"));
  if (!folders.includes(name)) {
    throw new AppError("not-found", `there is no folder ${path}`, {
      fix: `put the manifests into it, or name one of: ${folders.join(", ") || "(none)"}`,
    });
  }
  const draft = await openDraft(repository, path);
  const files = (await filesAt(draft.folder, draft.treeish, `${path}/`)).map((file) =>
    file.path.slice(path.length + 1),
  );
  if (files.includes("bundle.yaml")) return draft;
  return withFile(draft, `${path}/bundle.yaml`, firstBundleYaml(name, path, files));
}

/** What still means something in a version without objects. */
const KEPT_IN_REMOVAL: ReadonlySet<string> = new Set(["kind", "name", "version", "scope", "prune", "hold", "epoch"]);

async function asRemoval(draft: Draft): Promise<Draft> {
  const file = `${draft.path}/bundle.yaml`;
  const before = (await readCommittedText(draft, file)) ?? "";
  readBundleSource(before, file);
  const text = editYaml(before, (document) => {
    for (const key of Object.keys(document.toJS() as object)) if (!KEPT_IN_REMOVAL.has(key)) document.delete(key);
    document.set("remove", true);
  });
  return withFile(await withFile(draft, file, text), `${draft.path}/lock.yaml`, null);
}

/** Only a new bundle gets namespaces by a release. Later ones need `skerry bundle add`. */
async function firstDelegation(draft: Draft, name: string, root: RootDocument): Promise<Delegation | null> {
  if (delegationFor(root, name) !== undefined) return null;
  const namespaces = namespacesOf((await readBundle(draft)).files);
  const system = namespaces.find((namespace) => namespace.startsWith("kube-"));
  if (system === undefined) return delegationToAdd(root, name, namespaces);
  throw new AppError("privilege", `a release does not give a bundle the namespace ${system}`, {
    where: draft.path,
    fix: `if the bundle needs it, run \`skerry bundle add ${name}\``,
  });
}
