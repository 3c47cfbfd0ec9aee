/** One run of the bench: people work with a copy of the retailer's fleet. */
import { execFile } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { promisify } from "node:util";
import Sqlite from "better-sqlite3";
import { writeOperatorKeys } from "../../lab/demo/retailer-repository.ts";
import { type RunningFleet, savedFleet } from "../../lab/demo/simulated-fleet.ts";
import { Undo } from "../../lab/demo/undo.ts";
import { waitFor, waitUntil } from "../../support/wait.ts";
import { percentile } from "../figures.ts";
import { cpuOf, runTimed } from "../processor-time.ts";
import { memoryOf } from "../solo-site.ts";

export const PEER = "0.8.0";
/** The fleet was saved by today's hub, and the peer refuses a newer schema. */
const TO_PEER_SCHEMA = "DROP TABLE trouble; PRAGMA user_version = 15";
const BUNDLE = "digital-signage-player";
/** People watch the rollout until it has reached this many sites. */
const FIRST_SITES = 20;
const STATUS_CALLS = 3;
/** A hub that uses less processor time than this in two seconds only stores the regular reports. */
const REST_MS = 200;
const SLOWLY = { everyMs: 1_000, withinMs: 1_800_000 };

export const ROWS = ["status", "plan", "label", "release", "memory", "secret", "small"] as const;
export type Row = (typeof ROWS)[number];
type Detail =
  | "statusBytes"
  | "gitStarts"
  | "memoryAtRest"
  | "smallMemoryAtRest"
  | "start"
  | "disk"
  | "rollout"
  | "rolloutMemory";
export type Sample = Partial<Record<Row | Detail, number>>;

const run = promisify(execFile);

export async function workingDay(
  folder: string,
  { programs, isPeer }: { programs: string; isPeer: boolean },
  rows: readonly Row[],
): Promise<Sample> {
  const undo = new Undo();
  try {
    const { fleet, online } = await savedFleet(folder, programs, undo);
    if (isPeer) new Sqlite(join(fleet.dir, "hub/hub.db")).exec(TO_PEER_SCHEMA).close();
    const desk = await openDesk(fleet);
    await fleet.restart(0, online);
    for (const site of online) site.isInstant = true;
    await atRest(fleet);
    // Until its index is newer than the files, Git reads all of them again and again.
    await run("git", ["status"], { cwd: desk.clone });
    desk.changeLine("debug");
    if (rows.includes("small")) return await inSmallFleet(fleet, desk);
    const pid = fleet.hub.pid();
    const sample: Sample = { start: cpuOf(pid), memoryAtRest: memoryOf(pid).now };
    const wants = (row: Row): boolean => rows.includes(row) || rows.includes("memory");
    if (wants("status")) Object.assign(sample, await statusCost(fleet, isPeer ? "fleet" : "status"));
    if (wants("plan") && !isPeer) sample.plan = await desk.skerry("plan", /Plan: 1 change\./);
    if (wants("label")) sample.label = await desk.skerry(`site label ${online[9]?.id} format=express`, /published/);
    const version = online[0]?.version(BUNDLE);
    const updated = (): number => online.filter((site) => site.version(BUNDLE) !== version).length;
    // A command gives up on a busy hub, and then does less work.
    await atRest(fleet);
    const beforeRelease = cpuOf(pid);
    if (wants("release")) sample.release = await desk.skerry(`release ${BUNDLE}`, /published/);
    if (wants("memory")) Object.assign(sample, await watchRollout(fleet, desk, isPeer, () => updated() >= FIRST_SITES));
    await atRest(fleet);
    // The peer may pause this run half way, because of a store that was unhealthy before.
    if (wants("memory") && !isPeer) {
      await waitUntil(() => updated() >= 0.95 * online.length, "the rollout has reached the fleet", SLOWLY);
      Object.assign(sample, { rollout: cpuOf(pid) - beforeRelease, rolloutMemory: memoryOf(pid).peak });
    }
    if (rows.includes("secret"))
      sample.secret = await desk.skerry("secret set point-of-sale DATABASE_PASSWORD --random", /published/);
    return sample;
  } finally {
    await undo.all();
  }
}

