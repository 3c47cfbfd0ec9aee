/** One run of `large-retailer`: a restart, a release to all sites, and an outage of a third. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { PostgresServer } from "../../contract/store/postgres-server.ts";
import { type RunningFleet, savedFleet } from "../../lab/demo/simulated-fleet.ts";
import type { SimulatedSite } from "../../lab/demo/simulated-site.ts";
import { Undo } from "../../lab/demo/undo.ts";
import { TREE } from "../checkout.ts";
import { cpuOf } from "../processor-time.ts";
import { memoryOf } from "../solo-site.ts";
import { openDesk } from "./desk.ts";
import { get, outage, releaseToAll, restart, upgrade, useDefaultLease, usePostgres } from "./hub-work.ts";
import { bareSignatures, bareTls } from "./limits.ts";

/** A larger fleet takes longer, so at this pace fleets of all sizes get about as many questions. */
const STATUS_MS_PER_SITE = 2;
const MIN_STATUS_MS = 6_000;
const PROBE_MS = 500;

export type StoreName = "sqlite" | "postgres";

/** Both processor times are for one connected site. */
interface Cost {
  us: number;
  limitUs: number;
}

interface Answers {
  slowestMs: number;
  failed: number;
}

export interface HardDay {
  costs: Record<"restart" | "release" | "outage", Cost>;
  memory: { atRest: number; peak: number; limit: number };
  answers: Answers;
  endedLeases: number;
}

export async function hardDay(folder: string, store: StoreName): Promise<HardDay> {
  const undo = new Undo();
  try {
    const postgres = store === "postgres" ? await PostgresServer.start() : null;
    undo.add(() => postgres?.remove());
    const { fleet, online } = await savedFleet(folder, join(TREE, "dist"), undo);
    const { dir, hub } = fleet;
    await upgrade(fleet, online);
    useDefaultLease(fleet);
    if (postgres !== null) await usePostgres(fleet, postgres);
    const desk = await openDesk(fleet);
    const [tls, { signMs, verifyMs }] = [await bareTls(dir, online.length), bareSignatures()];
    const spent = (): [hub: number, limit: number] => [
      hub.pid() === 0 ? 0 : cpuOf(hub.pid()),
      online.reduce((sum, site) => sum + site.signed * verifyMs + signedFor(site) * signMs, 0),
    ];
    const costOf = async (connects: number, work: () => Promise<unknown>): Promise<Cost> => {
      const [before, , after] = [spent(), await work(), spent()];
      const perSite = (index: 0 | 1): number => (1000 * (after[index] - before[index])) / online.length;
      return { us: perSite(0), limitUs: perSite(1) + 1000 * connects * tls.connectMs };
    };
    const end = new AbortController();
    undo.add(() => end.abort());
    const answers = keepAsking(fleet, end.signal);
    const ofRestart = await costOf(1, () => restart(fleet, online));
    const atRest = memoryOf(hub.pid()).now;
    await desk.changeLine("debug");
    const release = await costOf(0, () => releaseToAll(fleet, desk));
    const costs = { restart: ofRestart, release, outage: await costOf(1 / 3, () => outage(fleet)) };
    end.abort();
    const endedLeases = readFileSync(join(dir, "hub.log"), "utf8").split("the lease has ended").length - 1;
    const memory = { atRest, peak: memoryOf(hub.pid()).peak, limit: tls.memory };
    return { costs, memory, answers: await answers, endedLeases };
  } finally {
    await undo.all();
  }
}

/** Counts the messages that the hub has signed for the site. */
function signedFor({ acks, questions, set }: SimulatedSite): number {
  return acks.length + questions.length + (set?.number ?? 0);
}

/** Between two requests for the status, a cheap route shows whether the hub would have answered. */
async function keepAsking(fleet: RunningFleet, end: AbortSignal): Promise<Answers> {
  const answers = { slowestMs: 0, failed: 0 };
  const everyMs = Math.max(MIN_STATUS_MS, STATUS_MS_PER_SITE * fleet.sites.length);
  // The sites begin to connect when the hub has said that it is ready.
  while (!end.aborted && !fleet.sites.some(({ isOnline }) => isOnline)) await setTimeout(PROBE_MS);
  for (let statusAt = 0; !end.aborted; await setTimeout(PROBE_MS)) {
    const start = performance.now();
    const isDue = start >= statusAt;
    if (isDue) statusAt = start + everyMs;
    await get(fleet, isDue ? "/api/v1/status" : "/readyz")
      .then((response) => response.arrayBuffer())
      .catch(() => void (answers.failed += 1));
    answers.slowestMs = Math.max(answers.slowestMs, performance.now() - start);
  }
  return answers;
}
