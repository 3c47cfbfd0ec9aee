import { rm } from "node:fs/promises";
import { join } from "node:path";
import { AppError } from "../../shared/errors.ts";
import { isHigherVersion } from "../../shared/semver.ts";
import { shellLine } from "../../shared/shell-line.ts";
import { buildBundle } from "../build/build-bundle.ts";
import { type StagedBundle, stageBundle } from "../build/staged-bundle.ts";
import type { Checkout } from "../checkout/checkout.ts";
import { type Draft, pathsToCommit, saveDraft } from "../checkout/draft.ts";
import { signNextRoot } from "../checkout/extend-root.ts";
import { rolloutRule, signaturesPath } from "../checkout/half-signed.ts";
import { type MissingSigners, missingSigners, waitsForSigner } from "../checkout/own-keys.ts";
import type { RolloutOfBundle } from "../checkout/rollout-files.ts";
import { keyPath } from "../checkout/second-key.ts";
import type { SigningContext } from "../checkout/signing-context.ts";
import { warnOfEarlyDocuments } from "../checkout/signing-context.ts";
import { type MirrorOptions, publishImagesOf } from "../features/images/version-images.ts";
import { readSignedHistory } from "../git/bundle-history.ts";
import { lastChange, type Repository } from "../git/repository.ts";
import { gitTextOrNull } from "../git/run-git.ts";
import { findVersion } from "../inspect/versions.ts";
import { verifyStaged } from "../publish/bundle-branch.ts";
import { publishToGit } from "../publish/publish-to-git.ts";
import { publishToMirror } from "../publish/publish-to-mirror.ts";
import { type RootChain, readRootChain } from "../sign/root-chain.ts";
import { writeJournaled } from "../sign/signed-files.ts";
import { writeRolloutAuthorization } from "../sign/write-rollout-authorization.ts";
import { causesOf } from "./cause-commits.ts";
import { type ReleasePlan, type ReleaseRequest } from "./plan-release.ts";
import { bundleRule, nextRollout, type ReleaseReview, rootFilesOf } from "./review-release.ts";
import { buildToSign, collectSignatures } from "./signatures/next-signer.ts";
import { readWaitingVersion, requireCommitted, writeWaitingVersion } from "./signatures/waiting-version.ts";
import { requireReviewedContent, requireUnchangedFiles } from "./versions/committed-content.ts";

interface ReleaseOrder {
  /** The next signer runs this command. */
  command: string;
  verb: "Release" | "Remove" | "Restore";
  mirror: MirrorOptions;
  /** The commit of the rollout files ends with these lines. */
  trailers?: readonly string[];
  /** The commit of the rollout files also makes these edits. */
  laterEdits?: Draft["edits"];
}

/** Commits the sources, signs and publishes the version, and pushes the changed rollout files. */
export async function signRelease(
  signing: SigningContext,
  plan: ReleasePlan,
  { toSign }: Pick<ReleaseReview, "toSign">,
  order: ReleaseOrder,
): Promise<void> {
  const { checkout, keys } = signing;
  const { name, version } = plan;
  const { command, verb, mirror, laterEdits = new Map() } = order;
  if (plan.newDelegation === null && !plan.isPublished)
    await keys.require(bundleRule(plan.root, name), `${name}@${version}`);
  await requireRolloutsForOthers(signing, plan);
  const author = await authorOfChange(checkout, plan);
  const outdated = plan.outdated.map((each) => ({ name: each.name, since: plan.before?.manifest.source.commit }));
  const trailers = order.trailers ?? (await causesOf(checkout.repository, plan.draft.paths, outdated));
  await commitSources(signing, plan, order, author);
  if (!plan.isPublished) await publishVersion(signing, plan, command, mirror);
  const unsigned = await writeRollouts(signing, plan, toSign);
  await saveDraft({ ...plan.draft, edits: laterEdits }, signing.context.journal);
  const action = verb === "Restore" ? "Revert to" : "Roll out";
  const subject = `${toSign.length === 0 ? "Publish" : action} ${name} ${version}`;
  await checkout.commit(
    [...(await filesOfRollouts(checkout, toSign)), signaturesPath(name), ...laterEdits.keys()],
    subject,
    author,
    trailers,
  );
  await checkout.push();
  if (unsigned !== null) throw waitsForSigner(unsigned.file, unsigned.missing, checkout.continuation(command));
}

