import { cpSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import type { FleetView } from "../../../../shared/contract/api/fleet.ts";
import { eventually, type FleetStory } from "../fleet-story.ts";
import type { ReleasedFleet } from "./released-fleet.ts";

const SITES = ["s-1", "s-2", "s-3", "s-4"];
const OLD = "old-password";
const NEW = "new-password";

function passwords(story: FleetStory): Promise<string[]> {
  return Promise.all(SITES.map(async (site) => atob(await story.dataOf(site, "loyalty/secrets/db", "password"))));
}

/** The bundle says `front`. A person has changed that to `back` during the suspension at s-3. */
function printer(story: FleetStory): Promise<string> {
  return story.dataOf("s-3", "stock/configmaps/printer", "address");
}

export const FLEET_0_4_0: ReleasedFleet = {
  sites: SITES,
  runs: { "pos-3": "paused", "kiosk-2": "paused", "loyalty-2": "paused" },
  // s-4 was offline during the revert. Its rollback passes the freeze.
  updates: ["s-4 signage 1.1.0 summer"],

  async expectStored(story) {
    const { sites } = await story.get<FleetView>("fleet");
    expect(sites.map(({ bundles }) => bundles.map(({ bundle, version }) => `${bundle} ${version}`))).toEqual([
      ["kiosk 1.0.0", "loyalty 1.0.0", "pos 1.2.0", "signage 1.1.0", "stock 1.1.0"],
      ["kiosk 1.0.0", "loyalty 1.0.0", "pos 1.1.0", "signage 1.1.0", "stock 1.0.0"],
      ["kiosk 1.0.0", "loyalty 1.0.0", "pos 1.1.0", "signage 1.1.0", "stock 1.1.0"],
      ["kiosk 1.0.0", "loyalty 1.0.0", "pos 1.1.0", "signage 1.2.0", "stock 1.1.0"],
    ]);
    const status = await story.run("skerry fleet status");
    expect(status).toMatch(/holidays.*\n.*ends by itself on 29 Dec at 00:00/);
    expect(status).toMatch(/^! pos 1\.2\.0 is paused.*\n.*the receipts are too long/m);
    expect(status).toMatch(/^✗ kiosk 1\.1\.0 is paused.*\n?.*failed/m);
    expect(status).toMatch(/s-3: stock is suspended until .*16:43.*another printer/);
    expect(await story.run("skerry site show s-2")).toContain("skerry site retry s-2");
    expect(await story.run("skerry rollout history signage")).toMatch(
      /^signage-3 .*ada: the prices are wrong.*^signage-2 +1\.1\.0, completed.*^signage-1 +1\.0\.0, completed/ms,
    );
  },

  async goOn(story) {
    expect(await passwords(story)).toEqual([NEW, OLD, OLD, OLD]);
    await story.run("skerry fleet resume --reason early");
    await story.runIs("loyalty-2", "completed");
    await eventually(async () => expect(await passwords(story)).toEqual([NEW, NEW, NEW, NEW]));
    expect(await story.everRanAt(SITES, "pos")).toEqual(["1.2.0 autumn", ...Array(3).fill("1.1.0 summer")]);

    await story.run("skerry rollout resume pos --reason accepted");
    await story.runs(SITES, "pos", "1.2.0 autumn");
    expect([await story.everRan("s-2", "stock"), await printer(story)]).toEqual([["1.0.0 spring"], "back"]);

    await story.run("skerry site retry s-2 --reason repaired");
    await story.runs(["s-2"], "stock", "1.1.0 summer");
    await story.run("skerry site resume s-3 --reason repaired");
    await eventually(async () => expect(await printer(story)).toBe("front"));
    await story.runIs("kiosk-2", "paused");
    expect(await story.everRanAt(SITES, "kiosk")).toEqual(["1.0.0", "1.0.0", "1.0.0", "1.0.0"]);
  },

  stories: {
    async "reverts pass the freeze and the pause, and end on the earlier version and password"(story) {
      await story.addClusters(SITES);
      await story.fleet.startHub();
      // No agent runs yet, so the hub has only what 0.4.0 stored.
      for (const name of ["pos", "loyalty"])
        await eventually(() => story.run(`skerry rollout revert ${name} --reason broken`));
      story.startAgents();
      await story.runs(SITES, "pos", "1.1.0 summer");
      for (const id of ["pos-3", "loyalty-2"]) await story.runIs(id, "reverted");
      await eventually(async () => expect(await passwords(story)).toEqual([OLD, OLD, OLD, OLD]));
      expect(await story.everRanAt(SITES.slice(1), "loyalty")).toEqual(["1.0.0", "1.0.0", "1.0.0"]);
    },

    async "without a hub, an agent on another node goes on from the state in the cluster"(story) {
      const { fleet } = story;
      await story.addClusters(["s-3"]);
      // The other node has only the copied files. The file `acting` lets its agent run as in a Pod.
      for (const name of ["copy", "acting"])
        cpSync(join(fleet.dir, "s-3", name), join(fleet.dir, "box2", name), { recursive: true });
      writeFileSync(join(fleet.dir, "box2.yaml"), fleet.read("s-3.yaml").replace("dataDir: s-3", "dataDir: box2"));
      await story.kube("s-3", "DELETE", "/api/v1/namespaces/loyalty/secrets/db");

      const successor = fleet.startAgent("box2");
      await successor.line(({ msg }) => msg === "the agent moved from node s-3 to node box2", 300_000);
      // To repair the Secret, the agent needs the site's key, its older record, and the bundle's files.
      await eventually(async () => expect(await story.dataOf("s-3", "loyalty/secrets/db", "password")).toBe(btoa(OLD)));
      const status = await story.run("skerry-agent status --config ../box2.yaml");
      expect(status).toMatch(/stock is suspended until 2026-12-26T16:43:53Z.*another printer/);
      expect(await printer(story)).toBe("back");
      for (const bundle of ["pos", "signage", "stock"])
        expect(await story.everRan("s-3", bundle)).toEqual(["1.1.0 summer"]);
    },
  },
};
