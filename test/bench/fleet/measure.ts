import { execFile } from "node:child_process";
import { dirname, join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { promisify } from "node:util";
import { percentile } from "../figures.ts";
import { cpuOf } from "../processor-time.ts";
import type { FleetStage, RunningHub } from "./stage.ts";
import { TOKEN } from "./stage.ts";

/**
 * A large fleet is sent to a page only every few seconds, and the hub builds all views of sites
 * again once a minute. A shorter sample would depend on how many of these steps it happens to see.
 */
const SAMPLE_SECONDS = 60;
const STATUS_CALLS = 5;
/** Of a second. */
const REST_CPU_MS = 50;
const REPORTS_PER_SECOND = 100;

export async function timed(work: () => Promise<unknown>): Promise<number> {
  const start = performance.now();
  await work();
  return performance.now() - start;
}

/** Resolves when what came before has no more effect on the hub. */
export async function atRest({ program }: RunningHub): Promise<void> {
  for (let before = cpuOf(program.pid); ;) {
    await setTimeout(1_000);
    const now = cpuOf(program.pid);
    if (now - before < REST_CPU_MS) return;
    before = now;
  }
}

export interface PageLoad {
  /** That one page gets in a second. */
  bytes: number;
  /** Of the hub's CPU time, as a share of one core. */
  cpuShare: number;
  /** Of the acknowledgements of reports, ms. */
  p99: number;
}

/** Sites send 100 reports a second while so many pages are open. */
export async function withPages(stage: FleetStage, { url, program }: RunningHub, pages: number): Promise<PageLoad> {
  const end = new AbortController();
  let bytes = 0;
  for (let page = 0; page < pages; page += 1) {
    const response = await fetch(`${url}/api/v1/changes`, { signal: end.signal });
    const read = async () => {
      for await (const chunk of response.body ?? []) bytes += chunk.length;
    };
    void read().catch(() => {});
  }
  // The first event is the whole fleet.
  await setTimeout(2_000);
  bytes = 0;
  const before = cpuOf(program.pid);
  const delays: number[] = [];
  const ms = await timed(async () => {
    delays.push(
      ...(await stage.sites({ do: "reportSlowly", perSecond: REPORTS_PER_SECOND / 2, seconds: SAMPLE_SECONDS })),
    );
  });
  const cpu = cpuOf(program.pid) - before;
  end.abort();
  return {
    bytes: pages === 0 ? 0 : (bytes / pages / ms) * 1000,
    cpuShare: cpu / ms,
    p99: percentile(delays, 0.99),
  };
}

/** Returns the hub's processor time for one `skerry fleet status` of its own release, in ms. */
export async function statusCost(hub: RunningHub, hubFile: string): Promise<number> {
  const args = [join(dirname(hubFile), "skerry.js"), "fleet", "status", "--hub", hub.url];
  await atRest(hub);
  const before = cpuOf(hub.program.pid);
  for (let call = 0; call < STATUS_CALLS; call += 1) await promisify(execFile)(process.execPath, args);
  return (cpuOf(hub.program.pid) - before) / STATUS_CALLS;
}

/** Pauses a rollout that has just begun. Returns how many sites began after the hub's answer. */
export async function begunAfterPause(stage: FleetStage, { url, program }: RunningHub, run: string): Promise<number> {
  const begun = async () => (await stage.sites({ do: "begun" })).reduce((sum, count) => sum + count, 0);
  const before = await begun();
  stage.deploy("1.1.0", "");
  while ((await begun()) === before) await setTimeout(5);
  const answer = await fetch(`${url}/api/v1/rollouts/pos/runs/${run}/pause`, {
    method: "POST",
    headers: { authorization: `Bearer ${TOKEN}` },
    body: JSON.stringify({ reason: "measure", who: "bench" }),
  });
  if (!answer.ok) throw new Error(`the hub refused to pause: ${await answer.text()}`);
  const atAnswer = await begun();
  // Nothing tells that no other site will begin.
  await setTimeout(10_000);
  if (program.hasEnded) throw new Error("the hub has ended");
  return (await begun()) - atAnswer;
}
