import { join } from "node:path";
import { BUNDLE_NAMESPACE } from "../../shared/contract/documents/bundle-manifest.ts";
import {
  AGENT_NAMESPACE,
  type Delegation,
  delegationFor,
  type RootDocument,
} from "../../shared/contract/documents/root.ts";
import { AppError } from "../../shared/errors.ts";
import { listFolder } from "../../shared/files/list-folder.ts";
import { isHigherVersion } from "../../shared/semver.ts";
import { shellLine } from "../../shared/shell-line.ts";
import { refuseFutureEpoch } from "../../shared/verify/bundle.ts";
import { type BuildResult, type BuiltBundle, readBundle, tryBuild } from "../build/build-bundle.ts";
import { type BundleSource, gitSourcesOf, readBundleSource } from "../build/bundle-source.ts";
import { lacksKey, MissingRights } from "../build/checks/missing-rights.ts";
import { workTreeWarnings } from "../build/checks/work-tree.ts";
import { combineErrors, ErrorList } from "../build/error-list.ts";
import { HARM_NAME } from "../build/harms.ts";
import { type HistoryPosition, positionInHistory, requireDelegation } from "../build/history-position.ts";
import { MissingDigest } from "../build/images/lock-file.ts";
import type { Checkout } from "../checkout/checkout.ts";
import { type Draft, openDraft, withFile, withoutUnreadFiles } from "../checkout/draft.ts";
import { editYaml, withListItems, withVersion } from "../checkout/edit-yaml.ts";
import {
  AGENT_BUNDLE,
  agentDelegation,
  firstDelegation,
  namespacesOf,
  withDelegation,
} from "../checkout/extend-root.ts";
import { isHalfSigned } from "../checkout/half-signed.ts";
import { hasNamed, type RolloutOfBundle, rolloutsToRelease } from "../checkout/rollout-files.ts";
import { readSecondKey, withSecondKey } from "../checkout/second-key.ts";
import type { CliContext } from "../context.ts";
import { allVersions, readSignedHistory, type SignedHistory } from "../git/bundle-history.ts";
import { type Repository, readCommittedText } from "../git/repository.ts";
import { findVersion, readSigners, type VersionContent } from "../inspect/versions.ts";
import { missingBundleYamlNotes, withBundleYaml } from "../lock/first-bundle-yaml.ts";
import { setChartVersions } from "../lock/update-charts.ts";
import { fixedTagWarnings, updateImages } from "../lock/update-images.ts";
import { lockSources } from "../lock/update-lock.ts";
import { lockRepositories, setRefs } from "../lock/update-repositories.ts";
import type { RootChain } from "../sign/root-chain.ts";
import { openPartialRemoval } from "./checks/partial-removal.ts";
import { readWaitingVersion } from "./signatures/waiting-version.ts";
import { chooseVersion } from "./versions/choose-version.ts";
import { refuseLostVersions } from "./versions/lost-versions.ts";
import { findSameSources } from "./versions/same-sources.ts";

export interface ReleaseRequest {
  /** Names the bundle's folder in `bundles/`. */
  folder: string;
  images: readonly string[];
  /** An image that the lock lacks gets its digest from here, before a registry is asked. */
  digests?: ReadonlyMap<string, string>;
  /** Each entry is `NAME:VERSION` for a chart from a repository. */
  charts?: readonly string[] | undefined;
  /** Each entry is `[REPOSITORY:]VALUE` for content from another Git repository. */
  refs?: readonly string[] | undefined;
  version?: string | undefined;
  /** If this is true, the released version removes the bundle from its sites. */
  remove?: boolean;
  /** With `remove`, only the sites with these labels lose the bundle. */
  selector?: string | undefined;
  /** If this is true, the delegation is widened to what the objects need. */
  delegate?: boolean | undefined;
  /** Names the file of a second key, for a delegation that needs two signatures. */
  secondKey?: string | undefined;
  /** These names of harms are added to `accept` in bundle.yaml. */
  accept?: readonly string[] | undefined;
}

