/** This file finds the moves of rollout files that no folder causes. */

import { allVersions } from "../../git/bundle-history.ts";
import { type FleetState, folderOf, historyOf, type RolloutState } from "../fleet-state.ts";
import { moveOfRollout } from "./make-move.ts";
import type { Move, Planning } from "./move.ts";
import { obstacleTo, rollbackAdvice, rollbackTargets } from "./rollbacks.ts";
import { type PastVersion, type TrackedRollout, trackRollout } from "./tracked-rollout.ts";

/** Returns null if the file is as the hub knows it, or if its version is not published. */
export function moveOfFile(planning: Planning, rollout: RolloutState): Move | null {
  const { state } = planning;
  const { name, file, spec, lacksSignatures } = rollout;
  const history = historyOf(state, spec.bundle);
  const tracked = trackRollout(rollout, history, folderOf(state, name)?.path);
  const revert = hasFolder(state, rollout) ? null : revertOfHotfix(planning, tracked);
  if (revert !== null) return revert;
  if (!state.changed.has(file) && !lacksSignatures) return null;
  if (allVersions(history).every(({ version }) => version !== spec.version)) return null;
  return moveOfRollout(planning, tracked, spec.version, { cause: "file" });
}

/** A folder whose rollouts are not clear may be the one of this file. */
export function hasFolder({ folders }: Pick<FleetState, "folders">, { name, spec }: RolloutState): boolean {
  return folders.some(({ source, rollouts }) => rollouts?.includes(name) ?? source.name === spec.bundle);
}

/** Returns the last version that the file has had before those of the deleted folder. */
export function versionBeforeHotfix(state: FleetState, rollout: TrackedRollout): PastVersion | undefined {
  const path = rollout.past.lostFolder?.path;
  if (path === undefined) return undefined;
  return rollbackTargets(state, rollout).find(({ published }) => published?.manifest.source.path !== path);
}

/** If a revert has deleted the folder of a hotfix, its rollout file may belong to no folder. */
function revertOfHotfix(planning: Planning, rollout: TrackedRollout): Move | null {
  const { state, runs, plan } = planning;
  const { file, spec, past } = rollout;
  const target = versionBeforeHotfix(state, rollout);
  if (past.lostFolder === undefined || target === undefined) return null;
  const { path, isReverted } = past.lostFolder;
  const keeps = `the sites of ${file} keep ${spec.version} from the deleted folder ${path}`;
  // The merge of a revert may have lost its mark.
  if (!isReverted) {
    plan.notice("waiting", [path], `${keeps}. Write the version that they should run into that file`);
    return null;
  }
  const obstacle = obstacleTo(state, rollout, target, runs);
  if (obstacle === null)
    return { ...moveOfRollout(planning, rollout, target.version, { cause: "hotfix" }), paths: [file, path] };
  const advice = [
    "Promote a newer version, or undo the change inside that folder instead",
    ...rollbackAdvice(file, obstacle.rollback),
  ];
  plan.notice("waiting", [path], [`${keeps}, because ${obstacle.why}`, ...advice].join(". "));
  return null;
}
