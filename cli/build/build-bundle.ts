import { type BundleManifest, bundleManifest } from "../../shared/contract/documents/bundle-manifest.ts";
import { canonicalJson } from "../../shared/contract/documents/canonical-json.ts";
import { delegationFor, type RootDocument } from "../../shared/contract/documents/root.ts";
import { formatTimestamp } from "../../shared/contract/documents/schema-types.ts";
import { schemaError, validationIssues } from "../../shared/contract/documents/validate.ts";
import { sha256Hex } from "../../shared/crypto/sha256.ts";
import { AppError } from "../../shared/errors.ts";
import { sizesOf } from "../../shared/images/image-sizes.ts";
import type { Overlay } from "../../shared/render/overlays.ts";
import { allVariables } from "../../shared/render/secret-variables.ts";
import type { SignedHistory } from "../git/bundle-history.ts";
import { type BundleFolder, type Repository, readCommittedText, repositoryName } from "../git/repository.ts";
import { addTakeoverAnnotations, takeoverPatches } from "./accepted-takeovers.ts";
import { readActionJobs } from "./actions.ts";
import { type BundleSource, readBundleSource } from "./bundle-source.ts";
import { missingQuoteErrors } from "./checks/encodings.ts";
import { refuseSubmodule, withFilesOutsideGit } from "./checks/files-outside-git.ts";
import { healthCheckErrors, withPortNumbers } from "./checks/health-checks.ts";
import { checkHealthRules, kindsWithoutRule } from "./checks/health-rules.ts";
import { helmDriverHarms } from "./checks/helm-driver.ts";
import { ignoredFileHarms, withIgnoredCauses } from "./checks/ignored-files.ts";
import { dataWarnings, newStorageVersions } from "./checks/lasting-effects.ts";
import { type LeftOutObject, missingApiHarms } from "./checks/missing-apis.ts";
import { MissingRights } from "./checks/missing-rights.ts";
import { checkMarksOfOtherTools, overwrittenObjects } from "./checks/other-tools.ts";
import { ownWebhookWarnings } from "./checks/own-webhooks.ts";
import { minAgentForPhases, phaseErrors } from "./checks/phases.ts";
import { checkPlainSecrets, keysInConfigMaps, mayBePublic } from "./checks/plain-secrets.ts";
import { checkRenderedObjects } from "./checks/rendered-objects.ts";
import { refuseRequirementCycle, unmetRequirements } from "./checks/requirements.ts";
import { workTreeWarnings } from "./checks/work-tree.ts";
import { compileVariables } from "./compile-variables.ts";
import { addPruneAnnotation, addRestartAnnotations } from "./content/add-annotations.ts";
import { dropClusterNamespaces } from "./content/default-namespace.ts";
import { HOTFIX_OF, withBase } from "./content/hotfix-base.ts";
import { withSharedFiles } from "./content/hotfix-files.ts";
import type { ObjectFile } from "./content/manifests.ts";
import { withPullPolicy } from "./content/pull-policy.ts";
import { readContent } from "./content/read-content.ts";
import { sourcePaths } from "./content/source-paths.ts";
import { requireCommittedSources } from "./content/unread-files.ts";
import { type Variant, variantsToPatches } from "./content/variants.ts";
import { combineErrors, ErrorList } from "./error-list.ts";
import type { Acceptance, Harm } from "./harms.ts";
import { positionInHistory, positionOfDraft, requireDelegation } from "./history-position.ts";
import { phasesWithHooks } from "./hook-phases.ts";
import { mayCutLink, uncheckedLinkChanges, withHubCheck } from "./hub-check.ts";
import { pinImages, readLock, setImageTags } from "./images/lock-file.ts";
import { markReruns } from "./job-reruns.ts";
import { highestMinAgent, minAgentForKeys, minAgentForPatches } from "./min-agent.ts";
import { addMoveAnnotations, checkMoves, movePatches } from "./moves.ts";
import { readOverlays } from "./overlays.ts";
import { withPortPatches } from "./port-patches.ts";
import { checkCiphertext } from "./secrets/ciphertext.ts";
import { plaintextWarnings, readableParts, readEncryptedFiles } from "./secrets/encrypted-files.ts";
import { type SeparatedObjects, separateEncrypted } from "./secrets/encrypted-objects.ts";
import { decodeSecretVariables } from "./secrets/secret-variables.ts";
import { withShortNames } from "./short-names.ts";

