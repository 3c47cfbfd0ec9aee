/** This file releases a bundle's folder if its rollout files do not have the folder's content. */

import { existsSync } from "node:fs";
import { join } from "node:path";
import type { Rollout } from "../../shared/contract/documents/rollout.ts";
import { delegationFor } from "../../shared/contract/documents/root.ts";
import { matchesAnyPattern } from "../../shared/contract/documents/schema-types.ts";
import { AppError, allErrorsIn } from "../../shared/errors.ts";
import { isHigherVersion } from "../../shared/semver.ts";
import { readBundle } from "../build/build-bundle.ts";
import { MissingRights } from "../build/checks/missing-rights.ts";
import { followedPaths } from "../build/content/hotfix-files.ts";
import { requireCommittedSources } from "../build/content/unread-files.ts";
import { ErrorList } from "../build/error-list.ts";
import { imagesInFiles } from "../build/images/lock-file.ts";
import type { Draft } from "../checkout/draft.ts";
import { rolloutRule } from "../checkout/half-signed.ts";
import type { SigningContext } from "../checkout/signing-context.ts";
import { type PublishedVersion, readHistory, readSignedManifest } from "../git/bundle-history.ts";
import { readCommittedText } from "../git/repository.ts";
import { gitTextOrNull } from "../git/run-git.ts";
import type { VersionContent } from "../inspect/versions.ts";
import { findVersion } from "../inspect/versions.ts";
import { causesOf } from "../release/cause-commits.ts";
import {
  type BuiltRelease,
  buildRelease,
  isStillSigned,
  releaseAs,
  withVersionInSource,
} from "../release/plan-release.ts";
import { bundleRule, checkContent } from "../release/review-release.ts";
import { signRelease } from "../release/run-release.ts";
import { hasContentOf } from "../release/versions/choose-version.ts";
import { chooseVersions, publishedVersion, type VersionMove } from "./choose-versions.ts";
import {
  attempt,
  type Comparison,
  keysOfRule,
  type SourceFolder,
  type Step,
  someOf,
  touches,
  withOneSigner,
} from "./comparison.ts";
import { moveTitle } from "./describe-move.ts";
import { rolloutAtBase } from "./fleet-files.ts";
import { promoteWaiting } from "./promotion-steps.ts";
import { listOfRelease, planPromotions, type RolloutPromotion, startsNewVersion } from "./promotions.ts";
import { noteBuildSettings } from "./review-notes.ts";
import { reviewVersion } from "./review-version.ts";
import { noRollbackText, type PastVersion, rollbackRemarks, type TrackedRollout, trackRollouts } from "./rollbacks.ts";
import { RunPreview } from "./run-preview.ts";
import { noteOwnBranch, noteUnlocked, rangesOf } from "./unlocked-sources.ts";
import { noteOverridden } from "./unreached-sites.ts";
import { readWaitingFile } from "./waiting-files.ts";

