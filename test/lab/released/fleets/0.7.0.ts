import { expect } from "vitest";
import type { FleetView } from "../../../../shared/contract/api/fleet.ts";
import { type JsonObject, objectAt } from "../../../../shared/kubernetes/kube-object.ts";
import { eventually, type FleetStory } from "../fleet-story.ts";
import type { ReleasedFleet } from "./released-fleet.ts";

const SITES = ["s-1", "s-2", "s-3", "s-4"];
const SPOOLER = "/apis/apps/v1/namespaces/kiosk/deployments/spooler";

function spoolers(story: FleetStory): Promise<JsonObject[]> {
  return Promise.all(SITES.map(async (site) => objectAt(await story.kube(site, "GET", SPOOLER), "metadata")));
}

async function expectBlame(story: FleetStory): Promise<void> {
  await eventually(async () =>
    expect((await story.get<FleetView>("fleet")).crashes).toMatchObject([
      { bundle: "pos", version: "1.1.0", verdict: "blamed", cause: { reason: "OOMKilled" }, revertsTo: "1.0.0" },
    ]),
  );
}

export const FLEET_0_7_0: ReleasedFleet = {
  sites: SITES,
  runs: { "pos-2": "paused", "printer-2": "rolling", "screens-1": "completed" },
  updates: ["s-4 kiosk 1.1.0 spring"],
  expectStored: expectBlame,

  async goOn(story) {
    const owners = async () => (await spoolers(story)).map((each) => objectAt(each, "labels")["skerry.dev/bundle"]);
    const uids = async () => (await spoolers(story)).map(({ uid }) => uid);
    const uidsBefore = await uids();
    await expectBlame(story);
    expect(await owners()).toEqual(["printer", "kiosk", "kiosk", "kiosk"]);

    await story.run("skerry rollout revert pos --reason crashes");
    await story.run("skerry rollout revert screens --reason blank");
    await story.approve("printer");
    await story.runs(SITES, "pos", "1.0.0 spring");
    await story.runs(SITES, "signage", "1.0.0 spring");
    await story.runs(SITES, "printer", "1.1.0 spring");
    await eventually(async () => expect(await owners()).toEqual(["printer", "printer", "printer", "printer"]));
    expect(await uids()).toEqual(uidsBefore);
    expect(await story.everRanAt(SITES, "pos")).toEqual(["1.0.0, 1.1.0", "1.0.0, 1.1.0", "1.0.0", "1.0.0"]);
  },
};
