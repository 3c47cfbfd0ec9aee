import { rm } from "node:fs/promises";
import { join } from "node:path";
import { BUNDLE_NAMESPACE } from "../../shared/documents/bundle-manifest.ts";
import { delegationFor, type RootDocument } from "../../shared/documents/root.ts";
import { matchesAnyPattern } from "../../shared/documents/schema-types.ts";
import { AppError } from "../../shared/errors.ts";
import { listFolder } from "../../shared/files/list-folder.ts";
import { isHigherVersion } from "../../shared/semver.ts";
import { shellLine } from "../../shared/shell-line.ts";
import { isInScope } from "../../shared/verify/bundle.ts";
import { buildBundle } from "../build/build-bundle.ts";
import { lineEndingWarnings } from "../build/checks/work-tree.ts";
import { commitChanges } from "../build/content/locked-git.ts";
import { requireDelegation } from "../build/history-position.ts";
import { type StagedBundle, stageBundle } from "../build/staged-bundle.ts";
import { allVersions, readHistory, readSignedHistory } from "../git/bundle-history.ts";
import { lastChange, type Repository } from "../git/repository.ts";
import { gitTextOrNull } from "../git/run-git.ts";
import { verifyImageSignatures } from "../images/verify-signatures.ts";
import { type MirrorOptions, publishImagesOf } from "../images/version-images.ts";
import { diffBundles, removalEffect } from "../inspect/diff-bundles.ts";
import { findVersion } from "../inspect/versions.ts";
import { enforcePolicies } from "../policies/enforce-policies.ts";
import { verifyStaged } from "../publish/bundle-branch.ts";
import { publishToGit } from "../publish/publish-to-git.ts";
import { publishToMirror } from "../publish/publish-to-mirror.ts";
import { type RootChain, readRootChain } from "../sign/root-chain.ts";
import { writeJournaled } from "../sign/signed-files.ts";
import { writeRolloutAuthorization } from "../sign/write-rollout-authorization.ts";
import { readSiteRecords } from "../sign/write-site-records.ts";
import { isHubOlderThan } from "./ask-hub.ts";
import { checkImages } from "./check-images.ts";
import type { Checkout } from "./checkout.ts";
import { requireReviewedContent, requireUnchangedFiles } from "./committed-content.ts";
import { saveDraft } from "./draft.ts";
import { editYaml, withVersion } from "./edit-yaml.ts";
import { printNextRoot, rootPaths, signNextRoot } from "./extend-root.ts";
import { CRASHES_SINCE, type FleetOfNewRollout, firstRolloutYaml, shortSoakWarnings } from "./first-files.ts";
import { halfSigned, rolloutRule, signaturesPath } from "./half-signed.ts";
import { diffNotes } from "./moves/diff-notes.ts";
import { type CompareValues, confirmMoves, type MoveReview, reviewMoves } from "./moves/review-moves.ts";
import { buildToSign, collectSignatures, compareWithWaiting } from "./next-signer.ts";
import { type MissingSigners, missingSigners, type SigningRule, waitsForSigner } from "./own-keys.ts";
import { planRelease, type ReleasePlan, type ReleaseRequest } from "./plan-release.ts";
import { printCommit } from "./print-commit.ts";
import { warnOfLostEffects } from "./release-warnings.ts";
import type { RolloutOfBundle } from "./rollout-files.ts";
import { keyPath } from "./second-key.ts";
import type { SigningContext } from "./signing-context.ts";
import { mayFetch } from "./update-repositories.ts";
import { readWaitingVersion, requireCommitted, writeWaitingVersion } from "./waiting-version.ts";

/**
 * Commits, builds, signs and publishes a bundle, and then changes its rollout files. Each step is
 * idempotent, so the same call continues after an interruption, or for a second signer.
 */
