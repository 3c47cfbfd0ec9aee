/** This file says what it means for a rollout when its file gets a version, or other settings. */

import { existsSync } from "node:fs";
import { join } from "node:path";
import type { RunView } from "../../shared/contract/api/fleet.ts";
import { equalJson } from "../../shared/contract/documents/canonical-json.ts";
import { matchesLabels } from "../../shared/contract/documents/label-selector.ts";
import { type Rollout, type RolloutWave, writtenWaves } from "../../shared/contract/documents/rollout.ts";
import { durationMs } from "../../shared/contract/documents/schema-types.ts";
import { formatDuration } from "../../shared/format-duration.ts";
import { formatCount } from "../../shared/texts/labels.ts";
import { plannedSoaks } from "../../shared/waves/auto-waves.ts";
import type { BundleHistory } from "../git/bundle-history.ts";
import type { BundleVersion } from "../inspect/diff-bundles.ts";
import { type ChangeLine, fieldChanges, formatChange, weighted, yamlLines } from "../inspect/field-changes.ts";
import type { Comparison, OpenRollout, Step } from "./comparison.ts";
import { describeLateSites, isDetour, lateGroups, previewRollback } from "./describe-rollback.ts";
import { rolloutAtBase } from "./fleet-files.ts";
import type { PreviewedVersion, RunPreview } from "./run-preview.ts";
import { type SitesOfRun, sitesOfRun } from "./site-moves.ts";

export interface Move {
  /** The title of the step names this version. */
  before: BundleVersion | null;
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

interface DescribedMove extends SitesOfRun {
  /** Says when the sites get the version. */
  schedule: string;
  /** These lines follow the changes of the objects. */
  changes: ChangeLine[];
  rollsBack: Step["rollsBack"];
}

export async function describeMove(
  comparison: Comparison,
  rollout: OpenRollout,
  move: Move,
  runs: RunPreview,
): Promise<DescribedMove> {
  const { name, file, spec } = rollout;
  const { target, paths } = move;
  const { version } = target.manifest;
  const atBase = await rolloutAtBase(comparison, file);
  const former = atBase ?? (await renamedRollout(comparison, spec));
  const selected = [...runs.records.values()].filter(({ record }) => matchesLabels(spec.sites, record.labels));
  for (const text of former === undefined ? [] : lostCaution(former, spec, selected.length))
    comparison.notice("warning", [file], `${file} ${text}`);
  const { hub } = comparison;
  const isKnown = atBase?.version !== version && hub?.rollouts.some((each) => each.name === name);
  const run = isKnown ? (await hub?.readRuns(name))?.findLast((each) => each.rollout === name) : undefined;
  if (run !== undefined) notePause(comparison, rollout, run, move);
  const preview = move.by === "rollback" ? await previewRollback(comparison, rollout, version, paths) : undefined;
  const schedule = await runs.describe(rollout, target, paths, preview);
  const records = (runs.sites.get(name) ?? []).flatMap((id) => runs.records.get(id)?.record ?? []);
  const digests = await runs.runningDigests(spec.bundle);
  const { sites, preface } = await sitesOfRun(comparison, rollout, { ...move, run, records, digests });
  const late = preview ? await describeLateSites(comparison, preview, move, sites) : [];
  const isPartly = preview && lateGroups(preview, version).some(isDetour);
  const rollsBack = preview === undefined ? undefined : isPartly ? "partly" : "wholly";
  return { schedule, sites, preface, changes: [...settingChanges(rollout, atBase), ...late], rollsBack };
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
function lostCaution(before: Rollout, after: Rollout, sites: number): string[] {
  const had = cautionOf(before, sites);
  const has = cautionOf(after, sites);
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

/** Returns the number of waves, and the sum of all soaks in seconds. */
function cautionOf(spec: Rollout, sites: number): { waves: number; soaks: number } {
  const written = writtenWaves(spec);
  const planned = spec.waves === "auto" ? plannedSoaks(sites) : [];
  const soaks = [...written, ...(spec.after ?? [])].map(({ soak = "0" }) => durationMs(soak) / 1000);
  return {
    // The sites that no wave takes form a last wave.
    waves: written.findIndex(takesAll) + 1 || written.length + planned.length + 1,
    soaks: [...soaks, ...planned].reduce((sum, seconds) => sum + seconds, 0),
  };
}

function takesAll({ sites = {}, take, upTo }: RolloutWave): boolean {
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
