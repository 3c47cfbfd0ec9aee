import { execFile } from "node:child_process";
import { cpSync, existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { afterEach, expect, test } from "vitest";
import { stringify } from "yaml";
import type { Status } from "../../agent/status/status.ts";
import { ask, type Cluster } from "../lab/demo/cluster.ts";
import { labClusters } from "../lab/demo/clusters.ts";
import { DELEGATION } from "../lab/demo/fleet.ts";
import { startProgram } from "../lab/demo/program.ts";
import { Undo } from "../lab/demo/undo.ts";
import { joinStage } from "../lab/join/stage.ts";
import { waitFor } from "../support/wait.ts";

/**
 * A site may read only its own record and bundles from the hub's mirror, and its agent must not miss
 * the files of others.
 */

const AGENT = join(import.meta.dirname, "../../dist/skerry-agent.js");

const undo = new Undo();
afterEach(() => undo.all());

test("an agent syncs from a mirror that hides another site", { timeout: 600_000 }, async () => {
  const stage = await joinStage(undo, { delegations: [DELEGATION, { ...DELEGATION, pattern: "theirs" }] });
  const { dir, fleet } = stage;
  const skerry = async (line: string) => expect(await stage.skerry(...line.split(" "))).toMatchObject({ code: 0 });
  const [cluster] = (await labClusters(1, undo, { hasWatchList: true })) as [Cluster];
  stage.env["XDG_CONFIG_HOME"] = join(dir, "config");

  fleet.put(
    "sites/rival.yaml",
    stringify({ id: "rival", labels: {}, bundles: ["theirs"], reportKeys: [stage.newMachine().reportKey] }),
  );
  await skerry("site sign sites/rival.yaml --key ../keys/site");
  const source = { kind: "BundleSource/v1", name: "theirs", version: "1.0.0", content: { manifests: "manifests" } };
  fleet.put(
    "bundles/theirs/bundle.yaml",
    stringify({ ...source, scope: [{ sites: {} }], health: { holdFor: "1s", deadline: "1m" } }),
  );
  fleet.put("bundles/theirs/manifests/all.yaml", "{ apiVersion: v1, kind: Namespace, metadata: { name: shop } }\n");
  await fleet.publishTrust();
  await skerry("bundle build bundles/theirs");
  await skerry("bundle sign theirs@1.0.0 --key ../keys/pos");
  await skerry("bundle publish theirs@1.0.0");

  writeFileSync(join(dir, "sites.csv"), "site,bundles\nplant,pos\n");
  await skerry("join create sites --from ../sites.csv --each");
  cpSync(join(fleet.dir, "joins/sites/plant.yaml"), join(dir, "join.yaml"));
  const config = join(dir, "agent.yaml");
  const settings = {
    join: "join.yaml",
    dataDir: "data",
    page: "none",
    sources: [{ mirror: "hub" }],
    clock: { syncedFile: "join.yaml" },
    kube: { server: cluster.server, tokenFile: cluster.agentTokenFile },
    reconnect: { within: "0s", atMost: "1s" },
  };
  writeFileSync(config, stringify(settings));
  const agent = startProgram("the agent", AGENT, ["run", "--config", config], join(dir, "agent.log"));
  undo.add(() => agent.stop());
  await waitFor(async () => expect(await stage.get("/api/v1/joins")).toMatchObject({ requests: [{}] }));
  await skerry("site accept --batch sites --key ../keys/site");
  for (const file of ["sites/rival.zst", "bundles/theirs.zst"])
    await waitFor(() => expect(existsSync(join(dir, "hub/mirror", file))).toBe(true));

  // The agent fetches the second version as a delta.
  for (const version of ["1.0.0", "1.1.0"]) {
    await fleet.release({ version, greeting: version });
    fleet.put("rollouts/pos.yaml", stringify({ kind: "Rollout/v1", bundle: "pos", version, sites: {}, waves: [] }));
    await fleet.commit(`Deploy pos ${version}`);
    await waitFor(async () => {
      const { body } = await ask(cluster, "GET", "/api/v1/namespaces/shop/configmaps/till");
      expect(body["data"]).toEqual({ greeting: version });
    });
  }
  const status = [AGENT, "status", "-o", "json", "--config", config];
  await waitFor(async () => {
    const { stdout } = await promisify(execFile)(process.execPath, status);
    expect(JSON.parse(stdout) as Status).toMatchObject({
      sources: [{ address: `${stage.hubUrl}/mirror`, state: "well" }],
      bundles: [{ bundle: "pos", version: "1.1.0", state: "committed" }],
    });
  });
  const { events } = (await stage.get("/api/v1/events?site=plant&limit=1000")) as { events: { kind: string }[] };
  expect(events.filter(({ kind }) => kind === "refused")).toEqual([]);
});