export async function release(
  signing: SigningContext,
  request: ReleaseRequest,
  mirror: MirrorOptions,
  compareValues?: CompareValues,
): Promise<ReleasePlan> {
  const { context, checkout, keys } = signing;
  const roots = await readRootChain(checkout.repository.folder);
  const planning = () => planRelease(context, checkout, roots, request);
  const mayPrompt = await mayFetch(checkout.repository.folder, `bundles/${request.folder}`);
  const plan = await context.progress.during(`building bundles/${request.folder}`, planning, { mayPrompt });
  const { name, version, root, draft, newDelegation } = plan;
  await enforcePolicies(context, checkout.repository, plan.built);
  await verifyImageSignatures(context, draft, plan.built.manifest);
  const toSign = [...plan.outdated, ...(await halfSigned(checkout, plan))];
  for (const { file, deployed } of plan.wentBack) {
    const went = isHigherVersion(deployed ?? "", version) ? "moved on" : "went back";
    context.print(`${file} ${went} from ${version} to ${deployed}; add --version ${version} to roll it out again`);
  }
  if (plan.isPublished && !signing.dryRun) {
    const { repository } = checkout;
    const published = await findVersion(repository, name, version);
    await publishImagesOf(context, repository.folder, published.manifest, mirror);
    await copyToFolder(signing, roots, { ...published, file: "" }, mirror);
  }
  if (plan.isPublished && toSign.length === 0) {
    context.print(`${name}@${version}: nothing is new`);
    // Some settings, such as `cosign`, are not part of a version, but other clones need them too.
    const uncommitted = await checkout.changedFiles([`${draft.path}/bundle.yaml`]);
    context.printNotes(
      "warning",
      uncommitted.map((file) => `${file} has changes that need no new version; commit and push them yourself`),
    );
    return plan;
  }
  if (plan.summary !== undefined) context.print(plan.summary);
  const hasOldHub = toSign.some(({ text }) => text === null) && (await isHubOlderThan(context, CRASHES_SINCE));
  const fleet = { sites: await countSites(signing, plan), hasOldHub };
  if (newDelegation !== null) await printNextRoot(signing, roots, root, newDelegation);
  const threshold = newDelegation?.threshold ?? 0;
  const hasVersions = plan.isPublished || plan.before !== null;
  if (hasVersions && threshold > (delegationFor(roots.newest.document, name)?.threshold ?? threshold)) {
    const note = `sites keep the version of ${name} that they run, but accept no other with fewer than ${threshold} signatures`;
    context.printNotes("warning", [note]);
  }
  await warnOfLostEffects(signing, plan);
  await checkImages(signing, plan, mirror);
  const review = await reviewMoves(signing, plan, compareValues);
  await printPlan(signing, plan, review);
  if (!plan.isPublished) await compareWithWaiting(signing, plan, bundleRule(root, name));
  await printRollouts(signing, plan, toSign, fleet);
  if (signing.dryRun) return plan;
  await confirmMoves(signing, plan, review);
  if (newDelegation !== null) await keys.require({ root, role: root.roles.root }, `root ${root.number}`);
  else if (!plan.isPublished) await keys.require(bundleRule(root, name), `${name}@${version}`);
  await requireRolloutsForOthers(signing, plan);
  const command = commandOf(request);
  const author = await authorOfChange(checkout, plan);
  await saveDraft(draft, context.journal);
  await checkout.commit([draft.path], `${request.remove ? "Remove" : "Release"} ${name} ${version}`, author);
  await requireUnchangedFiles(signing, plan);
  if (newDelegation !== null)
    await signNextRoot(signing, root, newDelegation, withRights(command, plan), plan.secondKey);
  // An interrupted release may have left its root uncommitted.
  else await checkout.commit(rootFilesOf(plan), `Delegate ${name} in root ${root.number}`);
  if (!plan.isPublished) await publishVersion(signing, plan, command, mirror);
  const unsigned = await writeRollouts(signing, plan, toSign, fleet);
  const files = (await listFolder(join(draft.folder, "rollouts"))).map((file) => `rollouts/${file}`);
  const paths = files.filter((file) => toSign.some((rollout) => file.startsWith(`rollouts/${rollout.name}.`)));
  await checkout.commit([...paths, signaturesPath(name)], `Roll out ${name} ${version}`, author);
  await checkout.push();
  if (unsigned !== null) throw waitsForSigner(unsigned.file, unsigned.missing, checkout.continuation(command));
  if (checkout.review !== undefined) context.print(`merge the branch ${checkout.review} to roll out ${version}`);
  return plan;
}