/** An operator has a fresh clone, and the keys. */
interface Desk {
  clone: string;
  changeLine(logLevel: string): void;
  /** Returns the command's processor time. Throws unless it prints what is `expected`. */
  skerry(command: string, expected: RegExp, env?: Record<string, string>): Promise<number>;
}

async function openDesk({ dir, gitUrl, hub }: RunningFleet): Promise<Desk> {
  const [clone, config] = [join(dir, "clone"), join(dir, "config")];
  await run("git", ["clone", "--config", "gc.auto=0", gitUrl, clone]);
  writeOperatorKeys(config);
  const file = join(clone, "bundles", BUNDLE, "manifests/app.yaml");
  return {
    clone,
    changeLine: (level) => writeFileSync(file, readFileSync(file, "utf8").replace(/(?<=LOG_LEVEL: )\w+/, level)),
    skerry: async (command, expected, more) => {
      const env = { ...process.env, XDG_CONFIG_HOME: config, SKERRY_HUB: hub.url, ...more };
      const args = [process.execPath, join(hub.programs, "skerry.js"), ...command.split(" ")];
      const { ms, output } = await runTimed(args, { cwd: clone, env });
      if (!expected.test(output)) throw new Error(`skerry ${command} printed: ${output}`);
      // A command that gives up on a slow hub does less work, which the reader must know.
      for (const note of output.match(/^(?:warning|not checked): .*/gm) ?? [])
        process.stderr.write(`skerry ${command}: ${note}\n`);
      return Math.round(ms);
    },
  };
}

async function atRest({ hub }: RunningFleet): Promise<void> {
  const rests = async (): Promise<boolean> => {
    const before = cpuOf(hub.pid());
    await setTimeout(2_000);
    return cpuOf(hub.pid()) - before < REST_MS;
  };
  await waitUntil(rests, "the hub is at rest", SLOWLY);
}

/** The first page gets the same JSON as the first event of its stream. */
async function statusCost({ hub }: RunningFleet, route: string): Promise<Sample> {
  const times: number[] = [];
  let statusBytes = 0;
  while (times.length < STATUS_CALLS) {
    const before = cpuOf(hub.pid());
    statusBytes = (await (await get(`${hub.url}/api/v1/${route}`)).arrayBuffer()).byteLength;
    times.push(cpuOf(hub.pid()) - before);
  }
  return { status: percentile(times, 0.5), statusBytes };
}

/** One person has the first page open, and two have other pages, which show the whole fleet. */
async function watchRollout(
  fleet: RunningFleet,
  desk: Desk,
  isPeer: boolean,
  hasBegun: () => boolean,
): Promise<Sample> {
  const { url, pid } = fleet.hub;
  const pages = new AbortController();
  for (const stream of [isPeer ? "changes" : "status/changes", "changes", "changes"]) {
    const { body } = await get(`${url}/api/v1/${stream}`, pages.signal);
    void body?.pipeTo(new WritableStream()).catch(() => {});
  }
  await waitUntil(hasBegun, "the first sites have the new version", SLOWLY);
  // On a busy machine, a command may give up on the hub, and a person would try again.
  for (const command of ["fleet status", "site ls --state offline"])
    await waitFor(() => desk.skerry(command, /offline/));
  pages.abort();
  const { stdout } = await run("du", ["-sk", join(fleet.dir, "hub")]);
  return { memory: memoryOf(pid()).peak, disk: Number.parseInt(stdout, 10) / 1000 };
}

async function get(url: string, signal: AbortSignal | null = null): Promise<Response> {
  const response = await fetch(url, { signal, headers: { connection: "close" } });
  if (!response.ok) throw new Error(`${url}: ${await response.text()}`);
  return response;
}

async function inSmallFleet({ dir, hub }: RunningFleet, desk: Desk): Promise<Sample> {
  const smallMemoryAtRest = memoryOf(hub.pid()).now;
  const small = await desk.skerry(`release ${BUNDLE}`, /published/);
  const trace = join(dir, "git-trace");
  desk.changeLine("warning");
  await desk.skerry(`release ${BUNDLE}`, /published/, { GIT_TRACE2_PERF: trace });
  // The processes that Git starts by itself have a depth above 0.
  const starts = [...readFileSync(trace, "utf8").matchAll(/\| d0 \| main +\| start /g)];
  return { small, smallMemoryAtRest, gitStarts: starts.length };
}
