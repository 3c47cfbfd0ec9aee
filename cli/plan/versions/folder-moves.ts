/** This file finds the moves that give a folder's content to its rollouts. */

import { matchesLabels } from "../../../shared/contract/documents/label-selector.ts";
import type { SiteRecord } from "../../../shared/contract/documents/site-record.ts";
import { AppError } from "../../../shared/errors.ts";
import { resolveVariables } from "../../../shared/render/variable-values.ts";
import { isHigherVersion } from "../../../shared/semver.ts";
import type { VersionToCheck } from "../../checks/version-to-check.ts";
import { isValid } from "../../sign/newer-in-history.ts";
import { noteOverridden } from "../describe/unreached-sites.ts";
import { entryIdsOf } from "../documents/record-values.ts";
import {
  type EntryIds,
  type FleetState,
  type FolderBuild,
  type FolderState,
  historyOf,
  type PlanRequest,
} from "../fleet-state.ts";
import { someOf, touches } from "../plan.ts";
import { noteUnlocked, rangesOf } from "../unlocked-sources.ts";
import { chooseVersions, equalVersions, type VersionChoice } from "./choose-versions.ts";
import { refuseMisplacedHotfix, waitsForFix, withoutKeptVersions } from "./hotfixes.ts";
import { moveOfFolder, moveOfRollout, versionToCheck } from "./make-move.ts";
import type { Move, Planning } from "./move.ts";
import { planPromotions, type RolloutPromotion, startsNewVersion } from "./promotions.ts";
import { lacksAskedLane } from "./rollout-text.ts";
import { findPublished, type TrackedRollout, trackRollout } from "./tracked-rollout.ts";
import { hasContentOf } from "./version-numbers.ts";

export interface FolderMoves {
  build: FolderBuild;
  /** These are the folder's sources and its rollout files. */
  own: readonly string[];
  /** These moves give the folder's content to rollouts that neither have it nor wait for it. */
  releases: readonly Move[];
  /** If there is no such move, the folder's content must still pass the policies. */
  unchanged: VersionToCheck | null;
  /** These versions have waited, and start now. */
  starts: readonly Move[];
  promotions: readonly RolloutPromotion[];
  /** These moves give a hotfix to the sites that have kept a version which is reverted now. */
  freed: readonly Move[];
}

export function rolloutsOf(state: FleetState, { path, source, rollouts }: FolderState): TrackedRollout[] {
  const history = historyOf(state, source.name);
  return state.rollouts.flatMap((each) => (rollouts?.includes(each.name) ? trackRollout(each, history, path) : []));
}

export function movesOfFolder(planning: Planning, folder: FolderState, build: FolderBuild): FolderMoves {
  const all = rolloutsOf(planning.state, folder);
  const held = all.filter((rollout) => waitsForFix(planning, build, rollout));
  const others = all.filter((rollout) => !held.includes(rollout));
  const freed = held.flatMap((rollout) => withoutKeptVersions(build, rollout) ?? []);
  return {
    ...movesOfRollouts(planning, folder, build, others),
    freed: freed.map((rollout) => moveOfRollout(planning, rollout, rollout.present.version, { cause: "hotfix" })),
  };
}

function movesOfRollouts(
  planning: Planning,
  folder: FolderState,
  build: FolderBuild,
  rollouts: readonly TrackedRollout[],
): Omit<FolderMoves, "freed"> {
  const { state, request, plan } = planning;
  const own = [...folder.sources, ...rollouts.map(({ file }) => file)];
  const none = { build, own, releases: [], starts: [], promotions: [] };
  const unchanged = (): VersionToCheck => {
    const { draft, source, built } = build;
    const subject = { after: built, named: null, isPublished: true, isKnownGood: false };
    return versionToCheck(state, { ...subject, folder: { path: draft.path, source, built } }, []);
  };
  const isHeld = rollouts.length < (folder.rollouts?.length ?? 0);
  if (rollouts.length === 0 && (request.command === "apply" || isHeld)) return { ...none, unchanged: unchanged() };
  for (const rollout of rollouts) refuseStaleVersion(state, build, rollout);
  refuseUndoneRevert(build, rollouts);
  const chosen = chooseVersions(planning, build, rollouts);
  noteOverridden(planning, build, rollouts);
  if (chosen === null) return { ...none, unchanged: unchanged() };
  for (const { version, rollouts: moved } of folder.hotfix === undefined ? [] : chosen)
    for (const rollout of moved) refuseMisplacedHotfix(state, build, rollout, version);
  const choices = request.command === "release" ? withPresentVersions(request, chosen, build, rollouts) : chosen;
  if (request.command === "apply") noteChoices(planning, build, rollouts, choices, own);
  const promotions = planPromotions(planning, build, rollouts, choices);
  const all = choices.flatMap((choice) => {
    const news = promotions.filter(({ newVersion }) => newVersion === choice.version);
    const isOnlyPublished = rollouts.length === 0 && findPublished(build.history, choice.version) === undefined;
    return news.length > 0 || isOnlyPublished ? moveOfFolder(planning, build, choice, news) : [];
  });
  const forward = choices.flatMap(({ version, rollouts: moved }) =>
    moved.filter(({ present }) => !isHigherVersion(present.version, version)),
  );
  const lacking = forward.flatMap((rollout) => sitesLackingValues(state, rollout, build));
  if (lacking.length > 0) {
    const needs = `${folder.path} needs the merged values of ${someOf(lacking)}`;
    plan.notice("waiting", own, `${needs}. The first job after their records are published releases it`);
    const releases = all.filter(({ intent }) => intent === "rollback");
    return { ...none, releases, unchanged: releases.length === 0 ? unchanged() : null };
  }
  // Only a job starts and withdraws what waits.
  const left = request.command === "apply" ? promotions : [];
  const starts = left
    .filter((each) => !startsNewVersion(each) && each.version.version !== each.rollout.spec.version)
    .map((promotion) =>
      moveOfRollout(planning, promotion.rollout, promotion.version.version, { cause: "wait", build, promotion }),
    );
  return { build, own, releases: all, unchanged: all.length === 0 ? unchanged() : null, starts, promotions: left };
}

