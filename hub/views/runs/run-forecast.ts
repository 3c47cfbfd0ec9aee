import type { Forecast, ForecastWait } from "../../../shared/contract/api/forecast.ts";
import { awaitsApproval } from "../../../shared/contract/documents/rollout.ts";
import { shortenDigest } from "../../../shared/contract/documents/schema-types.ts";
import { approvalsAfter } from "../../../shared/waves/approvals.ts";
import { type Course, type CourseSite, forecastOf } from "../../../shared/waves/forecast.ts";
import { healthySeconds } from "../../fleet/healthy-time.ts";
import { entryOf, type Freeze, isInEffect } from "../../fleet/pause-entry.ts";
import type { FleetMember, Site } from "../../fleet/site.ts";
import { hasAcknowledged, holdOfBundle, itemOf, siteState, valuesOfRunSince } from "../../rollout/facts/evidence.ts";
import { reasonsAgainstEntry } from "../../rollout/gates/gate-list.ts";
import { hasSafeguard, keepsVersions } from "../../rollout/model/purpose.ts";
import { isFinal, lastOpenedWave, type Run, soakOf } from "../../rollout/model/run.ts";
import { NEVER_COUNTED, type SiteProgress } from "../../rollout/model/site-progress.ts";
import { missingApproval } from "../../rollout/requests/approvals.ts";
import { judgeRun, rowOf, waitsForApproval } from "../../rollout/status/reasons.ts";
import { allRuns, type RunSnapshot, type Snapshot } from "../snapshot.ts";

export interface ForecastFacts
  extends Pick<Snapshot, "now" | "paused" | "freezes" | "wrongClock" | "runs" | "archive"> {
  members: ReadonlyMap<string, FleetMember>;
}

interface Completion {
  rollout: string;
  at: number;
  isExpected?: true;
}

interface Outlook {
  /**
   * Says when the rollouts in `after` can complete. Without that, a run that waits has no times.
   */
  expected?: readonly Completion[];
  onWave?: Parameters<typeof forecastOf>[1];
}

/** A later report may reach the hub this much faster than the last one did. */
const REPORT_DELAY_MS = 5_000;

/**
 * Returns null for a run that opens no further wave, and for a person who sees only some of its
 * sites, because the others decide too.
 */
export function runForecast(
  seen: RunSnapshot,
  fleet: ForecastFacts,
  { expected = [], onWave }: Outlook = {},
): Forecast | null {
  const { run } = seen;
  const { stage, spec, plan, target } = run;
  if (isFinal(run) || run.revert !== undefined || [stage.kind, run.phase.kind].includes("completed") || seen.isPartial)
    return null;
  const open = stage.kind === "rolling" ? stage.wave : 0;
  const completed = completions(fleet).filter(({ digest }) => digest === target.digest);
  const needsClock = fleet.wrongClock !== undefined && spec.windows !== undefined && spec.lane !== "emergency";
  const from = needsClock ? "person" : goesOnAt(seen, [...completed, ...expected], fleet);
  const waves = plan.waves.map((wave, index) => ({
    ...wave,
    soakSeconds: soakOf(run, wave),
    sites: [] as CourseSite[],
    lacksApproval: missingApproval(run, index + 1) !== null,
    soaksSince: index === open ? (run.clearedAt ?? run.soaksSince) : undefined,
    opensAt: index > lastOpenedWave(run) ? (time: number) => entersAt(run, index, time) : undefined,
  }));
  // A forecast ends at the first missing approval, so it needs no sites of later waves.
  const end = waves.findIndex(({ lacksApproval }, index) => index >= open && lacksApproval) + 1 || waves.length;
  const known = { isStable: completed.length > 0, now: fleet.now };
  let lacksTakeover = false;
  for (const [id, progress] of typeof from === "number" ? run.sites : []) {
    const { wave, outcome } = progress;
    lacksTakeover ||= awaitsApproval(progress);
    const member = wave >= open && wave < end && !NEVER_COUNTED.has(outcome) && fleet.members.get(id);
    if (member) waves[wave]?.sites.push(courseSite(member, progress, run, known));
  }
  const forecast = forecastOf(
    {
      ...spec,
      ...(target.delays && { delays: target.delays }),
      waves: waves.slice(open),
      hasBegun: stage.kind === "rolling",
      from,
      freezes: freezesOf(seen, fleet),
    },
    onWave,
  );
  // Waves pass without the sites whose takeover lacks an approval, but the run does not complete.
  return lacksTakeover ? { waitsFor: { kind: "approval" }, ...forecast, end: null } : forecast;
}

/**
 * Forecasts the run of a version that starts at `from`, after this run. The hub plans that run only
 * then, so this takes the waves of the present one.
 */
export function nextRunForecast({ run }: RunSnapshot, from: number, fleet: ForecastFacts): Forecast {
  const { windows, pace, quorum } = run.spec;
  const waves = run.plan.waves.map((wave) => ({
    ...wave,
    lacksApproval: approvalsAfter(run.spec, wave.name) > 0,
    sites: wave.sites.flatMap((id): CourseSite[] => {
      const labels = fleet.members.get(id)?.labels;
      // Nobody knows yet which sites will be there.
      return labels === undefined ? [] : [{ labels, mayStartAtOnce: false, mayBeAbsent: true }];
    }),
  }));
  return forecastOf({ windows, pace, quorum, waves, hasBegun: false, from, freezes: fleet.freezes ?? [] });
}

