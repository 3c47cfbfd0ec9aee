/** This file releases a bundle's folder if its rollout files do not have the folder's content. */

import { type Rollout } from "../../shared/documents/rollout.ts";
import { delegationFor } from "../../shared/documents/root.ts";
import { formatTimestamp } from "../../shared/documents/schema-types.ts";
import { AppError, allErrorsIn } from "../../shared/errors.ts";
import { isHigherVersion } from "../../shared/semver.ts";
import { causeTrailers } from "../../shared/source/cause-trailer.ts";
import { readBundle } from "../build/build-bundle.ts";
import { type BundleSource, gitSourcesOf } from "../build/bundle-source.ts";
import { MissingRights } from "../build/checks/missing-rights.ts";
import { isOneVersion } from "../build/content/locked-chart.ts";
import { imagesInFiles } from "../build/images/lock-file.ts";
import { rolloutRule } from "../checkout/half-signed.ts";
import { type SigningRule } from "../checkout/own-keys.ts";
import { printCommit } from "../checkout/print-commit.ts";
import { rolloutsOf } from "../checkout/rollout-files.ts";
import { type SigningContext } from "../checkout/signing-context.ts";
import { type PublishedVersion, readHistory, readSignedManifest } from "../git/bundle-history.ts";
import { gitText, gitTextOrNull } from "../git/run-git.ts";
import type { VersionContent } from "../inspect/versions.ts";
import { findVersion } from "../inspect/versions.ts";
import { readPolicySettings, SETTINGS_FILE } from "../policies/policy-settings.ts";
import { diffNotes } from "../release/moves/diff-notes.ts";
import {
  type BuiltRelease,
  buildRelease,
  isStillSigned,
  releaseAs,
  withVersionInSource,
} from "../release/plan-release.ts";
import { bundleRule, checkContent, reviewRelease } from "../release/review-release.ts";
import { signRelease } from "../release/run-release.ts";
import { hasSameContent } from "../release/versions/choose-version.ts";
import { differentValueWarnings } from "../secrets/different-values.ts";
import {
  chooseVersions,
  publishedVersion,
  type TrackedRollout,
  trackRollouts,
  type VersionMove,
} from "./choose-versions.ts";
import { attempt, type Comparison, keysOfRule, type Step, someOf, touches } from "./comparison.ts";
import { type SourceFolder } from "./fleet-files.ts";
import { rolloutAtBase } from "./rollout-edits.ts";
import { RunPreview } from "./run-preview.ts";
import { describeVersion, moveTitle } from "./version-text.ts";

export async function compareBundle(comparison: Comparison, folder: SourceFolder, runs: RunPreview): Promise<void> {
  const { path, source, rollouts } = folder;
  if (rollouts === null) return;
  const { signing, changed, notice } = comparison;
  const { context, checkout } = signing;
  const policies = await readPolicySettings(checkout.repository, "work tree").catch(() => null);
  const own = [path, ...rollouts.map(({ file }) => file)];
  const paths = [...own, "root", SETTINGS_FILE, ...(policies === null ? [] : [policies.folder])];
  // The plan has its own words for a release, and shows the warnings at its top.
  const printNotes = (_kind: string, notes: readonly string[]): void =>
    notes.forEach((note) => notice("warning", own, note));
  const quiet = { ...signing, context: { ...context, print: () => {}, printNotes } };
  await attempt(comparison, paths, async () => {
    if (rollouts.length === 0) notice("warning", own, `${path} reaches no site, because no rollout file belongs to it`);
    const { versions } = await readHistory(checkout.repository, source.name);
    if (!touches(changed, paths) && (await isReleased(comparison, folder, versions))) return;
    const tracked = await trackRollouts(checkout.repository.folder, path, rollouts);
    const build = () => buildFolder({ ...comparison, signing: quiet }, path, earlierDigests(tracked, versions));
    const release = await context.progress.during(`building ${path}`, build, { mayPrompt: true });
    if (release === null) return;
    await checkContent(quiet, release);
    if (rollouts.length === 0) return;
    refuseStaleVersion(
      comparison,
      release,
      tracked,
      await Promise.all(tracked.map((each) => rolloutAtBase(comparison, each.file))),
    );
    await refuseUndoneRevert(release, tracked);
    const moves = await chooseVersions(comparison, release, tracked, runs);
    if (moves.length === 0 && touches(changed, [path]))
      notice("warning", own, `the change of ${path} makes no new version`);
    const forward = moves.flatMap((move) => (move.isRollback ? [] : move.rollouts));
    const lacking = forward.flatMap((rollout) => runs.sitesLackingValues(rollout, release.built.manifest));
    if (lacking.length > 0)
      notice(
        "waiting",
        own,
        `${path} needs the merged values of ${someOf(lacking)}. The first job after their records are published releases it`,
      );
    for (const move of moves.filter(({ isRollback }) => isRollback || lacking.length === 0))
      await comparison.step(await releaseStep(comparison, quiet, release, move, runs));
  });
}