/**
 * A release may be for the version that the file names already: a further signer signs the
 * rollout's order, or a person gives that version a lane.
 */
function withPresentVersions(
  request: PlanRequest,
  choices: readonly VersionChoice[],
  build: FolderBuild,
  rollouts: readonly TrackedRollout[],
): VersionChoice[] {
  const equal = equalVersions(build);
  const all = [...choices];
  for (const rollout of rollouts) {
    const { version } = rollout.present;
    const isChosen = choices.some((choice) => choice.rollouts.includes(rollout));
    const isDue = rollout.lacksSignatures || lacksAskedLane(request, rollout.atBase);
    if (!isDue || isChosen || !equal.includes(version)) continue;
    const index = all.findIndex((choice) => choice.version === version);
    const same = all[index];
    if (same === undefined) all.push({ version, rollouts: [rollout] });
    else all[index] = { ...same, rollouts: [...same.rollouts, rollout] };
  }
  return all;
}

function noteChoices(
  { state: { changed }, request, plan }: Planning,
  build: FolderBuild,
  rollouts: readonly TrackedRollout[],
  choices: readonly VersionChoice[],
  own: readonly string[],
): void {
  const { path } = build.draft;
  if (choices.length === 0 && touches(changed, [path]) && rollouts.every(({ waiting }) => waiting.length === 0))
    plan.notice("warning", own, `the change of ${path} makes no new version`);
  if (choices.length > 0 && request.isDryRun) noteUnlocked(plan, build, own);
  for (const { version, rollouts: moved } of choices) {
    for (const { file, present, atBase } of moved) {
      if (isHigherVersion(atBase?.version ?? "", present.version) && isHigherVersion(version, present.version))
        plan.notice(
          "warning",
          [file],
          `the sites of ${file} roll back to ${present.version}, but ${path} has a change that is not released, so the job then gives them ${version}. To keep them at ${present.version}, revert that change too`,
        );
      if (present.version === version || build.taken.includes(present.version)) continue;
      plan.notice(
        changed.has(file) ? "error" : "warning",
        [file],
        `${file} names ${present.version}, which does not exist, so ${version} replaces it. To choose a number, write it into bundle.yaml`,
      );
    }
  }
}

/** Returns the sites that would refuse the version until their merged values are published. */
function sitesLackingValues({ records }: FleetState, { spec }: TrackedRollout, { built }: FolderBuild): string[] {
  const { name: bundle, variables, secretVariables = [] } = built.manifest;
  const fits = (record: SiteRecord, entries: EntryIds): boolean =>
    secretVariables.every((name) => `${bundle}/${name}` in entries) &&
    isValid(() => resolveVariables(bundle, variables, record, spec.values));
  return [...records.values()].flatMap(({ record, waiting }) => {
    if (waiting === undefined || !matchesLabels(spec.sites, record.labels)) return [];
    return fits(waiting.record, waiting.entries) && !fits(record, entryIdsOf(record)) ? record.id : [];
  });
}

/** A release branch is stale if the folder has changed on `main` since that release. */
function refuseStaleVersion({ changed }: FleetState, build: FolderBuild, rollout: TrackedRollout): void {
  const { file, present, earlier, passed, atBase } = rollout;
  const { version } = present;
  const before = atBase?.version ?? version;
  const manifest = findPublished(build.history, version)?.manifest;
  if (!changed.has(file) || before === version || manifest === undefined || passed.includes(version)) return;
  const goesBack =
    isHigherVersion(before, version) ||
    (!isHigherVersion(version, before) && earlier.some((each) => each.version === version));
  if (goesBack || hasContentOf(build, manifest)) return;
  throw new AppError("digest", `${build.name} ${version} does not have the content that ${build.draft.path} has now`, {
    where: file,
    fix: "if this is the branch of a release, close it, because it is out of date; otherwise leave `version` to `skerry apply`",
  });
}

/** A tag policy or a range would choose again what a person has just reverted. */
function refuseUndoneRevert(build: FolderBuild, rollouts: readonly TrackedRollout[]): void {
  const { source, draft, chosenImages = [] } = build;
  const reverted = rollouts.find(({ past }) => past.reverts === "all");
  const running = (reverted?.waiting.at(-1) ?? reverted?.present.published)?.manifest;
  const ranges = rangesOf(source);
  if (running === undefined || ranges.length === 0 || draft.edits.size === 0) return;
  const returns = chosenImages.find((ref) => running.images.some((each) => each.ref === ref));
  if (returns === undefined && !hasContentOf(build, running)) return;
  throw new AppError("config", `a release would undo the revert, and choose ${returns ?? "the same content"} again`, {
    where: `${draft.path}/bundle.yaml`,
    fix: `narrow the range ${ranges.join(", or ")}`,
  });
}
