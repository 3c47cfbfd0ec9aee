import { join } from "node:path";
import type { BundleManifest } from "../../shared/documents/bundle-manifest.ts";
import { AGENT_NAMESPACE, type Delegation, delegationFor, type RootDocument } from "../../shared/documents/root.ts";
import { AppError } from "../../shared/errors.ts";
import { listFolder } from "../../shared/files/list-folder.ts";
import { shellLine } from "../../shared/shell-line.ts";
import { refuseFutureEpoch } from "../../shared/verify/bundle.ts";
import { type BuiltBundle, readBundle, tryBuild } from "../build/build-bundle.ts";
import { gitSourcesOf, readBundleSource } from "../build/bundle-source.ts";
import { lacksKey, MissingRights } from "../build/checks/missing-rights.ts";
import { workTreeWarnings } from "../build/checks/work-tree.ts";
import { combineErrors, ErrorList } from "../build/error-list.ts";
import { positionInHistory, requireDelegation } from "../build/history-position.ts";
import { MissingDigest } from "../build/images/lock-file.ts";
import type { CliContext } from "../context.ts";
import { allVersions, readSignedHistory } from "../git/bundle-history.ts";
import { filesAt, type Repository, readCommittedText, readTexts } from "../git/repository.ts";
import { findVersion, readSigners, type VersionContent } from "../inspect/versions.ts";
import type { RootChain } from "../sign/root-chain.ts";
import type { Checkout } from "./checkout.ts";
import { chooseVersion } from "./choose-version.ts";
import { type Draft, openDraft, withFile } from "./draft.ts";
import { editYaml, withVersion } from "./edit-yaml.ts";
import { AGENT_BUNDLE, agentDelegation, firstDelegation, namespacesOf, withDelegation } from "./extend-root.ts";
import { firstBundleYaml, secretVariablesLine } from "./first-files.ts";
import { isHalfSigned } from "./half-signed.ts";
import { openPartialRemoval } from "./partial-removal.ts";
import { repairLines } from "./repair-keys.ts";
import { hasNamed, type RolloutOfBundle, rolloutsToRelease } from "./rollout-files.ts";
import { readSecondKey, withSecondKey } from "./second-key.ts";
import { setChartVersions } from "./update-charts.ts";
import { fixedTagWarnings, updateImages } from "./update-images.ts";
import { lockSources } from "./update-lock.ts";
import { lockRepositories, setRefs } from "./update-repositories.ts";

export interface ReleaseRequest {
  /** Names the bundle's folder in `bundles/`. */
  folder: string;
  images: readonly string[];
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
}

export interface ReleasePlan {
  name: string;
  version: string;
  /** The draft's bundle.yaml already has the chosen version. */
  draft: Draft;
  /** Holds the version's content. Its number and source commit are not final. */
  built: BuiltBundle;
  /** This is the final floor, which depends on the chosen version. */
  floor: BundleManifest["floor"];
  isPublished: boolean;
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
  wentBack: RolloutOfBundle[];
  /** If only some sites lose the bundle, this line names them. */
  summary: string | undefined;
}

/** Builds and checks everything that a release needs, without changing any file. */
export async function planRelease(
  context: CliContext,
  checkout: Checkout,
  roots: RootChain,
  request: ReleaseRequest,
): Promise<ReleasePlan> {
  const { printNotes } = context;
  const { repository } = checkout;
  const opened = await openBundle(context, repository, request.folder);
  if (!request.remove) printNotes("warning", await workTreeWarnings(opened));
  const { selector } = request;
  const partial = selector === undefined ? null : await openPartialRemoval(checkout, roots, opened, selector);
  const file = `${(partial?.draft ?? opened).path}/bundle.yaml`;
  const errors = new ErrorList();
  const current = roots.newest.document;
  const draft = request.remove
    ? (partial?.draft ?? (await asRemoval(opened)))
    : await updateSources(context, checkout, current, opened, request, errors);
  const text = (await readCommittedText(draft, file)) ?? "";
  const source = readBundleSource(text, file);
  const { name } = source;
  const rollouts = partial ? [partial.rollout] : await rolloutsToRelease(checkout, source);
  const history = async (bundle: string) => (await readSignedHistory(repository, bundle, roots.chain)).signed;
  const buildUnder = async (base: RootDocument, newDelegation: Delegation | null) => {
    const root = newDelegation === null ? base : withDelegation(base, newDelegation, context.now);
    return { root, newDelegation, ...(await tryBuild(repository, draft, root, history)) };
  };
  const namespaces = delegationFor(current, name) === undefined ? namespacesOf((await readBundle(draft)).files) : null;
  const isNewAgent = name === AGENT_BUNDLE && namespaces?.includes(AGENT_NAMESPACE) === true;
  const widen = (needed: Delegation) => widerRights(context, needed, current, repository, request);
  const ofAgent = isNewAgent && request.delegate ? await widen(agentDelegation(current)) : null;
  const first = await buildUnder(
    ofAgent?.root ?? current,
    ofAgent?.delegation ?? (namespaces ? firstDelegation(current, name, namespaces) : null),
  );
  const missing = first.faults.find((fault) => fault instanceof MissingRights);
  const wider = request.delegate && ofAgent === null && missing !== undefined ? await widen(missing.needed) : null;
  const { root, newDelegation, built, faults, warnings } =
    wider === null ? first : await buildUnder(wider.root, wider.delegation);
  const isLocked = errors.sorted().length === 0;
  if (built === null || !isLocked) {
    printNotes("warning", warnings);
    errors.add(faults.filter((fault) => isLocked || !(fault instanceof MissingDigest)));
    throw combineErrors(errors.sorted());
  }
  const delegation = requireDelegation(root, name, file);
  refuseFutureEpoch(built.manifest, delegation, file);
  const { signed, all } = await readSignedHistory(repository, name, roots.chain);
  const published = signed.versions.map(({ manifest }) => manifest.version);
  if (request.remove && published.length === 0) {
    throw new AppError("not-found", `no version of ${name} is published, so no site has it`, {
      fix: `delete the folder ${draft.path}`,
    });
  }
  const taken = [...new Set([...published, ...[...allVersions(all), ...signed.reserved].map((each) => each.version)])];
  // Content that is already deployed needs no release, even if a newer version exists.
  const preferred = [request.version, ...rollouts.map(({ deployed }) => deployed), partial?.replaces, published[0]];
  const known = [...new Set(preferred)].filter((each): each is string => published.includes(each ?? ""));
  const contents = await Promise.all(known.map((each) => findVersion(repository, name, each)));
  const reusable = contents.flatMap((content): BundleManifest[] => {
    const { keys, threshold } = readSigners(content, roots.newest);
    return keys.length >= threshold ? [content.manifest] : [];
  });
  const inFiles = rollouts.flatMap(({ deployed }) => deployed ?? []);
  const version = chooseVersion(built.manifest, { taken, reusable, deployed: inFiles }, request.version);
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
    floor: positionInHistory({ ...source, version }, delegation, signed).floor,
    isPublished,
    before: contents.find(({ manifest }) => manifest.version !== version) ?? null,
    root,
    newDelegation,
    delegates: request.delegate === true,
    secondKey: (ofAgent ?? wider)?.secondKey,
    rollouts,
    outdated: behind.filter((rollout) => !wentBack.includes(rollout)),
    wentBack,
    summary: partial?.summary,
  };
}