/** Most folders are as their last release has left them, and need no build. */
async function isReleased(
  { signing, roots }: Comparison,
  { path, source, rollouts }: SourceFolder,
  versions: readonly PublishedVersion[],
): Promise<boolean> {
  const { folder } = signing.checkout.repository;
  for (const version of new Set(rollouts?.map(({ spec }) => spec.version))) {
    const published = versions.find(({ manifest }) => manifest.version === version);
    if (published === undefined || rangesOf(source).length > 0) return false;
    const { manifest, commit } = published;
    if (manifest.source.path !== path || manifest.epoch !== delegationFor(roots.newest.document, source.name)?.epoch)
      return false;
    if (!isStillSigned({ manifest, document: await readSignedManifest(folder, commit) }, roots)) return false;
    if ((await gitTextOrNull(folder, ["diff-tree", "-r", manifest.source.commit, "HEAD", "--", path])) !== "")
      return false;
  }
  return true;
}

/** Names what a release looks up again each time. */
function rangesOf(source: BundleSource): string[] {
  const { images, content } = source;
  const charts = content.by === "helm" ? content.charts.map(({ chart }) => chart) : [];
  return [
    ...images.flatMap(({ name, semver, pattern }) => ((semver ?? pattern) ? `${semver ?? pattern} of ${name}` : [])),
    ...charts.flatMap((chart) =>
      typeof chart === "string" || isOneVersion(chart) ? [] : `${chart.version} of ${chart.name}`,
    ),
    ...gitSourcesOf(source).flatMap(({ ref }) =>
      ref.kind === "branch" || ref.kind === "semver" ? `\`${ref.kind}\` of the Git source` : [],
    ),
  ];
}

/**
 * The lock has dropped the images that a revert brings back, and their tags may have moved since.
 */
function earlierDigests(
  rollouts: readonly TrackedRollout[],
  versions: readonly PublishedVersion[],
): Map<string, string> {
  const named = rollouts.flatMap(({ present, earlier, change }) => {
    const hasSteppedBack = isHigherVersion(earlier[0]?.version ?? "", present.version);
    return change === "reverted" || hasSteppedBack ? [present, ...(change === "reverted" ? earlier : [])] : [];
  });
  const images = named
    .toReversed()
    .flatMap(({ version }) => versions.find(({ manifest }) => manifest.version === version)?.manifest.images ?? []);
  return new Map(images.map(({ ref, digest }) => [ref, digest]));
}

