/** This file gathers the facts from which `decidePromotions` lets versions start or wait. */

import type { CourseView } from "../../shared/contract/api/promotion.ts";
import type { BundleManifest } from "../../shared/contract/documents/bundle-manifest.ts";
import { equalJson } from "../../shared/contract/documents/canonical-json.ts";
import { AppError } from "../../shared/errors.ts";
import { type Change, decidePromotions, type Promotion, type PromotionInput } from "../../shared/promotion/decide.ts";
import type { WaitingFile } from "../../shared/promotion/waiting-file.ts";
import { resolveVariables } from "../../shared/render/variable-values.ts";
import { isHigherVersion } from "../../shared/semver.ts";
import type { PathVersion } from "../../shared/verify/upgrade-path.ts";
import { checkHubValues } from "../../shared/waves/hub-values.ts";
import { versionOrder } from "../git/bundle-history.ts";
import { findVersion } from "../inspect/versions.ts";
import { mergesSince } from "../release/cause-commits.ts";
import type { BuiltRelease } from "../release/plan-release.ts";
import { hasContentOf } from "../release/versions/choose-version.ts";
import { isValid } from "../sign/newer-in-history.ts";
import { publishedVersion, type VersionMove } from "./choose-versions.ts";
import type { Comparison } from "./comparison.ts";
import type { TrackedRollout } from "./rollbacks.ts";
import type { RunPreview } from "./run-preview.ts";
import { isSelected } from "./site-moves.ts";
import { keepsAllOf } from "./undone-changes.ts";
import { waitingEdit } from "./waiting-files.ts";

/** Says what one job does with a rollout's file, and with its list of waiting versions. */
export interface RolloutPromotion extends Promotion {
  rollout: TrackedRollout;
  /** This version is new to the rollout, and the step that releases it starts or lists it. */
  newVersion: string | null;
  /** The list has this content once the file names `version`. */
  list: WaitingFile;
  /** This list has the new version too, and fits the file as it is. */
  listBefore: WaitingFile;
}

export function startsNewVersion({ version, newVersion }: RolloutPromotion): boolean {
  return version.version === newVersion;
}

/** Returns the list as the step that releases the new version leaves it. */
export function listOfRelease(promotion: RolloutPromotion): [file: string, text: string | null] {
  return waitingEdit(promotion.name, startsNewVersion(promotion) ? promotion.list : promotion.listBefore);
}

/** Returns nothing if people have taken the folder's content back, so that all lists stay. */
export async function planPromotions(
  comparison: Comparison,
  release: BuiltRelease,
  rollouts: readonly TrackedRollout[],
  moves: readonly VersionMove[],
  runs: RunPreview,
): Promise<RolloutPromotion[]> {
  const hasContent = ({ present }: TrackedRollout): boolean =>
    present.published !== undefined && hasContentOf(release, present.published.manifest);
  if (moves.length === 0 && !rollouts.every(hasContent)) return [];
  const mayBeHeld = rollouts.some((each) => each.waiting.length > 0 || mayWait(each, release));
  const courses = moves.length > 0 && mayBeHeld ? await readCourses(comparison) : new Map<string, CourseView>();
  const inputs: PromotionInput[] = [];
  for (const rollout of rollouts) {
    const { name, spec, present, earlier, waiting, list, passed } = rollout;
    const move = moves.find((each) => each.rollouts.includes(rollout));
    const isForward = move !== undefined && !move.isRollback;
    inputs.push({
      name,
      present: pathVersion(present.version, release),
      wanted: pathVersion(move?.version ?? present.version, release),
      change: isForward ? await changeOf(comparison, release, rollout, move) : "none",
      waiting: waiting.map(({ manifest }) => pathVersion(manifest.version, release)),
      waited: [...list.waited, ...passed],
      mayWait: mayWait(rollout, release),
      isNeeded: isForward && isNeeded(rollout, release.built.manifest, runs),
      wentBack: isHigherVersion(earlier[0]?.version ?? "", present.version),
      after: (spec.after ?? []).map((each) => each.rollout),
      course: courses.get(name) ?? null,
    });
  }
  const published = release.history.versions.map(({ manifest }) => pathVersion(manifest.version, release));
  const promotions: RolloutPromotion[] = [];
  for (const [index, promotion] of decidePromotions(inputs, published).entries()) {
    const rollout = rollouts[index] as TrackedRollout;
    const version = moves.find((each) => each.rollouts.includes(rollout))?.version ?? null;
    const newVersion = rollout.waiting.some(({ manifest }) => manifest.version === version) ? null : version;
    promotions.push({ ...promotion, rollout, newVersion, ...(await listsOf(comparison, release, rollout, promotion)) });
  }
  return promotions;
}

