/** This pure function is the planner of `skerry plan`, `skerry apply` and `skerry release`. */

import { chooseMoves, pathsOf, startPlanning } from "./choose-moves.ts";
import { compareSites } from "./compare-sites.ts";
import { deliverRecords } from "./deliver-records.ts";
import type { FleetState, PlanRequest } from "./fleet-state.ts";
import { type Plan, someOf, touches } from "./plan.ts";
import { noteBuildSettings, noteChangedChecks, noteDroppedBundles, noteUnselectedSites } from "./review-notes.ts";
import { noteAwaited, noteDeletions, noteUnmoved } from "./rollout-notes.ts";
import { noteOwnBranch } from "./unlocked-sources.ts";
import { equalVersions } from "./versions/choose-versions.ts";
import type { FolderMoves } from "./versions/folder-moves.ts";
import { deletionSteps } from "./versions/hotfixes.ts";
import type { Move, Planning } from "./versions/move.ts";
import { check, stepOfMove } from "./versions/review-move.ts";
import { dropUnusedLists, noteWaiting, withdrawalStep } from "./versions/waiting-steps.ts";

/** Plans the versions. The documents come first, and `planDocuments` plans those. */
export function planFleet(state: FleetState, request: PlanRequest): Plan {
  const planning = startPlanning(state, request);
  const { plan } = planning;
  const isWholeFleet = request.command === "apply";
  if (isWholeFleet) noteEdits(planning);
  const { ofFolders, ofFiles } = chooseMoves(planning);
  for (const folder of state.folders) {
    const moves = ofFolders.find(({ build }) => build.draft.path === folder.path);
    if (moves !== undefined) plan.attempt(pathsOf(state, folder), () => planFolder(planning, moves));
  }
  if (isWholeFleet) {
    planRolloutFiles(planning, ofFiles);
    dropUnusedLists(planning);
    for (const step of deletionSteps(state)) plan.step(step);
    noteUnselectedSites(planning);
    noteDeletions(planning);
    deliverRecords(planning);
    compareSites(planning);
  }
  return { steps: plan.steps, notices: plan.notices };
}

function noteEdits(planning: Planning): void {
  const { state, plan } = planning;
  noteChangedChecks(planning);
  noteDroppedBundles(planning);
  for (const folder of state.folders.filter(({ rollouts }) => rollouts !== null)) {
    const { path, sources, rollouts, hotfix, lent = [] } = folder;
    if (hotfix === undefined && lent.length > 0 && touches(state.changed, sources))
      plan.notice("later", sources, `a later job releases ${path} to ${someOf(lent)}, because the hotfix comes first`);
    const isNew = folder.build !== undefined && equalVersions(folder.build).length === 0;
    if (hotfix !== undefined && lent.length > 0 && isNew)
      plan.notice("later", sources, `a later job releases ${path} to ${someOf(lent)}, because a revert comes first`);
    if (rollouts?.length === 0 && lent.length === 0)
      plan.notice("warning", sources, `${path} reaches no site, because no rollout file belongs to it`);
    noteBuildSettings(planning, folder);
    noteOwnBranch(plan, folder);
  }
}

function planFolder(planning: Planning, moves: FolderMoves): void {
  const { plan } = planning;
  const { build, own, releases, unchanged, starts, promotions } = moves;
  if (unchanged !== null) check(planning, build.draft.path, unchanged, own);
  for (const move of moves.freed) plan.step(stepOfMove(planning, move, own));
  const taken = releases.map((move) => plan.step(stepOfMove(planning, move, own)));
  if (taken.includes(false)) return;
  for (const promotion of promotions) {
    const start = starts.find(({ rollouts }) => rollouts[0]?.promotion === promotion);
    const step = start === undefined ? withdrawalStep(build, promotion) : stepOfMove(planning, start);
    if (step !== null && !plan.step(step)) return;
  }
  noteWaiting(planning, build, promotions);
}

function planRolloutFiles(planning: Planning, moves: ReadonlyMap<string, Move | null>): void {
  const { state, runs, plan } = planning;
  for (const rollout of state.rollouts) {
    const { name, file, spec } = rollout;
    noteAwaited(planning, rollout);
    const move = moves.get(name);
    if (runs.starting.has(name) || move === undefined) continue;
    plan.attempt([file], () => {
      if (move !== null) plan.step(stepOfMove(planning, move));
      else if (!runs.planned.has(`${spec.bundle}@${spec.version}`)) noteUnmoved(planning, rollout);
    });
  }
}
