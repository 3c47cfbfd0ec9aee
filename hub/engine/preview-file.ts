import type { FilePreview } from "../../shared/contract/api/file-preview.ts";
import { AppError } from "../../shared/errors.ts";
import { itemOf } from "../rollout/facts/evidence.ts";
import { isProvenWave, isRollbackRun } from "../rollout/model/purpose.ts";
import { SITE_WAITS } from "../rollout/status/site-waits.ts";
import { type Step, step } from "../rollout/step.ts";
import type { DraftFile } from "../views/snapshot.ts";
import { applyChanges } from "./apply-changes.ts";
import type { EngineState } from "./engine-state.ts";
import { changeOf } from "./rollout-changes.ts";

type Outcome = Omit<FilePreview["groups"][number], "sites">;
type Desired = NonNullable<ReturnType<Step["desired"]["get"]>>;

/** Takes the same step as after a push of the file, and stores nothing. */
export function previewFile({ name, ...draft }: DraftFile, state: EngineState, now: number): FilePreview {
  const { members: fleet, mainCommits } = state;
  const { bundle, version } = draft.spec;
  if (state.rolloutFiles === null)
    throw new AppError("unreachable", "the hub has not read the fleet repository since it started");
  // The hub checks the files of a version once a rollout file names it, so that holds up no push.
  // Neither does the comparison with stopped versions, which a plan makes by itself.
  const versions = new Map(state.bundles.get(bundle));
  const named = versions.get(version);
  if (named?.kind === "accepted") {
    const { checkedStops: _, ...rest } = named;
    versions.set(version, { ...rest, filesChecked: true });
  }
  const bundles = named === undefined ? state.bundles : new Map(state.bundles).set(bundle, versions);
  const last = [...state.runs.values()].findLast((run) => run.rollout === name && run.purpose.kind !== "records");
  const context = { bundles, mainCommits, seen: state.rollouts.get(name), last, isRenamedBack: false, people: [] };
  const change = changeOf(name, { ...draft, kind: "read", commit: "", author: null, move: null }, context);
  const { hub } = applyChanges([change], state.hubFacts(), fleet, now);
  const runs = [...hub.runs.values()].filter(({ target }) => target.bundle === bundle);
  const after = step({ bundle, runs, hub, fleet, reconnecting: null, now });
  const run = after.runs.findLast((each) => each.run.rollout === name)?.run;
  const groups = new Map<string, FilePreview["groups"][number]>();
  // The order of the sites in memory changes with a restart.
  for (const [id, desired] of [...after.desired].toSorted(([a], [b]) => (a < b ? -1 : 1))) {
    const member = fleet.get(id);
    if (member === undefined || desired.owner?.run.rollout !== name) continue;
    const outcome = outcomeAt(desired, hub.published.get(itemOf(member.site, bundle)?.digest ?? "")?.version ?? null);
    const key = JSON.stringify(outcome);
    if (!groups.has(key)) groups.set(key, { ...outcome, sites: [] });
    groups.get(key)?.sites.push(id);
  }
  const seen = hub.files.get(name);
  return {
    refused: seen?.refused ?? null,
    ...(seen?.waitsFor === "files" && { isUnread: true }),
    isRollbackRun: run !== undefined && isRollbackRun(run),
    provenWaves: run?.plan.waves.flatMap((wave, index) => (isProvenWave(run, index) ? wave.name : [])) ?? [],
    groups: [...groups.values()],
  };
}

function outcomeAt({ reason, revision, rollbackPlan: plan }: Desired, running: string | null): Outcome {
  const goesTo = (version: string | null): Outcome => ({ version, moves: version !== running, why: null });
  if (revision?.mayStart === true && reason !== "staying" && reason !== "finishing")
    return goesTo(revision.target.version);
  if (plan === null) return goesTo(running);
  if (plan.kind === "stays") return { ...goesTo(running), why: plan.why };
  // Only a person ends these waits. The others delay the rollback for a short time.
  const why = plan.waits === null ? undefined : SITE_WAITS[plan.waits.reason].beforeRollback;
  return why === undefined ? goesTo(plan.target.version) : { ...goesTo(running), why };
}
