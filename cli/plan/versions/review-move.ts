/** Every move is checked and described here, whichever command or file has caused it. */

import { changedFields } from "../../../shared/promotion/stopped-changes.ts";
import { combineErrors } from "../../build/error-list.ts";
import { checkVersion } from "../../checks/check-version.ts";
import type { CheckResult, VersionToCheck } from "../../checks/version-to-check.ts";
import { type BundleVersion, diffBundles } from "../../inspect/diff-bundles.ts";
import { type ChangeLine, weighted } from "../../inspect/field-changes.ts";
import { describeMove, moveTitle } from "../describe/describe-move.ts";
import { diffAtSites } from "../describe/describe-sites.ts";
import { describeVersion, stopSentence } from "../describe/describe-version.ts";
import type { SiteMove } from "../describe/site-objects.ts";
import { otherRollouts } from "../describe/unreached-sites.ts";
import { historyOf } from "../fleet-state.ts";
import type { Step } from "../plan.ts";
import type { Move, MovedRollout, Planning } from "./move.ts";
import { actionOf, endedHotfixes, keysOf } from "./move-action.ts";
import { noRollbackText, rollbackRemarks } from "./rollbacks.ts";

/** Notes what the checks have found. Throws if they refuse the version. */
export function check(
  { state, request, plan }: Planning,
  key: string,
  version: VersionToCheck,
  paths: readonly string[],
): CheckResult {
  const facts = state.evidence.get(key)?.facts;
  if (facts === undefined) throw new Error(`the plan needs the facts for ${key}, which were not read`);
  const result = checkVersion(version, facts);
  for (const text of request.command === "release" ? result.notes : []) plan.notice("note", paths, text);
  for (const text of result.warnings) plan.notice("warning", paths, text);
  for (const text of result.reminders) plan.notice("reminder", paths, text);
  for (const text of result.notChecked) plan.notice("not checked", paths, text);
  if (result.refusals.length > 0) throw combineErrors(result.refusals);
  return result;
}

/** Throws if the checks refuse the version. A change of `own` can cause their warnings. */
export function stepOfMove(planning: Planning, move: Move, own: readonly string[] = move.paths): Step {
  const { state, runs } = planning;
  const { key, bundle, version, intent, cause, before, after, toCheck } = move;
  const checked = toCheck === null ? null : check(planning, key, toCheck, own);
  const preface: ChangeLine[] = [];
  const ofFiles: ChangeLine[] = [];
  const sites = new Map<string, SiteMove>();
  const effects = new Set(cause === "wait" ? [`${version} was merged earlier, and has waited for its turn`] : []);
  let stops: string | undefined;
  let rollsBack: Step["rollsBack"];
  for (const moved of move.rollouts) {
    const { name, atBase, spec } = moved.rollout;
    const described = describeMove(planning, move, moved);
    if (intent !== "rollback" && (cause === "folder" || atBase !== null))
      stops ??= stopSentence(before, after, [atBase?.values, spec.values]);
    if (moved.starts) {
      for (const line of [described.schedule, ...remarksOn(planning, move, moved, described.schedule)])
        effects.add(line);
    } else {
      runs.starting.delete(name);
      effects.add(`${name}: not yet`);
    }
    preface.push(...described.preface);
    for (const line of described.changes) ofFiles.push(line);
    for (const site of described.sites) sites.set(site.id, site);
    if (rollsBack !== "partly") rollsBack = described.rollsBack;
  }
  const from = cause === "folder" ? before?.manifest.version : move.rollouts[0]?.rollout.atBase?.version;
  const others = from === version ? [] : otherRollouts(planning, move);
  const history = historyOf(state, bundle);
  const ended = endedHotfixes(state, move).map(({ path }) => path);
  for (const path of ended) effects.add(`this ends the hotfix, and deletes ${path}`);
  const { heading, old } = comparedWith(move, [...sites.values()]);
  const differences =
    old === undefined ? [] : describeVersion(old, after, history, diffAtSites([...sites.values()]), checked?.moves);
  return {
    title: moveTitle(bundle, from, version, rollsBack),
    bundle,
    folder: move.build?.draft.path,
    changes: [
      ...weighted("vital", heading),
      ...preface,
      ...differences,
      ...differenceInGit(move, [...sites.values()]),
      ...ofFiles,
    ],
    effects: [...effects, ...(checked?.effects ?? []), ...others],
    paths: [...move.paths, ...(cause === "wait" ? (move.build?.draft.paths ?? []) : []), ...ended],
    rollsBack,
    stops,
    keys: keysOf(state, move),
    ...(cause === "wait" && { isScheduled: true }),
    action: actionOf(planning, move),
  };
}

function remarksOn({ state, plan }: Planning, move: Move, moved: MovedRollout, schedule: string): string[] {
  const { rollout, next, obstacle } = moved;
  if (obstacle !== undefined && move.intent !== "rollback")
    plan.notice("no rollback", move.build?.draft.paths ?? [], noRollbackText(next, obstacle, schedule));
  const isAskedByMessage = move.intent === "rollback" && move.cause !== "file" && rollout.past.reverts === "all";
  return isAskedByMessage ? rollbackRemarks(rollout, move.version, state.changed.size === 0) : [];
}

/** `old` is left out if the step changes no content. */
function comparedWith(
  { cause, version, before, after, rollouts }: Move,
  sites: readonly SiteMove[],
): { heading: string[]; old?: Move["before"] } {
  if (cause === "folder") return { heading: [], old: before };
  const isNewFile = rollouts.every(({ rollout }) => rollout.atBase === null);
  if (sites.length > 0) {
    // The sites of a new file may have the bundle from another file.
    const had = sites.find((site) => site.before.version)?.before.version;
    return { heading: [], old: isNewFile ? (had ?? after) : before };
  }
  if (before?.manifest.version === version) return { heading: [] };
  return { heading: isNewFile ? [`compared with the newest version, ${before?.manifest.version}:`] : [], old: before };
}

/**
 * The sites' differences begin at what the hub says they run. That must hide nothing from a signer,
 * so this adds the difference from the version in Git, if a part of it may be missing there.
 */
function differenceInGit({ before, after, rollouts }: Move, sites: readonly SiteMove[]): ChangeLine[] {
  if (before === null || rollouts.every(({ rollout }) => rollout.atBase === null)) return [];
  const bases = new Set(sites.flatMap((site) => site.before.version ?? []));
  const hasOverlays = [before, after].some(({ manifest }) => manifest.overlays !== undefined);
  if (bases.delete(before) && !hasOverlays) return [];
  const hidesChange = (base: BundleVersion): boolean => {
    const shown = changedFields(base, after);
    return [...changedFields(before, after).keys()].some(
      (field) => !shown.has(field) && !field.startsWith("bundle.json"),
    );
  };
  if (![...bases].some(hidesChange)) return [];
  return [
    ...weighted("vital", [`compared with ${before.manifest.version}, which Git names:`]),
    ...diffBundles(before, after).map((line) => ({ ...line, text: `    ${line.text}` })),
  ];
}
