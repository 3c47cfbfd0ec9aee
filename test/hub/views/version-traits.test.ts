import { afterEach, beforeEach, expect, test } from "vitest";
import { bundleList } from "../../../hub/views/bundles/bundle-details.ts";
import { fleetView, rolloutList } from "../../../hub/views/fleet/fleet-view.ts";
import { siteRows } from "../../../hub/views/sites/site-list.ts";
import { HubLab, hubWithSites } from "../engine/hub-lab.ts";

let lab: HubLab;
beforeEach(async () => {
  lab = await hubWithSites([{ region: "south" }, { region: "south" }]);
  for (const site of lab.sites.values()) await site.hello();
  await deploy("1.0.0");
});
afterEach(() => lab.end());

async function deploy(version: string): Promise<void> {
  const site = "{ deadline: 60s, offlineAfter: 10s, reportEvery: 5s }";
  lab.deploy(`kind: Rollout/v1\nbundle: pos\nversion: ${version}\nsites: {}\nwaves: []\nsite: ${site}\n`);
  await lab.pass(30);
}

function listed() {
  const { sites, rollouts, runs } = fleetView(lab.hub.read());
  return {
    sites: sites.filter(({ bundles }) => bundles.length > 0).map(({ id }) => id),
    rollouts: rollouts.length + runs.length > 0,
    bundles: bundleList(lab.hub.read()).bundles.length > 0,
  };
}

test("a removed bundle is listed until its last site has removed it, and again when it comes back", async () => {
  const act = (verb: "hold" | "release") => lab.hub.actOnSite({ site: "s-2", verb, who: "ada", reason: "stock" });
  await act("hold");
  lab.publish(2, (files) => files.clear(), { remove: true, files: [], images: [] });
  await deploy("1.1.0");
  expect(listed()).toEqual({ sites: ["s-2"], rollouts: true, bundles: true });
  await act("release");
  await lab.pass(30);
  expect(listed()).toEqual({ sites: [], rollouts: false, bundles: false });
  // `rollout watch` and `rollout history` still find it.
  expect(rolloutList(lab.hub.read(), { last: 1 })).toMatchObject({
    rollouts: [{ name: "pos", removed: true }],
    runs: [{ phase: "completed" }],
  });
  lab.publish(3);
  await deploy("1.2.0");
  expect(listed()).toEqual({ sites: ["s-1", "s-2"], rollouts: true, bundles: true });
});

test("a relabelled site is marked until it is redeployed, if its version reads labels", async () => {
  const why = () => {
    const snapshot = lab.hub.read();
    return snapshot.members.map(siteRows(snapshot, new Map())).flatMap(({ bundles }) => bundles[0]?.why ?? []);
  };
  const relabel = async (region: string, number: number) => {
    lab.addSite("s-1", { region }, [], number).holds.record = number;
    await lab.pass(10);
  };
  await relabel("west", 2);
  expect(why()).toEqual([]);
  lab.publish(2, undefined, { variables: { REGION: { label: "region" } } });
  await deploy("1.1.0");
  await relabel("east", 3);
  expect(why()).toEqual([
    "may be out of date: rendered with site record 2, not 3; run `skerry site redeploy s-1 --reason TEXT`",
  ]);
  await lab.hub.actOnSite({ site: "s-1", verb: "redeploy", who: "ada", reason: "relabelled" });
  await lab.pass(10);
  expect(why()).toEqual([]);
  // New network settings also make records that have the same labels.
  for (const number of [4, 5]) await relabel("east", number);
  expect(why()).toEqual([]);
  for (const number of [6, 7]) await relabel("west", number);
  expect(why()).toEqual([expect.stringContaining("rendered with site record 3, not 7")]);
});
