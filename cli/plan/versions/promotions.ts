/** This file gathers the facts from which `decidePromotions` lets versions start or wait. */

import type { BundleManifest } from "../../../shared/contract/documents/bundle-manifest.ts";
import { equalJson } from "../../../shared/contract/documents/canonical-json.ts";
import { keptVersions } from "../../../shared/contract/documents/rollout.ts";
import {
  type Change,
  decidePromotions,
  type Promotion,
  type PromotionInput,
} from "../../../shared/promotion/decide.ts";
import { formatWaitingFile, type WaitingFile, waitingPath } from "../../../shared/promotion/waiting-file.ts";
import { resolveVariables } from "../../../shared/render/variable-values.ts";
import { isHigherVersion } from "../../../shared/semver.ts";
import type { PathVersion } from "../../../shared/verify/upgrade-path.ts";
import { checkHubValues } from "../../../shared/waves/hub-values.ts";
import { versionOrder } from "../../git/bundle-history.ts";
import { isValid } from "../../sign/newer-in-history.ts";
import { isSelected } from "../describe/site-moves.ts";
import { contentOf, type FleetState, type FolderBuild, findContent, rolloutAtHub } from "../fleet-state.ts";
import { stableOf } from "./baseline.ts";
import type { Choosing, VersionChoice } from "./choose-versions.ts";
import { lacksFix, runningFix } from "./hotfixes.ts";
import { laneFor } from "./rollout-text.ts";
import { findPublished, type TrackedRollout, wentBack } from "./tracked-rollout.ts";
import { keepsAllOf, takesBack } from "./undone-changes.ts";
import { hasLane } from "./unfinished-work.ts";
import { hasContentOf } from "./version-numbers.ts";

