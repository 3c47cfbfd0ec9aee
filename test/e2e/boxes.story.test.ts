import { execFile } from "node:child_process";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { afterAll, beforeAll, expect, test } from "vitest";
import { ask, type Cluster } from "../lab/demo/cluster.ts";
import { labClusters } from "../lab/demo/clusters.ts";
import { type Site, type Stage, setStage, siteOf, until } from "../lab/demo/stage.ts";
import { ROLLOUT } from "../lab/demo/story.ts";
import { Undo } from "../lab/demo/undo.ts";

/**
 * New and replaced machines, with hub and agents as real processes. Each gets the version of its
 * site without a new run.
 */

const PROGRAMS = join(import.meta.dirname, "../../dist");
const LONG_MS = 120_000;
const execute = promisify(execFile);

/** Events have times in whole seconds. */
const startedAt = Date.now() - 1_000;
const undo = new Undo();
let stage: Stage;
let spare: Cluster;
let neverOn: Site;

beforeAll(async () => {
  const [first, second, third, ...rest] = await labClusters(4, undo);
  if (first === undefined || second === undefined || third === undefined || rest[0] === undefined) throw new Error("4");
  spare = rest[0];
  stage = await setStage({ clusters: [first, second], rollout: ROLLOUT, say: () => {}, undo });
  // The first start without a network only makes its keys.
  neverOn = await stage.newSite(third);
  neverOn.cut();
  await neverOn.start();
  await neverOn.kill();
  await sign(neverOn);
  await stage.fleet.release({ version: "1.0.0", greeting: "welcome" });
  await stage.fleet.deploy("1.0.0");
  await until("the run is over, and the sites that are on have it", LONG_MS, async () => {
    const { runs, sites } = await stage.hub.view();
    const states = sites.map(({ bundles }) => bundles[0]?.state);
    if (runs[0]?.phase === "completed" && states.filter((state) => state === "committed").length === 2) return true;
    throw new Error(`${runs[0]?.words}; ${states.join()}`);
  });
  // The clocks of the next machines are not synced.
  rmSync(join(stage.dir, "clock-is-synced"));
});

afterAll(() => undo.all());

/** Signs and publishes the next record of the site. */
async function sign(site: Site): Promise<void> {
  await stage.fleet.signSite(site);
  await stage.fleet.publishTrust();
}

async function startsAgain(site: Site, record: number): Promise<void> {
  const { id, cluster } = site;
  await until(`${id} runs 1.0.0 with record ${record}`, LONG_MS, async () => {
    const view = siteOf(await stage.hub.view(), id);
    const pos = view?.bundles[0];
    if (view?.connection === "online" && pos?.state === "committed" && pos.record === record) return true;
    throw new Error(JSON.stringify(view));
  });
  const { body } = await ask(cluster, "GET", "/api/v1/namespaces/shop/configmaps/till");
  expect(body).toMatchObject({ data: { greeting: "welcome" } });
  const words = `pos: 1.0.0 is assigned again, with site record ${record}`;
  const said = (await stage.hub.events()).filter((event) => event.words?.startsWith(`${id}: `));
  expect(said.map((event) => event.words)).toEqual([expect.stringContaining(words)]);
  expect((await stage.hub.view()).runs).toHaveLength(1);
}

test("a site starts whose record was changed before its first start", { timeout: LONG_MS * 2 }, async () => {
  neverOn.labels["region"] = "west";
  await sign(neverOn);
  neverOn.mend();
  await neverOn.start();
  await startsAgain(neverOn, 2);
});

test("a replaced machine starts, and the hub shows it as online", { timeout: LONG_MS * 2 }, async () => {
  const [, site] = stage.sites as [Site, Site];
  await site.replace(spare);
  await site.start();
  await sign(site);
  await startsAgain(site, 2);
});

test("a site starts after it lost its data folder, with its newest record", {
  timeout: LONG_MS * 2,
}, async () => {
  const [site] = stage.sites as [Site];
  site.labels["region"] = "west";
  await sign(site);
  await until("the site that runs keeps the record that it runs with", LONG_MS, async () => {
    const view = siteOf(await stage.hub.view(), site.id);
    return view?.labels["region"] === "west" && view.bundles[0]?.record === 1;
  });
  await site.replace();
  await site.start();
  await startsAgain(site, 2);
});

test("`skerry site sync` and `redeploy` make one site read its sources and take its new record", {
  timeout: LONG_MS * 2,
}, async () => {
  const program = (name: string, ...args: string[]) => execute(process.execPath, [join(PROGRAMS, name), ...args]);
  const { configFile, url } = stage.hub;
  const made = await program(
    "skerry-hub.js",
    "token",
    "create",
    "--config",
    configFile,
    "--name",
    "ada",
    "--role",
    "operator",
  );
  const env = { ...process.env, SKERRY_HUB: url, SKERRY_TOKEN: made.stdout.trim() };
  const tell = (verb: string, id: string) =>
    execute(process.execPath, [join(PROGRAMS, "skerry.js"), "site", verb, id, "--reason", "new region"], { env });
  const [site] = stage.sites as [Site];
  await expect(tell("redeploy", site.id)).rejects.toMatchObject({
    code: 1,
    stderr: expect.stringContaining("nothing to redeploy at s-1: all bundles run as assigned, with site record 2"),
  });
  site.labels["region"] = "north";
  await sign(site);
  await until("the hub knows the new record", LONG_MS, async () => {
    return siteOf(await stage.hub.view(), site.id)?.labels["region"] === "north";
  });
  expect((await tell("sync", site.id)).stdout).toBe("s-1: checks its sources now\n");
  expect((await tell("redeploy", site.id)).stdout).toBe("s-1: pos is assigned again with site record 3\n");
  await until("the site runs with its new record", LONG_MS, async () => {
    const pos = siteOf(await stage.hub.view(), site.id)?.bundles[0];
    return pos?.state === "committed" && pos.record === 3;
  });
  const words = (await stage.hub.events()).map((event) => event.words);
  expect(words).toContain("s-1: redeploy by ada: pos is assigned again with site record 3; reason: new region");
});

test("no event has the build date of the program as its time", async () => {
  const events = await stage.hub.events("limit=1000");
  expect(events.filter(({ at }) => Date.parse(at) < startedAt)).toEqual([]);
});