export interface BuiltBundle {
  manifest: BundleManifest;
  /** These are the exact bytes of `bundle.json`. */
  body: Uint8Array;
  digest: string;
  files: { path: string; bytes: Uint8Array }[];
  /** Says where each of the `files` comes from. */
  sources: readonly ObjectFile[];
  written: WrittenContent;
  /** Each warning begins with `file:line`. */
  warnings: string[];
  /** The sources alone show these harms. Whoever leads up to a signature must refuse them. */
  harms: Harm[];
  acceptance: Acceptance;
}

/** Tells what the sources say apart from what the build has filled in. */
interface WrittenContent {
  /** These files lack what the build adds by default. */
  files: readonly ObjectFile[];
  /** Has the JSON pointer of each setting that bundle.yaml leaves to its default. */
  defaults: readonly string[];
  /** The build has chosen one of these parts of a manifest. */
  choices: readonly Partial<BundleManifest>[];
}

type ReadHistory = (name: string) => Promise<SignedHistory>;

/**
 * Builds the folder `path` of the repository's current commit. The same commit, root, history and
 * tool versions give the same bytes. Throws all errors that `tryBuild` finds.
 */
export async function buildBundle(
  repository: Repository,
  path: string,
  root: RootDocument,
  readHistory: ReadHistory,
  version?: string,
): Promise<BuiltBundle> {
  const folder = { folder: repository.folder, treeish: repository.commit, path };
  await requireCommittedSources(repository, path, await sourcePaths(folder));
  const { built, faults } = await tryBuild(repository, folder, root, readHistory, version, positionInHistory);
  if (built === null) throw combineErrors(faults);
  return { ...built, warnings: [...(await workTreeWarnings(folder)), ...built.warnings] };
}

export interface BuildResult {
  /** This is null if there are errors. */
  built: BuiltBundle | null;
  faults: AppError[];
  warnings: string[];
}

/**
 * Builds any Git tree. The manifest names the commit of `repository`. `version` replaces the
 * version in bundle.yaml.
 */
export async function tryBuild(
  repository: Repository,
  folder: BundleFolder,
  root: RootDocument,
  readHistory: ReadHistory,
  version?: string,
  position?: typeof positionInHistory,
): Promise<BuildResult> {
  const result = await buildTree(repository, folder, root, readHistory, version, position);
  const { built } = result;
  if (built === null) return result;
  const harms = [...built.harms, ...(await ignoredFileHarms(folder, built.sources))];
  const { versions } = await readHistory(built.manifest.name);
  const last = versions.find(({ manifest }) => manifest.source.path === folder.path)?.manifest;
  const buildEarlier = async (earlier: BundleFolder) => (await buildTree(repository, earlier, root, readHistory)).built;
  const acceptance = await withShortNames(repository, built, last, buildEarlier);
  return { ...result, built: { ...built, harms, acceptance } };
}

