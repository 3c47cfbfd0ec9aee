import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { readConfig as readAgentConfig } from "../../agent/config.ts";
import { runAgent } from "../../agent/main.ts";
import type { Agent } from "../../agent/process/agent.ts";
import { readConfig as readHubConfig } from "../../hub/config.ts";
import { type RunningHub } from "../../hub/process/run-hub.ts";
import type { EventList, FleetView } from "../../shared/api/fleet.ts";
import type { MeView } from "../../shared/api/verb.ts";
import { type Clock, noJournal } from "../../shared/ports.ts";
import { systemClock } from "../../shared/process/system-clock.ts";
import { startWholeHub } from "../hub/whole-hub.ts";
import { Undo } from "../lab/demo/undo.ts";
import { OPENED_AT, openStoredFleet, type StoredFleet } from "../lab/released/stored-fleet.ts";
import { GIT_CHILD } from "../support/git-child.ts";
import { quiet } from "../support/quiet-log.ts";
import { waitFor, waitUntil } from "../support/wait.ts";

/**
 * The data of a fleet on release 0.1.0 (`test/golden/released/README.md`), opened by the present
 * programs. Their clocks stand still shortly after the copy was made until all sites are back, so
 * that no deadline passes.
 */
const COPIED_AT = Date.parse("2026-12-18T03:02:20Z");
const SITES = ["s-1", "s-2", "s-3", "s-4", "s-5", "s-6"];

const startedAt = systemClock.now();
/** The time for which the clocks stood still, ms; null: they still do. */
let stoodStill: number | null = null;
const now = () =>
  Date.parse(OPENED_AT["0.1.0"]) + (stoodStill === null ? 0 : systemClock.now() - startedAt - stoodStill);
const clock: Clock = { ...systemClock, now };
const world = {
  journal: noJournal,
  log: quiet,
  // The stored bundle is signed with a health deadline of 6 s, which a busy machine can miss.
  clock: { ...clock, monotonic: () => systemClock.monotonic() / 5 },
  random: Math.random,
  gitChild: GIT_CHILD,
  kernelSaysSynced: async () => false,
};

const undo = new Undo();
let fleet: StoredFleet;
let hub: RunningHub;
const agents = new Map<string, Agent>();

beforeAll(async () => {
  fleet = await openStoredFleet("0.1.0", undo);
  const { dir } = fleet;
  const config = join(dir, "hub.yaml");
  hub = await startWholeHub(dir, readHubConfig(config), clock);
  undo.add(() => hub.stop());
  for (const site of SITES) {
    await fleet.addCluster(site);
    const agent = await runAgent(readAgentConfig(join(dir, `${site}.yaml`)), world);
    undo.add(() => agent.stop());
    agents.set(site, agent);
  }
});

afterAll(() => undo.all());

async function asked<T>(path: string, headers: Record<string, string> = {}): Promise<T> {
  // On a busy machine a kept connection may end just before its next use.
  const response = await fetch(hub.url + path, { headers: { ...headers, connection: "close" } });
  expect(response.status).toBe(200);
  return (await response.json()) as T;
}

function ofSite(site: string) {
  const status = agents.get(site)?.status();
  if (status === undefined) throw new Error(`${site} does not run`);
  return status;
}

test("a hub continues with runs, sites, events and tokens of release 0.1.0", async () => {
  // A hub that has just started answers before it has evaluated its runs.
  await waitUntil(async () => (await asked<FleetView>("/api/v1/fleet")).runs.length > 0, "the hub shows its runs");
  const { runs, sites, rollouts } = await asked<FleetView>("/api/v1/fleet");
  expect(sites.map(({ id }) => id)).toEqual(SITES);
  expect(rollouts).toMatchObject([{ name: "pos", version: "1.0.0", refused: null, deleted: false }]);
  expect(runs).toMatchObject([{ id: "pos-3", phase: "rolling", version: "1.0.0", wave: "rest", back: true }]);

  const { events } = await asked<EventList>("/api/v1/events?limit=1000");
  const stored = events.filter(({ storedAt }) => Date.parse(storedAt) <= COPIED_AT);
  expect(stored).toHaveLength(77);
  expect(stored.at(0)).toMatchObject({ site: "s-2", number: 12, kind: "committed", version: "1.0.0" });

  const authorization = `Bearer ${fleet.token}`;
  expect(await asked<MeView>("/api/v1/me", { authorization })).toMatchObject({
    name: "ada",
    roles: ["operator", "approver"],
  });

  await waitUntil(async () => {
    const [run] = (await asked<FleetView>("/api/v1/fleet")).runs;
    return run?.waves[1]?.counts.succeeded === 1;
  });
  stoodStill = systemClock.now() - startedAt;
  // The next of the four sites starts after a minute.
  await waitFor(async () => {
    const [run] = (await asked<FleetView>("/api/v1/fleet")).runs;
    expect(run?.phase, run?.words).toBe("rolling");
    expect(run?.waves[1]?.counts.succeeded, run?.words).toBeGreaterThanOrEqual(2);
  });
});

test("agents continue with assignments, marks and objects of release 0.1.0", async () => {
  for (const site of SITES) {
    await waitUntil(() => ofSite(site).hub?.connected === true && ofSite(site).bundles[0]?.objects?.healthy === 4);
    const { root, record, bundles } = ofSite(site);
    expect({ root, record }).toEqual({ root: 1, record: 1 });
    expect(bundles[0]).toMatchObject({ bundle: "pos", marks: { pair: [1, 2], floor: [1, 1] } });
  }
  expect(ofSite("s-1").bundles[0]).toMatchObject({ committed: "1.0.0", previous: "1.1.0" });
});

test("a site that was held under release 0.1.0 is still held", async () => {
  expect(ofSite("s-3").held?.words).toBe("stock-taking (command)");
  expect(ofSite("s-3").bundles[0]).toMatchObject({ bundle: "pos", committed: "1.1.0" });
  await waitUntil(async () => {
    const { sites } = await asked<FleetView>("/api/v1/fleet");
    const site = sites.find(({ id }) => id === "s-3");
    return site?.connection === "online" && site.held === "stock-taking (command)";
  });
});
