import { rmSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { readMachine } from "../../../../agent/join/machine.ts";
import type { FleetView } from "../../../../shared/contract/api/fleet.ts";
import { eventually, type FleetStory } from "../fleet-story.ts";
import type { ReleasedFleet } from "./released-fleet.ts";

/** Waits until the hub and the cluster have the version, with the decrypted Secret. */
async function runs(story: FleetStory, site: string, version: string): Promise<void> {
  await eventually(async () => {
    expect(await story.site(site)).toMatchObject({ connection: "online", bundles: [{ version, state: "committed" }] });
    expect(await story.dataOf(site, "shop/configmaps/till", "greeting")).toBe(version);
    expect(await story.dataOf(site, "shop/secrets/db", "password")).toBe(btoa("hunter2"));
  });
}

export const FLEET_0_2_0: ReleasedFleet = {
  sites: ["s-1", "s-2", "s-3", "s-4"],
  runs: { "pos-4": "rolling" },
  updates: "no workloads",

  async expectStored(story) {
    expect((await story.get<FleetView>("fleet")).sites).toMatchObject([
      { id: "s-1", bundles: [{ version: "1.3.0", record: 1 }] },
      { id: "s-2", bundles: [{ version: "1.2.0", record: 2 }] },
      { id: "s-3", state: "retired" },
      { id: "s-4", held: "stock-taking (ada, at the hub); open until ten (command)" },
    ]);
    expect(await story.run("skerry rollout history pos")).toMatch(
      /^pos-4 .*^pos-3 +1\.2\.0, completed, superseded.*aborted by ada: the tills do not start.*^pos-1 +1\.0\.0, completed, superseded/ms,
    );
    const tokenOf = (person: string): string => story.fleet.read(`tokens/${person}`);
    expect(await story.get("me")).toMatchObject({ name: "ada", roles: expect.arrayContaining(["admin"]) });
    expect((await story.get<FleetView>("fleet", tokenOf("bob"))).sites.map(({ id }) => id)).toEqual(["s-1"]);
    expect(await story.get("me", tokenOf("eve"))).toMatchObject({ status: 401 });
    expect(await story.run("skerry join ls")).toMatch(/^spare .*revoked/m);
    expect(await story.run("skerry site ls --waiting")).toMatch(/^s-5 +s-5 +spring /m);
  },

  async prepare({ fleet }) {
    // The agent gets these keys from their backup in the cluster.
    for (const key of ["report.key", "box.key"]) rmSync(join(fleet.dir, "s-1", key));
  },

  async goOn(story) {
    const { fleet } = story;
    await runs(story, "s-1", "1.3.0");
    await runs(story, "s-2", "1.2.0");
    await story.run("skerry rollout approve pos --wave lab --reason works");
    await runs(story, "s-2", "1.3.0");
    await runs(story, "s-4", "1.2.0");
    await story.run("skerry site release s-4 --reason counted");
    await story.run("skerry-agent release --config ../s-4.yaml");
    await runs(story, "s-4", "1.3.0");
    await story.runIs("pos-4", "completed");

    await story.run("skerry site accept s-5 --batch spring --key ../keys/site --group-key north=../keys/north.key");
    // On another machine than its own, a waiting agent would make new keys.
    fleet.edit("s-5/machine", () => readMachine().id);
    await story.addClusters(["s-5"]);
    fleet.startAgent("s-5");
    await runs(story, "s-5", "1.3.0");

    for (const file of ["bundles/pos/bundle.yaml", "bundles/pos/manifests/till.yaml", "rollouts/pos.yaml"])
      fleet.edit(`fleet/${file}`, (text) => text.replaceAll("1.3.0", "1.4.0").replace(", approve: 1", ""));
    await story.run("git commit -am 1.4.0");
    await story.run("skerry bundle build bundles/pos");
    await story.run("skerry bundle sign pos@1.4.0 --key ../keys/pos");
    await story.run("skerry bundle publish pos@1.4.0");
    await story.run("git push origin HEAD:main");
    for (const site of ["s-1", "s-2", "s-4", "s-5"]) await runs(story, site, "1.4.0");
    const retired = await fleet.run("skerry-agent status -o json --config ../s-3.yaml");
    expect(JSON.parse(retired.out)).toMatchObject({ bundles: [{ committed: "1.2.0" }] });
  },
};
