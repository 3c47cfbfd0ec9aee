import { execFile } from "node:child_process";
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { afterAll, expect, test } from "vitest";
import { ask, type Cluster } from "../lab/demo/cluster.ts";
import { labClusters } from "../lab/demo/clusters.ts";
import { type Program, startProgram } from "../lab/demo/program.ts";
import { Undo } from "../lab/demo/undo.ts";
import { startProxy } from "../lab/git/proxy.ts";
import { joinStage } from "../lab/join/stage.ts";
import { waitFor } from "../support/wait.ts";

const DIST = join(import.meta.dirname, "../../dist");
const KEY = ["--key", "../keys/site"];
const PATIENCE = { everyMs: 300 };
const undo = new Undo();
afterAll(() => undo.all(), 240_000);

test("a site joins through a proxy, gets another one from the desk, and keeps it without its disk", {
  timeout: 600_000,
}, async () => {
  const stage = await joinStage(undo);
  const { dir, fleet } = stage;
  const [cluster] = (await labClusters(1, undo)) as [Cluster];
  const [first, second] = [await startProxy("till:sesame%1"), await startProxy("till:sesame#2")];
  for (const proxy of [first, second]) undo.add(() => proxy.stop());
  const withProxy = async (args: string[], url: string, password: string): Promise<string> => {
    const command = [join(DIST, "skerry.js"), ...args, "--proxy", url.replace("//", "//till@")];
    const env = { ...stage.env, XDG_CONFIG_HOME: join(dir, "config") };
    const running = promisify(execFile)(process.execPath, command, { cwd: fleet.dir, env });
    running.child.stdin?.end(password);
    return (await running).stdout;
  };
  const untilSite = (expected: object): Promise<void> =>
    waitFor(async () => expect(await stage.get("/api/v1/sites")).toMatchObject({ sites: [expected] }), PATIENCE);
  const config = join(dir, "agent.yaml");
  const start = (proxy: string): Program => {
    const env = { https_proxy: proxy, HTTPS_PROXY: "", http_proxy: "", HTTP_PROXY: "", no_proxy: "", NO_PROXY: "" };
    const args = ["run", "--config", config];
    const agent = startProgram("the agent", join(DIST, "skerry-agent.js"), args, join(dir, "agent.log"), env);
    undo.add(() => agent.stop());
    return agent;
  };

  writeFileSync(join(dir, "sites.csv"), "site,bundles,ring\ns-1,pos,lab\n");
  const create = ["join", "create", "s-1", "--from", "../sites.csv", "--each", "--keepalive", "20s"];
  expect(await withProxy(create, first.url, "sesame%1")).toContain("if only the proxy gets out, add `--images`");
  const kube = { server: cluster.server, tokenFile: cluster.agentTokenFile };
  const own = { dataDir: "data", kube, page: "none", poll: "1s", reconnect: { within: "0s", atMost: "1s" } };
  writeFileSync(config, JSON.stringify({ join: "fleet/joins/s-1/s-1.yaml", ...own }));
  const agent = start("");
  await waitFor(async () => expect((await stage.skerry("site", "accept", "--batch", "s-1", ...KEY)).code).toBe(0));
  await untilSite({ network: { proxy: new URL(first.url).host, keepalive: { seconds: 20 } } });
  await fleet.release({ version: "1.0.0", greeting: "welcome" });
  await fleet.deploy("1.0.0");
  const untouched = [{ state: "committed", record: 1, wanted: { record: 1 }, why: null }];
  await untilSite({ bundles: untouched });

  await withProxy(["network", "set", "s-1", ...KEY], second.url, "sesame, mistyped");
  await untilSite({ network: { proxy: new URL(first.url).host }, networkSettings: { state: "given-up" } });
  expect((await stage.skerry("network", "status")).out).toMatch(/^s-1 +given up for now, because .*407/m);
  const doctor = [join(DIST, "skerry-agent.js"), "doctor", "--config", config];
  await expect(promisify(execFile)(process.execPath, doctor, { env: {} })).rejects.toMatchObject({
    stdout: expect.stringMatching(/^wrong +settings .*given up.*407.*\n +to do: .*skerry network set s-1/m),
  });

  await withProxy(["network", "set", "s-1", ...KEY], second.url, "sesame#2");
  const network = { proxy: new URL(second.url).host, keepalive: { seconds: 20 } };
  const moved = { connection: "online", network, networkSettings: { state: "in-use" } };
  await untilSite({ ...moved, bundles: untouched });
  const history = readFileSync(join(dir, "data/network.json"));
  await waitFor(async () => {
    const { body } = await ask(cluster, "GET", "/api/v1/namespaces/skerry-system/secrets/skerry-site");
    expect(body).toMatchObject({ data: { "network.json": history.toString("base64") } });
  }, PATIENCE);

  await agent.kill();
  await untilSite({ connection: "offline" });
  rmSync(join(dir, "data"), { recursive: true });
  // The proxy of the installation refuses the site now, because this address has no password.
  start(first.url);
  await untilSite(moved);
  const logs = ["agent.log", "hub.log"].map((name) => readFileSync(join(dir, name)));
  expect([history, ...logs, JSON.stringify(await stage.get("/api/v1/sites/s-1"))].join()).not.toContain("sesame");
});
