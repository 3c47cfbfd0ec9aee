import { join } from "node:path";
import { afterEach, expect, test } from "vitest";
import { runSkerry } from "../../cli/program.ts";
import { ask } from "../lab/demo/cluster.ts";
import { labClusters } from "../lab/demo/clusters.ts";
import { setStage, until } from "../lab/demo/stage.ts";
import { join1, ROLLOUT } from "../lab/demo/story.ts";
import { Undo } from "../lab/demo/undo.ts";

/** The commands of `docs/operate/deploy.md`, with a real hub and real agents. */

const LONG_MS = 600_000;
const SCREEN = `apiVersion: v1
kind: Namespace
metadata: { name: signage }
---
apiVersion: v1
kind: ConfigMap
metadata: { name: screen, namespace: signage }
data: { town: "\${TOWN}" }
`;
const BUNDLE = `kind: BundleSource/v1
name: signage
version: 1.0.0
content: { manifests: . }
scope: [{ sites: {} }]
health: { holdFor: 1s, deadline: 2m }
variables: { TOWN: { label: town, default: none } }
`;

const undo = new Undo();
afterEach(() => undo.all());

test("an application in a new namespace is added, relabelled and removed", { timeout: LONG_MS }, async () => {
  const clusters = await labClusters(2, undo, { hasWatchList: true });
  const stage = await setStage({ clusters, rollout: ROLLOUT, say: () => {}, undo });
  await join1.play(stage, () => {});
  const { fleet, sites, hub } = stage;
  const skerry = async (...args: string[]) => {
    const lines: string[] = [];
    const print = (line: string) => void lines.push(line);
    const environment = { folder: fleet.dir, now: Date.now(), env: { SKERRY_HUB: hub.url }, print, printError: print };
    expect(await runSkerry(args, environment), lines.join("\n")).toBe(0);
    return lines.join("\n");
  };
  const key = (name: string) => ["--key", join(fleet.keys, name)];
  for (const { id, labels, reportKey } of sites) {
    fleet.put(`sites/${id}.yaml`, JSON.stringify({ id, labels, bundles: ["pos"], reportKeys: [reportKey] }));
  }
  await skerry("site", "sign", ...sites.map(({ id }) => `sites/${id}.yaml`), ...key("site"));
  await fleet.publishTrust();

  fleet.put("bundles/signage/screen.yaml", SCREEN);
  fleet.put("bundles/signage/bundle.yaml", BUNDLE);
  fleet.put("rollouts/signage.yaml", "kind: Rollout/v1\nbundle: signage\nversion: 1.0.0\nsites: {}\nwaves: []\n");
  await skerry("bundle", "add", "signage", ...key("root"), ...key("site"));
  expect(await skerry("release", "signage", "--watch", ...key("pos"))).toContain("completed: 2 of 2 sites are updated");

  await skerry("site", "label", "s-1", "town=bonn", ...key("site"));
  await until("s-1 is marked", LONG_MS, async () =>
    /s-1 .*signage: may be out of date/.test(await skerry("site", "ls")),
  );

  expect(await skerry("bundle", "remove", "signage", "--watch", ...key("pos"))).toContain("completed: 2 of 2");
  for (const command of ["site ls", "rollout ls"]) {
    expect(await skerry(...command.split(" "))).not.toContain("signage");
  }
  // The bundle does not allow the deletion of its namespace, so only that is left.
  for (const cluster of clusters) {
    expect((await ask(cluster, "GET", "/api/v1/namespaces/signage/configmaps/screen")).status).toBe(404);
    expect((await ask(cluster, "GET", "/api/v1/namespaces/signage")).status).toBe(200);
  }
  const status = (await skerry("fleet", "status")).split("\n");
  expect(status.filter((line) => line.includes("signage"))).toEqual([
    expect.stringContaining("2 sites keep objects that signage no longer has"),
    expect.stringContaining("v1 Namespace signage is kept"),
  ]);
});