/** Pushes the files and the root for review. After the merge, `skerry apply` signs the version. */
export async function proposeRelease(
  signing: SigningContext,
  plan: ReleasePlan,
  { toSign }: ReleaseReview,
  order: ReleaseOrder,
): Promise<void> {
  const { checkout } = signing;
  await commitSources(signing, plan, order);
  await writeRollouts(signing, plan, toSign);
  await checkout.commit(await filesOfRollouts(checkout, toSign), `Propose ${plan.name} ${plan.version}`);
  await checkout.push();
}

/** Commits the bundle's folder, and the root that it needs. */
async function commitSources(
  signing: SigningContext,
  plan: ReleasePlan,
  { command, verb }: ReleaseOrder,
  author?: string,
): Promise<void> {
  const { context, checkout, keys } = signing;
  const { name, version, root, draft, newDelegation } = plan;
  if (newDelegation !== null) await keys.require({ root, role: root.roles.root }, `root ${root.number}`);
  await saveDraft(draft, context.journal);
  await checkout.commit(await pathsToCommit(checkout, draft), `${verb} ${name} ${version}`, author);
  await requireUnchangedFiles(signing, plan);
  if (newDelegation !== null)
    await signNextRoot(signing, root, newDelegation, withRights(command, plan), plan.secondKey);
  // An interrupted release may have left its root uncommitted.
  else await checkout.commit(rootFilesOf(plan), `Delegate ${name} in root ${root.number}`);
}

/** Returns the changed rollout files, with their authorizations and signatures. */
async function filesOfRollouts(checkout: Checkout, rollouts: readonly RolloutOfBundle[]): Promise<string[]> {
  const files = await checkout.changedFiles(["rollouts"]);
  return files.filter((file) => rollouts.some(({ name }) => file.startsWith(`rollouts/${name}.`)));
}

/** Names the edits of people that the release neither changes nor commits. */
export async function noteUntouchedFiles(
  { context, checkout }: SigningContext,
  { version, draft, rollouts, reverted, isPublished }: ReleasePlan,
  toSign: readonly RolloutOfBundle[],
): Promise<void> {
  for (const { file, deployed } of reverted) {
    const went = isHigherVersion(deployed ?? "", version) ? "moved on" : "was reverted";
    context.print(`${file} ${went} from ${version} to ${deployed}; add --version ${version} to roll it out again`);
  }
  const paths = rollouts.filter((rollout) => !toSign.includes(rollout)).map(({ file }) => file);
  // Some settings, such as `cosign`, are not part of a version, but other clones need them too.
  if (isPublished && toSign.length === 0) paths.push(...(await pathsToCommit(checkout, draft)));
  const uncommitted = paths.length === 0 ? [] : await checkout.changedFiles(paths);
  context.printNotes(
    "warning",
    uncommitted.map((file) => `${file} has changes that need no new version; commit and push them yourself`),
  );
}

/** An interrupted release may have published the version, but not copied it or its images. */
export async function copyPublished(
  signing: SigningContext,
  roots: RootChain,
  { name, version }: ReleasePlan,
  mirror: MirrorOptions,
): Promise<void> {
  const { repository } = signing.checkout;
  const published = await findVersion(repository, name, version);
  await publishImagesOf(signing.context, repository.folder, published.manifest, mirror);
  await copyToFolder(signing, roots, { ...published, file: "" }, mirror);
}