export interface ReleasePlan {
  name: string;
  version: string;
  draft: Draft;
  source: BundleSource;
  /** Holds the version's content. Its number and source commit are not final. */
  built: BuiltBundle;
  /** These versions have the folder's sources, but another `skerry` or tool has built them. */
  sameSources: ReadonlyMap<string, BuiltBundle>;
  /** This is the final place in the history, which depends on the chosen version. */
  position: HistoryPosition;
  isPublished: boolean;
  /** Is true if the release only takes changes back. No refusal stops it then. */
  isRevert: boolean;
  history: SignedHistory;
  /** This is the version that the release replaces, which the diff is based on. */
  before: VersionContent | null;
  /**
   * `root` is the root that the version needs, and `newDelegation` is the delegation that is new in
   * it.
   */
  root: RootDocument;
  newDelegation: Delegation | null;
  delegates: boolean;
  /** Names the key that `--second-key` adds to the delegation. */
  secondKey: string | undefined;
  rollouts: RolloutOfBundle[];
  /** These are the `rollouts` that must get the version. */
  outdated: RolloutOfBundle[];
  /** People have changed these rollouts from this version to another one. */
  reverted: RolloutOfBundle[];
  /** If only some sites lose the bundle, this line names them. */
  summary: string | undefined;
  /** These lines say which charts and commits the build has locked or kept. */
  notes: string[];
}

/** Holds a folder's content before a version is chosen for it. */
export interface BuiltRelease extends Omit<ReleasePlan, keyof VersionChoice | "position" | "isPublished"> {
  /** Lists the version names that are published or reserved, newest first. */
  taken: string[];
  /** For a removal from some sites, this is the version that these sites run. */
  replaces: string | null | undefined;
}

type VersionChoice = Pick<ReleasePlan, "version" | "before" | "outdated" | "reverted" | "isRevert">;

/** Builds and checks everything that a release needs, without changing any file. */
export async function planRelease(
  context: CliContext,
  checkout: Checkout,
  roots: RootChain,
  request: ReleaseRequest,
): Promise<ReleasePlan> {
  const release = await buildRelease(context, checkout, roots, request);
  const choice = await chooseForRelease(checkout, roots, release, request.version);
  return await withVersionInSource(releaseAs(release, choice));
}

/** Locks the sources of a folder in a draft, and builds it under the root that it needs. */
export async function buildRelease(
  context: CliContext,
  checkout: Checkout,
  roots: RootChain,
  request: ReleaseRequest,
): Promise<BuiltRelease> {
  const { repository } = checkout;
  const errors = new ErrorList();
  const { partial, notes = [], ...drafted } = await draftRelease(context, checkout, roots, request, errors);
  const draft = await withAccepted(drafted.draft, request.accept ?? []);
  const file = `${draft.path}/bundle.yaml`;
  const source = readBundleSource((await readCommittedText(draft, file)) ?? "", file);
  const { name } = source;
  const rollouts = partial ? [partial.rollout] : await rolloutsToRelease(checkout, source);
  const { signed: history, all } = await readSignedHistory(repository, name, roots.chain);
  const published = history.versions.map(({ manifest }) => manifest.version);
  const taken = [...new Set([...published, ...[...allVersions(all), ...history.reserved].map((each) => each.version)])];
  // `skerry apply` leaves `version` in bundle.yaml as it is, so the folder may have later versions.
  const version = taken.includes(source.version) ? lastVersionOf(history, draft.path) : undefined;
  const historyOf = async (bundle: string): Promise<SignedHistory> =>
    bundle === name ? history : (await readSignedHistory(repository, bundle, roots.chain)).signed;
  const build = (root: RootDocument): Promise<BuildResult> => tryBuild(repository, draft, root, historyOf, version);
  const { result, ...rights } = await buildWithRights(context, roots.newest.document, { name, draft }, request, build);
  if (result.built === null) context.printNotes("warning", missingBundleYamlNotes(draft));
  const built = requireBuilt(context, result, errors);
  const delegation = requireDelegation(rights.root, name, file);
  refuseFutureEpoch(built.manifest, delegation, file);
  if (request.remove && published.length === 0) {
    throw new AppError("not-found", `no version of ${name} is published, so no site has it`, {
      fix: `delete the folder ${draft.path}`,
    });
  }
  await refuseLostVersions(
    context,
    checkout,
    { ...source, version: request.version ?? source.version },
    rollouts,
    taken,
  );
  const { summary, replaces } = partial ?? {};
  const delegates = request.delegate === true;
  const rule = { root: rights.root, role: delegation, namespace: BUNDLE_NAMESPACE };
  const waiting = await readWaitingVersion(repository.folder, name, rule);
  const content = { draft, built, history, rollouts };
  const sameSources = await findSameSources(repository, content, waiting);
  return { name, source, ...content, sameSources, ...rights, delegates, taken, summary, replaces, notes };
}

