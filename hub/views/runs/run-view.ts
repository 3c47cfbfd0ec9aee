import type { PreviewView, RunView, WaveView } from "../../../shared/contract/api/fleet.ts";
import { formatTimestamp } from "../../../shared/contract/documents/schema-types.ts";
import { suspensionsOf } from "../../../shared/contract/messages/suspension.ts";
import type { RevertFacts } from "../../../shared/texts/revert-advice.ts";
import type { Preview } from "../../features/preview/preview.ts";
import type { FleetMember } from "../../fleet/site.ts";
import { siteState, valuesSince } from "../../rollout/facts/evidence.ts";
import { type AnyRun, type ArchivedRun, countedWaves } from "../../rollout/model/archived-run.ts";
import { FINAL_OUTLOOK, type RunOutlook } from "../../rollout/model/outlook.ts";
import { keepsVersions } from "../../rollout/model/purpose.ts";
import { hasPause, isFinal, isStopped, type Run } from "../../rollout/model/run.ts";
import { approvalsFor } from "../../rollout/requests/approvals.ts";
import { recordBeforeRevert } from "../../rollout/requests/reverted-values.ts";
import { phaseSince } from "../../rollout/status/phase.ts";
import { judgeRun } from "../../rollout/status/reasons.ts";
import { allowsNoRollback, revertFactsOf } from "../../rollout/status/revert-facts.ts";
import { describeStatus } from "../../rollout/status/run-status.ts";
import { changeOf } from "../bundles/authored-commits.ts";
import { failureReasons } from "../failures/failure-reasons.ts";
import { failureTraits } from "../failures/failure-traits.ts";
import type { RunSnapshot } from "../snapshot.ts";
import { describeSuperseded, type FleetFacts, isFinished, runSummary } from "./run-summary.ts";
import { type NoteOf, siteNotes, withNotes } from "./site-notes.ts";

const WITHOUT_DETAILS = {
  wave: null,
  step: null,
  waves: [],
  left: [],
  reasons: [],
  verbs: [],
  notNow: [],
  preview: null,
};

export function runView(snapshot: RunSnapshot, fleet: FleetFacts): RunView {
  const [{ run }, { members }] = [snapshot, fleet];
  const suspended = isFinal(run) ? [] : suspendedSites(run, members);
  const olderValues = sitesWithOlderValues(run, members);
  const hasReverted = (id: string): boolean =>
    recordBeforeRevert(run, siteState(members.get(id) as FleetMember, run.target.bundle)) !== undefined;
  const revertedValues = olderValues.filter(hasReverted);
  const view = viewWith(snapshot, fleet, { suspended, olderValues, revertedValues });
  return revertedValues.length === 0 ? view : { ...view, revertedValues };
}

/** Each of the two lists takes a pass over the whole fleet. */
function viewWith(
  snapshot: RunSnapshot,
  fleet: FleetFacts,
  {
    suspended = [],
    olderValues = [],
    revertedValues = [],
  }: Pick<RunView, "suspended" | "olderValues" | "revertedValues">,
): RunView {
  const { members } = fleet;
  const { run, openWave, verbs, preview, blockers } = snapshot;
  const noteOf: NoteOf = isFinal(run) ? () => ({}) : siteNotes(run, fleet);
  const outlook = withNotes(snapshot, noteOf);
  const running = fleet.accounts.sitesOf(run.target.bundle, run.target.digest).filter(({ id }) => run.sites.has(id));
  const waves = wavesOf(snapshot, noteOf, running);
  const inCommon = failureTraits(run, members);
  return {
    ...headOf(run, fleet),
    ...changeField(run, fleet),
    ...(run.phase.kind === "superseded" && !keepsVersions(run) && { running: running.length }),
    ...(snapshot.isPartial && { isPartial: true }),
    wave: openWave === null ? null : (run.plan.waves[openWave]?.name ?? null),
    step: run.phase.kind === "rolling" ? run.phase.step : null,
    waves,
    left: run.plan.left.filter(({ site }) => !run.sites.has(site)).map(({ site, why }) => ({ site, why })),
    ...fieldsOfOutlook(outlook),
    ...(blockers && { blockers: blockers.map(({ kind }) => ({ kind })), verdict: judgeRun(snapshot) }),
    ...(run.phase.kind === "paused" && hasPause(run, "person") && { keepsPause: true }),
    ...(allowsNoRollback(run.target) && { allowsNoRollback: true }),
    ...runSummary({ ...snapshot, ...outlook }, fleet, { olderValues, revertedValues }),
    reasons: failureReasons(run, members),
    ...(inCommon.length > 0 && { inCommon }),
    ...(olderValues.length > 0 && { olderValues }),
    ...(suspended.length > 0 && { suspended }),
    verbs: verbs.filter(({ blocker }) => blocker === null).map(({ verb }) => verb),
    notNow: verbs.flatMap(({ verb, blocker }) => (blocker === null ? [] : [{ verb, why: blocker }])),
    preview: preview === undefined ? null : previewView(preview, run),
  };
}

