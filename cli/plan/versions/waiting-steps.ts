/** This file withdraws versions that have waited, and explains those that still wait. */

import { equalJson } from "../../../shared/contract/documents/canonical-json.ts";
import { needsPerson } from "../../../shared/promotion/decide.ts";
import { NOTHING_WAITS, waitingPath } from "../../../shared/promotion/waiting-file.ts";
import { rolloutsToStart, waitingText } from "../../../shared/promotion/waiting-text.ts";
import { type FolderBuild, lastRunOf } from "../fleet-state.ts";
import { keyForBundle } from "../needed-keys.ts";
import { type CommitAction, type Step, someOf } from "../plan.ts";
import type { Planning } from "./move.ts";
import { type RolloutPromotion, waitingEdit } from "./promotions.ts";

function commitOfList(subject: string, edit: ReturnType<typeof waitingEdit>): CommitAction {
  return { kind: "commit", subject, edits: new Map([edit]), rollouts: [], trailers: [] };
}

/** Returns null unless the rollout keeps its version, and its list loses some. */
export function withdrawalStep(build: FolderBuild, promotion: RolloutPromotion): Step | null {
  const { rollout, list, newVersion, version } = promotion;
  const { name: bundle, root, draft } = build;
  const waiting = rollout.waiting.map(({ manifest }) => manifest.version);
  const left = list.waiting.map((each) => each.version);
  // If a version was added, the step that has published it has also written the list.
  if (version.version !== rollout.spec.version || equalJson(waiting, left) || newVersion !== null) return null;
  const dropped = someOf(waiting.filter((each) => !left.includes(each)));
  return {
    title: `withdraw ${bundle} ${dropped}, which no site of ${rollout.name} has got`,
    folder: draft.path,
    effects: [`${rollout.name}: stays at ${rollout.spec.version}, and its run is left alone`],
    paths: draft.paths,
    keys: [keyForBundle(root, bundle, { isPublished: true })],
    action: { ...commitOfList(`Withdraw ${bundle} ${dropped}`, waitingEdit(rollout.name, list)), lock: build },
  };
}

export function noteWaiting(
  { state, plan }: Planning,
  { name: bundle, draft }: FolderBuild,
  promotions: readonly RolloutPromotion[],
): void {
  const after = (name: string): string[] =>
    promotions.find((each) => each.name === name)?.rollout.spec.after?.map((each) => each.rollout) ?? [];
  for (const { name, rollout, version: present, waiting, wait } of promotions) {
    const version = waiting.at(-1)?.version;
    if (wait === null || version === undefined) continue;
    const run = lastRunOf(state, name);
    const endsAt = run?.version === present.version ? (run.forecast?.end ?? undefined) : undefined;
    const rollouts = rolloutsToStart(name, promotions, after);
    const facts = { bundle, rollout: name, version, present: present.version, wait, endsAt, rollouts };
    const { message, next } = waitingText(facts, state.now);
    const place = promotions.length > 1 ? `in the rollout ${name}, ` : "";
    plan.notice(needsPerson(wait) ? "waiting" : "later", [...draft.paths, rollout.file], `${place}${message} ${next}`);
  }
}

/** The hub would go on showing versions that no job will start. */
export function dropUnusedLists({ state, plan }: Planning): void {
  const drop = (name: string, folders: readonly string[]): void =>
    void plan.step({
      title: `delete ${waitingPath(name)}, because no folder releases to that rollout any more`,
      effects: [],
      paths: [`rollouts/${name}.yaml`, ...folders],
      action: commitOfList(`Drop what waits for ${name}`, waitingEdit(name, NOTHING_WAITS)),
    });
  for (const name of state.listsWithoutFile) drop(name, []);
  for (const { name, spec, list } of state.rollouts) {
    const owners = state.folders.filter(({ source }) => source.name === spec.bundle);
    // A folder that cannot be read may still need the list.
    const hasNoFolder =
      owners.length > 0 &&
      owners.every(({ rollouts, lent }) => rollouts?.includes(name) === false && !lent?.includes(name));
    const paths = owners.map(({ path }) => path);
    if (hasNoFolder && list.waiting.length > 0) drop(name, paths);
  }
}
