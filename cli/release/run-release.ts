import { rm } from "node:fs/promises";
import { join } from "node:path";
import { BUNDLE_NAMESPACE } from "../../shared/contract/documents/bundle-manifest.ts";
import { delegationFor, type RootDocument } from "../../shared/contract/documents/root.ts";
import { AppError } from "../../shared/errors.ts";
import { shellLine } from "../../shared/shell-line.ts";
import { buildBundle } from "../build/build-bundle.ts";
import { requireDelegation } from "../build/history-position.ts";
import { withCheckedStops } from "../build/same-version.ts";
import { type StagedBundle, stageBundle } from "../build/staged-bundle.ts";
import type { Checkout } from "../checkout/checkout.ts";
import { pathsToCommit, saveDraft, withFile } from "../checkout/draft.ts";
import { withVersion } from "../checkout/edit-yaml.ts";
import { rootPaths, signNextRoot } from "../checkout/extend-root.ts";
import { rolloutRule, signaturesPath } from "../checkout/half-signed.ts";
import { type MissingSigners, missingSigners, type SigningRule, waitsForSigner } from "../checkout/own-keys.ts";
import { keyPath } from "../checkout/second-key.ts";
import { type SigningContext, warnOfEarlyDocuments } from "../checkout/signing-context.ts";
import { type MirrorOptions, publishImagesOf } from "../features/images/version-images.ts";
import { readSignedHistory } from "../git/bundle-history.ts";
import { lastChange, type Repository, readCommittedText } from "../git/repository.ts";
import { gitTextOrNull } from "../git/run-git.ts";
import { findVersion } from "../inspect/versions.ts";
import type { ReleaseAction, RolloutEdit } from "../plan/plan.ts";
import { verifyStaged } from "../publish/bundle-branch.ts";
import { publishToGit } from "../publish/publish-to-git.ts";
import { publishToMirror } from "../publish/publish-to-mirror.ts";
import { type RootChain, readRootChain } from "../sign/root-chain.ts";
import { readTextOrEmpty, writeJournaled } from "../sign/signed-files.ts";
import { writeRolloutAuthorization } from "../sign/write-rollout-authorization.ts";
import type { ReleaseRequest } from "./build-release.ts";
import { buildToSign, collectSignatures } from "./signatures/next-signer.ts";
import { readWaitingVersion, requireCommitted, writeWaitingVersion } from "./signatures/waiting-version.ts";
import { requireReviewedContent, requireUnchangedFiles } from "./versions/committed-content.ts";

/** Holds the options of the command that executes a release. */
export interface ReleaseOrder {
  /** The next signer runs this command. */
  command: string;
  mirror: MirrorOptions;
  /** Is true for `--delegate`. */
  delegates?: boolean | undefined;
  /** Names the key that `--second-key` adds to the delegation. */
  secondKey?: string | undefined;
}

/** Writes the version into the draft's bundle.yaml, if the plan says so. */
export async function withVersionInSource(action: ReleaseAction): Promise<ReleaseAction> {
  const { build, version, writesVersion } = action;
  if (!writesVersion) return action;
  const file = `${build.draft.path}/bundle.yaml`;
  const text = (await readCommittedText(build.draft, file)) ?? "";
  return { ...action, build: { ...build, draft: await withFile(build.draft, file, withVersion(text, version)) } };
}

/** Commits the sources, signs and publishes the version, and pushes the changed rollout files. */
export async function signRelease(signing: SigningContext, action: ReleaseAction, order: ReleaseOrder): Promise<void> {
  const { context, checkout, keys } = signing;
  const { build, version, isPublished, verb, rollouts, laterEdits, trailers } = action;
  const { name, root, draft } = build;
  if (build.newDelegation === null && !isPublished) await keys.require(bundleRule(root, name), `${name}@${version}`);
  await requireRolloutsForOthers(signing, action);
  const author = await authorOfChange(checkout, action);
  await commitSources(signing, action, order, author);
  if (!isPublished) await publishVersion(signing, action, order);
  await dropSignatures(signing, name);
  const { files, unsigned } = await writeRollouts(signing, root, rollouts);
  await saveDraft({ ...draft, edits: laterEdits }, context.journal);
  const what = rollouts.length === 0 ? "Publish" : verb === "Restore" ? "Revert to" : "Roll out";
  const paths = [...files, signaturesPath(name), ...laterEdits.keys()];
  await checkout.commit(paths, `${what} ${name} ${version}`, author, trailers);
  await checkout.push();
  if (unsigned !== null) throw waitsForSigner(unsigned.file, unsigned.missing, checkout.continuation(order.command));
}