export async function compareBundle(fleet: Comparison, folder: SourceFolder, runs: RunPreview): Promise<void> {
  const { path, source, rollouts } = folder;
  if (rollouts === null) return;
  const { signing, changed, notice } = fleet;
  const { context, checkout } = signing;
  const unreadable = new ErrorList();
  const sources = await followedPaths({ folder: checkout.repository.folder, treeish: "HEAD", path }, unreadable);
  const own = [...sources, ...rollouts.map(({ file }) => file)];
  const paths = [...own, "root", ...fleet.policyPaths];
  const warnings: string[] = [];
  const printNotes = (_kind: string, notes: readonly string[]): void => void warnings.push(...notes);
  const comparison = { ...fleet, signing: { ...signing, context: { ...context, printNotes } } };
  const noteWarnings = (): void => {
    for (const text of warnings.splice(0)) notice("warning", own, text);
  };
  await attempt(comparison, paths, async () => {
    if (rollouts.length === 0) notice("warning", own, `${path} reaches no site, because no rollout file belongs to it`);
    await noteBuildSettings(comparison, folder);
    await noteOwnBranch(comparison, folder);
    const { versions } = await readHistory(checkout.repository, source.name);
    const mayHaveChanged = touches(changed, paths) || unreadable.sorted().length > 0;
    if (!mayHaveChanged && (await isReleased(comparison, folder, sources, versions))) return;
    // Nothing may reach a site before it is on `main`, and that holds for shared files too.
    if (!signing.dryRun) await requireCommittedSources(checkout.repository, path, sources);
    const tracked = await trackRollouts(checkout.repository.folder, path, rollouts, versions);
    const digests = earlierDigests(tracked, versions);
    const build = () => buildFolder(comparison, folder, sources, digests, runs);
    const release = await context.progress.during(`building ${path}`, build, { mayPrompt: true });
    if (release === null) return;
    const checkUnchanged = async () => warnings.push(...(await checkContent(signing, release)).warnings);
    if (rollouts.length === 0) return void (await checkUnchanged());
    refuseStaleVersion(
      comparison,
      release,
      tracked,
      await Promise.all(tracked.map((each) => rolloutAtBase(comparison, each.file))),
    );
    await refuseUndoneRevert(release, tracked);
    const moves = await chooseVersions(comparison, release, tracked, runs);
    if (moves.length === 0) await checkUnchanged();
    if (moves.length === 0 && touches(changed, [path]) && tracked.every(({ waiting }) => waiting.length === 0))
      notice("warning", own, `the change of ${path} makes no new version`);
    await noteOverridden(comparison, folder, release, runs);
    if (moves.length > 0 && signing.dryRun) await noteUnlocked(comparison, release, digests, own);
    const forward = moves.flatMap((move) => (move.isRollback ? [] : move.rollouts));
    const lacking = forward.flatMap((rollout) => runs.sitesLackingValues(rollout, release.built.manifest));
    if (lacking.length > 0)
      notice(
        "waiting",
        own,
        `${path} needs the merged values of ${someOf(lacking)}. The first job after their records are published releases it`,
      );
    const promotions = await planPromotions(comparison, release, tracked, moves, runs);
    let isReady = lacking.length === 0;
    for (const move of moves.filter(({ isRollback }) => isRollback || lacking.length === 0)) {
      const news = promotions.filter((each) => each.newVersion === move.version);
      if (news.length === 0) continue;
      const step = await releaseStep(comparison, release, move, news, runs);
      noteWarnings();
      if (!(await comparison.step(step))) isReady = false;
    }
    if (isReady) await promoteWaiting(comparison, release, promotions, runs);
  });
  noteWarnings();
}

/** Most folders are as their last release has left them, and need no build. */
async function isReleased(
  { signing, roots }: Comparison,
  { path, source, rollouts }: SourceFolder,
  sources: readonly string[],
  versions: readonly PublishedVersion[],
): Promise<boolean> {
  const { folder } = signing.checkout.repository;
  // The revert of a change that waits gives the folder the content of the running version again.
  for (const { name, spec } of rollouts ?? []) {
    const newest = (await readWaitingFile(folder, name)).waiting.at(-1);
    if (newest !== undefined && newest.version !== spec.version) return false;
  }
  for (const version of new Set(rollouts?.map(({ spec }) => spec.version))) {
    const published = versions.find(({ manifest }) => manifest.version === version);
    if (published === undefined || rangesOf(source).length > 0) return false;
    const { manifest, commit } = published;
    if (manifest.source.path !== path || manifest.epoch !== delegationFor(roots.newest.document, source.name)?.epoch)
      return false;
    if (!isStillSigned({ manifest, document: await readSignedManifest(folder, commit) }, roots)) return false;
    if ((await gitTextOrNull(folder, ["diff-tree", "-r", manifest.source.commit, "HEAD", "--", ...sources])) !== "")
      return false;
  }
  return true;
}

/**
 * The lock has dropped the images that a revert brings back, and their tags may have moved since.
 * The lock of a new hotfix lacks its images, too.
 */
function earlierDigests(
  rollouts: readonly TrackedRollout[],
  versions: readonly PublishedVersion[],
): Map<string, string> {
  const named = rollouts.flatMap(({ present, earlier, waiting, change }): Pick<PastVersion, "published">[] => {
    const wasReverted = isHigherVersion(earlier[0]?.version ?? "", present.version);
    if (change === "reverted")
      return [...waiting.toReversed().map((published) => ({ published })), present, ...earlier];
    const { source, seq = 0 } = present.published?.manifest ?? {};
    const older = versions.filter(({ manifest }) => manifest.seq < seq);
    return wasReverted || isNewHotfix(source?.path, older) ? [present] : [];
  });
  const images = named.toReversed().flatMap(({ published }) => published?.manifest.images ?? []);
  return new Map(images.map(({ ref, digest }) => [ref, digest]));
}

