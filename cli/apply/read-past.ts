/** This file reads what the history of `main` says about a rollout file and its folder. */

import { existsSync } from "node:fs";
import { join } from "node:path";
import { parseDocument } from "yaml";
import { equalJson } from "../../shared/contract/documents/canonical-json.ts";
import { waitingPath } from "../../shared/promotion/waiting-file.ts";
import { APPLY_TRAILER } from "../../shared/source/cause-trailer.ts";
import { baseOf } from "../build/content/hotfix-base.ts";
import { sourceAt } from "../build/content/source-paths.ts";
import { contentAt } from "../build/source-content.ts";
import { changedSources, type Draft } from "../checkout/draft.ts";
import { editsAt, namedVersions } from "../checkout/rollout-files.ts";
import type { BundleHistory } from "../git/bundle-history.ts";
import { remembered } from "../git/git-session.ts";
import type { BundleFolder, Repository } from "../git/repository.ts";
import { gitText, gitTextOrNull } from "../git/run-git.ts";
import type { FolderBuild, RecordState, RolloutPast, RolloutState } from "../plan/fleet-state.ts";
import { touches } from "../plan/plan.ts";
import { equalVersions, leftVersion } from "../plan/versions/choose-versions.ts";
import {
  NO_PAST,
  returnableVersions,
  type TrackedRollout,
  trackRollout,
  UNCOMMITTED,
} from "../plan/versions/tracked-rollout.ts";
import { changeSince, revertsSince } from "./folder-history.ts";
import { sitesWithOtherValues } from "./read-past-records.ts";
import type { Reading } from "./reading.ts";

/** A release compares with `main`, because its own commits may not be pushed yet. */
function tipOf({ request, signing }: Reading): string | null {
  return request.command === "release" ? signing.checkout.main : "HEAD";
}

/** Reads only the versions that the file has named. */
export async function withNamedVersions(reading: Reading, rollout: RolloutState): Promise<RolloutState> {
  const tip = tipOf(reading);
  const named = tip === null ? [] : await namedVersions(reading.signing.checkout.repository.folder, rollout.file, tip);
  return { ...rollout, past: { ...NO_PAST, ...rollout.past, named } };
}

/** Adds whether people have reverted a change of `path`, or the folder that gave the version. */
export async function withReverts(
  reading: Reading,
  rollout: RolloutState,
  history: BundleHistory,
  path?: string,
): Promise<RolloutState> {
  const { repository } = reading.signing.checkout;
  const { folder } = repository;
  const named = await withNamedVersions(reading, rollout);
  const tracked = trackRollout(named, history, path);
  const since = await lastJob(repository, tracked);
  const own =
    path === undefined || since === repository.commit ? null : await revertsSince({ folder, path, treeish: since });
  const lost = await lostFolderOf(folder, tracked);
  const isReverted =
    lost !== null && (await revertsSince({ folder, path: lost, treeish: tracked.present.commit })) === "all";
  const lostFolder =
    lost === null ? undefined : { path: lost, isReverted: isReverted && !(await precedesApply(folder, lost)) };
  return { ...named, past: { ...tracked.past, reverts: isReverted ? "all" : own, lostFolder } };
}

/** A merge that `apply` has put on the list is dealt with, like one that has changed the file. */
async function lastJob(
  { folder, commit: head }: Repository,
  { name, present: { commit } }: TrackedRollout,
): Promise<string> {
  if (commit === head) return commit;
  const search = ["rev-list", "-1", "--first-parent", `${commit}..HEAD`, "--", waitingPath(name)];
  return await remembered([folder, ...search], async () => (await gitText(folder, search)) || commit);
}

async function lostFolderOf(folder: string, { name, present }: TrackedRollout): Promise<string | null> {
  const path = present.published?.manifest.source.path;
  if (path === undefined || existsSync(join(folder, path, "bundle.yaml"))) return null;
  if (baseOf(present.published?.manifest) !== undefined) return path;
  return (await sourceAt({ folder, path, treeish: present.commit }))?.rollouts?.includes(name) === true ? path : null;
}

/**
 * A revert without `APPLY_TRAILER` in its history is from a time when `apply` ignored the revert of
 * a hotfix. The sites may have run that hotfix for months since, so they must not roll back now.
 */
async function precedesApply(folder: string, deleted: string): Promise<boolean> {
  const revert = await gitText(folder, ["rev-list", "-1", "--first-parent", "HEAD", "--", deleted]);
  return (await gitText(folder, ["rev-list", "-1", `--grep=^${APPLY_TRAILER}$`, revert])) === "";
}

/** Adds what depends on the folder's content. With `isEditedByOptions`, the command edits it. */
export async function withMerges(
  reading: Reading,
  rollout: RolloutState,
  build: FolderBuild,
  { history, isEditedByOptions = false }: { history: BundleHistory; isEditedByOptions?: boolean },
): Promise<RolloutState> {
  const { draft } = build;
  const tracked = trackRollout(rollout, history, draft.path);
  const { past, present } = tracked;
  const isNew = present.commit === UNCOMMITTED;
  const merges = await mergesSince(reading, draft.paths, isNew ? undefined : present.commit);
  const newMerges = await mergesSince(
    reading,
    draft.paths,
    await lastJob(reading.signing.checkout.repository, tracked),
  );
  const left = past.reverts === null ? leftVersion(build, tracked) : undefined;
  // An edit that is not committed yet matters only to content that goes back.
  const isEdited =
    (past.reverts !== null || left !== undefined) &&
    (isEditedByOptions || (await changedSources(reading.signing.checkout, draft)).length > 0);
  const uneditedSince: string[] = [];
  for (const { version, commit } of left === undefined || isEdited ? [] : [present, left]) {
    if ((await changeSince({ ...draft, treeish: commit })) !== "none") break;
    uneditedSince.push(version);
  }
  // A pull request is merged after this plan, whenever its commits were made.
  const isMerged = reading.request.command === "apply" && !touches(reading.changed, draft.paths);
  const isFast = (reading.request.lane ?? rollout.spec.lane) === "fast";
  const more = {
    reverts: isEdited && past.reverts !== null ? "some" : past.reverts,
    merges: merges.map(({ commit }) => commit),
    newMerges: newMerges.map(({ commit }) => commit),
    mergedAt: isMerged ? (newMerges[0]?.madeBy ?? null) : null,
    uneditedSince,
    lane: await readLane(reading, tracked, draft.paths),
    contentMerges: isFast ? await contentMergesOf(reading, draft, newMerges, isEditedByOptions) : undefined,
  };
  return { ...rollout, past: { ...past, ...more } };
}