/** Returns the version that was last published from this folder. */
function lastVersionOf({ versions }: SignedHistory, path: string): string | undefined {
  return versions.find(({ manifest }) => manifest.source.path === path)?.manifest.version;
}

async function draftRelease(
  context: CliContext,
  checkout: Checkout,
  roots: RootChain,
  request: ReleaseRequest,
  errors: ErrorList,
): Promise<{ draft: Draft; notes?: string[]; partial?: Awaited<ReturnType<typeof openPartialRemoval>> }> {
  const opened = await openBundle(context, checkout.repository, request.folder);
  if (request.selector !== undefined) {
    const partial = await openPartialRemoval(checkout, roots, opened, request.selector);
    return { draft: partial.draft, partial };
  }
  if (request.remove) return { draft: await asRemoval(opened) };
  context.printNotes("warning", await workTreeWarnings(opened));
  return await updateSources(context, checkout, roots.newest.document, opened, request, errors);
}

async function withAccepted(draft: Draft, names: readonly string[]): Promise<Draft> {
  const wrong = names.find((name) => !HARM_NAME.test(name));
  if (wrong !== undefined) {
    throw new AppError("usage", `--accept ${wrong} names no harm`, { fix: "copy the name from the refusal" });
  }
  if (names.length === 0) return draft;
  const file = `${draft.path}/bundle.yaml`;
  const text = (await readCommittedText(draft, file)) ?? "";
  const known = readBundleSource(text, file).acceptance.names;
  const added = [...new Set(names)].filter((name) => !known.includes(name));
  return await withFile(draft, file, withListItems(text, "accept", added));
}

/** A new bundle gets a first delegation, and `--delegate` widens one that is too narrow. */
async function buildWithRights(
  context: CliContext,
  current: RootDocument,
  { name, draft }: Pick<ReleasePlan, "name" | "draft">,
  request: ReleaseRequest,
  build: (root: RootDocument) => Promise<BuildResult>,
): Promise<Pick<ReleasePlan, "root" | "newDelegation" | "secondKey"> & { result: BuildResult }> {
  const buildUnder = async (base: RootDocument, newDelegation: Delegation | null, secondKey?: string) => {
    const root = newDelegation === null ? base : withDelegation(base, newDelegation, context.now);
    return { root, newDelegation, secondKey, result: await build(root) };
  };
  const buildWider = async (needed: Delegation) => {
    const wider = await widerRights(context, needed, current, draft, request);
    return wider && (await buildUnder(wider.root, wider.delegation, wider.secondKey));
  };
  const namespaces = delegationFor(current, name) === undefined ? namespacesOf((await readBundle(draft)).files) : null;
  const isNewAgent = name === AGENT_BUNDLE && namespaces?.includes(AGENT_NAMESPACE) === true;
  const ofAgent = isNewAgent && request.delegate ? await buildWider(agentDelegation(current)) : null;
  if (ofAgent !== null) return ofAgent;
  const first = await buildUnder(current, namespaces && firstDelegation(current, name, namespaces));
  const missing = first.result.faults.find((fault) => fault instanceof MissingRights);
  return (request.delegate && missing !== undefined ? await buildWider(missing.needed) : null) ?? first;
}

