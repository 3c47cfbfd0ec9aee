/** This file decides whether a revert can be a rollback, and says what to do if it cannot. */

import { equalJson } from "../../../shared/contract/documents/canonical-json.ts";
import { isEmergency } from "../../../shared/contract/documents/rollout.ts";
import { compareVersionOrder } from "../../../shared/contract/documents/schema-types.ts";
import { changedFields } from "../../../shared/promotion/stopped-changes.ts";
import { type PublishedVersion, versionOrder } from "../../git/bundle-history.ts";
import type { BundleVersion } from "../../inspect/diff-bundles.ts";
import type { RunPreview } from "../describe/run-preview.ts";
import { contentOf, type FleetState, type OpenRollout } from "../fleet-state.ts";
import { someOf } from "../plan.ts";
import { goodVersions } from "./baseline.ts";
import { type PastVersion, returnableVersions, type TrackedRollout } from "./tracked-rollout.ts";

/** The search for a version without a reverted change ends after this many versions. */
const SEARCHED_VERSIONS = 20;

/** Says why a change is undone by a new version. A person could revert to `rollback` instead. */
export interface NoRollback {
  why: string;
  rollback?: { version: string; alsoUndoes?: string } | undefined;
}

/** Lists the lower versions that the file has named, and that nobody has stopped, newest first. */
export function rollbackTargets(state: FleetState, rollout: TrackedRollout): PastVersion[] {
  const good = goodVersions(state, rollout);
  return returnableVersions(rollout).filter(({ version }) => good.includes(version));
}

/** A revert is compared with these versions if none has exactly its content. */
export function nearTargets(state: FleetState, rollout: TrackedRollout): PastVersion[] {
  return rollout.past.reverts === null ? [] : rollbackTargets(state, rollout).slice(0, SEARCHED_VERSIONS);
}

/** Returns null if the file can be reverted to the target. */
export function obstacleTo(
  state: FleetState,
  rollout: TrackedRollout,
  target: PastVersion,
  runs: RunPreview,
): NoRollback | null {
  const { version } = target;
  const refusal = whySitesRefuse(state, rollout, target, runs);
  if (refusal !== null) return { why: refusal };
  const { secrets = [] } = rollout.past.changedValues.get(version) ?? {};
  if (secrets.length > 0)
    return {
      why: `secrets of ${someOf(secrets)} have changed since ${version}`,
      rollback: { version, alsoUndoes: "the new secrets" },
    };
  if (rollout.past.reverts === "all") return null;
  return { why: `the change back to the content of ${version} is not marked as a revert`, rollback: { version } };
}

function whySitesRefuse(
  state: FleetState,
  rollout: TrackedRollout,
  target: PastVersion,
  runs: RunPreview,
): string | null {
  const { version, published } = target;
  if (published === undefined || state.bundles.get(rollout.spec.bundle)?.stillSigned.has(version) !== true)
    return `${version} is no longer published with valid signatures`;
  const isTooOld = runs.knowsSites
    ? runs.isBelowFloor(rollout, published)
    : isBelowOwnFloor(rollout, target, published);
  return isTooOld ? `${version} is below the floor of its sites` : null;
}

/** Without a hub, the sites are taken to have run each version that the file has named. */
function isBelowOwnFloor(
  { present, earlier }: TrackedRollout,
  target: PastVersion,
  { manifest }: PublishedVersion,
): boolean {
  const between = earlier.slice(0, earlier.indexOf(target)).filter(({ hasOnlyWaited }) => !hasOnlyWaited);
  const later = [present, ...between].flatMap(({ published }) => published?.manifest ?? []);
  return later.some(
    (each) =>
      compareVersionOrder(versionOrder(manifest), each.floor) < 0 &&
      // A site may return to its previous version, unless the running version is its own floor.
      (between.length > 0 || equalJson(each.floor, versionOrder(each))),
  );
}

/**
 * Finds the newest version that lacks the reverted change, if no version has the folder's content.
 * It compares content, because few Git hosts say in a revert which commit it undoes.
 */
export function rollbackBefore(
  state: FleetState,
  rollout: TrackedRollout,
  reverted: BundleVersion,
  runs: RunPreview,
): NoRollback["rollback"] {
  const { spec, present } = rollout;
  if (present.published === undefined) return undefined;
  const running = contentOf(state, spec.bundle, present.version);
  const undone = [...changedFields(running, reverted)];
  const target = nearTargets(state, rollout).find(({ version, published }) => {
    if (published === undefined || undone.length === 0) return false;
    const fields = changedFields(running, contentOf(state, spec.bundle, version));
    return undone.every(([field, value]) => fields.get(field) === value);
  });
  if (target === undefined || whySitesRefuse(state, rollout, target, runs) !== null) return undefined;
  return { version: target.version, alsoUndoes: "all other changes since that version" };
}

/** `schedule` says when the run of the new version reaches the sites. */
export function noRollbackText(
  { name, file, spec }: OpenRollout,
  { why, rollback }: NoRollback,
  schedule: string,
): string {
  return [
    `${name} gets a new version, because ${why}`,
    `Sites keep the undone change until that version reaches them (${schedule})`,
    ...(isEmergency(spec)
      ? []
      : [
          `To skip windows, soaks and freezes, write \`lane: emergency\` into ${file}, and let two people approve the run`,
        ]),
    ...rollbackAdvice(file, rollback),
  ].join(". ");
}

export function rollbackAdvice(file: string, rollback: NoRollback["rollback"]): string[] {
  if (rollback === undefined) return [];
  const also = rollback.alsoUndoes === undefined ? "" : `, which also reverts ${rollback.alsoUndoes}`;
  return [`To revert at once, write \`version: ${rollback.version}\` into ${file} in a pull request of its own${also}`];
}

/** Returns what a person must know before they merge a revert that rolls back to `version`. */
export function rollbackRemarks({ past }: TrackedRollout, version: string, isMerged: boolean): string[] {
  const { values = [] } = past.changedValues.get(version) ?? {};
  return [
    ...(values.length === 0
      ? []
      : [
          `the values of ${someOf(values)} have changed. These sites get the values with which they last ran ${version}. New values then have to pass the waves, soaks and windows`,
        ]),
    ...(isMerged ? [] : ["keep the title of the revert when you merge, or there is no rollback"]),
  ];
}