/** Says what one job does with a rollout's file, and with its list of waiting versions. */
export interface RolloutPromotion extends Promotion {
  rollout: TrackedRollout;
  change: Change;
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

export function waitingEdit(rollout: string, list: WaitingFile): [file: string, text: string | null] {
  return [waitingPath(rollout), formatWaitingFile(list)];
}

export function planPromotions(
  { state, request }: Choosing,
  build: FolderBuild,
  rollouts: readonly TrackedRollout[],
  choices: readonly VersionChoice[],
): RolloutPromotion[] {
  const choiceOf = (rollout: TrackedRollout) => choices.find((each) => each.rollouts.includes(rollout));
  const inputs = rollouts.map((rollout): PromotionInput => {
    const { name, spec, present, waiting, list, passed } = rollout;
    const choice = choiceOf(rollout);
    const wanted = choice?.version ?? present.version;
    const goesForward = choice !== undefined && !isHigherVersion(present.version, wanted);
    const isHotfix = build.source.base !== undefined;
    const hotfix = isHotfix ? undefined : standingToHotfix(state, build, rollout);
    return {
      name,
      hotfix,
      present: pathVersion(present.version, build),
      wanted: pathVersion(wanted, build),
      change: goesForward ? changeOf(state, build, rollout, choice) : "none",
      isAskedFor:
        goesForward &&
        (request.command === "release" || isHotfix || laneFor({ state, request }, rollout, wanted) !== undefined),
      isInHurry: hasLane(state, rollout, present.version, "fast"),
      precedesTrouble: rollouts.flatMap((other) => (precedesTrouble(state, rollout, other.name) ? other.name : [])),
      waiting: waiting.map(({ manifest }) => pathVersion(manifest.version, build)),
      undone: goesForward ? undoneVersions(state, build, rollout) : [],
      waited: [...list.waited, ...passed],
      mayWait: hotfix !== undefined || mayWait(rollout, build),
      isNeeded: goesForward && isNeeded(state, rollout, build.built.manifest),
      // The revert of a hotfix says nothing against the versions that have waited for it.
      wentBack: keptVersions(spec).length === 0 && wentBack(rollout),
      after: (spec.after ?? []).map((each) => each.rollout),
      course: rolloutAtHub(state, name)?.course ?? null,
    };
  });
  const published = build.history.versions.map(({ manifest }) => pathVersion(manifest.version, build));
  return decidePromotions(inputs, published).map((promotion, index) => {
    const rollout = rollouts[index] as TrackedRollout;
    const { change } = inputs[index] as PromotionInput;
    const version = choiceOf(rollout)?.version ?? null;
    const hasWaited = rollout.waiting.some(({ manifest }) => manifest.version === version);
    const newVersion = hasWaited && request.command === "apply" ? null : version;
    return { ...promotion, rollout, change, newVersion, ...listsOf(build, rollout, promotion) };
  });
}

function standingToHotfix(state: FleetState, build: FolderBuild, rollout: TrackedRollout): PromotionInput["hotfix"] {
  if (runningFix(state, rollout) === undefined || build.built.manifest.remove === true) return undefined;
  return lacksFix(state, build, rollout) ? "lacks the fix" : "has the fix";
}

/** Nothing is gained by finishing a version that a removal, or another folder, is to replace. */
function mayWait({ spec, present }: TrackedRollout, { built, draft }: FolderBuild): boolean {
  if (spec.waves !== "auto" || built.manifest.remove === true) return false;
  return present.published?.manifest.source.path === draft.path;
}

/** A version that is not published yet comes after all others, and has the `from` of the folder. */
function pathVersion(version: string, { history, built }: FolderBuild): PathVersion {
  const manifest = findPublished(history, version)?.manifest;
  if (manifest !== undefined) return { version, pair: versionOrder(manifest), from: manifest.from };
  const { epoch, from } = built.manifest;
  return { version, pair: [epoch, Number.MAX_SAFE_INTEGER], from };
}

function changeOf(state: FleetState, build: FolderBuild, rollout: TrackedRollout, choice: VersionChoice): Change {
  const { built, name } = build;
  const { waiting, present, past } = rollout;
  if (present.published === undefined) return "edit";
  // A new epoch or signing key gives a waiting version another number, but makes it no fix.
  const same = waiting.findLast(({ manifest }) => hasContentOf(build, { ...manifest, epoch: built.manifest.epoch }));
  if (same !== undefined) return same === waiting.at(-1) ? "none" : "withdrawal";
  const running = contentOf(state, name, present.version);
  const stable = findContent(state, name, stableOf(state, rollout));
  if (stable !== null && stable !== running && takesBack(built, running, stable)) return "fix";
  const later = waiting.map(({ manifest }) => contentOf(state, name, manifest.version));
  if (later.length > 0 && keepsAllOf(running, later, built)) return "withdrawal";
  return past.reverts !== null || choice.obstacles?.has(rollout) === true ? "fix" : "edit";
}

/** Lists the waiting versions that have a change which the folder has taken back since. */
function undoneVersions(state: FleetState, { name, built }: FolderBuild, rollout: TrackedRollout): string[] {
  const { present, waiting } = rollout;
  const before = [present.version, ...waiting.map(({ manifest }) => manifest.version)];
  const first = waiting.findIndex(({ manifest }, index) => {
    const base = findContent(state, name, before[index]);
    return base !== null && takesBack(built, contentOf(state, name, manifest.version), base);
  });
  return first === -1 ? [] : before.slice(first + 1);
}

/** The clocks of the hub and of this machine may differ, so this compares ages and not times. */
function precedesTrouble(state: FleetState, { past }: TrackedRollout, troubled: string): boolean {
  const since = rolloutAtHub(state, troubled)?.course?.troubleSince;
  const hubNow = state.hub?.fleet?.at;
  if (since === undefined || hubNow === undefined || past.mergedAt === null) return false;
  const ownNow = state.hub?.exportedAt ?? state.now;
  return ownNow - past.mergedAt > Date.parse(hubNow) - Date.parse(since);
}

/** Returns true if only the new version accepts the file's `values`, or those of a site. */
function isNeeded({ records }: FleetState, { spec, present }: TrackedRollout, next: BundleManifest): boolean {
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

function listsOf(
  { history, source }: FolderBuild,
  rollout: TrackedRollout,
  promotion: Promotion,
): Pick<RolloutPromotion, "list" | "listBefore"> {
  // The list belongs to the bundle's own folder.
  if (source.base !== undefined) return { list: rollout.list, listBefore: rollout.list };
  const recorded = rollout.list.waiting.filter(({ version }) => !rollout.passed.includes(version));
  const before = [...rollout.list.waited, ...rollout.passed];
  // A version that replaces withdrawn ones has those of their changes that were not undone.
  const withdrawn = recorded.filter(
    ({ version }) => !promotion.waited.includes(version) && promotion.waiting.every((each) => each.version !== version),
  );
  const merges = [...rollout.past.newMerges, ...withdrawn.toReversed().flatMap((each) => each.merges)];
  const waiting = promotion.waiting.map(
    ({ version }) => recorded.find((each) => each.version === version) ?? { version, merges },
  );
  const isKept = (version: string): boolean =>
    version === promotion.version.version || findPublished(history, version) !== undefined;
  const started = recorded.filter(({ version }) => promotion.waited.includes(version));
  return {
    list: { waiting, waited: [...new Set(promotion.waited)].filter(isKept) },
    listBefore: { waiting: [...started, ...waiting], waited: before },
  };
}