/** Returns true if the bundle has versions, but none of them from this folder. */
function isNewHotfix(path: string | undefined, versions: readonly PublishedVersion[]): boolean {
  return versions.length > 0 && versions.every(({ manifest }) => manifest.source.path !== path);
}

/**
 * Git cannot revert the pull request that added a hotfix's folder once a job has changed a file of
 * it. So only the source commit of its first version has the new lock, and the next commit restores
 * the merged one. A branch for review keeps the new lock, because a squash would lose it.
 */
async function lockAsMerged({ checkout }: SigningContext, { draft, history }: BuiltRelease): Promise<Draft["edits"]> {
  const file = `${draft.path}/lock.yaml`;
  const changesOnlyLock = draft.edits.size === 1 && draft.edits.has(file);
  if (!changesOnlyLock || checkout.review !== undefined || !isNewHotfix(draft.path, history.versions)) return new Map();
  // A folder that was only renamed is no hotfix.
  const hasOriginal = history.versions.some(({ manifest }) => existsSync(join(draft.folder, manifest.source.path)));
  return new Map(hasOriginal ? [[file, await readCommittedText({ ...draft, treeish: "HEAD" }, file)]] : []);
}

/** Returns null if the bundle needs a new root, which `skerry apply` never signs. */
async function buildFolder(
  { signing, roots, notice }: Comparison,
  { path, source }: SourceFolder,
  sources: readonly string[],
  digests: ReadonlyMap<string, string>,
  { records }: RunPreview,
): Promise<BuiltRelease | null> {
  const folder = path.slice("bundles/".length);
  const waitForRoot = (needs: string, options = ""): null => {
    const isListed = [...records.values()].some(({ record }) => matchesAnyPattern(record.bundles, source.name));
    const commands = [
      ...(isListed || records.size === 0 ? [] : [`bundle add ${folder}`]),
      `release ${folder} --delegate${options}`,
    ].map((command) => `\`skerry ${command} --branch NAME --no-publish\``);
    notice(
      "waiting",
      sources,
      `${path} is not released, because the root does not allow ${needs}. A holder of the root key runs ${commands.join(", and then ")}`,
    );
    return null;
  };
  try {
    const release = await buildRelease(signing.context, signing.checkout, roots, { folder, images: [], digests });
    return release.newDelegation === null ? release : waitForRoot(`a bundle named ${release.name}`);
  } catch (error) {
    const [missing, ...others] = allErrorsIn(error);
    if (!(missing instanceof MissingRights) || others.length > 0) throw error;
    return waitForRoot(someOf([...missing.reasons.keys()]), missing.lacksKey ? " --second-key FILE" : "");
  }
}

/** A release branch is stale if the folder has changed on `main` since that release. */
function refuseStaleVersion(
  { changed }: Comparison,
  release: BuiltRelease,
  rollouts: readonly TrackedRollout[],
  atBase: readonly (Rollout | null)[],
): void {
  for (const [index, { file, present, earlier, passed }] of rollouts.entries()) {
    const { version } = present;
    const before = atBase[index]?.version ?? version;
    const manifest = publishedVersion(release, version)?.manifest;
    const isRevert =
      isHigherVersion(before, version) ||
      (!isHigherVersion(version, before) && earlier.some((each) => each.version === version));
    if (!changed.has(file) || before === version || isRevert || manifest === undefined) continue;
    if (passed.includes(version)) continue;
    if (hasContentOf(release, manifest)) continue;
    throw new AppError(
      "digest",
      `${release.name} ${version} does not have the content that ${release.draft.path} has now`,
      {
        where: file,
        fix: "if this is the branch of a release, close it, because it is out of date; otherwise leave `version` to `skerry apply`",
      },
    );
  }
}

/** A tag policy or a range would choose again what a person has just reverted. */
async function refuseUndoneRevert(release: BuiltRelease, rollouts: readonly TrackedRollout[]): Promise<void> {
  const { source, built, draft } = release;
  const reverted = rollouts.find(({ change }) => change === "reverted");
  const running = (reverted?.waiting.at(-1) ?? reverted?.present.published)?.manifest;
  const ranges = rangesOf(source);
  if (running === undefined || ranges.length === 0 || draft.edits.size === 0) return;
  const written = await readBundle({ ...draft, treeish: "HEAD" }).then(
    ({ files }) => imagesInFiles(files),
    () => null,
  );
  const returns = built.manifest.images.find(
    ({ ref }) =>
      written?.every((image) => image.split("@")[0] !== ref) && running.images.some((each) => each.ref === ref),
  );
  if (returns === undefined && !hasContentOf(release, running)) return;
  throw new AppError(
    "config",
    `a release would undo the revert, and choose ${returns?.ref ?? "the same content"} again`,
    {
      where: `${draft.path}/bundle.yaml`,
      fix: `narrow the range ${ranges.join(", or ")}`,
    },
  );
}

