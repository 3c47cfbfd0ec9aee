import { join } from "node:path";
import { BUNDLE_NAMESPACE } from "../../shared/contract/documents/bundle-manifest.ts";
import type { Lane } from "../../shared/contract/documents/rollout.ts";
import {
  AGENT_NAMESPACE,
  type Delegation,
  delegationFor,
  type RootDocument,
} from "../../shared/contract/documents/root.ts";
import { AppError } from "../../shared/errors.ts";
import { listFolder } from "../../shared/files/list-folder.ts";
import { shellLine } from "../../shared/shell-line.ts";
import { refuseFutureEpoch } from "../../shared/verify/bundle.ts";
import { type BuildResult, type BuiltBundle, readBundle, tryBuild } from "../build/build-bundle.ts";
import { gitSourcesOf, readBundleSource } from "../build/bundle-source.ts";
import { lacksKey, MissingRights } from "../build/checks/missing-rights.ts";
import { workTreeWarnings } from "../build/checks/work-tree.ts";
import { digestsOfHotfix, withBase } from "../build/content/hotfix-base.ts";
import { combineErrors, ErrorList } from "../build/error-list.ts";
import { HARM_NAME } from "../build/harms.ts";
import { requireDelegation } from "../build/history-position.ts";
import { MissingDigest } from "../build/images/lock-file.ts";
import type { Checkout } from "../checkout/checkout.ts";
import { type Draft, openDraft, withFile, withoutUnreadFiles } from "../checkout/draft.ts";
import { editYaml, withListItems } from "../checkout/edit-yaml.ts";
import {
  AGENT_BUNDLE,
  agentDelegation,
  firstDelegation,
  namespacesOf,
  withDelegation,
} from "../checkout/extend-root.ts";
import { isHalfSigned } from "../checkout/half-signed.ts";
import { type RolloutOfBundle, rolloutsToRelease } from "../checkout/rollout-files.ts";
import { readSecondKey, withSecondKey } from "../checkout/second-key.ts";
import { removalAcceptance } from "../checks/removal.ts";
import type { CliContext } from "../context.ts";
import { allVersions, readSignedHistory, type SignedHistory } from "../git/bundle-history.ts";
import { type Repository, readCommittedText } from "../git/repository.ts";
import { missingBundleYamlNotes, withBundleYaml } from "../lock/first-bundle-yaml.ts";
import { setChartVersions } from "../lock/update-charts.ts";
import { fixedTagWarnings, updateImages } from "../lock/update-images.ts";
import { lockSources } from "../lock/update-lock.ts";
import { lockRepositories, setRefs } from "../lock/update-repositories.ts";
import type { FolderBuild } from "../plan/fleet-state.ts";
import type { RootChain } from "../sign/root-chain.ts";
import { openPartialRemoval } from "./checks/partial-removal.ts";
import { readWaitingVersion } from "./signatures/waiting-version.ts";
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
  lane?: Lane | undefined;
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

export interface BuiltRelease extends FolderBuild {
  /** Names the key that `--second-key` adds to the delegation. */
  secondKey: string | undefined;
  /** These rollouts get the folder's versions. */
  rollouts: RolloutOfBundle[];
  /** If only some sites lose the bundle, this line names them. */
  summary: string | undefined;
  /** These lines say which charts and commits the build has locked or kept. */
  notes: string[];
}

/**
 * Locks the sources of a folder in a draft, and builds it under the root that it needs. It changes
 * no file. `warnings` gets those that the build itself does not hold, also if it fails.
 */