/** Returns the command with which the next signer, or the same person, continues the release. */
function commandOf({ folder, selector }: ReleaseRequest): string {
  if (selector === undefined) return `skerry release ${shellLine(folder)}`;
  return shellLine("skerry", "bundle", "remove", folder, "--selector", selector);
}

/** Only a release that can sign a root commits the root's files. */
function rootFilesOf({ root, name, newDelegation, before, delegates }: ReleasePlan): string[] {
  return newDelegation !== null || before === null || delegates ? rootPaths(delegationFor(root, name)) : [];
}

/** Returns the command with which the next signer arrives at the same root. */
function withRights(command: string, { delegates, secondKey }: ReleasePlan): string {
  if (!delegates) return command;
  return `${command} --delegate${secondKey === undefined ? "" : ` --second-key ${keyPath(secondKey)}`}`;
}

async function printPlan(
  { context, checkout }: SigningContext,
  plan: ReleasePlan,
  { moves }: MoveReview,
): Promise<void> {
  const { name, version, built, before } = plan;
  const { manifest } = built;
  context.printNotes("warning", built.warnings);
  context.printNotes("warning", await lineEndingWarnings(plan.draft, before?.manifest.source.commit));
  const changes = before === null ? "" : `, with these changes since ${before.manifest.version}`;
  context.print(`${plan.isPublished ? "use the published" : "sign"} ${name}@${version}${changes}:`);
  if (before !== null && before.manifest.epoch !== manifest.epoch) {
    context.print(`  epoch of the delegation: ${before.manifest.epoch} -> ${manifest.epoch}`);
  }
  for (const line of commitChanges(before?.manifest.source.inputs ?? {}, manifest.source.inputs))
    context.print(`  ${line}`);
  // The version's place in the history is not final here, so the diff leaves it out.
  const { epoch, seq, prev, floor } = manifest;
  const base = { manifest: { ...(before ?? built).manifest, epoch, seq, prev, floor }, files: before?.files ?? [] };
  const published = manifest.from === undefined ? [] : allVersions(await readHistory(checkout.repository, name));
  const lines = diffBundles(base, built, { notes: diffNotes(before, built, moves), published });
  context.print((lines.length > 0 ? lines : ["the same content"]).map((line) => `  ${line}`));
  if (manifest.remove !== true) return;
  const isHandedOver = moves.some(({ stage }) => stage === "handed-over");
  context.print(
    `  ${isHandedOver ? "the sites delete only the objects that are not marked to stay" : removalEffect([base], built)}`,
  );
}