/** Returns null if the bundle needs a new root, which `skerry apply` never signs. */
async function buildFolder(
  { signing, roots, notice }: Comparison,
  path: string,
  digests: ReadonlyMap<string, string>,
): Promise<BuiltRelease | null> {
  const folder = path.slice("bundles/".length);
  const waitForRoot = (needs: string, options = ""): null => {
    const command = `skerry release ${folder} --delegate${options} --branch NAME --no-publish`;
    notice(
      "waiting",
      [path],
      `${path} is not released, because the root does not allow ${needs}. A holder of the root key runs \`${command}\``,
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
  for (const [index, { file, present, earlier }] of rollouts.entries()) {
    const { version } = present;
    const before = atBase[index]?.version ?? version;
    const manifest = publishedVersion(release, version)?.manifest;
    const goesBack =
      isHigherVersion(before, version) ||
      (!isHigherVersion(version, before) && earlier.some((each) => each.version === version));
    if (!changed.has(file) || before === version || goesBack || manifest === undefined) continue;
    if (hasSameContent(release.built.manifest, manifest)) continue;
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
  const running = publishedVersion(release, reverted?.present.version ?? "")?.manifest;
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
  if (returns === undefined && !hasSameContent(built.manifest, running)) return;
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
  quiet: SigningContext,
  release: BuiltRelease,
  move: VersionMove,
  runs: RunPreview,
): Promise<Step> {
  const { signing } = comparison;
  const { name, root, draft, built } = release;
  const { version, rollouts, isRollback } = move;
  const before = await versionBefore(signing, release, move);
  const chosen = releaseAs(release, { version, before, outdated: rollouts, wentBack: [] });
  // An edit of bundle.yaml would make a revert of its neighbouring lines conflict. But signed
  // delays begin at the version's commit, so that commit must not be an old one.
  const hasDelays = !isRollback && built.manifest.scope.some(({ after }) => after !== undefined);
  const plan = hasDelays ? await withVersionInSource(chosen) : chosen;
  const review = await reviewRelease(quiet, plan, rollouts, {}, differentValueWarnings);
  await printCommit(quiet, [], plan.draft.edits);
  const next = {
    ...built.manifest,
    version,
    seq: Number.MAX_SAFE_INTEGER,
    createdAt: formatTimestamp(signing.context.now),
  };
  const target = publishedVersion(release, version) ?? { manifest: next, digest: built.digest };
  const effects: string[] = [];
  for (const rollout of rollouts) effects.push(await runs.describe(rollout, target, [draft.path], isRollback));
  await noteOtherFiles(comparison, release, move);
  const ofMoves = rolloutRule(root);
  return {
    title: moveTitle(name, before?.manifest.version, version, isRollback),
    changes: describeVersion(before, built, diffNotes(before, built, review.moves)),
    effects,
    isRollback,
    paths: [draft.path, ...rollouts.map(({ file }) => file)],
    keys: [
      // A rollback signs no version, but only the job that releases a bundle may move it.
      keysOfRule(signing, name, plan.isPublished ? withOneSigner(bundleRule(root, name)) : bundleRule(root, name)),
      ...(ofMoves === null ? [] : [keysOfRule(signing, "rollout files", ofMoves)]),
    ],
    take: async () => {
      const verb = isRollback ? "Restore" : built.manifest.remove === true ? "Remove" : "Release";
      await signRelease(signing, plan, review, {
        command: "skerry apply",
        verb,
        mirror: {},
        trailers: await causesOf(signing, draft.path, rollouts),
      });
    },
  };
}

function withOneSigner(rule: SigningRule): SigningRule {
  return { ...rule, role: { ...rule.role, threshold: 1 } };
}

/** The last rollout is usually production, so the plan shows what changes there. */
async function versionBefore(
  { checkout }: SigningContext,
  release: BuiltRelease,
  { rollouts }: VersionMove,
): Promise<VersionContent | null> {
  const named = rollouts.toReversed().flatMap(({ present, earlier }) => [present, ...earlier]);
  const found = named.find(({ version }) => publishedVersion(release, version) !== undefined);
  return found === undefined ? null : await findVersion(checkout.repository, release.name, found.version);
}

/** Names versions that people have written, and that the release replaces or leaves behind. */
async function noteOtherFiles(
  { signing, changed, notice }: Comparison,
  release: BuiltRelease,
  { version, rollouts }: VersionMove,
): Promise<void> {
  for (const { file, present } of rollouts) {
    if (present.version === version || release.taken.includes(present.version)) continue;
    notice(
      changed.has(file) ? "error" : "warning",
      [file],
      `${file} names ${present.version}, which does not exist, so ${version} replaces it. To choose a number, write it into bundle.yaml`,
    );
  }
  const reverted = rollouts.flatMap(({ change, present }) => (change === "reverted" ? present.version : []));
  for (const { file, written = "" } of reverted.length === 0 ? [] : await rolloutsOf(signing.checkout, release.name)) {
    if (!reverted.includes(written) || release.rollouts.some((each) => each.file === file)) continue;
    notice(
      "waiting",
      [release.draft.path],
      `the sites of ${file} keep ${written}, which has the reverted change. To move them too, write \`version: ${version}\` into that file`,
    );
  }
}

async function causesOf(
  { checkout }: SigningContext,
  path: string,
  rollouts: readonly TrackedRollout[],
): Promise<string[]> {
  const { folder, commit } = checkout.repository;
  const trailers: string[] = [];
  for (const { name, present } of rollouts) {
    const merges = await gitText(folder, ["rev-list", "--first-parent", `${present.commit}..${commit}`, "--", path]);
    trailers.push(...causeTrailers(name, merges.match(/\w+/g) ?? []));
  }
  return trailers;
}