export async function buildRelease(
  context: CliContext,
  checkout: Checkout,
  roots: RootChain,
  request: ReleaseRequest,
  warnings: string[],
): Promise<BuiltRelease> {
  const { repository } = checkout;
  const errors = new ErrorList();
  const {
    partial,
    notes = [],
    ...drafted
  } = await draftRelease(context, checkout, roots, request, { errors, warnings });
  const draft = await withAccepted(drafted.draft, request.accept ?? []);
  const file = `${draft.path}/bundle.yaml`;
  const source = readBundleSource((await readCommittedText(await withBase(draft), file)) ?? "", file);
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
  if (result.built === null) warnings.push(...missingBundleYamlNotes(draft));
  const built = requireBuilt(result, { errors, warnings });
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
  const rule = { root: rights.root, role: delegation, namespace: BUNDLE_NAMESPACE };
  const waiting = await readWaitingVersion(repository.folder, name, rule);
  const content = { draft, built, history, rollouts };
  const sameSources = await findSameSources(repository, content, waiting);
  return { name, source, ...content, sameSources, ...rights, taken, summary, replaces, notes };
}

/** Collects what goes wrong, so that people see all of it at once. */
interface Faults {
  errors: ErrorList;
  warnings: string[];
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
  faults: Faults,
): Promise<{ draft: Draft; notes?: string[]; partial?: Awaited<ReturnType<typeof openPartialRemoval>> }> {
  const opened = await openBundle(context, checkout.repository, request.folder);
  if (request.selector !== undefined) {
    const partial = await openPartialRemoval(checkout, roots, opened, request.selector);
    return { draft: partial.draft, partial };
  }
  if (request.remove) return { draft: await asRemoval(opened) };
  faults.warnings.push(...(await workTreeWarnings(opened)));
  return await updateSources(context, checkout, roots.newest.document, opened, request, faults);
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
  { name, draft }: Pick<BuiltRelease, "name" | "draft">,
  request: ReleaseRequest,
  build: (root: RootDocument) => Promise<BuildResult>,
): Promise<Pick<BuiltRelease, "root" | "newDelegation" | "secondKey"> & { result: BuildResult }> {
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
function requireBuilt({ built, faults, ...result }: BuildResult, { errors, warnings }: Faults): BuiltBundle {
  const isLocked = errors.sorted().length === 0;
  if (built !== null && isLocked) return built;
  warnings.push(...result.warnings);
  errors.add(faults.filter((fault) => isLocked || !(fault instanceof MissingDigest)));
  throw combineErrors(errors.sorted());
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
  { errors, warnings }: Faults,
): Promise<Pick<BuiltRelease, "draft" | "notes">> {
  const named = await setRefs(await setChartVersions(opened, charts), refs);
  const file = `${named.path}/bundle.yaml`;
  const source = readBundleSource((await readCommittedText(named, file)) ?? "", file);
  // Two people could never sign the same bytes if each took the newest commit of a busy branch.
  const follows = gitSourcesOf(source).some(({ ref }) => ref.kind === "branch" || ref.kind === "semver");
  const waits = follows && (await isHalfSigned(checkout, root, source));
  const kept = `${source.name}@${source.version} waits for a signature, so it keeps its locked commits; to take newer ones, run \`skerry bundle lock ${shellLine(named.path)}\``;
  const { draft, ...locked } = await lockSources(named, waits ? "none" : "ranges", context.env);
  warnings.push(...locked.warnings);
  if (locked.commits.length > 0) warnings.push(...fixedTagWarnings(source, images));
  const lookup = {
    env: context.env,
    printNotes: (_kind: string, notes: readonly string[]) => void warnings.push(...notes),
  };
  const known = new Map([...(digests ?? []), ...(await digestsOfHotfix(draft, source))]);
  return {
    draft: await errors.attempt(() => updateImages(draft, images, lookup, known), draft),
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
  const { policy, acceptance } = readBundleSource(before, file);
  const accepted = policy.remove === true ? [] : [removalAcceptance(draft.path, acceptance.names)];
  const text = editYaml(before, (document) => {
    for (const key of Object.keys(document.toJS() as object)) if (!KEPT_IN_REMOVAL.has(key)) document.delete(key);
    document.set("remove", true);
  });
  // Without sources, this deletes the copies from other repositories.
  const emptied = await lockRepositories(
    await withFile(draft, file, withListItems(text, "accept", accepted)),
    "none",
    {},
  );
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