/** Most runs have completed, and the status says nothing about their thousands of sites. */
export function runViewForStatus(snapshot: RunSnapshot, fleet: FleetFacts): RunView {
  const { run, verbs } = snapshot;
  // The status names older values only once a run has ended, and has its own entry for suspensions.
  if (!isFinished(run)) return viewWith(snapshot, fleet, {});
  if (run.phase.kind !== "completed") return runView(snapshot, fleet);
  return {
    ...headOf(run, fleet),
    ...changeField(run, fleet),
    ...WITHOUT_DETAILS,
    ...fieldsOfOutlook(snapshot),
    words: describeStatus(snapshot),
    verbs: verbs.filter(({ blocker }) => blocker === null).map(({ verb }) => verb),
  };
}

/** The view of an archived run has the counts of its waves, but no lists of sites. */
export function archivedRunView(run: ArchivedRun, fleet: FleetFacts): RunView {
  return {
    ...headOf(run, fleet),
    ...WITHOUT_DETAILS,
    waves: run.waves.map((wave, index) => ({ ...wave, state: stateOf(run, null, index, wave.counts), sites: [] })),
    words:
      run.phase.kind === "superseded"
        ? describeSuperseded(run, fleet.accounts)
        : describeStatus({ run, ...FINAL_OUTLOOK }),
  };
}

/** A run that keeps the sites' versions brings nothing of its version's change. */
function changeField(run: Run, fleet: FleetFacts): Pick<RunView, "change"> {
  const change = keepsVersions(run) ? undefined : changeOf(fleet, run.target.bundle, run.target.version);
  return change === undefined ? {} : { change };
}

type FieldsOfOutlook = Pick<RunView, "rollback" | "keeping" | "byDrive">;

function fieldsOfOutlook({ heldBy: [first], siteSummary }: RunOutlook): FieldsOfOutlook {
  const { rollback, keeping, completion } = siteSummary;
  const byDrive = first?.kind === "drives" ? first.visits : completion?.byDrive;
  const fields: FieldsOfOutlook = {};
  if (rollback !== undefined) fields.rollback = { back: rollback.back, of: rollback.of };
  if (keeping !== undefined) fields.keeping = keeping;
  if (byDrive !== undefined) fields.byDrive = byDrive;
  return fields;
}

function headOf(
  run: AnyRun,
  { accounts }: FleetFacts,
): RevertFacts &
  Pick<
    RunView,
    | "id"
    | "version"
    | "digest"
    | "values"
    | "startedAt"
    | "phase"
    | "since"
    | "wasReverted"
    | "versionWasReverted"
    | "isEmergency"
    | "isFast"
  > {
  return {
    id: run.id,
    ...revertFactsOf(run),
    version: run.target.version,
    digest: run.target.digest,
    values: run.target.given,
    startedAt: formatTimestamp(run.startedAt),
    phase: run.phase.kind,
    since: formatTimestamp(phaseSince(run)),
    ...(run.phase.kind === "superseded" && accounts.isReverted(run) && { wasReverted: true }),
    ...("spec" in run && run.spec.lane === "emergency" && { isEmergency: true }),
    ...("spec" in run && run.spec.lane === "fast" && { isFast: true }),
    ...(accounts.revertSince(run) && { versionWasReverted: true }),
  };
}

