/** This file turns a chosen version into a move, with all that its checks and its text need. */

import { equalJson } from "../../../shared/contract/documents/canonical-json.ts";
import { keptVersions } from "../../../shared/contract/documents/rollout.ts";
import { formatTimestamp } from "../../../shared/contract/documents/schema-types.ts";
import { isHigherVersion } from "../../../shared/semver.ts";
import { positionInHistory, requireDelegation } from "../../build/history-position.ts";
import type { CheckedRollout, VersionToCheck } from "../../checks/version-to-check.ts";
import type { BundleVersion } from "../../inspect/diff-bundles.ts";
import { contentOf, type FleetState, type FolderBuild, findContent, folderOf, historyOf } from "../fleet-state.ts";
import { baselineOf, goodVersions, stopsOf } from "./baseline.ts";
import { equalVersions, type VersionChoice } from "./choose-versions.ts";
import { runningFix } from "./hotfixes.ts";
import type { Intent, Move, MovedRollout, Planning } from "./move.ts";
import { type RolloutPromotion, startsNewVersion } from "./promotions.ts";
import { rolloutWith } from "./rollout-text.ts";
import { findPublished, type TrackedRollout, trackRollout } from "./tracked-rollout.ts";
import { unfinishedWork } from "./unfinished-work.ts";

/** Gives the folder's content to the rollouts of these promotions. */
export function moveOfFolder(
  { state, request }: Planning,
  build: FolderBuild,
  { version, obstacles }: Pick<VersionChoice, "version" | "obstacles">,
  promotions: readonly RolloutPromotion[],
): Move {
  const { name: bundle, draft, source, history } = build;
  const published = findPublished(history, version);
  // People must see what the sites get, which may have the defaults of another `skerry`.
  const built = build.sameSources.get(version) ?? build.built;
  const manifest = published?.manifest ?? { ...built.manifest, version, ...positionOf(build, version) };
  const after = { files: built.files, manifest };
  const rollouts = promotions.map(
    (promotion): MovedRollout => ({
      rollout: promotion.rollout,
      next: rolloutWith({ state, request }, promotion.rollout, manifest),
      starts: startsNewVersion(promotion),
      obstacle: obstacles?.get(promotion.rollout),
      promotion,
    }),
  );
  const before = versionBefore(state, build, rollouts, version);
  const equal = equalVersions(build);
  const hasHadContent = ({ rollout }: MovedRollout): boolean =>
    (rollout.lacksSignatures && rollout.present.version === version) ||
    // A file that has the content gets it again only because another one follows it by `after`.
    (rollouts.length > 1 && isAtGoodVersion(state, rollout, equal)) ||
    goodVersions(state, rollout).some((each) => equal.includes(each));
  const subject = {
    after,
    named: before,
    isPublished: published !== undefined,
    folder: { path: draft.path, source, built },
    isKnownGood: rollouts.length > 0 && rollouts.every(hasHadContent),
    askedFor: request.version,
  };
  // A version that is not published yet comes after all others.
  const coming = { ...manifest, seq: Number.MAX_SAFE_INTEGER, createdAt: formatTimestamp(state.now) };
  return {
    key: `${draft.path} ${version}`,
    bundle,
    version,
    intent: intentOf(rollouts, version),
    cause: "folder",
    build,
    built,
    before,
    after,
    target: published ?? { manifest: coming, digest: built.digest },
    rollouts,
    paths: [...draft.paths, ...rollouts.map(({ next }) => next.file)],
    toCheck: versionToCheck(state, subject, rollouts),
  };
}

function isAtGoodVersion(state: FleetState, rollout: TrackedRollout, versions: readonly string[]): boolean {
  const { version, published } = rollout.present;
  const isStopped = stopsOf(state, rollout).some((stop) => stop.version === version);
  return published !== undefined && versions.includes(version) && !isStopped;
}

function intentOf(rollouts: readonly MovedRollout[], version: string): Intent {
  const goesBack = ({ rollout }: MovedRollout): boolean => isHigherVersion(rollout.present.version, version);
  if (rollouts.length > 0 && rollouts.every(goesBack)) return "rollback";
  return rollouts.some(({ promotion }) => promotion?.change === "fix") ? "undo" : "update";
}

function positionOf({ name, root, source, history, built, sameSources }: FolderBuild, version: string) {
  const delegation = requireDelegation(root, name, source.where("/name"));
  const committedAt = Date.parse(built.manifest.createdAt) / 1000;
  const position = positionInHistory({ ...source, version }, delegation, history, committedAt);
  return { ...position, floor: sameSources.get(version)?.manifest.floor ?? position.floor };
}

/**
 * The last rollout is usually production, so the plan shows what changes there. New files are
 * compared with the bundle's newest version.
 */
function versionBefore(
  state: FleetState,
  { name, history, replaces }: FolderBuild,
  rollouts: readonly MovedRollout[],
  version: string,
): BundleVersion | null {
  const named = rollouts
    .toReversed()
    .flatMap(({ rollout: { atBase, earlier } }) => (atBase === null ? [] : [atBase, ...earlier]))
    .map((each) => each.version);
  const newest = history.versions.slice(0, 2).map(({ manifest }) => manifest.version);
  const found = [...named, replaces, ...newest].find((each) => each !== version && findPublished(history, each));
  return findContent(state, name, found);
}