async function buildTree(
  repository: Repository,
  folder: BundleFolder,
  root: RootDocument,
  readHistory: ReadHistory,
  version?: string,
  position: typeof positionInHistory = positionOfDraft,
): Promise<BuildResult> {
  const errors = new ErrorList();
  const bundle = await errors.attempt(() => readBundle(folder, root, { findsHarms: true }), null);
  if (bundle === null) return { built: null, faults: errors.sorted(), warnings: [] };
  const source = { ...bundle.source, version: version ?? bundle.source.version };
  errors.add(bundle.faults);
  const delegation = await errors.attempt(() => requireDelegation(root, source.name, source.where("/name")), null);
  const lock = await errors.attempt(() => readLock(bundle.folder), NO_LOCK);
  const pinned = pinImages(bundle.files, lock);
  errors.add(pinned.faults);
  const { open, encrypted, minAgent } = await separateSecrets(bundle.folder, source, pinned.files, errors);
  // The Kubernetes schemas are large, so they are loaded only for a build.
  const { Validator } = await import("./schema/validator.ts");
  const validator = new Validator(open.map(({ object }) => object));
  const reruns = markReruns(open, source, bundle.overlays);
  errors.add(reruns.faults);
  const accepted = addTakeoverAnnotations(reruns.files, source, bundle.overlays);
  const compiled = compileVariables(
    addMoveAnnotations(accepted.map(addPruneAnnotation), source, bundle.overlays),
    source.policy.variables,
    bundle.overlays,
    (...field) => validator.typeAt(...field),
    source.policy.secretVariables,
  );
  const declared = Object.keys(allVariables(source.policy.variables, source.policy.secretVariables));
  errors.add(missingQuoteErrors(open, declared));
  const patched = variantsToPatches(withDefaults(compiled.files, source, bundle.overlays), bundle.variants ?? []);
  const patches = [movePatches(encrypted, source), takeoverPatches(encrypted, source)];
  const ofSecrets = {
    files: patches.flatMap((each) => each.files),
    overlays: patches.flatMap((each) => each.overlays),
  };
  const files = [...patched.files, ...encrypted, ...ofSecrets.files];
  const overlays = [...patched.overlays, ...ofSecrets.overlays, ...bundle.overlays];
  const ciphertext = await checkCiphertext(bundle.folder, { open, encrypted }, (file) =>
    mayBePublic(file, source.plainSecrets),
  );
  const plainSecrets = checkPlainSecrets([...open, ...readableParts(encrypted)], source, ciphertext.refused);
  const marks = checkMarksOfOtherTools(open, source.policy);
  const moves = checkMoves([...open, ...encrypted], source);
  errors.add([...ciphertext.faults, ...plainSecrets.faults, ...marks.faults, ...moves.faults]);
  const phases = phasesWithHooks({ ...source.policy, overlays }, files);
  const policy = {
    name: source.name,
    ...source.policy,
    health: withPortNumbers(source.policy.health, files),
    ...(Object.keys(compiled.variables).length > 0 && { variables: compiled.variables }),
    ...(phases !== undefined && { phases }),
    ...highestMinAgent(
      source.policy.minAgent,
      minAgentForKeys(source.policy),
      minAgentForPatches(files),
      minAgentForPhases(phases ?? source.policy.phases),
      compiled.minAgent,
      minAgent,
    ),
    ...(overlays.length > 0 && { overlays }),
    ...(encrypted.length > 0 && { secrets: encrypted.map(({ path }) => path) }),
  };
  await errors.attempt(() => checkHealthRules(policy.health, files, source.where), undefined);
  errors.add(healthCheckErrors(policy.health, files, source.where));
  errors.add(phaseErrors({ ...source.policy, overlays }, files, source.where));
  await errors.attempt(() => refuseRequirementCycle(folder, source, readHistory), undefined);
  const found = [
    ...bundle.warnings,
    ...compiled.warnings,
    ...plainSecrets.warnings,
    ...marks.warnings,
    ...moves.warnings,
    // These warnings are dropped after an error, which may be the only reason why files are
    // missing.
    ...(errors.sorted().length === 0 ? ciphertext.warnings : []),
    ...plaintextWarnings(encrypted),
    ...dataWarnings(policy, files),
    ...ownWebhookWarnings(files),
    ...kindsWithoutRule(policy.health, files, source.where),
  ];
  const warnings = [...new Set(found)];
  const unsigned = {
    manifest: policy,
    delegation: delegation ?? NO_DELEGATION,
    files,
    clusterScoped: source.clusterScoped,
  };
  const rendered = await errors.attempt(() => checkRenderedObjects(unsigned, validator, source.where), NOT_RENDERED);
  errors.add(rendered.faults.filter(({ code }) => delegation !== null || code !== "privilege"));
  if (delegation === null) return { built: null, faults: errors.sorted(), warnings };
  if (rendered.needed !== null) errors.add([new MissingRights(rendered.needed, root, folder.path)]);
  warnings.push(...rendered.warnings);
  const history = await readHistory(source.name);
  const objects = files.map(({ object }) => object);
  const harms = [
    ...(bundle.harms ?? []),
    ...compiled.harms,
    ...reruns.harms,
    ...rendered.harms,
    ...helmDriverHarms(files),
    ...overwrittenObjects(open),
    ...keysInConfigMaps(open),
    ...(await unmetRequirements(folder, source, readHistory)),
    ...(await missingApiHarms(repository, bundle.leftOut ?? [], history.versions)),
    ...(await newStorageVersions(repository, history.versions[0], files)),
    ...(await uncheckedLinkChanges(repository, { source, policy }, objects, history.versions)),
  ];
  const checked = withHubCheck(source, policy);
  const needsHubCheck = checked !== null && (await mayCutLink(repository, objects, history.versions));
  const { commit } = repository;
  // The sizes count as inputs, because they say nothing about the content, and make no new version.
  const digests = rendered.images.map(({ digest }) => digest);
  const inputs = { ...bundle.inputs, ...sizesOf(lock.sizes, digests) };
  const manifest: BundleManifest = {
    fleet: root.fleet,
    version: source.version,
    ...(await errors.attempt(() => position(source, delegation, history, repository.committedAt), NO_POSITION)),
    createdAt: formatTimestamp(repository.committedAt * 1000),
    ...policy,
    ...(needsHubCheck ? checked : {}),
    images: rendered.images,
    source: { repo: repositoryName(repository.origin), commit, path: folder.path, inputs },
    files: files.map(({ path, bytes }) => ({ path, sha256: sha256Hex(bytes), size: bytes.byteLength })),
  };
  // Without this condition, a bundle whose files have errors would also be reported as having no
  // files.
  if (files.length > 0 || source.policy.remove === true) errors.add(manifestErrors(manifest, source));
  const faults = errors.sorted();
  if (faults.length > 0) return { built: null, faults, warnings };
  const body = Buffer.from(canonicalJson(manifest));
  const content = files.map(({ path, bytes }) => ({ path, bytes }));
  const asksForRestarts = source.restartOnChange && !source.defaults.includes("/restartOnChange");
  const asked = asksForRestarts ? addRestartAnnotations(compiled.files, bundle.overlays) : compiled.files;
  const plain = variantsToPatches(asked, bundle.variants ?? []).files;
  const choices = checked === null ? [] : [checked, { health: policy.health, minAgent: policy.minAgent }];
  const written = { files: [...plain, ...encrypted, ...ofSecrets.files], defaults: source.defaults, choices };
  return {
    built: {
      manifest,
      body,
      digest: sha256Hex(body),
      files: content,
      sources: files,
      written,
      warnings,
      harms,
      acceptance: source.acceptance,
    },
    faults,
    warnings,
  };
}