/** Lists the runs that have completed, oldest first. */
export function completions(snapshot: Pick<Snapshot, "runs" | "archive">) {
  return allRuns(snapshot).flatMap(({ rollout, target: { digest }, stage }) =>
    stage.kind === "completed" ? { rollout, digest, at: stage.at } : [],
  );
}

function goesOnAt(seen: RunSnapshot, completed: readonly Completion[], fleet: ForecastFacts): Course["from"] {
  const { heldBy } = seen;
  if (!waitsForApproval(heldBy) && judgeRun(seen).needsPerson) return "person";
  if (heldBy.some((reason) => rowOf(reason).effect === "doubts")) return "sites";
  let time = fleet.now;
  for (const wait of heldBy) {
    if (wait.kind === "mirror") return "mirror";
    if (wait.kind === "queued") {
      // Runs queue in the order of their places, so no run waits for itself.
      const ahead = fleet.runs.find(({ run }) => run.id === wait.first.run);
      const end = ahead && runForecast(ahead, fleet)?.end;
      if (end == null) return "rollout";
      time = Math.max(time, Date.parse(end));
    }
    if (wait.kind !== "after") continue;
    const isOpen = wait.forSeconds === null;
    const found = completed.find(
      ({ rollout, isExpected = false }) => rollout === wait.rollout && isExpected === isOpen,
    );
    if (isOpen && found === undefined) return "rollout";
    const { at = 0 } = found ?? {};
    time = Math.max(time, at + wait.soakSeconds * 1000);
  }
  return time;
}

/** Asks the gates of a wave's entry again at each time that they name. */
function entersAt(run: Run, wave: number, time: number): number | ForecastWait {
  const [reason] = reasonsAgainstEntry(run, wave, time);
  if (reason === undefined) return time;
  const { kind, checkAt = time } = reason;
  if (checkAt > time) return entersAt(run, wave, checkAt);
  return kind === "approval" ? "approval" : "person";
}

/** A freeze that has begun does not hold a run that a person has allowed to pass it. */
function freezesOf({ run, blockers = [] }: RunSnapshot, { freezes = [], paused }: ForecastFacts): Freeze[] {
  const reasons = new Set(blockers.map(({ reason }) => "reason" in reason && reason.reason));
  const holds = (freeze: Freeze) => !isInEffect(freeze, paused) || reasons.has(entryOf(freeze).reason);
  return run.spec.lane === "emergency" ? [] : freezes.filter(holds);
}

function courseSite(
  member: FleetMember,
  progress: SiteProgress,
  run: Run,
  { isStable, now }: { isStable: boolean; now: number },
): CourseSite {
  const { bundle, digest, values } = run.target;
  const { assignedAt } = progress;
  const { item, sent } = siteState(member, bundle);
  // When a window closes, a site may still start until it hears that the hub has withdrawn the
  // version.
  const isWithdrawing = progress.outcome === "deferred" && sent?.ended !== undefined;
  const mayHaveBegun = assignedAt !== null || (isWithdrawing && !hasAcknowledged(member.site, sent));
  const hasVersion = keepsVersions(run) || (item?.digest === shortenDigest(digest) && item.values === values);
  const hasIt = hasVersion && item !== undefined && item.record >= valuesOfRunSince(run, { member, bundle });
  const isWaitingForOthers = progress.outcome === "deferred" && progress.code !== null && progress.code !== "rushed";
  return {
    labels: member.labels,
    // Neither a rollback run nor the first installation of a stable version waits for a window.
    mayStartAtOnce: mayHaveBegun || hasIt || !hasSafeguard(run, "waves") || (isStable && item === undefined),
    mayBeAbsent:
      member.site.presence !== "online" ||
      holdOfBundle(member.site, bundle) !== null ||
      isWaitingForOthers ||
      progress.outcome === "offline" ||
      progress.unhealthyBefore !== undefined ||
      (item?.objects?.healthy !== item?.objects?.total && assignedAt === null),
    // A site that has begun its update goes on during a freeze, and its soak counts.
    healthySince:
      (hasIt ? healthySince(member.site, bundle, assignedAt) : undefined) ?? (mayHaveBegun ? now : undefined),
  };
}

/** Returns undefined if the bundle is not healthy at the site. */
export function healthySince(site: Site, bundle: string, assignedAt: number | null = null): number | undefined {
  const item = itemOf(site, bundle);
  if (site.report === null || item === undefined || item.objects?.healthy !== item.objects?.total) return undefined;
  const latest = site.report.at - healthySeconds(site, bundle) * 1000;
  // The allowance must not move the soak's start before the assignment that led to it.
  return Math.max(latest - REPORT_DELAY_MS, assignedAt !== null && assignedAt <= latest ? assignedAt : 0);
}
