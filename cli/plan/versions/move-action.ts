/** This file says what `skerry apply` or `skerry release` must write and sign for a move. */

import { causeTrailers } from "../../../shared/source/cause-trailer.ts";
import type { VersionToCheck } from "../../checks/version-to-check.ts";
import type { FleetState, FolderState } from "../fleet-state.ts";
import { keyForBundle, keysForRolloutFiles, type NeededKey } from "../needed-keys.ts";
import type { Action, CommitAction, ReleaseAction, RolloutEdit } from "../plan.ts";
import { deletionOf, hotfixesEndedBy } from "./hotfixes.ts";
import type { Move, MovedRollout, Planning } from "./move.ts";
import { waitingEdit } from "./promotions.ts";

export function keysOf(state: FleetState, { bundle, cause, build, toCheck, rollouts }: Move): NeededKey[] {
  const root = build?.root ?? state.root;
  if (cause === "file") return rollouts.some(({ rollout }) => rollout.lacksSignatures) ? keysForRolloutFiles(root) : [];
  const isPublished = cause !== "folder" || toCheck?.isPublished === true;
  const ofFiles = rollouts.some(({ starts }) => starts) ? keysForRolloutFiles(root) : [];
  return [keyForBundle(root, bundle, { isPublished }), ...ofFiles];
}

export function actionOf(planning: Planning, move: Move): Action | undefined {
  const { bundle, version, cause, build, rollouts } = move;
  if (cause === "folder") return releaseAction(planning, move);
  const [{ rollout, promotion }] = rollouts as [MovedRollout];
  const commit: CommitAction = { kind: "commit", subject: "", edits: new Map(), rollouts: editsOf(move), trailers: [] };
  if (cause === "hotfix")
    return {
      ...commit,
      subject: `Revert to ${bundle} ${version}`,
      edits: new Map([waitingEdit(rollout.name, rollout.list)]),
    };
  if (promotion === undefined || build === null)
    return rollout.lacksSignatures ? { ...commit, subject: `Authorize the rollout ${rollout.name}` } : undefined;
  const { list, listBefore } = promotion;
  const started = listBefore.waiting.filter((each) => !list.waiting.includes(each));
  const merges = started.toReversed().flatMap((each) => each.merges);
  return {
    ...commit,
    subject: `Roll out ${bundle} ${version}`,
    edits: new Map([waitingEdit(rollout.name, list), ...deletionOf(endedHotfixes(planning.state, move))]),
    trailers: causeTrailers(rollout.name, merges),
    lock: build,
  };
}

/** The commit that gives the last of its rollouts a later version deletes a hotfix's folder. */
export function endedHotfixes(state: FleetState, { cause, rollouts }: Move): FolderState[] {
  const started = rollouts.flatMap(({ next, starts }) => (starts ? next : []));
  return cause === "folder" || cause === "wait" ? hotfixesEndedBy(state, started) : [];
}

function editsOf({ rollouts }: Move): RolloutEdit[] {
  return rollouts.flatMap(({ next: { name, file, text }, starts }) => (starts ? { name, file, text } : []));
}

function releaseAction({ state, request }: Planning, move: Move): ReleaseAction | undefined {
  const { version, intent, build, built, before, toCheck, rollouts } = move;
  if (build === null || built === null || toCheck === null) return undefined;
  const lists = rollouts.flatMap(({ promotion, starts }) =>
    promotion === undefined ? [] : [waitingEdit(promotion.name, starts ? promotion.list : promotion.listBefore)],
  );
  const isRestored = intent === "rollback" && toCheck.isPublished;
  // An edit of bundle.yaml by a job would make a revert of its neighbouring lines conflict. But
  // signed delays begin at the version's commit, so that commit must not be an old one.
  const hasDelays = !isRestored && built.manifest.scope.some(({ after }) => after !== undefined);
  return {
    kind: "release",
    build,
    version,
    built,
    isPublished: toCheck.isPublished,
    before,
    verb: isRestored ? "Restore" : built.manifest.remove === true ? "Remove" : "Release",
    writesVersion: request.command === "release" || hasDelays,
    checkedStops: checkedStopsOf(toCheck, state.evidence.get(move.key)?.facts.releasedAcceptances ?? []),
    rollouts: editsOf(move),
    laterEdits: new Map([...(build.mergedLock ?? []), ...lists, ...deletionOf(endedHotfixes(state, move))]),
    trailers: rollouts.flatMap(({ rollout, starts }) =>
      starts ? causeTrailers(rollout.name, rollout.past.merges) : [],
    ),
  };
}

/** A person may accept a stop that a job without the hub does not know. Nobody is asked twice. */
function checkedStopsOf({ baseline, acceptance }: VersionToCheck, usedNames: readonly string[]): string[] {
  const unused = acceptance.names.filter((name) => !usedNames.includes(name));
  const accepted = unused.flatMap((name) => /^reverted:([^:]+)/.exec(name)?.[1] ?? []);
  return [...baseline.stops.map(({ stopped }) => stopped.manifest.version), ...accepted];
}