async function releaseStep(
  comparison: Comparison,
  release: BuiltRelease,
  { version, isRollback, obstacles }: VersionMove,
  promotions: readonly RolloutPromotion[],
  runs: RunPreview,
): Promise<Step> {
  const { signing } = comparison;
  const { name, root, draft, built } = release;
  const rollouts = promotions.map(({ rollout }) => rollout);
  const starting = promotions.filter(startsNewVersion).map(({ rollout }) => rollout);
  const before = await versionBefore(comparison, release, rollouts);
  const isRevert = rollouts.some(({ change }) => change === "reverted");
  const choice = { version, before, outdated: rollouts, reverted: [], isRevert: isRevert || isRollback };
  const chosen = releaseAs(release, choice);
  // An edit of bundle.yaml would make a revert of its neighbouring lines conflict. But signed
  // delays begin at the version's commit, so that commit must not be an old one.
  const hasDelays = !isRollback && built.manifest.scope.some(({ after }) => after !== undefined);
  const plan = hasDelays ? await withVersionInSource(chosen) : chosen;
  const remarksOn = async (rollout: TrackedRollout, schedule: string): Promise<string[]> => {
    const obstacle = obstacles?.get(rollout);
    if (obstacle !== undefined)
      comparison.notice("no rollback", draft.paths, noRollbackText(rollout, obstacle, schedule));
    return isRollback ? await rollbackRemarks(comparison, rollout, version, runs) : [];
  };
  const { review, ...reviewed } = await reviewVersion(
    comparison,
    { plan, rollouts, toSign: starting, isRollback, undoesChange: isRevert, mirror: {}, remarksOn },
    runs,
  );
  noteReplacedVersions(comparison, release, { version, rollouts });
  const ofMoves = starting.length === 0 ? null : rolloutRule(root);
  const step: Step = {
    ...reviewed,
    title: moveTitle(name, before?.manifest.version, version, reviewed.rollsBack),
    bundle: name,
    keys: [
      keysOfRule(signing, name, plan.isPublished ? withOneSigner(bundleRule(root, name)) : bundleRule(root, name)),
      ...(ofMoves === null ? [] : [keysOfRule(signing, "rollout files", ofMoves)]),
    ],
    take: async () => {
      const verb = isRollback ? "Restore" : built.manifest.remove === true ? "Remove" : "Release";
      await signRelease(signing, plan, review, {
        command: "skerry apply",
        verb,
        mirror: {},
        laterEdits: new Map([...(await lockAsMerged(signing, release)), ...promotions.map(listOfRelease)]),
        trailers: await causesOf(
          signing.checkout.repository,
          draft.paths,
          starting.map((each) => ({ name: each.name, since: each.present.commit })),
        ),
      });
    },
  };
  return step;
}

/**
 * The last rollout is usually production, so the plan shows what changes there. New files are
 * compared with the bundle's newest version.
 */
async function versionBefore(
  comparison: Comparison,
  release: BuiltRelease,
  rollouts: readonly TrackedRollout[],
): Promise<VersionContent | null> {
  const named: { version: string }[] = [];
  for (const { file, earlier } of rollouts.toReversed()) {
    const atBase = await rolloutAtBase(comparison, file);
    if (atBase !== null) named.push(atBase, ...earlier);
  }
  const found =
    named.find(({ version }) => publishedVersion(release, version)) ?? release.history.versions[0]?.manifest;
  return found === undefined
    ? null
    : await findVersion(comparison.signing.checkout.repository, release.name, found.version);
}

/** Names versions that people have written, and that the release replaces. */
function noteReplacedVersions(
  { changed, notice }: Comparison,
  release: BuiltRelease,
  { version, rollouts }: Pick<VersionMove, "version" | "rollouts">,
): void {
  for (const { file, present } of rollouts) {
    if (present.version === version || release.taken.includes(present.version)) continue;
    notice(
      changed.has(file) ? "error" : "warning",
      [file],
      `${file} names ${present.version}, which does not exist, so ${version} replaces it. To choose a number, write it into bundle.yaml`,
    );
  }
}