/** Returns the command with which the next signer, or the same person, continues the release. */
export function commandOf({ folder, selector }: ReleaseRequest): string {
  if (selector === undefined) return `skerry release ${shellLine(folder)}`;
  return shellLine("skerry", "bundle", "remove", folder, "--selector", selector);
}

/** Returns the command with which the next signer arrives at the same root. */
function withRights(command: string, { delegates, secondKey }: ReleasePlan): string {
  if (!delegates) return command;
  return `${command} --delegate${secondKey === undefined ? "" : ` --second-key ${keyPath(secondKey)}`}`;
}

/**
 * The last signer performs the rollout, and would miss changes that exist only in this checkout.
 */
async function requireRolloutsForOthers({ checkout, keys }: SigningContext, plan: ReleasePlan): Promise<void> {
  const { root, name } = plan;
  const [where] = await checkout.changedFiles(plan.outdated.map(({ file }) => file));
  if (where === undefined || plan.isPublished) return;
  for (const role of [bundleRule(root, name).role, ...(plan.newDelegation === null ? [] : [root.roles.root])]) {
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
async function authorOfChange({ repository }: Checkout, { before, draft }: ReleasePlan): Promise<string | undefined> {
  const range = before === null ? "HEAD" : `${before.manifest.source.commit}..HEAD`;
  const log = ["-c", "log.showSignature=false", "log", "-1", "--no-merges", "--format=%an <%ae>"];
  return (await gitTextOrNull(repository.folder, [...log, range, "--", ...draft.paths])) || undefined;
}

async function publishVersion(signing: SigningContext, plan: ReleasePlan, command: string, mirror: MirrorOptions) {
  const { context, checkout, keys } = signing;
  const { name, version, draft } = plan;
  const { journal } = context;
  const { folder } = checkout.repository;
  const roots = await readRootChain(folder);
  // Later commits, such as that of the first signature, must not change the bytes.
  const repository = await lastChange(checkout.repository, draft.paths);
  const history = async (bundle: string) => (await readSignedHistory(repository, bundle, roots.chain)).signed;
  const rule = bundleRule(roots.newest.document, name);
  const waiting = await readWaitingVersion(folder, name, rule);
  const build = (at: Repository) => buildBundle(at, draft.path, roots.newest.document, history, version);
  const built = await buildToSign(repository, waiting, build);
  await requireReviewedContent(signing, plan, built);
  const file = await stageBundle(folder, built, journal);
  const stored = await collectSignatures(folder, built, waiting, rule);
  context.printNotes("warning", stored.warnings);
  for (const [signer, text] of stored.valid) await writeJournaled(`${file}.${signer}.sig`, text, journal);
  const document = await keys.sign(file, rule);
  const missing = missingSigners(document, rule);
  if (missing !== null) {
    await writeWaitingVersion(folder, built, document, plan.before?.manifest, journal);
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

/** Returns a file that other people must sign too, or null if there is none. */
async function writeRollouts(
  { context: { journal }, keys }: SigningContext,
  plan: ReleasePlan,
  rollouts: readonly RolloutOfBundle[],
): Promise<{ file: string; missing: MissingSigners } | null> {
  const { root } = plan;
  const { folder } = plan.draft;
  await rm(join(folder, signaturesPath(plan.name)), { recursive: true, force: true });
  journal("build.write", "after");
  const rule = rolloutRule(root);
  let unsigned: { file: string; missing: MissingSigners } | null = null;
  for (const rollout of rollouts) {
    const { name, file, text } = rollout;
    const next = nextRollout(plan, rollout);
    if (next !== text) await writeJournaled(join(folder, file), next, journal);
    if (rule === null) continue;
    const authorization = await writeRolloutAuthorization(folder, name, (await readRootChain(folder)).newest, journal);
    const missing = missingSigners(await keys.sign(authorization, rule), rule);
    if (missing !== null) unsigned = { file, missing };
  }
  return unsigned;
}