/** Pushes the files and the root for review. After the merge, `skerry apply` signs the version. */
export async function proposeRelease(
  signing: SigningContext,
  action: ReleaseAction,
  order: ReleaseOrder,
): Promise<void> {
  const { checkout } = signing;
  const { build, version, rollouts } = action;
  await commitSources(signing, action, order);
  await dropSignatures(signing, build.name);
  const { files } = await writeRollouts(signing, build.root, rollouts);
  await checkout.commit(files, `Propose ${build.name} ${version}`);
  await checkout.push();
}

/** Commits the bundle's folder, and the root that it needs. */
async function commitSources(
  signing: SigningContext,
  action: ReleaseAction,
  order: ReleaseOrder,
  author?: string,
): Promise<void> {
  const { context, checkout, keys } = signing;
  const { name, root, draft, newDelegation } = action.build;
  if (newDelegation !== null) await keys.require({ root, role: root.roles.root }, `root ${root.number}`);
  await saveDraft(draft, context.journal);
  await checkout.commit(await pathsToCommit(checkout, draft), `${action.verb} ${name} ${action.version}`, author);
  await requireUnchangedFiles(signing, draft);
  if (newDelegation !== null) await signNextRoot(signing, root, newDelegation, withRights(order), order.secondKey);
  // An interrupted release may have left its root uncommitted.
  else await checkout.commit(rootFilesOf(action, order), `Delegate ${name} in root ${root.number}`);
}

/** Only a release that can sign a root commits the root's files. */
export function rootFilesOf({ build, before }: ReleaseAction, { delegates }: ReleaseOrder): string[] {
  const { root, name, newDelegation } = build;
  return newDelegation !== null || before === null || delegates ? rootPaths(delegationFor(root, name)) : [];
}

export function bundleRule(root: RootDocument, name: string): SigningRule {
  return { root, role: requireDelegation(root, name, `root/${root.number}.json`), namespace: BUNDLE_NAMESPACE };
}

/** An interrupted release may have published the version, but not copied it or its images. */
export async function copyPublished(
  signing: SigningContext,
  roots: RootChain,
  { name, version }: { name: string; version: string },
  mirror: MirrorOptions,
): Promise<void> {
  const { repository } = signing.checkout;
  const published = await findVersion(repository, name, version);
  await publishImagesOf(signing.context, repository.folder, published.manifest, mirror);
  await copyToFolder(signing, roots, { ...published, file: "" }, mirror);
}

/** Returns the command with which the next signer, or the same person, continues the release. */
export function commandOf({ folder, selector, lane }: ReleaseRequest): string {
  if (selector === undefined) return shellLine("skerry", "release", folder, ...(lane ? ["--lane", lane] : []));
  return shellLine("skerry", "bundle", "remove", folder, "--selector", selector);
}

/** Returns the command with which the next signer arrives at the same root. */
function withRights({ command, delegates, secondKey }: ReleaseOrder): string {
  if (!delegates) return command;
  return `${command} --delegate${secondKey === undefined ? "" : ` --second-key ${keyPath(secondKey)}`}`;
}

/**
 * The last signer performs the rollout, and would miss changes that exist only in this checkout.
 */
async function requireRolloutsForOthers({ checkout, keys }: SigningContext, action: ReleaseAction): Promise<void> {
  const { root, name, newDelegation } = action.build;
  const [where] = await checkout.changedFiles(action.rollouts.map(({ file }) => file));
  if (where === undefined || action.isPublished) return;
  for (const role of [bundleRule(root, name).role, ...(newDelegation === null ? [] : [root.roles.root])]) {
    if ((await keys.filesFor({ root, role })).length >= role.threshold) continue;
    throw new AppError("usage", "the file is not committed, so the next signer would roll out without it", {
      where,
      fix: "commit it, and run this command again",
    });
  }
}

/**
 * The author of a rollout's commit cannot approve the rollout, so a pipeline keeps the person as
 * author.
 */
async function authorOfChange({ repository }: Checkout, { before, build }: ReleaseAction): Promise<string | undefined> {
  const range = before === null ? "HEAD" : `${before.manifest.source.commit}..HEAD`;
  const log = ["-c", "log.showSignature=false", "log", "-1", "--no-merges", "--format=%an <%ae>"];
  return (await gitTextOrNull(repository.folder, [...log, range, "--", ...build.draft.paths])) || undefined;
}