/** Anyone who can push can change a rollout file, so its signers are shown the whole file. */
async function printRollouts(
  signing: SigningContext,
  plan: ReleasePlan,
  toSign: readonly RolloutOfBundle[],
  fleet: FleetOfNewRollout,
) {
  const { context } = signing;
  const { version, draft } = plan;
  await printCommit(signing, [draft.path, ...rootFilesOf(plan), ...toSign.map(({ file }) => file)], draft.edits);
  for (const { file, deployed, text, firstText } of plan.outdated) {
    context.print(`roll out by ${file}: ${deployed ?? "new"} -> ${version}`);
    if (text === null && firstText === undefined) context.printNotes("warning", shortSoakWarnings(file, fleet));
  }
  for (const rollout of rolloutRule(plan.root) === null ? [] : toSign) {
    const lines = nextRollout(plan, rollout, fleet).trimEnd().split(/\r?\n/);
    context.print(
      `sign ${rollout.file}:`,
      lines.map((line) => `  ${line}`),
    );
  }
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
 * Counts the sites of a first rollout. Throws if the fleet has sites but no record lists the
 * bundle, because the hub would refuse the rollout.
 */
async function countSites(
  { checkout, context }: SigningContext,
  { name, draft, outdated, built }: ReleasePlan,
): Promise<number> {
  if (outdated.every(({ deployed, firstText }) => deployed !== null || firstText !== undefined)) return 0;
  const records = await readSiteRecords(checkout.repository.folder);
  const listing = records.filter((record) => matchesAnyPattern(record.bundles, name));
  const count = listing.filter((record) => isInScope(built.manifest, record)).length;
  if (count < listing.length)
    context.print(`the scope includes ${count} of ${listing.length} sites: a rollout leaves out the others`);
  if (listing.length > 0 || records.length === 0) return count;
  throw new AppError("record", `no site record lists the bundle ${name}`, {
    fix: `run \`skerry bundle add ${shellLine(draft.path.slice("bundles/".length))}\` first; --selector chooses the sites`,
  });
}

/**
 * The author of a rollout's commit cannot approve the rollout, so a pipeline keeps the person as
 * author.
 */
async function authorOfChange({ repository }: Checkout, { before, draft }: ReleasePlan): Promise<string | undefined> {
  const range = before === null ? "HEAD" : `${before.manifest.source.commit}..HEAD`;
  const log = ["-c", "log.showSignature=false", "log", "-1", "--no-merges", "--format=%an <%ae>"];
  return (await gitTextOrNull(repository.folder, [...log, range, "--", draft.path])) || undefined;
}

function bundleRule(root: RootDocument, name: string): SigningRule {
  return { root, role: requireDelegation(root, name, `root/${root.number}.json`), namespace: BUNDLE_NAMESPACE };
}

async function publishVersion(signing: SigningContext, plan: ReleasePlan, command: string, mirror: MirrorOptions) {
  const { context, checkout, keys } = signing;
  const { name, version, draft } = plan;
  const { journal } = context;
  const { folder } = checkout.repository;
  const roots = await readRootChain(folder);
  // Later commits, such as that of the first signature, must not change the bytes.
  const repository = await lastChange(checkout.repository, draft.path);
  const history = async (bundle: string) => (await readSignedHistory(repository, bundle, roots.chain)).signed;
  const rule = bundleRule(roots.newest.document, name);
  const waiting = await readWaitingVersion(folder, name, rule);
  const build = (at: Repository) => buildBundle(at, draft.path, roots.newest.document, history);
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
  const publish = () => publishToGit(repository, roots, staged, journal);
  const { leftOut, warnings = [] } = await context.progress.during("publishing", publish, { mayPrompt: true });
  context.print(`published ${name}@${version} sha256:${built.digest}`);
  context.printNotes("left out", leftOut);
  context.printNotes("warning", warnings);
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

function nextRollout(
  { name, version, built }: ReleasePlan,
  { text, firstText }: RolloutOfBundle,
  fleet: FleetOfNewRollout,
): string {
  const next = withVersion(text ?? firstText ?? firstRolloutYaml(name, version, fleet), version);
  // A removal has no variables, and the hub refuses values for variables that do not exist.
  const dropsValues = built.manifest.remove === true && /^values:/m.test(next);
  return dropsValues ? editYaml(next, (yaml) => yaml.delete("values")) : next;
}

/** Returns a file that other people must sign too, or null if there is none. */
async function writeRollouts(
  { context: { journal }, keys }: SigningContext,
  plan: ReleasePlan,
  rollouts: readonly RolloutOfBundle[],
  fleet: FleetOfNewRollout,
): Promise<{ file: string; missing: MissingSigners } | null> {
  const { root } = plan;
  const { folder } = plan.draft;
  await rm(join(folder, signaturesPath(plan.name)), { recursive: true, force: true });
  journal("build.write", "after");
  const rule = rolloutRule(root);
  let unsigned: { file: string; missing: MissingSigners } | null = null;
  for (const rollout of rollouts) {
    const { name, file, text } = rollout;
    const next = nextRollout(plan, rollout, fleet);
    if (next !== text) await writeJournaled(join(folder, file), next, journal);
    if (rule === null) continue;
    const authorization = await writeRolloutAuthorization(folder, name, (await readRootChain(folder)).newest, journal);
    const missing = missingSigners(await keys.sign(authorization, rule), rule);
    if (missing !== null) unsigned = { file, missing };
  }
  return unsigned;
}