/** Throws the errors of the build together with `errors`, which come from locking its images. */
function requireBuilt(context: CliContext, { built, faults, warnings }: BuildResult, errors: ErrorList): BuiltBundle {
  const isLocked = errors.sorted().length === 0;
  if (built !== null && isLocked) return built;
  context.printNotes("warning", warnings);
  errors.add(faults.filter((fault) => isLocked || !(fault instanceof MissingDigest)));
  throw combineErrors(errors.sorted());
}

/** `wanted` is the value of `--version`. */
async function chooseForRelease(
  checkout: Checkout,
  roots: RootChain,
  release: BuiltRelease,
  wanted: string | undefined,
): Promise<VersionChoice> {
  const { name, rollouts, history, taken, replaces } = release;
  const published = history.versions.map(({ manifest }) => manifest.version);
  const deployed = rollouts.flatMap((rollout) => rollout.deployed ?? []);
  // Content that is already deployed needs no release, even if a newer version exists.
  const preferred = [wanted, ...deployed, replaces, published[0]];
  const known = [...new Set(preferred)].filter((each): each is string => published.includes(each ?? ""));
  const contents = await Promise.all(known.map((each) => findVersion(checkout.repository, name, each)));
  const reusable = contents.filter((content) => isStillSigned(content, roots)).map(({ manifest }) => manifest);
  const version = chooseVersion(release, { taken, reusable, deployed }, wanted);
  const behind = rollouts.filter((rollout) => rollout.deployed !== version);
  const reverted: RolloutOfBundle[] = [];
  for (const rollout of published.includes(version) && wanted === undefined ? behind : []) {
    if (await hasNamed(checkout, rollout.file, version)) reverted.push(rollout);
  }
  const outdated = behind.filter((rollout) => !reverted.includes(rollout));
  // The last rollout is usually production, so the diff shows what changes there.
  const others = contents.filter(({ manifest }) => manifest.version !== version);
  const before = others.find(({ manifest }) => manifest.version === outdated.at(-1)?.deployed) ?? others[0] ?? null;
  const isRevert = outdated.length > 0 && outdated.every((each) => isHigherVersion(each.deployed ?? "", version));
  return { version, before, outdated, reverted, isRevert };
}

/** Returns false if the newest root has removed a signer of the version, or asks for more. */
export function isStillSigned(version: Pick<VersionContent, "manifest" | "document">, { newest }: RootChain): boolean {
  const { keys, threshold } = readSigners(version, newest);
  return keys.length >= threshold;
}

export function releaseAs(release: BuiltRelease, choice: VersionChoice): ReleasePlan {
  const { name, root, source, history, built } = release;
  const { version } = choice;
  const delegation = requireDelegation(root, name, source.where("/name"));
  const committedAt = Date.parse(built.manifest.createdAt) / 1000;
  const position = positionInHistory({ ...source, version }, delegation, history, committedAt);
  // People must see what the sites get, which may have the defaults of another `skerry`.
  const signed = release.sameSources.get(version);
  return {
    ...release,
    ...choice,
    built: signed ?? built,
    position: { ...position, floor: signed?.manifest.floor ?? position.floor },
    isPublished: history.versions.some(({ manifest }) => manifest.version === version),
  };
}

/** Writes the chosen version into the draft's bundle.yaml. */
export async function withVersionInSource(plan: ReleasePlan): Promise<ReleasePlan> {
  const { draft, version } = plan;
  const file = `${draft.path}/bundle.yaml`;
  const text = (await readCommittedText(draft, file)) ?? "";
  return { ...plan, draft: await withFile(draft, file, withVersion(text, version)) };
}

