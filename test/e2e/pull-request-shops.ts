import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { ask } from "../lab/demo/cluster.ts";
import { labClusters } from "../lab/demo/clusters.ts";
import { DELEGATION } from "../lab/demo/fleet.ts";
import { startProgram } from "../lab/demo/program.ts";
import type { Undo } from "../lab/demo/undo.ts";
import { type Clone, PullRequests } from "../lab/git/pull-requests.ts";
import { joinStage } from "../lab/join/stage.ts";
import { waitFor } from "../support/wait.ts";

const AGENT = join(import.meta.dirname, "../../dist/skerry-agent.js");
const SLOWLY = { everyMs: 500 };

async function succeed(clone: Clone, ...args: string[]): Promise<void> {
  const { code, text } = await clone.skerry(...args);
  expect(code, text).toBe(0);
}

/** Starts a real hub behind a protected `main`, and the shops s-1, s-2 and so on with their `env`. */
export async function shopsByPullRequests(
  undo: Undo,
  environments: readonly string[],
  hubEnv: Record<string, string> = {},
) {
  const stage = await joinStage(undo, {
    hubEnv,
    delegations: ["pos", "team-*"].map((pattern) => ({ ...DELEGATION, pattern, podSecurity: "baseline" })),
  });
  const clusters = await labClusters(environments.length, undo, { hasWatchList: true });
  const host = new PullRequests(stage.fleet.bare, stage.dir);
  host.env = { SKERRY_TOKEN_FILE: join(stage.dir, "token") };
  const laptop = Object.assign(host.clone(), { env: { ...host.env, HOME: stage.dir } });
  const rows = environments.map((environment, index) => `s-${index + 1},*,${environment}\n`);
  writeFileSync(join(stage.dir, "shops.csv"), `site,bundles,env\n${rows.join("")}`);
  writeFileSync(join(stage.dir, "common.yaml"), "sources: [{ mirror: hub }]\npoll: 5s\n");
  await succeed(laptop, "join", "create", "shops", "--each", "--from", "../shops.csv", "--agent", "../common.yaml");
  for (const [index, cluster] of clusters.entries()) {
    for (const name of ["shop", "bar"]) {
      const namespace = { apiVersion: "v1", kind: "Namespace", metadata: { name } };
      await ask(cluster, "POST", "/api/v1/namespaces", namespace, "application/json");
    }
    const id = `s-${index + 1}`;
    const config = join(stage.dir, `${id}.yaml`);
    const kube = { server: cluster.server, tokenFile: cluster.agentTokenFile };
    const settings = { dataDir: id, kube, page: "none", reconnect: { within: "0s", atMost: "1s" } };
    writeFileSync(config, JSON.stringify({ join: join(laptop.folder, `joins/shops/${id}.yaml`), ...settings }));
    const agent = startProgram(id, AGENT, ["run", "--config", config], join(stage.dir, `${id}.log`));
    undo.add(() => agent.stop());
  }
  const requests = clusters.map(() => ({}));
  await waitFor(async () => expect(await stage.get("/api/v1/joins")).toMatchObject({ requests }), SLOWLY);
  const key = ["--key", join(stage.fleet.keys, "site")];
  await succeed(laptop, "site", "accept", "--batch", "shops", "--branch", "shops", "--no-publish", ...key);
  expect(host.origin.git("branch", "--list", "sites-*")).toBe("");
  expect(await host.check("shops")).toMatchObject({ code: 0 });
  host.merge("shops");
  await succeed(host.job(), "apply", ...key);
  const sites = clusters.map(() => ({ connection: "online" }));
  await waitFor(async () => expect(await stage.get("/api/v1/fleet")).toMatchObject({ sites }), SLOWLY);
  return { stage, host, clusters };
}
