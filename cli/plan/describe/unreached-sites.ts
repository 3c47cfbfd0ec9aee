/** This file names the sites that a change misses, because their version does not get it. */

import { listFirst } from "../../../shared/list-first.ts";
import { objectsByName } from "../../../shared/mirror/compare-versions.ts";
import { keptChanges } from "../../../shared/promotion/stopped-changes.ts";
import { isHigherVersion } from "../../../shared/semver.ts";
import { isHotfix, SHARED_FILES } from "../../build/content/hotfix-files.ts";
import { changesField, diffObjects } from "../../inspect/diff-bundles.ts";
import { type FleetState, type FolderBuild, findContent, folderOf, type RolloutState } from "../fleet-state.ts";
import { someOf, touches } from "../plan.ts";
import type { Move, Planning } from "../versions/move.ts";
import { isSelected } from "./site-moves.ts";

/** Returns a line for each other rollout of the bundle whose sites do not get the change. */
export function otherRollouts({ state, runs, plan }: Planning, change: Move): string[] {
  const { rollouts, changed } = state;
  const takesBack = change.intent !== "update";
  const folder = state.folders.find(({ build }) => change.cause === "folder" && build === change.build);
  const moved = folder?.rollouts ?? change.rollouts.map(({ rollout }) => rollout.name);
  const { name: bundle, version, source } = change.after.manifest;
  const lines: string[] = [];
  for (const rollout of rollouts.filter(({ name, spec }) => spec.bundle === bundle && !moved.includes(name))) {
    const { name, file, spec, list } = rollout;
    const sites = sitesOf(state, [rollout]);
    const getsVersion = spec.version === version || list.waiting.some((each) => each.version === version);
    if (sites === "" || getsVersion || runs.starting.has(name)) continue;
    const owner = folderOf(state, name);
    // A folder with the reverted change in it would release that change again.
    const remedy = owner
      ? `revert that change in ${owner.path}`
      : `write \`version: ${version}\` into that file after this merge`;
    if (takesBack && !touches(changed, [file]) && hasRevertedChange(state, change, spec.version))
      plan.notice(
        owner ? "warning" : "waiting",
        change.paths,
        `the sites of ${file} keep ${spec.version}, which has the reverted change: ${sites}. To move them too, ${remedy}`,
      );
    else if (owner !== undefined && owner.path !== source.path) {
      const kind = isHotfix(owner.path, owner.source) ? "the hotfix " : "";
      lines.push(`${name}: not at ${sites}, because ${file} gets its versions from ${kind}${owner.path}`);
    } else if (!changed.has(file) && isHigherVersion(version, spec.version) && !takesBack)
      lines.push(`${name}: not at ${sites}, because ${file} keeps ${spec.version} until you promote ${version}`);
  }
  return lines;
}

function sitesOf({ records }: FleetState, rollouts: readonly Pick<RolloutState, "spec" | "atBase">[]): string {
  const selected = [...records.values()].filter(({ record }) => rollouts.some(({ spec }) => isSelected(spec, record)));
  return someOf(selected.map(({ record }) => record.id));
}

function hasRevertedChange(state: FleetState, { bundle, before, after }: Move, version: string): boolean {
  const content = findContent(state, bundle, version);
  return before !== null && content !== null && keptChanges(content, { good: after, stopped: before }).length > 0;
}

/** Warns of the edits in shared files that the folder overrides, or that a hotfix does not read. */
export function noteOverridden(
  { state, plan }: Planning,
  build: FolderBuild,
  rollouts: readonly Pick<RolloutState, "spec" | "atBase">[],
): void {
  const { built, name, draft, source, sharedEdits = new Map<string, never[]>() } = build;
  const { path } = draft;
  const commit = built.manifest.source.inputs[SHARED_FILES];
  const files = [...sharedEdits.keys()];
  const before = files.length === 0 ? null : findContent(state, name, rollouts.at(-1)?.atBase?.version);
  if (before === null) return;
  const warn = (what: string, why: string): void =>
    plan.notice(
      "warning",
      files,
      `the change of ${what} does not reach ${sitesOf(state, rollouts) || "any site"}, because ${why}`,
    );
  if (commit !== undefined)
    return warn(someOf(files), `${path} reads the shared files of ${commit.slice(0, 9)}. Patch them in that folder`);
  const objects = objectsByName(built, []);
  const diffs = diffObjects(objectsByName(before, []), objects);
  for (const [file, edits] of sharedEdits) {
    const hidden = edits.flatMap(({ kind, title, pointers }) => {
      // A file of Helm values has no objects, so only a change without any effect can be found.
      if (kind === undefined)
        return source.content?.by === "helm" && diffs.every((each) => each.name === "bundle.json") ? pointers : [];
      const own = [...objects.keys()].filter(
        (each) => each.includes(` ${kind} `) && each.split(/[ /]/).at(-1)?.includes(title),
      );
      const isHidden = (pointer: string): boolean =>
        own.length > 0 && !diffs.some((diff) => own.includes(diff.name) && changesField(diff, pointer));
      return pointers.filter(isHidden);
    });
    if (hidden.length > 0) warn(`${listFirst(hidden, 3)} in ${file}`, `an overlay or a value of ${path} overrides it`);
  }
}