/**
 * Errors about images are collected in `errors`, so that the build can still find all other errors.
 */
async function updateSources(
  context: CliContext,
  checkout: Checkout,
  root: RootDocument,
  opened: Draft,
  { charts = [], refs = [], images, digests }: ReleaseRequest,
  errors: ErrorList,
): Promise<Pick<ReleasePlan, "draft" | "notes">> {
  const named = await setRefs(await setChartVersions(opened, charts), refs);
  const file = `${named.path}/bundle.yaml`;
  const source = readBundleSource((await readCommittedText(named, file)) ?? "", file);
  // Two people could never sign the same bytes if each took the newest commit of a busy branch.
  const follows = gitSourcesOf(source).some(({ ref }) => ref.kind === "branch" || ref.kind === "semver");
  const waits = follows && (await isHalfSigned(checkout, root, source));
  const kept = `${source.name}@${source.version} waits for a signature, so it keeps its locked commits; to take newer ones, run \`skerry bundle lock ${shellLine(named.path)}\``;
  const { draft, ...locked } = await lockSources(named, waits ? "none" : "ranges", context.env);
  context.printNotes("warning", locked.warnings);
  if (locked.commits.length > 0) context.printNotes("warning", fixedTagWarnings(source, images));
  return {
    draft: await errors.attempt(() => updateImages(draft, images, context, digests), draft),
    notes: [...(waits ? [kept] : []), ...locked.charts],
  };
}

/**
 * Opens the folder as it is in the work tree, and adds a bundle.yaml if it has none. New files that
 * the build does not read are left out.
 */
export async function openBundle(context: CliContext, repository: Repository, name: string): Promise<Draft> {
  const path = `bundles/${name}`;
  const folders = await listFolder(join(repository.folder, "bundles"));
  if (!folders.includes(name)) {
    throw new AppError("not-found", `there is no folder ${path}`, {
      fix: `put the manifests into it, or name one of: ${folders.join(", ") || "(none)"}`,
    });
  }
  const whole = await withBundleYaml(await openDraft(repository, path));
  const draft = await withoutUnreadFiles(whole, repository.commit);
  context.printNotes(
    "left out",
    draft.leftOut.map((file) => `${file} is not committed, because the build does not read it`),
  );
  return draft;
}

/** These settings still mean something in a version without objects. */
const KEPT_IN_REMOVAL: ReadonlySet<string> = new Set([
  "kind",
  "name",
  "version",
  "scope",
  "prune",
  "hold",
  "epoch",
  "accept",
]);

async function asRemoval(draft: Draft): Promise<Draft> {
  const file = `${draft.path}/bundle.yaml`;
  const before = (await readCommittedText(draft, file)) ?? "";
  readBundleSource(before, file);
  const text = editYaml(before, (document) => {
    for (const key of Object.keys(document.toJS() as object)) if (!KEPT_IN_REMOVAL.has(key)) document.delete(key);
    document.set("remove", true);
  });
  // Without sources, this deletes the copies from other repositories.
  const emptied = await lockRepositories(await withFile(draft, file, text), "none", {});
  return withFile(emptied.draft, `${draft.path}/lock.yaml`, null);
}

/** Returns what `--delegate` grants, or null if a required second key is missing. */
async function widerRights(
  { path }: CliContext,
  needed: Delegation,
  root: RootDocument,
  { folder }: Draft,
  { secondKey }: ReleaseRequest,
): Promise<{ root: RootDocument; delegation: Delegation; secondKey?: string } | null> {
  if (secondKey === undefined || needed.threshold < 2)
    return lacksKey(needed, root) ? null : { root, delegation: needed };
  const key = await readSecondKey(path(secondKey), root, folder);
  return { ...withSecondKey(root, needed, key), secondKey: key.name };
}
