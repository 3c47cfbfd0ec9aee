/** This file finds the work that a version would take along into the fast lane. */

import { LANES, type Lane, laneOf } from "../../../shared/contract/documents/rollout.ts";
import { laneOfRun } from "../../../shared/texts/lane-text.ts";
import type { UnfinishedWork } from "../../checks/version-to-check.ts";
import { contentOf, type FleetState, findContent, lastRunOf, type OpenRollout } from "../fleet-state.ts";
import { stableOf, stopsOf } from "./baseline.ts";
import type { TrackedRollout } from "./tracked-rollout.ts";

/** Returns true if the version is in this lane, as the file on `main` or the hub says. */
export function hasLane(state: FleetState, { name, atBase }: TrackedRollout, version: string, lane: Lane): boolean {
  const run = lastRunOf(state, name);
  if (run?.version === version && laneOfRun(run) === lane) return true;
  return atBase?.lane === lane && atBase.laneVersion === version;
}

/** Returns undefined unless `next` shortens soaks that protect an earlier version's sites. */
export function unfinishedWork(
  state: FleetState,
  rollout: TrackedRollout,
  { spec }: OpenRollout,
): UnfinishedWork | undefined {
  if (laneOf(spec) !== "fast" || spec.waves !== "auto") return undefined;
  const { present, earlier, waiting, past } = rollout;
  const last = [present, ...earlier].find(({ version, published }) => published && version !== spec.version)?.version;
  const isSilent = state.hub === null;
  const stable = findContent(state, spec.bundle, isSilent ? last : stableOf(state, rollout));
  if (last === undefined || stable === null) return undefined;
  // Another check asks about the changes of a stopped version.
  const stopped = stopsOf(state, rollout).map(({ version }) => version);
  // People have already said that the changes of a version with a lane need no long soak.
  const wasHurried = !stopped.includes(last) && LANES.some((lane) => hasLane(state, rollout, last, lane));
  const settled = wasHurried ? contentOf(state, spec.bundle, last) : stable;
  const versions = [last, ...waiting.map(({ manifest }) => manifest.version)]
    .filter((version) => ![spec.version, settled.manifest.version, ...stopped].includes(version))
    .map((version) => contentOf(state, spec.bundle, version));
  // The author of a hotfix has named its base.
  const isAssumed = isSilent && !wasHurried && rollout.keeps === undefined;
  return { settled, isAssumed, versions, merges: past.contentMerges ?? [] };
}