/** Gives a published version to one rollout. A new file is compared with the newest version. */
export function moveOfRollout(
  { state, request, plan }: Planning,
  rollout: TrackedRollout,
  version: string,
  {
    cause,
    build = null,
    promotion,
  }: { cause: Move["cause"]; build?: FolderBuild | null; promotion?: RolloutPromotion },
): Move {
  const { name, file, spec, atBase } = rollout;
  const { bundle } = spec;
  const history = historyOf(state, bundle);
  const after = contentOf(state, bundle, version);
  const before = findContent(state, bundle, atBase?.version ?? history.versions[0]?.manifest.version);
  const next = cause === "file" ? rollout : rolloutWith({ state, request }, rollout, after.manifest);
  const rollouts = [{ rollout, next, starts: true, promotion }];
  const goesBack = isHigherVersion(atBase?.version ?? "", version);
  // A person who names a version again that this file was reverted from wants to try it again.
  const hadIt = asOnMain(state, rollout).earlier.some((each) => each.version === version);
  const isRetry = cause === "file" && hadIt && hasStopped(state, rollout, version);
  if (isRetry) plan.notice("warning", [file], `${file} names ${version}, which was reverted in the rollout ${name}`);
  const subject = {
    after,
    named: atBase === null ? after : before,
    isPublished: true,
    folder: null,
    isKnownGood: goesBack && wasGood(state, rollout, version),
    askedFor: isRetry ? version : undefined,
  };
  const reachesNoFurtherSite = atBase?.version === version && equalJson(atBase.sites, spec.sites);
  return {
    key: `${file} ${version}`,
    bundle,
    version,
    intent: goesBack ? "rollback" : "update",
    cause,
    build,
    built: null,
    before,
    after,
    target: findPublished(history, version) ?? { manifest: after.manifest, digest: "" },
    rollouts,
    paths: [file],
    toCheck: reachesNoFurtherSite ? null : versionToCheck(state, subject, rollouts),
  };
}

function hasStopped(state: FleetState, rollout: TrackedRollout, version: string): boolean {
  return stopsOf(state, asOnMain(state, rollout)).some((stop) => stop.version === version);
}

/** The sites of a file may have had the version from another file of the bundle. */
function wasGood(state: FleetState, rollout: TrackedRollout, version: string): boolean {
  const all = [asOnMain(state, rollout), ...neighboursOf(state, rollout.spec.bundle, [rollout])];
  const hasNamed = (each: TrackedRollout): boolean =>
    [each.present, ...each.earlier].some((named) => named.version === version) ||
    goodVersions(state, each).includes(version);
  return all.some(hasNamed) && !hasStopped(state, rollout, version);
}

/** Returns the rollout with the version that it had before a person changed its file. */
export function asOnMain(state: FleetState, rollout: TrackedRollout): TrackedRollout {
  const { name, spec, atBase, past } = rollout;
  const present = atBase?.version ?? null;
  const index = past.named.findIndex(({ version }) => version === present);
  const before = { ...rollout, present, past: { ...past, named: past.named.slice(Math.max(0, index)) } };
  return trackRollout(before, historyOf(state, spec.bundle), folderOf(state, name)?.path);
}

function neighboursOf(state: FleetState, bundle: string, moved: readonly TrackedRollout[]): TrackedRollout[] {
  return state.rollouts
    .filter(({ name, spec }) => spec.bundle === bundle && moved.every((each) => each.name !== name))
    .map((rollout) => trackRollout(rollout, historyOf(state, bundle)));
}

interface Subject extends Pick<VersionToCheck, "after" | "isPublished" | "folder"> {
  named: BundleVersion | null;
  isKnownGood: boolean;
  askedFor?: string | undefined;
}

export function versionToCheck(state: FleetState, subject: Subject, moved: readonly MovedRollout[]): VersionToCheck {
  const { after, isPublished, folder, named, isKnownGood, askedFor } = subject;
  const bundle = after.manifest.name;
  const rollouts = moved.map(({ rollout }) => rollout);
  const neighbours = neighboursOf(state, bundle, rollouts);
  const sources = state.folders.map(({ source }) => source).filter(({ name }) => name === bundle);
  const checked = ({ name, file, spec, atBase }: TrackedRollout): CheckedRollout => ({
    name,
    file,
    spec,
    before: atBase,
  });
  const names = sources.flatMap(({ acceptance }) => acceptance.names);
  const onMain = rollouts.map((rollout) => (folder === null ? asOnMain(state, rollout) : rollout));
  const kept = moved.flatMap(({ next }) => keptVersions(next.spec));
  const runs = state.hub?.runs.filter(({ rollout }) => rollouts.some(({ name }) => name === rollout)) ?? [];
  const subjectOfBaseline = { after, kept, rollouts: onMain, neighbours, named, askedFor, isKnownGood };
  return {
    after,
    isPublished,
    folder,
    acceptance: folder?.built.acceptance ?? { file: rollouts[0]?.file ?? "", names },
    mayBeSkipped: folder?.source.mayBeSkipped ?? sources.some((each) => each.mayBeSkipped),
    rollouts: moved.map(({ rollout, next }, index) => ({
      ...checked(rollout),
      spec: next.spec,
      unfinished: unfinishedWork(state, onMain[index] ?? rollout, next),
      fix: runningFix(state, onMain[index] ?? rollout),
    })),
    otherRollouts: neighbours.map(checked),
    history: historyOf(state, bundle),
    baseline: baselineOf(state, subjectOfBaseline),
    records: [...state.records.values()].map(({ record }) => record),
    fleet: state.hub?.fleet ?? null,
    runs: runs.filter(({ version }) => !kept.includes(version)),
  };
}
