/** This file says what it means for a rollout when its file gets a version, or other settings. */

import { existsSync } from "node:fs";
import { join } from "node:path";
import type { RunView } from "../../shared/api/fleet.ts";
import { equalJson } from "../../shared/documents/canonical-json.ts";
import type { Rollout } from "../../shared/documents/rollout.ts";
import { durationMs } from "../../shared/documents/schema-types.ts";
import { openRolloutFile } from "../../shared/repository/open-rollout-file.ts";
import { formatCount, formatDuration } from "../../shared/texts/labels.ts";
import { ErrorList } from "../build/error-list.ts";
import type { BundleHistory } from "../git/bundle-history.ts";
import { findBlobs } from "../git/repository.ts";
import type { BundleVersion } from "../inspect/diff-bundles.ts";
import { type ChangeLine, fieldChanges, formatChange, weighted, yamlLines } from "../inspect/field-changes.ts";
import { findVersion } from "../inspect/versions.ts";
import { describeVersion } from "../release/describe-version.ts";
import type { Comparison, Step } from "./comparison.ts";
import { describeLateSites, isDetour, lateGroups, previewRollback } from "./describe-rollback.ts";
import type { OpenRollout } from "./fleet-files.ts";
import type { PreviewedVersion, RunPreview } from "./run-preview.ts";

export interface Move {
  /** The step shows the changes since this version. */
  since: string | undefined;
  after: BundleVersion;
  /** The hub plans the run for this. */
  target: PreviewedVersion;
  history: BundleHistory;
  /** Says who writes the version into the file, unless the change is a revert. */
  by: "apply" | "person" | "rollback";
  paths: readonly string[];
}

export function moveTitle(name: string, from: string | undefined, to: string, rollsBack: Step["rollsBack"]): string {
  const skips = rollsBack === "wholly" ? ", which skips waves, soaks, windows and freezes" : "";
  if (rollsBack !== undefined) return `ROLLBACK of ${name} ${from} -> ${to}${skips}`;
  return from === to ? `${name} ${to}, with a changed rollout file` : `${name} ${from ?? "(new)"} -> ${to}`;
}

/** Returns null if the file is new, or was not valid. */
export async function rolloutAtBase({ signing, base }: Comparison, file: string): Promise<Rollout | null> {
  const [bytes] = await findBlobs(signing.checkout.repository.folder, [`${base}:${file}`]);
  return bytes ? await new ErrorList().attempt<Rollout | null>(() => openRolloutFile(bytes, file).spec, null) : null;
}

/** Says when the sites get the version, and what they get beyond the changes of the step. */
export async function describeMove(
  comparison: Comparison,
  rollout: OpenRollout,
  move: Move,
  runs: RunPreview,
): Promise<{ schedule: string; changes: ChangeLine[]; rollsBack: Step["rollsBack"] }> {
  const { target, paths } = move;
  const changes = await furtherChanges(comparison, rollout, move, runs);
  if (move.by !== "rollback")
    return { schedule: await runs.describe(rollout, target, paths), changes, rollsBack: undefined };
  const { version } = target.manifest;
  const preview = await previewRollback(comparison, rollout, version, paths);
  return {
    schedule: await runs.describe(rollout, target, paths, preview),
    changes: [...changes, ...(preview === null ? [] : await describeLateSites(comparison, preview, move))],
    rollsBack: preview !== null && lateGroups(preview, version).some(isDetour) ? "partly" : "wholly",
  };
}

