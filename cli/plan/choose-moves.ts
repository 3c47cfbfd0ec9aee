/** This file decides which versions the rollouts get, before anything is checked or described. */

import type { VersionToCheck } from "../checks/version-to-check.ts";
import { RunPreview } from "./describe/run-preview.ts";
import type { FleetState, FolderBuild, FolderState, OpenRollout, PlanRequest } from "./fleet-state.ts";
import { PlanWriter } from "./plan.ts";
import { moveOfFile } from "./versions/file-moves.ts";
import { type FolderMoves, movesOfFolder } from "./versions/folder-moves.ts";
import type { Move, Planning } from "./versions/move.ts";

export interface Moves {
  ofFolders: FolderMoves[];
  /** Maps the name of each rollout to its move. A rollout with an error is left out. */
  ofFiles: Map<string, Move | null>;
}

export function startPlanning(state: FleetState, request: PlanRequest): Planning {
  return { state, request, runs: new RunPreview(state), plan: new PlanWriter(state.heldKeys) };
}

/** A change of these paths can cause an error of the folder. */
export function pathsOf(
  { rollouts, policyPaths }: Pick<FleetState, "rollouts" | "policyPaths">,
  folder: FolderState,
): string[] {
  const files = rollouts.flatMap(({ name, file }) => (folder.rollouts?.includes(name) ? file : []));
  return [...folder.sources, ...files, "root", ...policyPaths];
}

export function chooseMoves(planning: Planning): Moves {
  const { state, request, plan } = planning;
  const ofFolders: FolderMoves[] = [];
  for (const folder of state.folders) {
    if (folder.build === undefined) continue;
    // Another folder of the bundle may be about to publish a version.
    const { name, taken } = folder.build;
    const planned = ofFolders.flatMap(({ releases }) => releases.filter(({ bundle }) => bundle === name));
    const names = planned.map(({ version }) => version).filter((version) => !taken.includes(version));
    const build = names.length === 0 ? folder.build : { ...folder.build, taken: [...names, ...taken] };
    const moves = plan.attempt(pathsOf(state, folder), () => movesOfFolder(planning, folder, build));
    if (moves !== null) ofFolders.push(moves);
  }
  const ofFiles = new Map<string, Move | null>();
  for (const rollout of request.command === "apply" ? state.rollouts : []) {
    if (!state.bundles.has(rollout.spec.bundle) || rollout.keeps !== undefined) continue;
    plan.attempt([rollout.file], () => ofFiles.set(rollout.name, moveOfFile(planning, rollout)));
  }
  return { ofFolders, ofFiles };
}

/** Says what the planner must know about one move, beyond the files and the hub's lists. */
export interface Question {
  key: string;
  bundle: string;
  /** The checks of this version need facts from registries and tools. */
  version: VersionToCheck | null;
  build: FolderBuild | null;
  /** The hub is to say what it would do with these files. */
  rollbacks: readonly OpenRollout[];
}

export function questionsOf(state: FleetState, request: PlanRequest): Question[] {
  const { ofFolders, ofFiles } = chooseMoves(startPlanning(state, request));
  const moves = [
    ...ofFolders.flatMap(({ releases, starts, freed }) => [...releases, ...starts, ...freed]),
    ...ofFiles.values(),
  ];
  const ofMoves = moves
    .filter((move) => move !== null)
    .map(({ key, bundle, toCheck, build, cause, intent, rollouts }) => ({
      key,
      bundle,
      version: toCheck,
      build: cause === "folder" ? build : null,
      rollbacks: intent === "rollback" ? rollouts.map(({ next }) => next) : [],
    }));
  const ofUnchanged = ofFolders.flatMap(({ build, unchanged }) =>
    unchanged === null ? [] : { key: build.draft.path, bundle: build.name, version: unchanged, build, rollbacks: [] },
  );
  return [...ofUnchanged, ...ofMoves];
}