function previewView({ rows, more, sites }: Preview, run: Run): PreviewView {
  const rowViews = rows.map(({ code, diff, sites, first }) => ({ code, diff, sites, first: [...first] }));
  return { rows: rowViews, more, sites, of: run.sites.size };
}

/**
 * Returns the run's sites that run its bundle with values that a newer site record has replaced.
 */
function sitesWithOlderValues(run: Run, members: ReadonlyMap<string, FleetMember>): string[] {
  const found: string[] = [];
  for (const member of run.superseded === undefined ? members.values() : []) {
    if ((member.site.valuesSince ?? member.recordFloors) === undefined || !run.sites.has(member.id)) continue;
    const site = siteState(member, run.target.bundle);
    // After a revert, the site's version may refuse the newest values, so no run could bring them.
    if (run.sites.get(member.id)?.outcome === "ineligible" && run.sites.get(member.id)?.code === "variable") continue;
    if (site.item !== undefined && site.item.record < valuesSince(site) && member.retired !== true)
      found.push(member.id);
  }
  return found.toSorted();
}

function suspendedSites({ sites, target }: Run, members: ReadonlyMap<string, FleetMember>) {
  const found: NonNullable<RunView["suspended"]> = [];
  for (const { id, site } of members.values()) {
    if (site.report?.body.suspended === undefined || !sites.has(id)) continue;
    found.push(...suspensionsOf(site.report.body, target.bundle).map((each) => ({ site: id, ...each })));
  }
  return found;
}

/** A site waits with these outcomes if new values have made it lose its result. */
const WAITING: ReadonlySet<string> = new Set(["pending", "held", "deferred"]);

/** `running` has the sites of the run that report its version. */
function wavesOf({ run, openWave }: RunSnapshot, noteOf: NoteOf, running: readonly FleetMember[]): WaveView[] {
  const bringsContent = run.keepsContent === undefined && !keepsVersions(run) && !isStopped(run) && !isFinal(run);
  const waiting = (bringsContent ? running : [])
    .flatMap(({ id }) => run.sites.get(id) ?? [])
    .filter(({ outcome }) => WAITING.has(outcome));
  const sites: WaveView["sites"][] = run.plan.waves.map(() => []);
  // Many sites change in the same second, and each text of a time would be larger than its entry.
  const times = new Map<number, string>();
  for (const [site, { wave, outcome, since, code }] of run.sites) {
    const second = Math.floor(since / 1000);
    const time = times.get(second) ?? formatTimestamp(since);
    times.set(second, time);
    sites[wave]?.push({ site, outcome, since: time, code, ...noteOf({ site, outcome }) });
  }
  return countedWaves(run).map(({ name, soakSeconds, success, counts }, index) => {
    const state = stateOf(run, openWave, index, counts);
    const { needed: approvals } = approvalsFor(run, index + 1);
    const haveVersion = waiting.filter(({ wave }) => wave === index).length;
    return {
      name,
      state,
      soakSeconds,
      success,
      ...(approvals > 0 && { approvals }),
      counts,
      ...(haveVersion > 0 && { haveVersion }),
      sites: sites[index] ?? [],
    };
  });
}

/** After a run has ended, only the outcomes of its sites show which waves it reached. */
function stateOf(run: AnyRun, open: number | null, index: number, counts: WaveView["counts"]): WaveView["state"] {
  const { phase } = run;
  if (phase.kind === "completed" || (phase.kind === "paused" && run.stage.kind === "completed" && !run.revert))
    return "passed";
  if (phase.kind === "superseded" && run.milestones?.completed !== undefined) return "passed";
  if (open !== null) return index < open ? "passed" : index === open ? "open" : "waiting";
  if (phase.kind === "preparing") return "waiting";
  if (run.stage.kind === "completed") return "open";
  return Object.keys(counts).some((outcome) => outcome !== "pending" && outcome !== "ineligible") ? "open" : "waiting";
}
