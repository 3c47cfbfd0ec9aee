import { execFile } from "node:child_process";
import { cpSync, renameSync } from "node:fs";
import { join } from "node:path";
import { parseArgs, promisify } from "node:util";
import Database from "better-sqlite3";
import { type BenchResult, type Figure, figureOf, machine, percentile } from "./figures.ts";
import { atRest, timed } from "./fleet/measure.ts";
import { type FleetStage, fleetStage, type RunningHub } from "./fleet/stage.ts";
import { cpuOf } from "./processor-time.ts";
import { memoryOf } from "./solo-site.ts";

const SKERRY = join(import.meta.dirname, "../../dist/skerry.js");
const PATIENCE_MS = 600_000;
const ROUNDS = 5;
const GOAL = 1.2;

type Sample = Record<"start" | "startCpu" | "memory" | "pause" | "pauseCpu", number>;

/**
 * `[--sites N] [--runs N]`: a hub with many finished runs, in turns with a new hub of the same
 * fleet. No site is connected meanwhile. The default size needs 2 GB of disk.
 */
export async function history(args: string[]): Promise<BenchResult> {
  const { values } = parseArgs({
    args,
    options: { sites: { type: "string", default: "10000" }, runs: { type: "string", default: "1000" } },
  });
  const before = machine();
  const stage = await fleetStage(Number(values.sites));
  try {
    await playThreeRuns(stage);
    cpSync(join(stage.dir, "hub"), join(stage.dir, "old"), { recursive: true });
    renameSync(join(stage.dir, "hub"), join(stage.dir, "new"));
    copyFirstRun(join(stage.dir, "old/hub.db"), Number(values.runs));
    const samples: Record<"new" | "old", Sample[]> = { new: [], old: [] };
    while (samples.old.length < ROUNDS) {
      for (const age of ["new", "old"] as const) samples[age].push(await measure(stage, age));
    }
    const compare = (name: string, unit: Figure["unit"], key: keyof Sample) => {
      const of = (age: "new" | "old") => samples[age].map((sample) => sample[key]);
      const value = percentile(of("new"), 0.5);
      return figureOf(name, unit, of("old"), {
        peer: { name: "new hub", value },
        goal: { of: "median", atMost: GOAL * value },
      });
    };
    return {
      name: `history (${values.runs} finished runs of ${values.sites} sites)`,
      machine: before,
      runs: ROUNDS,
      figures: [
        compare("start until ready", "ms", "start"),
        compare("  processor time of the hub, until it rests", "ms", "startCpu"),
        compare("highest memory", "MB", "memory"),
        compare("skerry rollout pause", "ms", "pause"),
        compare("  processor time of the hub, until it rests", "ms", "pauseCpu"),
      ],
    };
  } finally {
    await stage.stop();
  }
}

/** Leaves pos-1 with the stable version at all sites, and pos-3 in progress. */
async function playThreeRuns(stage: FleetStage): Promise<void> {
  const hub = await stage.startHub();
  const logged = (words: string) => hub.program.line(({ msg }) => String(msg).includes(words), PATIENCE_MS);
  await stage.readRepository();
  await stage.connect();
  stage.deploy("1.0.0", "");
  await logged("pos-1 completed");
  stage.endSites();
  for (const run of [2, 3]) {
    stage.deploy(
      "1.1.0",
      `waves: [{ name: all, soak: ${run}h }]\nsite: { deadline: 24h, offlineAfter: 24h }\npace: { concurrent: 10 }\n`,
    );
    await logged(`pos-${run}`);
  }
  await atRest(hub);
  await skerry(stage, hub, "pause");
  await hub.program.stop();
}

/**
 * Each copy is archived, and has a version of its own and a row for each site. The number of a run
 * gives its order, so the copies have fractions below 1, which put them before the played runs.
 */
function copyFirstRun(file: string, copies: number): void {
  const database = new Database(file);
  const body = `json_set(body, '$.lateSites.rules', NULL, '$.id', name, '$.startedAt', (body ->> 'startedAt') - age,
    '$.target.version', '0.' || n || '.0', '$.target.digest', printf('%08d%056d', n, 0))`;
  const wave = `json_object('name', 'rest', 'soakSeconds', 0, 'success', '100%',
    'counts', json_object('succeeded', (SELECT count(*) FROM model)))`;
  const summary = `json_set(json_remove(${body}, '$.spec'), '$.selector', json('{}'), '$.waves', json_array(${wave}))`;
  database.exec(`
    PRAGMA journal_mode = DELETE;
    CREATE TEMP TABLE copies AS
      WITH RECURSIVE numbers (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM numbers WHERE n < ${copies})
      SELECT n, printf('pos-0.%06d', n) AS name, (${copies} + 1 - n) * 86400000 AS age FROM numbers;
    CREATE TEMP TABLE model AS SELECT site, body FROM run_sites WHERE run = 'pos-1' ORDER BY site;
    INSERT INTO runs SELECT name, started_at - age, ${body}, plan FROM copies, runs WHERE id = 'pos-1';
    INSERT INTO archive SELECT name, ${summary} FROM copies, runs WHERE id = 'pos-1';
    INSERT INTO run_sites SELECT name, site, body FROM copies CROSS JOIN model;
    PRAGMA journal_mode = WAL;
  `);
  database.close();
}

async function measure(stage: FleetStage, data: string): Promise<Sample> {
  renameSync(join(stage.dir, data), join(stage.dir, "hub"));
  const began = performance.now();
  const hub = await stage.startHub();
  const start = performance.now() - began;
  const cpuAtRest = () => atRest(hub).then(() => cpuOf(hub.program.pid));
  const startCpu = await cpuAtRest();
  await skerry(stage, hub, "resume");
  const cpuBefore = await cpuAtRest();
  const pause = await timed(() => skerry(stage, hub, "pause"));
  const pauseCpu = (await cpuAtRest()) - cpuBefore;
  const memory = memoryOf(hub.program.pid).peak;
  await hub.program.stop();
  renameSync(join(stage.dir, "hub"), join(stage.dir, data));
  return { start, startCpu, memory, pause, pauseCpu };
}

async function skerry({ dir }: FleetStage, { url }: RunningHub, verb: "pause" | "resume"): Promise<void> {
  const options = ["--hub", url, "--token-file", join(dir, "token"), "--who", "bench", "--reason", "measure"];
  await promisify(execFile)(process.execPath, [SKERRY, "rollout", verb, "pos", ...options], { cwd: dir });
}
