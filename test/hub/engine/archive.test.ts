import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { ArchiveReader } from "../../../hub/engine/archive-reader.ts";
import { limitedHub } from "../../../hub/views/limited/limited-hub.ts";
import { bundleDetails } from "../../../shared/contract/api/bundle.ts";
import { revertView, rolloutList } from "../../../shared/contract/api/fleet.ts";
import { rolloutDetails, runDetails } from "../../../shared/contract/api/rollout.ts";
import { archived, progress, run as storedRun } from "../../contract/store/samples.ts";
import { serveApi } from "../http/serve.ts";
import { type HubLab, hubWithSites, rollout } from "./hub-lab.ts";

const by = { who: "ada", reason: "test" };
let lab: HubLab;

/** s-1 runs pos-2, which has completed without s-2. No site has begun pos-3. */
beforeEach(async () => {
  lab = await hubWithSites();
  lab.deploy(rollout("1.0.0"));
  await lab.pass(20);
  lab.publish(2);
  lab.deploy(rollout("1.1.0"));
  await lab.pass(6);
  await lab.hub.act({ run: "pos-2", verb: "skip", site: "s-2", ...by });
  await lab.pass(20);
  lab.site("s-1").dark = true;
  lab.publish(3);
  lab.deploy(rollout("1.2.0"));
  await lab.pass(7);
});

afterEach(() => lab.end());

const inMemory = () => {
  const { runs, archive } = lab.hub.read();
  return [archive.map(({ id }) => id), runs.map(({ run }) => run.id)];
};

test("only the last two runs and the stable one stay in memory, also after a restart, and the numbers go on", async () => {
  expect(inMemory()).toEqual([["pos-1"], ["pos-2", "pos-3"]]);
  expect(JSON.stringify(lab.hub.read().archive)).not.toContain('"s-1"');
  await lab.kill();
  await lab.start();
  await expect(lab.hub.act({ run: "pos-1", verb: "pause", ...by })).rejects.toThrow("rollout pos has a newer run");
  await lab.hub.act({ run: "pos-3", verb: "abort", ...by });
  await lab.hub.act({ run: "pos-3", verb: "start", ...by });
  await lab.hub.act({ run: "pos-4", verb: "abort", ...by });
  await lab.hub.act({ run: "pos-4", verb: "start", ...by });
  await lab.pass(2);
  expect(inMemory()).toEqual([
    ["pos-1", "pos-3"],
    ["pos-2", "pos-4", "pos-5"],
  ]);
});

test("a new site gets the version of an archived run that a revert has made stable again", async () => {
  lab.site("s-1").dark = false;
  for (const run of ["pos-3", "pos-2"]) await lab.hub.act({ run, verb: "revert", ...by });
  await lab.pass(2);
  await lab.kill();
  await lab.start();
  expect(inMemory()).toEqual([[], ["pos-1", "pos-2", "pos-3"]]);
  lab.addSite("s-3", { ring: "shop" });
  await lab.pass(6);
  await lab.site("s-3").report();
  await lab.pass(90);
  expect(lab.site("s-3").version("pos")).toBe("1.0.0");
});

test("runs that an earlier hub has not archived are archived at the first start", async () => {
  const { archive } = lab.hub.read();
  await lab.kill();
  lab.changeStore("DELETE FROM archive");
  await lab.start();
  expect((await lab.store.load()).archive).toEqual(archive);
});

test("a site gets the version of an archived run back after an abort, and again on request", async () => {
  await lab.hub.act({ run: "pos-3", verb: "abort", ...by });
  const { assignments } = await lab.store.load();
  expect(assignments[1]?.set.items).toMatchObject([{ version: "1.0.0", run: "pos-1" }]);
  lab.addSite("s-2", { ring: "shop" }, [], 2);
  await lab.pass(6);
  expect(await lab.hub.actOnSite({ site: "s-2", verb: "redeploy", ...by })).toContain("pos is assigned again");
});

test("the API reads an archived run from the store, but not for a command", async () => {
  const { read } = await serveApi(lab.hub);
  const list = async (query: string) => (await read(rolloutList, `/api/v1/rollouts?${query}`)).runs;
  const reads = vi.spyOn(lab.store, "run");
  expect(await list("rollout=pos&last=1")).toMatchObject([{ id: "pos-3" }]);
  expect(await list("rollout=other")).toEqual([]);
  expect(await list("phase=rolling&last=1")).toMatchObject([{ id: "pos-3" }]);
  expect(await list("phase=paused&last=1")).toEqual([]);
  expect(await list("phase=open&last=3")).toMatchObject([{ id: "pos-3" }]);
  const [summary] = await list("last=3");
  expect(reads).not.toHaveBeenCalled();

  const whole = await read(runDetails, "/api/v1/rollouts/pos/runs/pos-1");
  expect(whole.waves).toMatchObject([{ sites: [{ site: "s-1" }] }, { sites: [{ site: "s-2" }] }]);
  expect({ ...whole, waves: whole.waves.map((wave) => Object.assign({}, wave, { sites: [] })) }).toMatchObject({
    ...summary,
    id: "pos-1",
  });
  expect(await list("run=pos-1")).toMatchObject([{ waves: whole.waves }]);
  expect(await list("")).toMatchObject([{ waves: whole.waves }, { id: "pos-2" }, { id: "pos-3" }]);
  expect((await read(rolloutDetails, "/api/v1/rollouts/pos")).runs[2]?.counts).toEqual({ succeeded: 2 });
  expect((await read(revertView, "/api/v1/rollouts/pos/runs/pos-1/return")).sites).toBe(0);
  const { history, delivery } = await read(bundleDetails, "/api/v1/bundles/pos");
  expect([history.versions[0]?.sites.at(-1), delivery.deployments]).toEqual([1, 2]);
  expect(reads).toHaveBeenCalledOnce();
});

test("people with limits see only their part of an archived run", async () => {
  const ofLab = limitedHub(lab.hub, [{ roles: ["viewer"], sites: { ring: "lab" } }]);
  expect(ofLab.read().archive).toEqual([]);
  const { read } = await serveApi(ofLab);
  expect((await read(rolloutDetails, "/api/v1/rollouts/pos")).runs[2]?.counts).toEqual({ succeeded: 1 });
  const summaries = (bundle: string) => limitedHub(lab.hub, [{ roles: ["viewer"], bundles: [bundle] }]).read().archive;
  expect([summaries("pos").length, summaries("kiosk").length]).toEqual([1, 0]);
});

test("a page has the newest runs up to 30,000 sites, and two pages are cached", async () => {
  const sites = Array.from({ length: 15_000 }, (_, n) => [`s-${n}`, progress(0)] as const);
  const reads: string[] = [];
  const reader = new ArchiveReader({
    run: async (id) => {
      reads.push(id);
      return storedRun(id, {}, sites);
    },
  });
  const page = async (...ids: string[]) => (await reader.page(ids.map(archived))).map(({ run }) => run.id);
  expect(await page("a", "b", "c")).toEqual(["b", "c"]);
  for (const id of "decfcb") await page(id);
  expect(reads.join("")).toBe("cbdefb");
});