/**
 * Adds to the objects what they get by default. Only what is added here may be missing from a
 * version that another release of `skerry` has begun to sign.
 */
function withDefaults(files: readonly ObjectFile[], source: BundleSource, overlays: readonly Overlay[]): ObjectFile[] {
  const annotated = source.restartOnChange ? addRestartAnnotations(files, overlays) : files;
  return annotated.map((file) => withPullPolicy(file, source.policy.drift.ignore));
}

/** These results stand in for a part with errors, so that the other parts can still be checked. */
const NOT_RENDERED = { images: [], faults: [], warnings: [], harms: [], needed: null };
const NO_DELEGATION = { pattern: "*", keys: [], threshold: 1, epoch: 1, namespaces: ["*"], kinds: [] };
const NO_LOCK = { file: "lock.yaml", images: {}, sizes: {}, charts: {}, where: () => "lock.yaml" };
const NO_POSITION: ReturnType<typeof positionInHistory> = { epoch: 1, seq: 1, floor: [1, 1], prev: null };

/** Encrypted Secrets come from `secrets` in bundle.yaml, and from among the objects themselves. */
async function separateSecrets(
  folder: BundleFolder,
  source: BundleSource,
  files: readonly ObjectFile[],
  errors: ErrorList,
): Promise<SeparatedObjects> {
  const fallback = { open: files.filter(({ object }) => object["sops"] === undefined), encrypted: [] };
  const separated = await errors.attempt(() => separateEncrypted(folder, files), fallback);
  const listed = await errors.attempt(() => readEncryptedFiles(folder, source), []);
  const isNew = ({ path }: ObjectFile) => separated.encrypted.every((other) => other.path !== path);
  return { ...separated, encrypted: [...separated.encrypted, ...listed.filter(isNew)] };
}

