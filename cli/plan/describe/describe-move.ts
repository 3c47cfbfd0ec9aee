/** This file says what it means for a rollout when its file gets a version, or other settings. */

import type { FilePreview } from "../../../shared/contract/api/file-preview.ts";
import type { RunView } from "../../../shared/contract/api/fleet.ts";
import { equalJson } from "../../../shared/contract/documents/canonical-json.ts";
import { matchesLabels } from "../../../shared/contract/documents/label-selector.ts";
import {
  isEmergency,
  keptVersions,
  laneOf,
  type Rollout,
  type RolloutWave,
  writtenWaves,
} from "../../../shared/contract/documents/rollout.ts";
import { durationMs } from "../../../shared/contract/documents/schema-types.ts";
import { formatDuration } from "../../../shared/format-duration.ts";
import { isHigherVersion } from "../../../shared/semver.ts";
import { formatCount } from "../../../shared/texts/labels.ts";
import { LANE_EFFECTS } from "../../../shared/texts/lane-text.ts";
import { plannedSoaks } from "../../../shared/waves/auto-waves.ts";
import { type ChangeLine, fieldChanges, formatChange, weighted, yamlLines } from "../../inspect/field-changes.ts";
import { type FleetState, lastRunOf, type OpenRollout } from "../fleet-state.ts";
import type { Step } from "../plan.ts";
import { runningVersions } from "../versions/baseline.ts";
import type { Move, MovedRollout, Planning } from "../versions/move.ts";
import { describeLateSites, isPartialRollback } from "./describe-rollback.ts";
import { type SitesOfRun, sitesOfRun } from "./site-moves.ts";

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

export function describeMove(planning: Planning, move: Move, moved: MovedRollout): DescribedMove {
  const { state, runs, plan } = planning;
  const { rollout, next, starts } = moved;
  const { name, file, spec } = next;
  const { atBase } = rollout;
  const { version, target, paths } = move;
  const former = atBase ?? renamedRollout(state, spec);
  const selected = [...state.records.values()].filter(({ record }) => matchesLabels(spec.sites, record.labels));
  for (const text of former === undefined ? [] : lostCaution(former, spec, selected.length))
    plan.notice("warning", [file], `${file} ${text}`);
  const run = atBase?.version === version ? undefined : lastRunOf(state, name);
  if (run !== undefined) notePause(planning, next, run, move);
  const preview = move.intent === "rollback" ? previewOf(planning, move, next) : undefined;
  const schedule = runs.describe(plan, next, target, paths, preview);
  const records = (runs.sites.get(name) ?? []).flatMap((id) => state.records.get(id)?.record ?? []);
  const digests = runs.runningDigests(spec.bundle);
  const { sites, preface } = sitesOfRun(state, next, { ...move, run, starts, records, digests });
  const late = preview ? describeLateSites(state, preview, move.after, sites) : [];
  const isPartly = preview && isPartialRollback(preview, version);
  const rollsBack = preview === undefined ? undefined : isPartly ? "partly" : "wholly";
  const changes = [...settingChanges(next, atBase), ...late];
  return {
    schedule,
    sites,
    preface: [...laneLines(moved), ...keptLines(planning, moved), ...preface],
    changes,
    rollsBack,
  };
}

/** Returns null if the hub cannot say what it would do. */
function previewOf({ state, plan }: Planning, { key, paths }: Move, { name, file }: OpenRollout): FilePreview | null {
  const preview = state.evidence.get(key)?.previews.get(name) ?? null;
  if (preview?.refused) plan.notice("waiting", paths, `the hub starts no run for ${file}: ${preview.refused}`);
  return preview;
}

/** A new file takes the place of a file for the same bundle and sites that this change deletes. */
function renamedRollout({ formerRollouts }: FleetState, { bundle, sites }: Rollout): Rollout | undefined {
  const deleted = [...formerRollouts.values()].flatMap(({ spec, isDeleted }) => (isDeleted ? spec : []));
  return deleted.find((old) => old.bundle === bundle && equalJson(old.sites, sites));
}

function laneLines({ rollout, next, starts }: MovedRollout): ChangeLine[] {
  const { name, file, spec } = next;
  const { lane } = rollout.spec;
  const taken = laneOf(spec);
  if (!starts) return [];
  if (taken === "fast" && spec.waves !== "auto")
    return weighted("vital", [`${name} takes the fast lane, but keeps the soaks of its written waves`]);
  if (taken !== undefined) return weighted("vital", [`${name} takes the ${taken} lane, which ${LANE_EFFECTS[taken]}`]);
  if (lane === undefined) return [];
  const again = `To use it again, write \`laneVersion: ${spec.version}\` into ${file}`;
  return weighted("vital", [`the ${lane} lane of ${name} was for an earlier version, and ends here. ${again}`]);
}

function keptLines({ state, runs }: Planning, { rollout, next, starts }: MovedRollout): ChangeLine[] {
  const { name, spec } = next;
  const kept = keptVersions(spec);
  const running = runningVersions(state, spec.bundle, [next]);
  const sitesOf = (version: string): string => (running.get(version) ?? []).toSorted().join(", ");
  const freed = keptVersions(rollout.atBase ?? spec).filter(
    (each) => isHigherVersion(each, spec.version) && !kept.includes(each),
  );
  const lines = freed.map((version) => `the sites with ${version} get ${spec.version} too, as their waves open`);
  if (rollout.keeps === undefined || !starts) return weighted("vital", lines);
  for (const version of kept) {
    const sites = runs.knowsSites ? sitesOf(version) : "the sites that have it";
    if (sites !== "") lines.push(`${version} stays at ${sites}, which therefore get no fix`);
  }
  const waiting = rollout.list.waiting.at(-1)?.version;
  if (waiting !== undefined) lines.push(`${waiting} is not stopped, but waits in ${name} until it has the fix too`);
  return weighted("vital", lines);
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
  const { version, laneVersion, keep } = spec;
  const lines = fieldChanges({ ...atBase, version, laneVersion, keep }, { ...spec, laneVersion, keep }).flatMap(
    formatChange,
  );
  return weighted("vital", lines.length === 0 ? [] : [`~ ${file}`, ...lines.map((line) => `    ${line}`)]);
}

function notePause({ request, plan }: Planning, { name, spec }: OpenRollout, run: RunView, move: Move): void {
  const { intent, cause, paths } = move;
  if (intent === "rollback" || !run.blockers?.some(({ kind }) => kind === "person")) return;
  const paused = `a person has paused the run ${run.id}`;
  if (cause !== "file" && run.keepsPause === true && !isEmergency(spec))
    plan.notice(
      // The person may resume while `apply --watch` waits, and then nothing is left to do.
      request.isDryRun ? "waiting" : "warning",
      paths,
      `${paused}, and the pause stays for the new version. To go on, run \`skerry rollout resume ${name} --reason TEXT\``,
    );
  else
    plan.notice(
      "warning",
      paths,
      `${paused}, and this merge ends that pause. The new version goes on to all sites of ${name}`,
    );
}