/** Nothing is gained by finishing a version that a removal, or another folder, is to replace. */
function mayWait({ spec, present }: TrackedRollout, { built, draft }: BuiltRelease): boolean {
  if (spec.waves !== "auto" || spec.lane === "emergency" || built.manifest.remove === true) return false;
  return present.published?.manifest.source.path === draft.path;
}

/** The builds of a job take minutes, in which a person may have reverted the run. */
async function readCourses({ hub, signing }: Comparison): Promise<Map<string, CourseView>> {
  try {
    const answer = hub === null || signing.dryRun ? hub : await hub.client.rolloutsWithoutRuns();
    return new Map(answer?.rollouts.flatMap(({ name, course }) => (course ? [[name, course]] : [])));
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    return new Map();
  }
}

/** A version that is not published yet comes after all others, and has the `from` of the folder. */
function pathVersion(version: string, release: BuiltRelease): PathVersion {
  const manifest = publishedVersion(release, version)?.manifest;
  if (manifest !== undefined) return { version, pair: versionOrder(manifest), from: manifest.from };
  const { epoch, from } = release.built.manifest;
  return { version, pair: [epoch, Number.MAX_SAFE_INTEGER], from };
}

async function changeOf(
  { signing }: Comparison,
  release: BuiltRelease,
  rollout: TrackedRollout,
  move: VersionMove,
): Promise<Change> {
  const { built, name } = release;
  const { waiting, present } = rollout;
  // A new epoch or signing key gives a waiting version another number, but makes it no fix.
  const same = waiting.findLast(({ manifest }) => hasContentOf(release, { ...manifest, epoch: built.manifest.epoch }));
  if (same !== undefined) return same === waiting.at(-1) ? "none" : "withdrawal";
  if (rollout.change === null && move.obstacles?.has(rollout) !== true) return "edit";
  if (waiting.length === 0 || present.published === undefined) return "revert";
  const contentOf = (version: string) => findVersion(signing.checkout.repository, name, version);
  const later = await Promise.all(waiting.map(({ manifest }) => contentOf(manifest.version)));
  return keepsAllOf(await contentOf(present.version), later, built) ? "withdrawal" : "revert";
}

/** Returns true if only the new version accepts the file's `values`, or those of a site. */
function isNeeded({ spec, present }: TrackedRollout, next: BundleManifest, { records }: RunPreview): boolean {
  const running = present.published?.manifest;
  if (running === undefined || equalJson(running.variables ?? {}, next.variables ?? {})) return false;
  const fitsOnlyNext = (check: (manifest: BundleManifest) => unknown): boolean =>
    !isValid(() => check(running)) && isValid(() => check(next));
  if (fitsOnlyNext(({ variables = {} }) => checkHubValues(spec, variables))) return true;
  return [...records.values()].some(
    ({ record }) =>
      isSelected(spec, record) &&
      fitsOnlyNext(({ name, variables }) => resolveVariables(name, variables, record, spec.values)),
  );
}

async function listsOf(
  { signing }: Comparison,
  release: BuiltRelease,
  rollout: TrackedRollout,
  promotion: Promotion,
): Promise<Pick<RolloutPromotion, "list" | "listBefore">> {
  const recorded = rollout.list.waiting.filter(({ version }) => !rollout.passed.includes(version));
  const before = [...rollout.list.waited, ...rollout.passed];
  const isNew = ({ version }: PathVersion): boolean => recorded.every((each) => each.version !== version);
  const { repository } = signing.checkout;
  const own = promotion.waiting.some(isNew) ? await mergesSince(repository, release.draft.paths, rollout.since) : [];
  // A version that replaces withdrawn ones has those of their changes that were not undone.
  const withdrawn = recorded.filter(
    ({ version }) => !promotion.waited.includes(version) && promotion.waiting.every((each) => each.version !== version),
  );
  const merges = [...own, ...withdrawn.toReversed().flatMap((each) => each.merges)];
  const waiting = promotion.waiting.map(
    ({ version }) => recorded.find((each) => each.version === version) ?? { version, merges },
  );
  const isKept = (version: string): boolean =>
    version === promotion.version.version || publishedVersion(release, version) !== undefined;
  const started = recorded.filter(({ version }) => promotion.waited.includes(version));
  return {
    list: { waiting, waited: [...new Set(promotion.waited)].filter(isKept) },
    listBefore: { waiting: [...started, ...waiting], waited: before },
  };
}
