/** This file says what it means for a rollout when its file gets a version, or other settings. */

import type { RunView } from "../../shared/api/fleet.ts";
import type { Rollout } from "../../shared/documents/rollout.ts";
import { openRolloutFile } from "../../shared/repository/open-rollout-file.ts";
import { formatCount } from "../../shared/texts/labels.ts";
import { ErrorList } from "../build/error-list.ts";
import type { BundleHistory } from "../git/bundle-history.ts";
import { findBlobs } from "../git/repository.ts";
import type { BundleVersion } from "../inspect/diff-bundles.ts";
import { type ChangeLine, fieldChanges, formatChange, weighted, yamlLines } from "../inspect/field-changes.ts";
import { findVersion } from "../inspect/versions.ts";
import { describeVersion } from "../release/describe-version.ts";
import type { Comparison } from "./comparison.ts";
import type { OpenRollout } from "./fleet-files.ts";
import type { RunPreview } from "./run-preview.ts";

export interface Move {
  /** The step shows the changes since this version. */
  since: string | undefined;
  after: BundleVersion;
  history: BundleHistory;
  /** Says who writes the version into the file, unless the file steps back. */
  by: "apply" | "person" | "rollback";
  paths: readonly string[];
}

export function moveTitle(name: string, from: string | undefined, to: string, isRollback: boolean): string {
  if (isRollback) return `ROLLBACK of ${name} ${from} -> ${to}, which skips waves, soaks, windows and freezes`;
  return from === to ? `${name} ${to}, with a changed rollout file` : `${name} ${from ?? "(new)"} -> ${to}`;
}

/** Returns null if the file is new, or was not valid. */
export async function rolloutAtBase({ signing, base }: Comparison, file: string): Promise<Rollout | null> {
  const [bytes] = await findBlobs(signing.checkout.repository.folder, [`${base}:${file}`]);
  return bytes ? await new ErrorList().attempt<Rollout | null>(() => openRolloutFile(bytes, file).spec, null) : null;
}

/** Returns the edits of the file, and what its sites get beyond the changes that the step shows. */
export async function describeMove(
  comparison: Comparison,
  rollout: OpenRollout,
  move: Move,
  runs: RunPreview,
): Promise<ChangeLine[]> {
  const { name, file, spec } = rollout;
  const { since, after, history } = move;
  const atBase = await rolloutAtBase(comparison, file);
  const edits = settingChanges(rollout, atBase);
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

/** Windows and approvals are part of a run, but a pause keeps `main` from the sites. */
export async function notePausedRuns(
  { hub, notice }: Comparison,
  rollouts: readonly OpenRollout[],
  runs: RunPreview,
): Promise<void> {
  const all = (await hub?.readRuns()) ?? [];
  for (const { name, file } of rollouts.filter((each) => !runs.starting.has(each.name))) {
    const run = all.findLast(({ rollout }) => rollout === name);
    if (
      run?.phase === "paused" &&
      run.blockers?.some(({ kind }) => kind === "person" || kind === "gate" || kind === "crashes")
    )
      notice(
        "waiting",
        [file],
        `the run ${run.id} is paused, so sites lack ${run.bundle} ${run.version}. \`skerry rollout status ${name}\` says why, and how to go on`,
      );
  }
}