async function publishVersion(
  signing: SigningContext,
  action: ReleaseAction,
  { command, mirror }: ReleaseOrder,
): Promise<void> {
  const { context, checkout, keys } = signing;
  const { version, before, checkedStops } = action;
  const { name, draft } = action.build;
  const { journal } = context;
  const { folder } = checkout.repository;
  const roots = await readRootChain(folder);
  // Later commits, such as that of the first signature, must not change the bytes.
  const repository = await lastChange(checkout.repository, draft.paths);
  const history = async (bundle: string) => (await readSignedHistory(repository, bundle, roots.chain)).signed;
  const rule = bundleRule(roots.newest.document, name);
  const waiting = await readWaitingVersion(folder, name, rule);
  const build = async (at: Repository) =>
    withCheckedStops(await buildBundle(at, draft.path, roots.newest.document, history, version), checkedStops);
  const built = await buildToSign(repository, waiting, build);
  await requireReviewedContent(signing, action, built);
  const file = await stageBundle(folder, built, journal);
  const stored = await collectSignatures(folder, built, waiting, rule);
  context.printNotes("warning", stored.warnings);
  for (const [signer, text] of stored.valid) await writeJournaled(`${file}.${signer}.sig`, text, journal);
  const document = await keys.sign(file, rule);
  const missing = missingSigners(document, rule);
  if (missing !== null) {
    await writeWaitingVersion(folder, built, document, before?.manifest, journal);
    await checkout.commit([signaturesPath(name)], `Sign ${name} ${version}`);
    await requireCommitted(checkout.repository, name);
  }
  // The version names its source commit, so origin must get that commit first.
  await checkout.push();
  if (missing !== null) throw waitsForSigner(`${name}@${version}`, missing, checkout.continuation(command));
  const staged = { file, manifest: built.manifest, document, files: built.files };
  verifyStaged(staged, roots.newest);
  await publishImagesOf(context, folder, staged.manifest, mirror);
  // Roots and site records are published with the version, so the hub has them before it reads the
  // rollout.
  const publish = () => publishToGit(repository, roots, staged, journal, () => signing.publishes === "all");
  const {
    branches,
    leftOut,
    warnings = [],
  } = await context.progress.during("publishing", publish, { mayPrompt: true });
  context.print(`published ${name}@${version} sha256:${built.digest}`);
  context.printNotes("left out", leftOut);
  context.printNotes("warning", warnings);
  warnOfEarlyDocuments(signing, branches);
  await copyToFolder(signing, roots, staged, mirror);
}

async function copyToFolder(
  { context, checkout }: SigningContext,
  roots: RootChain,
  version: StagedBundle,
  { to }: MirrorOptions,
): Promise<void> {
  if (to === undefined) return;
  const { branches, warnings = [] } = await publishToMirror(
    checkout.repository,
    context.path(to),
    roots,
    version,
    context.journal,
  );
  if (branches.length > 0) context.print(`published to ${to}: ${branches.join(", ")}`);
  context.printNotes("warning", warnings);
}

async function dropSignatures({ context, checkout }: SigningContext, bundle: string): Promise<void> {
  await rm(join(checkout.repository.folder, signaturesPath(bundle)), { recursive: true, force: true });
  context.journal("build.write", "after");
}

/** Returns the changed files, with their signatures, and a file that other people must sign too. */
export async function writeRollouts(
  { context: { journal }, checkout, keys }: SigningContext,
  root: RootDocument,
  rollouts: readonly RolloutEdit[],
): Promise<{ files: string[]; unsigned: { file: string; missing: MissingSigners } | null }> {
  const { folder } = checkout.repository;
  const rule = rolloutRule(root);
  let unsigned: { file: string; missing: MissingSigners } | null = null;
  for (const { name, file, text } of rollouts) {
    if (text !== (await readTextOrEmpty(join(folder, file)))) await writeJournaled(join(folder, file), text, journal);
    if (rule === null) continue;
    const authorization = await writeRolloutAuthorization(folder, name, (await readRootChain(folder)).newest, journal);
    const missing = missingSigners(await keys.sign(authorization, rule), rule);
    if (missing !== null) unsigned = { file, missing };
  }
  const changed = rollouts.length === 0 ? [] : await checkout.changedFiles(["rollouts"]);
  return {
    files: changed.filter((file) => rollouts.some(({ name }) => file.startsWith(`rollouts/${name}.`))),
    unsigned,
  };
}