/** Checks the manifest as the sites will parse it. */
function manifestErrors(manifest: BundleManifest, source: BundleSource): AppError[] {
  const result = bundleManifest.safeParse(manifest, { reportInput: true });
  if (result.success) return [];
  return validationIssues(result.error.issues).map((issue) =>
    schemaError([issue], (path) => source.where(path).split(" ")[0] ?? ""),
  );
}

export interface ParsedBundle {
  /** The files were read from here. For a hotfix, this tree has the earlier files too. */
  folder: BundleFolder;
  source: BundleSource;
  /** Holds the objects, followed by the patches of overlays. Images are not pinned yet. */
  files: ObjectFile[];
  faults: AppError[];
  overlays: NonNullable<BundleManifest["overlays"]>;
  variants?: readonly Variant[];
  /** Lists the tools that the build used, with their versions. */
  inputs: Record<string, string>;
  warnings: string[];
  harms?: readonly Harm[];
  leftOut?: readonly LeftOutObject[];
}

/** Reads bundle.yaml and its files. `root` says which custom kinds are cluster-scoped. */
export async function readBundle(
  bundle: BundleFolder,
  root?: RootDocument,
  { findsHarms = false } = {},
): Promise<ParsedBundle> {
  const file = `${bundle.path}/bundle.yaml`;
  const text = await readCommittedText(bundle, file);
  if (text === null) {
    await refuseSubmodule(bundle);
    const fix = "name the folder of a bundle, or create one with `skerry bundle init NAME`";
    throw new AppError("config", "there is no bundle.yaml", { where: file, fix });
  }
  const { folder, source, inputs } = await completeSources(bundle, readBundleSource(text, file));
  const delegatedKinds = root === undefined ? [] : (delegationFor(root, source.name)?.kinds ?? []);
  const read = () =>
    withIgnoredCauses(folder, source, () => readContent(folder, source, { delegatedKinds, findsHarms }));
  const content = await withFilesOutsideGit(folder, source, read);
  const actionJobs = await readActionJobs(folder, source, content.files);
  const objects = [...content.files, ...actionJobs.files];
  const { overlays, files, faults, warnings } = withPortPatches(await readOverlays(folder, source), objects);
  const all = dropClusterNamespaces([...objects, ...files], source.clusterScoped);
  return {
    ...content,
    folder,
    inputs: { ...content.inputs, ...inputs },
    source,
    overlays,
    files: setImageTags(decodeSecretVariables(all, source.policy.secretVariables), source.images),
    faults: [...content.faults, ...faults],
    warnings: [...content.warnings, ...actionJobs.warnings, ...warnings],
  };
}

/** A hotfix takes a part of its sources from an earlier commit. */
async function completeSources(
  bundle: BundleFolder,
  written: BundleSource,
): Promise<Pick<ParsedBundle, "folder" | "source" | "inputs">> {
  if (written.base === undefined) return { ...(await withSharedFiles(bundle, written)), source: written };
  const folder = await withBase(bundle);
  const file = `${folder.path}/bundle.yaml`;
  const source = readBundleSource((await readCommittedText(folder, file)) ?? "", file);
  return { folder, source, inputs: { [HOTFIX_OF]: written.base } };
}
