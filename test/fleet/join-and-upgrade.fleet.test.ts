import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import type { EventList, FleetView } from "../../shared/contract/api/fleet.ts";
import { AGENT_DELEGATION, rollOutAgent } from "../lab/demo/agent-version.ts";
import { labClusters } from "../lab/demo/clusters.ts";
import { DELEGATION } from "../lab/demo/fleet.ts";
import { lastRun, until } from "../lab/demo/stage.ts";
import { Undo } from "../lab/demo/undo.ts";
import { type Box, newBox } from "../lab/join/box.ts";
import { type JoinStage, joinStage } from "../lab/join/stage.ts";

/** Machines with real agents become sites of one hub over TLS, and then their agents are upgraded. */

const SITES = 50;
/** The tests have two cores, and each start of an agent takes a second of one. */
const AT_ONCE = 6;
const MINUTE = 60_000;
const SKERRY = join(import.meta.dirname, "../../dist/skerry.js");
const ACCEPT = ["site", "accept", "--batch", "stores-7", "--key", "../keys/site"];

const undo = new Undo();
let stage: JoinStage;
let boxes: Box[];

beforeAll(async () => {
  stage = await joinStage(undo, { delegations: [DELEGATION, AGENT_DELEGATION] });
  const clusters = await labClusters(SITES, undo, { hasRealAgents: true });
  boxes = clusters.map((cluster, index) => newBox(cluster, `s-${index + 1}`, stage.dir));
  undo.add(async () => void (await Promise.all(boxes.map(({ pods }) => pods.stop()))));
});
afterAll(() => undo.all());

const view = async () => (await stage.get("/api/v1/fleet")) as FleetView;
const countsOfWaves = async () => lastRun(await view())?.waves.map(({ counts }) => counts);

test("the machines join from one list, and `accept` goes on after it was killed", async () => {
  const { dir, fleet, env, skerry } = stage;
  const rows = boxes.map(({ id }, index) => `${id},${id},pos agent,${index < 2 ? "lab" : "stores"}\n`);
  writeFileSync(join(dir, "stores.csv"), `site,hostname,bundles,ring\n${rows.join("")}`);
  const create = ["join", "create", "stores-7", "--from", "../stores.csv", "--for", "30d"];
  expect(await skerry(...create)).toMatchObject({ code: 0, err: "" });
  const left = [...boxes];
  const installSome = async () => {
    for (let box = left.shift(); box !== undefined; box = left.shift())
      await box.install(join(fleet.dir, "joins/stores-7.yaml"));
  };
  await Promise.all(Array.from({ length: AT_ONCE }, installSome));
  await until("all machines ask", 5 * MINUTE, async () => {
    const { out } = await skerry("site", "ls", "--waiting");
    return boxes.every(({ id }) => out.includes(id));
  });

  const killed = spawn(process.execPath, [SKERRY, ...ACCEPT], { cwd: fleet.dir, env });
  const ended = once(killed, "exit");
  while (killed.exitCode === null && !existsSync(join(fleet.dir, "sites/s-10.json")))
    await new Promise((resolve) => setTimeout(resolve, 1));
  killed.kill("SIGKILL");
  await ended;
  expect((await view()).sites).toEqual([]);

  const accepted = await skerry(...ACCEPT);
  expect([accepted.code, accepted.err]).toEqual([0, ""]);
  expect(accepted.out).toContain(`signed site records: ${SITES}`);
  await until("all sites are online", 5 * MINUTE, async () => {
    const { sites } = await view();
    return sites.length === SITES && sites.every(({ connection, agent }) => connection === "online" && agent !== null);
  });
});

test("a version of the agent that does not start stops in the first wave, and the next one reaches all", async () => {
  const { fleet } = stage;
  const waves = `waves:
  - { name: lab, sites: { ring: lab }, soak: 1s }
  - { name: rest, soak: 1s }
pace: { concurrent: ${AT_ONCE} }
site: { reportEvery: 5s }
`;
  const missing = "- { name: NODE_OPTIONS, value: --require=/missing.js }";
  const broken = (yaml: string) => yaml.replace(/( *)env:\n/, `$&$1  ${missing}\n`);
  await rollOutAgent(fleet, { version: "0.3.0", waves, deadline: "30s", edit: broken });
  await until(
    "both sites of the first wave failed",
    5 * MINUTE,
    async () => (await countsOfWaves())?.[0]?.failed === 2,
  );
  await until("the run is paused", MINUTE, async () => lastRun(await view())?.phase === "paused");
  expect(await countsOfWaves()).toEqual([{ failed: 2 }, { pending: SITES - 2 }]);
  await until("only the old agents are left", MINUTE, async () => {
    const deployments = await Promise.all(boxes.map((box) => box.deployments()));
    return deployments.every((names) => names.join() === "skerry-agent");
  });

  await rollOutAgent(fleet, { version: "0.3.1", waves, deadline: "10m" });
  await until("the run is complete", 15 * MINUTE, async () => lastRun(await view())?.phase === "completed");
  for (const box of boxes) {
    await until(`${box.id} has one agent`, MINUTE, async () => (await box.deployments()).length === 1);
    expect([await box.deployments(), await box.acting()]).toEqual([["skerry-agent-0-3-1"], "skerry-agent-0-3-1"]);
  }
});

test("the hub has each event once, and what the new agents report", async () => {
  // A trial works with a copy of the site's data: it must use no number of an event or a report.
  for (const { id, pods } of boxes) {
    await until(`${id} has sent all`, MINUTE, async () => (await pods.status("skerry-agent-0-3-1")).outbox === 0);
    const { events } = (await stage.get(`/api/v1/events?site=${id}&limit=1000`)) as EventList;
    expect(events.map(({ number }) => number)).toEqual(events.map((_, index) => events.length - index));
    const upgrades = events.filter(({ kind, version }) => kind === "committed" && version === "0.3.1");
    expect(upgrades).toHaveLength(1);
  }
  for (const { bundles } of (await view()).sites)
    expect(bundles).toContainEqual(expect.objectContaining({ bundle: "agent", version: "0.3.1", state: "committed" }));
});
