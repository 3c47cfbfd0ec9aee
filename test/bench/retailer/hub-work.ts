/** These steps set up the hub, or give it work and resolve when it is at rest again. */
import { execFile } from "node:child_process";
import { appendFileSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { promisify } from "node:util";
import type { BundleList } from "../../../shared/contract/api/bundle.ts";
import type { PostgresServer } from "../../contract/store/postgres-server.ts";
import type { RunningFleet } from "../../lab/demo/simulated-fleet.ts";
import type { SimulatedSite } from "../../lab/demo/simulated-site.ts";
import { waitUntil } from "../../support/wait.ts";
import { cpuOf } from "../processor-time.ts";
import { BUNDLE, type Desk } from "./desk.ts";

/** A hub that uses less processor time than this in two seconds only stores the regular reports. */
const REST_MS = 200;
export const SLOWLY = { everyMs: 1_000, withinMs: 1_800_000 };

export function useDefaultLease({ hub: { configFile } }: RunningFleet): void {
  writeFileSync(configFile, readFileSync(configFile, "utf8").replace(/^lease: .*\n/m, ""));
}

export async function usePostgres({ hub }: RunningFleet, postgres: PostgresServer): Promise<void> {
  const url = await postgres.database("fleet");
  const args = [join(hub.programs, "skerry-hub.js"), "migrate", "--config", hub.configFile, "--to", url];
  await promisify(execFile)(process.execPath, args);
  appendFileSync(hub.configFile, `store: { postgres: "${url}" }\n`);
  // A server that has run for a while has statistics for its query plans.
  await postgres.sql("ANALYZE", url);
}

/**
 * At its first start, a hub migrates and verifies what the last release has stored. The sites also
 * report, so that the next start finds a fleet that was running a moment ago.
 */
export async function upgrade(fleet: RunningFleet, online: readonly SimulatedSite[]): Promise<void> {
  await restart(fleet, online);
  await fleet.stop();
}

export async function restart(fleet: RunningFleet, online: readonly SimulatedSite[]): Promise<void> {
  await fleet.restart(0, online);
  await untilStarted(fleet, online);
}

/** From then on, the sites update in no time. */
export async function untilStarted(fleet: RunningFleet, online: readonly SimulatedSite[]): Promise<void> {
  for (const site of online) site.isInstant = true;
  // A hub that waits for Git also seems to rest.
  const hasRead = async (): Promise<boolean> => {
    await atRest(fleet);
    const { bundles } = (await (await get(fleet, "/api/v1/bundles")).json()) as BundleList;
    return bundles.every(({ versions }) => versions > 0);
  };
  await waitUntil(hasRead, "the hub has read the repository", SLOWLY);
  await atRest(fleet);
}

/** Releases what has changed at the desk. Returns the processor time of the command. */
export async function releaseToAll(fleet: RunningFleet, desk: Desk): Promise<number> {
  const online = fleet.sites.filter(({ isOnline }) => isOnline);
  const before = online[0]?.version(BUNDLE);
  const ms = await desk.skerry(`release ${BUNDLE}`, /published/);
  // When the run completes, each site gets a second set, which ends its frequent reports.
  const isDone = ({ set }: SimulatedSite): boolean =>
    set?.items.some((item) => item.bundle === BUNDLE && item.version !== before && !item.reportEvery) === true;
  await waitUntil(() => online.filter(isDone).length >= 0.95 * online.length, "the run has completed", SLOWLY);
  await atRest(fleet);
  return ms;
}

/** A third of the sites lose their connections at once, and then all of them return. */
export async function outage(fleet: RunningFleet): Promise<void> {
  const lost = fleet.sites.filter(({ isOnline }, index) => isOnline && index % 3 === 1);
  await Promise.all(lost.map((site) => site.disconnect()));
  await atRest(fleet);
  await fleet.connect(lost);
  await atRest(fleet);
}

export async function atRest({ hub }: RunningFleet): Promise<void> {
  const rests = async (): Promise<boolean> => {
    const before = cpuOf(hub.pid());
    await setTimeout(2_000);
    return cpuOf(hub.pid()) - before < REST_MS;
  };
  await waitUntil(rests, "the hub is at rest", SLOWLY);
}

export async function get(
  { hub }: RunningFleet,
  path: string,
  { signal, token }: { signal?: AbortSignal; token?: string } = {},
): Promise<Response> {
  const headers = { connection: "close", ...(token !== undefined && { authorization: `Bearer ${token}` }) };
  const response = await fetch(hub.url + path, { signal: signal ?? null, headers });
  if (!response.ok) throw new Error(`${path}: ${await response.text()}`);
  return response;
}