/** Returns the edits of the file, and the changes at sites that run another version than it. */
async function furtherChanges(
  comparison: Comparison,
  rollout: OpenRollout,
  move: Move,
  runs: RunPreview,
): Promise<ChangeLine[]> {
  const { name, file, spec } = rollout;
  const { since, after, history } = move;
  const atBase = await rolloutAtBase(comparison, file);
  const edits = settingChanges(rollout, atBase);
  const former = atBase ?? (await renamedRollout(comparison, spec));
  for (const text of former === undefined ? [] : lostCaution(former, spec))
    comparison.notice("warning", [file], `${file} ${text}`);
  if (atBase?.version === after.manifest.version) return edits;
  const { hub } = comparison;
  const known = hub?.rollouts.some((each) => each.name === name) ? await hub.readRuns(name) : [];
  const run = known.findLast((each) => each.rollout === name);
  if (run !== undefined) notePause(comparison, rollout, run, move);
  const running = [...(await runs.runningDigests(rollout))];
  const total = running.reduce((sum, [, count]) => sum + count, 0);
  const others = history.versions.filter(
    ({ manifest }) => manifest.version !== since && manifest.version !== after.manifest.version,
  );
  const sitesOf = (digest: string): number => running.find(([short]) => digest.startsWith(short))?.[1] ?? 0;
  const mostRun = others.find(({ digest }) => total > 0 && 2 * sitesOf(digest) >= total);
  const version = (mostRun ?? others.find(({ manifest }) => manifest.version === atBase?.version))?.manifest.version;
  if (version === undefined) return edits;
  const fact = mostRun
    ? `${name} has ${version} at ${sitesOf(mostRun.digest)} of ${formatCount(total, "site")}`
    : `${file} has ${version}`;
  const replaces = run === undefined || run.phase === "completed" ? "" : `, and this replaces the run ${run.id}`;
  const before = await findVersion(comparison.signing.checkout.repository, spec.bundle, version);
  return [
    ...edits,
    ...weighted("vital", [`${fact}${replaces}. These sites get all changes since ${version}:`]),
    ...weighted(
      "log",
      describeVersion(before, after, history).map(({ text }) => `    ${text}`),
    ),
  ];
}

/** A new file takes the place of a file for the same bundle and sites that this change deletes. */
async function renamedRollout(comparison: Comparison, { bundle, sites }: Rollout): Promise<Rollout | undefined> {
  const { folder } = comparison.signing.checkout.repository;
  for (const file of comparison.changed) {
    const isDeleted = /^rollouts\/[^/]+\.yaml$/.test(file) && !existsSync(join(folder, file));
    const old = isDeleted ? await rolloutAtBase(comparison, file) : null;
    if (old?.bundle === bundle && equalJson(old.sites, sites)) return old;
  }
  return undefined;
}

/** A diff shows these edits too, but not that they take the protection from the sites. */
function lostCaution(before: Rollout, after: Rollout): string[] {
  const cautionOf = ({ waves, after: awaited = [] }: Rollout) => ({
    // The sites that no wave takes form a last wave.
    waves: waves.findIndex(takesAll) + 1 || waves.length + 1,
    soaks: [...waves, ...awaited].reduce((sum, { soak = "0" }) => sum + durationMs(soak) / 1000, 0),
  });
  const [had, has] = [cautionOf(before), cautionOf(after)];
  const left = has.soaks === 0 ? "none" : formatDuration(has.soaks);
  return [
    ...(has.waves >= had.waves
      ? []
      : [
          has.waves === 1
            ? "loses its waves, so all its sites update together"
            : `loses ${formatCount(had.waves - has.waves, "wave")}`,
        ]),
    ...(has.soaks >= had.soaks ? [] : [`had soaks of ${formatDuration(had.soaks)}, and keeps ${left}`]),
  ];
}

function takesAll({ sites = {}, take, upTo }: Rollout["waves"][number]): boolean {
  return Object.keys(sites).length === 0 && (take ?? upTo ?? "100%") === "100%";
}

function settingChanges({ file, spec }: OpenRollout, atBase: Rollout | null): ChangeLine[] {
  if (atBase === null)
    return [
      ...weighted("vital", [`+ ${file}`]),
      ...weighted(
        "field",
        yamlLines("+", spec).map((line) => `    ${line}`),
      ),
    ];
  const lines = fieldChanges({ ...atBase, version: spec.version }, spec).flatMap(formatChange);
  return weighted("vital", lines.length === 0 ? [] : [`~ ${file}`, ...lines.map((line) => `    ${line}`)]);
}

export function notePause(
  { notice, signing }: Comparison,
  { name, spec }: OpenRollout,
  run: RunView,
  { by, paths }: Move,
): void {
  if (by === "rollback" || !run.blockers?.some(({ kind }) => kind === "person")) return;
  const paused = `a person has paused the run ${run.id}`;
  if (by === "apply" && run.keepsPause === true && spec.lane !== "emergency")
    notice(
      // The person may resume while `apply --watch` waits, and then nothing is left to do.
      signing.dryRun ? "waiting" : "warning",
      paths,
      `${paused}, and the pause stays for the new version. To go on, run \`skerry rollout resume ${name} --reason TEXT\``,
    );
  else
    notice(
      "warning",
      paths,
      `${paused}, and this merge ends that pause. The new version goes on to all sites of ${name}`,
    );
}
