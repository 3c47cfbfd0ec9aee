/** One run of the bench: people work with a copy of the retailer's fleet. */
import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { promisify } from "node:util";
import { type RunningFleet, savedFleet } from "../../lab/demo/simulated-fleet.ts";
import { Undo } from "../../lab/demo/undo.ts";
import { waitFor, waitUntil } from "../../support/wait.ts";
import { percentile } from "../figures.ts";
import { cpuOf } from "../processor-time.ts";
import { memoryOf } from "../solo-site.ts";
import { BUNDLE, type Desk, openDesk } from "./desk.ts";
import { atRest, get, releaseToAll, restart, SLOWLY, upgrade } from "./hub-work.ts";
import { firstScreenBytes, pagesOf } from "./pages.ts";
import { startOtherRuns, storeWeekOfTrouble } from "./troubled-week.ts";

const STATUS_CALLS = 3;
/** Some of the hub's work comes once a minute. */
const REST_SAMPLE_MS = 60_000;

export const ROWS = [
  "rest",
  "status",
  "list",
  "plan",
  "label",
  "release",
  "pages",
  "memory",
  "secret",
  "small",
] as const;
export type Row = (typeof ROWS)[number];
type Detail =
  | "statusBytes"
  | "statusCommand"
  | "gitStarts"
  | "memoryAtRest"
  | "memoryLater"
  | "smallMemoryAtRest"
  | "start"
  | "disk"
  | "rollout"
  | "otherRuns";
export type Sample = Partial<Record<Row | Detail, number>>;

export async function workingDay(
  folder: string,
  programs: string,
  rows: readonly Row[],
  isTroubled: boolean,
): Promise<Sample> {
  const undo = new Undo();
  try {
    const { fleet, online } = await savedFleet(folder, programs, undo);
    const desk = await openDesk(fleet);
    await upgrade(fleet, online);
    if (isTroubled) storeWeekOfTrouble(fleet);
    await restart(fleet, online);
    const pid = fleet.hub.pid();
    const sample: Sample = { start: cpuOf(pid), memoryAtRest: memoryOf(pid).now };
    if (isTroubled) [, sample.otherRuns] = await withHubTime(fleet, () => startOtherRuns(fleet, desk));
    await desk.changeLine("debug");
    if (rows.includes("small")) return await inSmallFleet(fleet, desk);
    const wants = (row: Row): boolean => rows.includes(row);
    if (wants("rest")) {
      [, sample.rest] = await withHubTime(fleet, () => setTimeout(REST_SAMPLE_MS));
      sample.memoryLater = memoryOf(pid).now;
    }
    if (wants("status")) Object.assign(sample, await statusCost(fleet, desk));
    if (wants("list")) {
      const [command, hub] = await withHubTime(fleet, () => desk.skerry("site ls", /offline/));
      sample.list = command + hub;
    }
    if (wants("plan")) sample.plan = await desk.skerry("plan", /Plan: 1 change\./);
    if (wants("label")) sample.label = await desk.skerry(`site label ${online[9]?.id} format=express`, /published/);
    // A command gives up on a busy hub, and then does less work.
    await atRest(fleet);
    if (wants("release")) [sample.release, sample.rollout] = await withHubTime(fleet, () => releaseToAll(fleet, desk));
    for (const page of wants("pages") ? pagesOf(fleet) : [])
      sample.pages = Math.max(sample.pages ?? 0, await firstScreenBytes(fleet, page));
    if (wants("memory")) Object.assign(sample, await watchRollout(fleet, desk));
    if (wants("secret"))
      sample.secret = await desk.skerry("secret set point-of-sale DATABASE_PASSWORD --random", /published/);
    return sample;
  } finally {
    await undo.all();
  }
}

async function withHubTime<T>({ hub }: RunningFleet, work: () => Promise<T>): Promise<[result: T, ms: number]> {
  const before = cpuOf(hub.pid());
  return [await work(), cpuOf(hub.pid()) - before];
}

async function statusCost(fleet: RunningFleet, desk: Desk): Promise<Sample> {
  const times: number[] = [];
  let statusBytes = 0;
  while (times.length < STATUS_CALLS) {
    const [body, ms] = await withHubTime(fleet, async () => (await get(fleet, "/api/v1/status")).arrayBuffer());
    statusBytes = body.byteLength;
    times.push(ms);
  }
  const commands: number[] = [];
  while (commands.length < STATUS_CALLS)
    commands.push((await withHubTime(fleet, () => desk.skerry("fleet status", /offline/)))[1]);
  return { status: percentile(times, 0.5), statusCommand: percentile(commands, 0.5), statusBytes };
}

/** Three people have pages open during a release, and ask the hub from their terminals. */
async function watchRollout(fleet: RunningFleet, desk: Desk): Promise<Sample> {
  const pages = new AbortController();
  for (const [stream] of pagesOf(fleet).slice(0, 3)) {
    const { body } = await get(fleet, stream, { signal: pages.signal });
    void body?.pipeTo(new WritableStream()).catch(() => {});
  }
  const before = fleet.sites[1]?.version(BUNDLE);
  const watch = async (): Promise<void> => {
    await waitUntil(() => fleet.sites[1]?.version(BUNDLE) !== before, "the stores get the version", SLOWLY);
    // On a busy machine, a command may give up on the hub, and a person would try again.
    for (const command of ["fleet status", "site ls --state offline"])
      await waitFor(() => desk.skerry(command, /offline/));
    pages.abort();
  };
  await desk.changeLine("warning");
  await Promise.all([releaseToAll(fleet, desk), watch()]);
  const { stdout } = await promisify(execFile)("du", ["-sk", join(fleet.dir, "hub")]);
  return { memory: memoryOf(fleet.hub.pid()).peak, disk: Number.parseInt(stdout, 10) / 1000 };
}

async function inSmallFleet({ dir, hub }: RunningFleet, desk: Desk): Promise<Sample> {
  const smallMemoryAtRest = memoryOf(hub.pid()).now;
  const small = await desk.skerry(`release ${BUNDLE}`, /published/);
  const trace = join(dir, "git-trace");
  await desk.changeLine("warning");
  await desk.skerry(`release ${BUNDLE}`, /published/, { GIT_TRACE2_PERF: trace });
  // The processes that Git starts by itself have a depth above 0.
  const starts = [...readFileSync(trace, "utf8").matchAll(/\| d0 \| main +\| start /g)];
  return { small, smallMemoryAtRest, gitStarts: starts.length };
}
