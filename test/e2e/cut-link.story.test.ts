import { afterEach, expect, test } from "vitest";
import { objectAt } from "../../shared/kubernetes/kube-object.ts";
import { selfSigned } from "../../shared/tls/certificate.ts";
import { cable } from "../contract/bus/cable.ts";
import { Undo } from "../lab/demo/undo.ts";
import { tlsFleet } from "../lab/solo/tls-fleet.ts";
import { waitFor } from "../support/wait.ts";

const undo = new Undo();
afterEach(() => undo.all());

const checked = (deadline: string) => ({ health: { holdFor: "0", deadline, checks: [{ name: "link", hub: {} }] } });

async function connectedSite() {
  const fleet = await tlsFleet(undo);
  const line = await cable(() => fleet.hubPort);
  undo.add(() => line.end());
  const certificate = selfSigned(["localhost"], Date.now());
  const root = fleet.publishRoot(1, { url: `mqtts://localhost:${line.port}`, ca: certificate.cert });
  fleet.rollOut(1, "v1", checked("10m"));
  let hub = await fleet.startHub(certificate, root);
  const agent = await fleet.startAgent(root, { sources: `[{ git: "${fleet.gitUrl}" }]` });
  const hubSays = (path: string, text: RegExp) =>
    waitFor(async () => expect(await (await fetch(`${hub.url}/api/v1/${path}`)).text()).toMatch(text));
  await hubSays("rollouts/pos/runs/pos-1", /"completed"/);
  return {
    ...fleet,
    line,
    agent,
    hubSays,
    restartHub: async () => {
      await hub.stop();
      hub = await fleet.startHub(certificate, root);
    },
    /** Calls `effect` at the moment at which the site writes the object of a version. */
    onWrite: (effect: (greeting: unknown) => void) =>
      fleet.cluster.store.subscribe(({ object }) => {
        if (object?.metadata.name === "till") effect(objectAt(object, "data")["greeting"]);
      }),
  };
}

test("a version that blocks only new connections is rolled back, and the hub learns why", async () => {
  const site = await connectedSite();
  site.onWrite((greeting) => site.line.refuse(greeting === "v2"));
  site.rollOut(2, "v2", checked("5s"));
  await site.hubSays("sites/s-1", /deadline: check link has no result: the hub has not answered/);
  await site.hubSays("rollouts/pos/runs/pos-2", /"paused"/);
  expect(await site.greeting()).toBe("v1");
});

test("a restart of the hub during the check fails no version", async () => {
  const site = await connectedSite();
  site.onWrite(() => site.line.refuse(true));
  site.rollOut(2, "v2", checked("10m"));
  await waitFor(() => expect(site.agent.status().hub?.connected).toBe(false));
  await site.restartHub();
  site.line.refuse(false);
  await site.hubSays("rollouts/pos/runs/pos-2", /"completed"/);
  expect(await site.greeting()).toBe("v2");
});

test("a site that is cut off as its first object is written makes the version suspect", async () => {
  const site = await connectedSite();
  site.onWrite(() => site.line.silence());
  // A prepared version is on disk, so the site starts it at once.
  site.rollOut(2, "v2", {}, "prepare: { ready: 100% }\nsite: { offlineAfter: 3s, deadline: 6s }\n");
  await site.hubSays("rollouts/pos/runs/pos-2", /1 of 1 sites .* has been offline .*since its update/);
});
