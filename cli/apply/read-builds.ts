/** This file builds the folders whose rollout files may not have their content. */

import { existsSync } from "node:fs";
import { join } from "node:path";
import { delegationFor } from "../../shared/contract/documents/root.ts";
import { matchesAnyPattern } from "../../shared/contract/documents/schema-types.ts";
import { jsonPointer } from "../../shared/contract/documents/validate.ts";
import { allErrorsIn } from "../../shared/errors.ts";
import { isJsonObject, type JsonObject, objectAt } from "../../shared/kubernetes/kube-object.ts";
import { readYamlDocuments } from "../../shared/yaml/yaml-documents.ts";
import { readBundle } from "../build/build-bundle.ts";
import { gitSourcesOf } from "../build/bundle-source.ts";
import { MissingRights } from "../build/checks/missing-rights.ts";
import { LOCKED_GIT } from "../build/content/git-source.ts";
import { followedPaths } from "../build/content/hotfix-files.ts";
import { sourceAt } from "../build/content/source-paths.ts";
import { requireCommittedSources } from "../build/content/unread-files.ts";
import { ErrorList } from "../build/error-list.ts";
import { isSameRepository } from "../build/images/image-name.ts";
import { imagesInFiles, readLock } from "../build/images/lock-file.ts";
import type { Draft } from "../checkout/draft.ts";
import { refuseNewSecrets } from "../checkout/print-commit.ts";
import { type BundleHistory, readSignedManifest } from "../git/bundle-history.ts";
import { remembered } from "../git/git-session.ts";
import { findBlobs, readCommittedText, repositoryName } from "../git/repository.ts";
import { gitTextOrNull } from "../git/run-git.ts";
import { fieldChanges } from "../inspect/field-changes.ts";
import { readSigners } from "../inspect/versions.ts";
import { pathsOf } from "../plan/choose-moves.ts";
import type { EditedDocument, FleetState, FolderBuild, FolderState, RolloutState } from "../plan/fleet-state.ts";
import { someOf, touches } from "../plan/plan.ts";
import { rangesOf } from "../plan/unlocked-sources.ts";
import { earlierDigests, isNewHotfix } from "../plan/versions/earlier-digests.ts";
import { findPublished, trackRollout } from "../plan/versions/tracked-rollout.ts";
import { buildRelease } from "../release/build-release.ts";
import { readTextOrEmpty } from "../sign/signed-files.ts";
import { withMerges, withReverts } from "./read-past.ts";
import { attempt, type Reading } from "./reading.ts";

type Known = Pick<FleetState, "rollouts" | "bundles" | "policyPaths" | "records">;

/** Returns the folder with its build, if it needs one, and its rollouts with their past. */
export async function readFolder(
  reading: Reading,
  known: Known,
  unread: FolderState,
): Promise<{ folder: FolderState; rollouts: RolloutState[] }> {
  const { signing, changed, base } = reading;
  const { repository } = signing.checkout;
  const { path, source } = unread;
  const history = known.bundles.get(source.name)?.history;
  if (unread.rollouts === null || history === undefined) return { folder: unread, rollouts: [] };
  const unreadable = new ErrorList();
  const sources = await followedPaths({ folder: repository.folder, treeish: "HEAD", path }, unreadable);
  const isChanged = changed.has(`${path}/bundle.yaml`);
  const sourceAtBase = (isChanged && (await sourceAt({ folder: repository.folder, path, treeish: base }))) || undefined;
  const folder = { ...unread, sources, sourceAtBase, readFromMain: filesReadFromMain(reading, unread) };
  const paths = pathsOf(known, folder);
  const own = known.rollouts.filter(({ name }) => folder.rollouts?.includes(name));
  const read = await attempt(reading, paths, async () => {
    const mayHaveChanged = touches(changed, paths) || unreadable.sorted().length > 0;
    if (!mayHaveChanged && (await isReleased(reading, folder, own, history))) return undefined;
    // Nothing may reach a site before it is on `main`, and that holds for shared files too.
    if (!signing.dryRun) await requireCommittedSources(repository, path, sources);
    const reverted: RolloutState[] = [];
    for (const rollout of own) reverted.push(await withReverts(reading, rollout, history, path));
    const digests = earlierDigests(
      reverted.map((rollout) => trackRollout(rollout, history, path)),
      history,
    );
    const work = () => buildFolder(reading, known, folder, digests);
    const build = await signing.context.progress.during(`building ${path}`, work, { mayPrompt: true });
    if (build === null) return undefined;
    const rollouts: RolloutState[] = [];
    for (const rollout of reverted) rollouts.push(await withMerges(reading, rollout, build, { history }));
    const mergedLock = await lockAsMerged(reading, build);
    return { build: { ...(await withSourceFacts(reading, build, rollouts)), mergedLock }, rollouts };
  });
  const { build, rollouts = [] } = read ?? {};
  if (folder.hotfix === undefined) return { folder: { ...folder, build }, rollouts };
  const pasts = new Map(rollouts.map(({ name, past }) => [name, past]));
  return { folder: { ...folder, build, hotfix: { ...folder.hotfix, pasts } }, rollouts: [] };
}

