import type { FleetExport, RunUnderWay } from "../contract/api/fleet-export.ts";
import type { Forecast } from "../contract/api/forecast.ts";
import { isEmergency, type Rollout, withEffectiveLane } from "../contract/documents/rollout.ts";
import { compareVersionOrder, durationMs, shortenDigest } from "../contract/documents/schema-types.ts";
import { hashValues } from "../render/values-hash.ts";
import { soonerAdvice } from "../texts/forecast-text.ts";
import { approvalsAfter } from "./approvals.ts";
import { type Course, type CourseSite, forecastOf } from "./forecast.ts";
import type { Plan, Target } from "./plan.ts";

/** A version that is not published yet counts as newer than all others. */
export function plannedTarget(spec: Rollout, { versions }: FleetExport): Target {
  const published = versions.find(({ bundle, version }) => bundle === spec.bundle && version === spec.version);
  const unpublished = {
    digest: "0".repeat(64),
    pair: [Number.MAX_SAFE_INTEGER, 1],
    floor: [1, 1],
  } satisfies Partial<Target>;
  const { digest, pair, floor } = published ?? unpublished;
  const { bundle, version, values: given } = spec;
  const { scope, createdAt } = published ?? {};
  return {
    bundle,
    version,
    digest,
    pair: [...pair],
    floor: [...floor],
    given,
    values: hashValues(given),
    ...(scope && { scope }),
    ...(scope && createdAt !== undefined && { delays: { scope, createdAt } }),
  };
}

/** Returns the runs of other rollouts for which a run with this plan would wait. */
export function runsAhead(rollout: string, { bundle }: Rollout, plan: Plan, { timing }: FleetExport): RunUnderWay[] {
  const planned = new Set(plan.waves.flatMap(({ sites }) => sites));
  return (timing?.underWay ?? []).filter(
    (run) => run.bundle === bundle && run.rollout !== rollout && run.sites.some((id) => planned.has(id)),
  );
}

/** For example: `after the run pos-2, which updates the same sites`. */
export function aheadText(ahead: readonly RunUnderWay[]): string {
  const names = ahead.map(({ run }) => run).join(" and ");
  return ahead.length === 1
    ? `after the run ${names}, which updates the same sites`
    : `after the runs ${names}, which update the same sites`;
}

/** Says when a run with this plan could go on, if its file were pushed at `now`. */
export function planForecast(
  spec: Rollout,
  target: Target,
  plan: Plan,
  fleet: FleetExport,
  now: number,
  ahead: readonly RunUnderWay[] = [],
): Forecast {
  const sites = new Map(fleet.sites.map((site) => [site.id, site]));
  const isStable = (fleet.timing?.completed ?? []).some(({ digest }) => digest === target.digest);
  return forecastOf({
    ...withEffectiveLane(spec),
    ...(target.delays && { delays: target.delays }),
    hasBegun: false,
    from: afterRuns(startOf(spec, target, fleet, now), ahead),
    freezes: (isEmergency(spec) ? [] : (fleet.timing?.freezes ?? [])).map(({ from, until }) => ({
      from: Date.parse(from),
      until: until === null ? null : Date.parse(until),
    })),
    waves: plan.waves.map((wave) => ({
      ...wave,
      soakSeconds: isEmergency(spec) ? 0 : wave.soakSeconds,
      lacksApproval: approvalsAfter(spec, wave.name) > 0,
      sites: wave.sites.flatMap((id) => {
        const site = sites.get(id);
        return site === undefined ? [] : courseSite(site, target, isStable);
      }),
    })),
  });
}

/** Says how to go faster than a plan of the hub, because nobody has chosen its soaks. */
export function soonerSentences(rollout: string, { waves }: Pick<Rollout, "waves">, plan: Plan): string[] {
  const [first] = plan.waves;
  if (waves !== "auto" || first === undefined || first.soakSeconds === 0) return [];
  return [`${soonerAdvice(rollout, first.name)}.`];
}

function startOf(spec: Rollout, { digest }: Target, { timing }: FleetExport, now: number): Course["from"] {
  const { windows, after = [] } = spec;
  if (timing?.isPaused) return "person";
  if (isEmergency(spec)) return "approval";
  if (timing?.suspectsClock && windows !== undefined) return "person";
  const ends = after.map(({ rollout, soak = "0" }) => {
    const run = timing?.completed.find((each) => each.rollout === rollout && each.digest === digest);
    return run === undefined ? Number.NaN : Date.parse(run.at) + durationMs(soak);
  });
  return ends.some(Number.isNaN) ? "rollout" : Math.max(now, ...ends);
}

function afterRuns(start: Course["from"], ahead: readonly RunUnderWay[]): Course["from"] {
  if (typeof start !== "number") return start;
  const ends = ahead.map(({ end }) => (end === null ? Number.NaN : Date.parse(end)));
  return ends.some(Number.isNaN) ? "rollout" : Math.max(start, ...ends);
}

function courseSite(
  { labels, runs, isAbsent }: FleetExport["sites"][number],
  target: Target,
  isStable: boolean,
): CourseSite {
  const running = runs.find(({ bundle }) => bundle === target.bundle);
  const mayBeAbsent = isAbsent === true || running?.objects?.healthy !== running?.objects?.total;
  // The first installation of a stable version waits for no window.
  if (running === undefined) return { labels, mayBeAbsent, mayStartAtOnce: isStable };
  // An older export names neither the values nor the time, so the soak may be over.
  const { digest, values = target.values, healthySince } = running;
  if (digest === shortenDigest(target.digest) && values === target.values)
    return { labels, mayBeAbsent, mayStartAtOnce: true, healthySince: healthySince ? Date.parse(healthySince) : 0 };
  // Such a site either stays ahead, or follows a rollback run, which may skip windows and soaks.
  const isAhead = compareVersionOrder(running.marks?.[0] ?? target.pair, target.pair) > 0;
  return { labels, mayBeAbsent, mayStartAtOnce: isAhead, ...(isAhead && { healthySince: 0 }) };
}
