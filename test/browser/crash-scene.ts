import { followCrashes } from "../../hub/features/crashes/follow-crashes.ts";
import { applyMessage } from "../../hub/fleet/apply-message.ts";
import type { FleetMember } from "../../hub/fleet/site.ts";
import { ProgressMap } from "../../hub/rollout/model/progress-map.ts";
import type { Run } from "../../hub/rollout/model/run.ts";
import { pendingProgress } from "../../hub/rollout/model/site-progress.ts";
import { reasonOf } from "../../hub/rollout/status/reasons.ts";
import type { Snapshot } from "../../hub/views/snapshot.ts";
import { formatTimestamp } from "../../shared/contract/documents/schema-types.ts";
import { CrashDiary, DAY_MS, HOUR_MS, MINUTE_MS } from "../hub/crashes/crash-diary.ts";
import { held } from "../hub/rollout/outlook.ts";
import { memberOf, NO_FACTS, reportOf, specOf, targetOf, withReport } from "../hub/rollout/samples.ts";
import { seen } from "../hub/views/sample.ts";
import { calm, runFor, short } from "./scenes.ts";

const IDS = Array.from({ length: 400 }, (_, index) => `s-${String(index + 1).padStart(4, "0")}`);
/** Each of the first three versions ran for a week, and the fourth has run for six hours. */
const START_AGO = [21, 14, 7, 0].map((days) => days * DAY_MS + 6 * HOUR_MS);
const UPDATED = 300;

/**
 * Of 400 shops, 300 have got pos 1.4.0, which crashes every hour in the north. The hub's own code
 * judges their reports. s-0400 has an agent that does not count.
 */
export function crashing(now: number): Snapshot {
  const members = IDS.map((id, index) => shop(id, index, now));
  const runs = START_AGO.map((ago, index) => runOfVersion(index + 1, now - ago));
  const hub = {
    ...NO_FACTS,
    members: new Map(members.map((member) => [member.id, member])),
    runs: new Map(runs.map((run) => [run.id, run])),
    published: new Map(runs.map(({ target }, index) => [short(index + 1), target])),
  };
  const { entries, runs: judged } = followCrashes(new Map(), hub, now);
  const base = calm(now);
  return {
    ...base,
    members,
    rollouts: base.rollouts.filter(({ name }) => name === "pos").map((file) => ({ ...file, version: "1.4.0" })),
    runs: [...judged.values()].map((run) => {
      const because = run.pauses[0] && reasonOf(run.pauses[0]);
      if (because === undefined) return seen(run);
      return seen({ ...run, phase: { kind: "paused", because, since: now } }, held(because));
    }),
    crashes: [...entries].map(([bundle, list]) => ({ bundle, entries: list })),
  };
}

/** At s-0002, the Jobs of a CronJob fail, and somebody has stopped the database. */
export function healthyInVain(now: number): Snapshot {
  const period = (crashes: number) => ({ crashes, hours: crashes, watched: 21_600 });
  const counts = { age: 21_600, total: 0, watched: 21_600, day: period(0), before: period(0) };
  const job = { workload: "batch/v1 CronJob shop/report", container: "report", exitCode: 1, ago: 600 };
  const last = { ...job, reason: "JobFailed", detail: "BackoffLimitExceeded" } as const;
  const crashes = { ...counts, further: { ...counts, total: 6, day: period(6), last } };
  const scaled = [{ object: "apps/v1 Deployment shop/db", replicas: 0, wanted: 2 }];
  const base = calm(now);
  const members = base.members.map((member) => {
    const body = member.site.report?.body;
    if (member.id !== "s-0002" || body === undefined) return member;
    const items = body.items.map((item) => (item.bundle === "pos" ? { ...item, crashes, scaled } : item));
    return withReport(member, { ...body, items }, now);
  });
  return { ...base, members, crashes: [] };
}

function shop(id: string, index: number, now: number): FleetMember {
  const region = ["north", "south", "west"][index % 3] ?? "";
  const member = memberOf(id, { region });
  const diary = new CrashDiary();
  const versions = index < UPDATED ? 4 : 3;
  let { site } = member;
  for (let version = 1; version <= versions; version += 1) {
    const from = now - (START_AGO[version - 1] ?? 0);
    const until = version === versions ? now - 1000 : now - (START_AGO[version] ?? 0);
    diary.run(`${version}`, from);
    if (version < 4 && index % (version + 2) === 1) diary.crash(from + 2 * DAY_MS);
    if (version === 4 && region === "north")
      for (let at = from + 50 * MINUTE_MS; at < until; at += HOUR_MS) diary.crash(at);
    const item = {
      digest: short(version),
      since: formatTimestamp(from),
      healthyFor: 600,
      objects: { total: 3, healthy: 3, drifted: 0 },
      ...(id !== "s-0400" && { crashes: diary.counts(until) }),
    };
    site = applyMessage(site, { kind: "report", body: { ...reportOf(item, [1, 1]), number: version } }, until);
  }
  return { ...member, site };
}

function runOfVersion(version: number, at: number): Run {
  const id = `pos-${version}`;
  const phase =
    version === 4
      ? ({ kind: "rolling", wave: 0, step: "soaking", since: at } as const)
      : ({ kind: "superseded", by: `pos-${version + 1}`, at } as const);
  const waves = [IDS.slice(0, UPDATED), IDS.slice(UPDATED)].map((sites, wave) => {
    return { name: wave === 0 ? "early" : "rest", sites, soakSeconds: wave === 0 ? 86_400 : 0, success: "98%" };
  });
  const sites = IDS.map((site, index) => {
    const progress = pendingProgress(index < UPDATED ? 0 : 1, at);
    return [site, index < UPDATED || version < 4 ? { ...progress, outcome: "succeeded" as const } : progress] as const;
  });
  return {
    ...runFor({}, phase, at),
    ...(version < 4 && { stage: { kind: "completed", at }, milestones: { completed: at } }),
    id,
    spec: specOf({ crashes: "pause" }),
    target: targetOf(version),
    plan: { seed: "seed", waves, left: [], doubly: [] },
    sites: ProgressMap.of(sites),
  };
}