function filesReadFromMain({ signing, changed }: Reading, { path, source }: FolderState): string[] {
  const { folder, origin } = signing.checkout.repository;
  return gitSourcesOf(source)
    .filter(
      ({ ref, url }) => ref.kind === "branch" && ref.value === "main" && repositoryName(url) === repositoryName(origin),
    )
    .flatMap((git) => {
      const copy = join(folder, path, LOCKED_GIT, git.name);
      return [...changed].filter((file) => file.startsWith(`${git.path}/`) || existsSync(join(copy, file)));
    });
}

/** Most folders are as their last release has left them, and need no build. */
async function isReleased(
  { signing, roots }: Reading,
  { path, source, sources }: FolderState,
  rollouts: readonly RolloutState[],
  history: BundleHistory,
): Promise<boolean> {
  const { folder } = signing.checkout.repository;
  // The revert of a change that waits gives the folder the content of the running version again.
  if (rollouts.some(({ list, spec }) => (list.waiting.at(-1)?.version ?? spec.version) !== spec.version)) return false;
  for (const version of new Set(rollouts.map(({ spec }) => spec.version))) {
    const published = findPublished(history, version);
    if (published === undefined || rangesOf(source).length > 0) return false;
    const { manifest, commit } = published;
    if (manifest.source.path !== path || manifest.epoch !== delegationFor(roots.newest.document, source.name)?.epoch)
      return false;
    const { keys, threshold } = readSigners(
      { manifest, document: await readSignedManifest(folder, commit) },
      roots.newest,
    );
    if (keys.length < threshold) return false;
    if ((await gitTextOrNull(folder, ["diff-tree", "-r", manifest.source.commit, "HEAD", "--", ...sources])) !== "")
      return false;
  }
  return true;
}

/** Returns null if the bundle needs a new root, which `skerry apply` never signs. */
async function buildFolder(
  { signing, roots, log }: Reading,
  { records, rollouts }: Known,
  { path, source, sources, rollouts: names }: FolderState,
  digests: ReadonlyMap<string, string>,
): Promise<FolderBuild | null> {
  const folder = path.slice("bundles/".length);
  const waitForRoot = (needs: string, options = ""): null => {
    const isListed = [...records.values()].some(({ record }) => matchesAnyPattern(record.bundles, source.name));
    const commands = [
      ...(isListed || records.size === 0 ? [] : [`bundle add ${folder}`]),
      `release ${folder} --delegate${options}`,
    ].map((command) => `\`skerry ${command} --branch NAME --no-publish\``);
    log.notice(
      "waiting",
      sources,
      `${path} is not released, because the root does not allow ${needs}. A holder of the root key runs ${commands.join(", and then ")}`,
    );
    return null;
  };
  const warnings: string[] = [];
  try {
    const build = await buildRelease(
      signing.context,
      signing.checkout,
      roots,
      { folder, images: [], digests },
      warnings,
    );
    if (build.newDelegation !== null) return waitForRoot(`a bundle named ${build.name}`);
    await refuseNewSecrets(build.draft.folder, [...build.draft.edits.keys()], build.draft.edits);
    return build;
  } catch (error) {
    const [missing, ...others] = allErrorsIn(error);
    if (!(missing instanceof MissingRights) || others.length > 0) throw error;
    return waitForRoot(someOf([...missing.reasons.keys()]), missing.lacksKey ? " --second-key FILE" : "");
  } finally {
    const own = [...sources, ...rollouts.flatMap(({ name, file }) => (names?.includes(name) ? file : []))];
    for (const text of warnings) log.notice("warning", own, text);
  }
}