/** Lists the commits that have changed these paths after `since`, newest first. */
async function mergesSince(
  { signing }: Reading,
  paths: readonly string[],
  since: string | undefined,
): Promise<{ commit: string; madeBy: number }[]> {
  const { folder, commit: head } = signing.checkout.repository;
  const range = since === undefined ? head : `${since}..${head}`;
  const search = ["rev-list", "--first-parent", "--timestamp", range, "--", ...paths];
  // A shallow clone may lack the commit `since`.
  const lines = (await remembered([folder, ...search], () => gitTextOrNull(folder, search))) ?? "";
  // Git cuts off the fraction of a second.
  return [...lines.matchAll(/(\d+) (\w+)/g)].map(([, time, commit = ""]) => ({
    commit,
    madeBy: (Number(time) + 1) * 1000,
  }));
}

/** A merge by rebase leaves several commits on `main`, which Git hosts give the same time. */
async function contentMergesOf(
  { signing, base }: Reading,
  draft: Draft,
  merges: readonly { commit: string; madeBy: number }[],
  isEditedByOptions: boolean,
): Promise<string[]> {
  const proposed = (await gitTextOrNull(draft.folder, ["rev-list", `${base}..HEAD`])) ?? "";
  const found = new Map<number | "proposed", string>();
  const isEdited = isEditedByOptions || (await changedSources(signing.checkout, draft)).length > 0;
  if (isEdited && (isEditedByOptions || (await changesContent(draft, "HEAD")))) found.set("proposed", "the work tree");
  for (const { commit, madeBy } of merges) {
    const merge = proposed.includes(commit) ? "proposed" : madeBy;
    if (!found.has(merge) && (await changesContent({ ...draft, treeish: commit }, `${commit}^`)))
      found.set(merge, commit.slice(0, 7));
  }
  return [...found.values()];
}

/** A job may have locked images in a commit of its own, which belongs to the merge before it. */
async function changesContent(after: BundleFolder, before: string): Promise<boolean> {
  const read = (treeish: string) => contentAt({ ...after, treeish }, { isPinned: false });
  return !equalJson(await read(before), await read(after.treeish));
}

async function readLane(
  reading: Reading,
  { file, spec, atBase, present }: TrackedRollout,
  paths: readonly string[],
): Promise<RolloutPast["lane"]> {
  if (spec.lane === undefined) return undefined;
  const tip = tipOf(reading);
  if (tip === null || atBase?.lane !== spec.lane || atBase.laneVersion !== spec.laneVersion) return "with new content";
  const hasOtherLane = ({ text }: { text: string }): boolean => {
    const document = parseDocument(text, { schema: "failsafe" });
    return document.get("lane") !== spec.lane || document.get("laneVersion") !== spec.laneVersion;
  };
  const { folder } = reading.signing.checkout.repository;
  const edits = await editsAt(folder, file, tip);
  const before = edits.findIndex(hasOtherLane);
  const written = edits[before - 1];
  if (written === undefined || before > edits.findIndex(({ commit }) => commit === present.commit))
    return "before the version";
  // A change that was taken back is no new content, and the hub has then used the lane at once.
  const hasFolderOf = async (commit: string): Promise<boolean> =>
    (await gitTextOrNull(folder, ["diff-tree", "-r", commit, written.commit, "--", ...paths])) === "";
  // A person may have rolled the file back before the folder.
  const sources = present.published?.manifest.source.commit ?? present.commit;
  if (!(await hasFolderOf(present.commit)) && !(await hasFolderOf(sources))) return "with new content";
  return written === edits[0] ? "after the version" : "before another edit";
}

/** Adds the sites whose values have changed since each version that the file may return to. */
export async function withChangedValues(
  { signing }: Reading,
  rollout: RolloutState,
  history: BundleHistory,
  { build, records }: { build: FolderBuild | undefined; records: ReadonlyMap<string, RecordState> },
): Promise<RolloutState> {
  const tracked = trackRollout(rollout, history, build?.draft.path);
  const { past, spec } = tracked;
  const equal = build === undefined ? [] : equalVersions(build);
  const returnable = returnableVersions(tracked);
  const ofOthers = returnable.filter(({ published }) => published?.manifest.source.path !== past.lostFolder?.path);
  const targets = [
    ...returnable.filter(({ version }) => equal.includes(version)),
    // The hub may have stopped the first of them.
    ...(past.lostFolder === undefined ? [] : ofOthers.slice(0, 3)),
  ];
  const changedValues = new Map<string, Record<"values" | "secrets", string[]>>();
  for (const { version, commit } of targets)
    changedValues.set(version, await sitesWithOtherValues(signing.checkout.repository.folder, commit, spec, records));
  return { ...rollout, past: { ...past, changedValues } };
}