/**
 * Errors about images are collected in `errors`, so that the build can still find all other errors.
 */
async function updateSources(
  context: CliContext,
  checkout: Checkout,
  root: RootDocument,
  opened: Draft,
  { charts = [], refs = [], images }: ReleaseRequest,
  errors: ErrorList,
): Promise<Draft> {
  const named = await setRefs(await setChartVersions(opened, charts), refs);
  const file = `${named.path}/bundle.yaml`;
  const source = readBundleSource((await readCommittedText(named, file)) ?? "", file);
  // Two people could never sign the same bytes if each took the newest commit of a busy branch.
  const follows = gitSourcesOf(source).some(({ ref }) => ref.kind === "branch" || ref.kind === "semver");
  const waits = follows && (await isHalfSigned(checkout, root, source));
  if (waits)
    context.print(
      `${source.name}@${source.version} waits for a signature, so it keeps its locked commits; to take newer ones, run \`skerry bundle lock ${shellLine(named.path)}\``,
    );
  const { draft, ...locked } = await lockSources(named, waits ? "none" : "ranges", context.env);
  context.print(locked.charts);
  context.printNotes("warning", locked.warnings);
  if (locked.commits.length > 0) context.printNotes("warning", fixedTagWarnings(source, images));
  return await errors.attempt(() => updateImages(draft, images, context), draft);
}

/** Opens the folder as it is in the work tree, and adds a bundle.yaml if it has none. */
export async function openBundle(context: CliContext, repository: Repository, name: string): Promise<Draft> {
  const path = `bundles/${name}`;
  const folders = await listFolder(join(repository.folder, "bundles"));
  if (!folders.includes(name)) {
    throw new AppError("not-found", `there is no folder ${path}`, {
      fix: `put the manifests into it, or name one of: ${folders.join(", ") || "(none)"}`,
    });
  }
  const draft = await openDraft(repository, path);
  const committed = await filesAt(draft.folder, draft.treeish, `${path}/`);
  const files = committed.map((file) => file.path.slice(path.length + 1));
  if (files.includes("bundle.yaml")) return draft;
  const manifests = await readTexts(
    draft.folder,
    committed.filter((file) => /\.(?:ya?ml|json)$/.test(file.path)),
  );
  const text = firstBundleYaml(name, path, files) + secretVariablesLine(manifests.map((file) => file.text));
  return withFile(draft, `${path}/bundle.yaml`, text + (await repairLines(context)));
}

/** These settings still mean something in a version without objects. */
const KEPT_IN_REMOVAL: ReadonlySet<string> = new Set(["kind", "name", "version", "scope", "prune", "hold", "epoch"]);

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
  { folder }: Repository,
  { secondKey }: ReleaseRequest,
): Promise<{ root: RootDocument; delegation: Delegation; secondKey?: string } | null> {
  if (secondKey === undefined || needed.threshold < 2)
    return lacksKey(needed, root) ? null : { root, delegation: needed };
  const key = await readSecondKey(path(secondKey), root, folder);
  return { ...withSecondKey(root, needed, key), secondKey: key.name };
}