/**
 * Git cannot revert the pull request that added a hotfix's folder once a job has changed a file of
 * it. So only the source commit of its first version has the new lock, and the next commit restores
 * the merged one. A branch for review keeps the new lock, because a squash would lose it.
 */
async function lockAsMerged({ signing }: Reading, { draft, history, source }: FolderBuild): Promise<Draft["edits"]> {
  const file = `${draft.path}/lock.yaml`;
  const changesOnlyLock = draft.edits.size === 1 && draft.edits.has(file);
  const isHotfix = source.base !== undefined || isNewHotfix(draft.path, history.versions);
  if (!changesOnlyLock || signing.checkout.review !== undefined || !isHotfix) return new Map();
  // A folder that was only renamed is no hotfix.
  const hasOriginal = history.versions.some(({ manifest }) => existsSync(join(draft.folder, manifest.source.path)));
  return new Map(hasOriginal ? [[file, await readCommittedText({ ...draft, treeish: "HEAD" }, file)]] : []);
}

/** Adds what the ranges of the sources have chosen, and what has changed in their shared files. */
export async function withSourceFacts<Build extends FolderBuild>(
  reading: Reading,
  build: Build,
  rollouts: readonly RolloutState[],
): Promise<Build> {
  const { draft, source, built } = build;
  const shared = draft.paths.filter((each) => each !== draft.path);
  const sharedEdits = new Map<string, readonly EditedDocument[]>();
  for (const file of [...reading.changed].filter((each) => touches(new Set([each]), shared)))
    sharedEdits.set(file, await remembered(["edits in", file], () => editsIn(reading, file)));
  if (rangesOf(source).length === 0) return { ...build, sharedEdits };
  const images = built.manifest.images.map(({ ref }) => ref);
  const policies = source.images.filter(({ semver, pattern }) => semver ?? pattern);
  const { charts, git = {} } = await readLock(draft);
  const chosen = [
    ...images.filter((ref) => policies.some(({ name }) => isSameRepository(name, ref))),
    ...Object.entries(charts).map(([name, { version, digest }]) => `${version} ${digest} for the chart ${name}`),
    ...Object.values(git).map(({ repository, ref, commit }) => `the commit ${commit} for ${ref} of ${repository}`),
  ];
  const isAfterRevert = draft.edits.size > 0 && rollouts.some(({ past }) => past?.reverts === "all");
  const written = isAfterRevert ? await committedImages(draft) : null;
  const chosenImages = images.filter((ref) => written?.every((image) => image.split("@")[0] !== ref));
  return { ...build, sharedEdits, chosen, chosenImages };
}

function committedImages(draft: Draft): Promise<string[] | null> {
  return new ErrorList().attempt(
    async () => imagesInFiles((await readBundle({ ...draft, treeish: "HEAD" })).files),
    null,
  );
}

/** Returns the changed fields of each document that the file had before, too. */
async function editsIn({ signing, base }: Reading, file: string): Promise<EditedDocument[]> {
  const { folder } = signing.checkout.repository;
  const [old] = await findBlobs(folder, [`${base}:${file}`]);
  const documentsOf = (text: string): Promise<JsonObject[]> =>
    new ErrorList().attempt(
      () =>
        readYamlDocuments(text, file)
          .map(({ value }) => value)
          .filter(isJsonObject),
      [],
    );
  const titleOf = (document: JsonObject): string => String(objectAt(document, "metadata")["name"]);
  const before = await documentsOf(String(old ?? ""));
  return (await documentsOf(await readTextOrEmpty(join(folder, file)))).map((document) => {
    const [kind, title] = [document["kind"], titleOf(document)];
    const former = before.find((each) => each["kind"] === kind && titleOf(each) === title);
    const pointers = fieldChanges(former ?? document, document).map(({ path }) => jsonPointer(path));
    return { kind, title, pointers };
  });
}
