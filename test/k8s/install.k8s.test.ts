import { execFile } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { afterEach, beforeEach, expect, it } from "vitest";
import { ask, type Cluster } from "../lab/demo/cluster.ts";
import { clustersOf } from "../lab/demo/clusters.ts";
import { until } from "../lab/demo/stage.ts";
import { Undo } from "../lab/demo/undo.ts";
import { type JoinStage, joinStage } from "../lab/join/stage.ts";
import { type AgentPods, playAgentPods } from "./agent-pods.ts";
import { findBinaries } from "./binaries.ts";
import { type SiteAccess, sitesOfThisRun } from "./sites.ts";

/** `skerry-agent install` on an empty cluster, to the first bundle that runs. */

const AGENT = join(import.meta.dirname, "../../dist/skerry-agent.js");
const IMAGE = "registry.example.com/skerry-agent:0.2.0";
const MINUTE = 60_000;

const undo = new Undo();
let site: SiteAccess;
let cluster: Cluster;
let stage: JoinStage;
let pods: AgentPods;

beforeEach(async () => {
  const sites = await sitesOfThisRun();
  const [first] = clustersOf(sites, undo);
  if (first === undefined || sites[0]?.workloads !== true)
    throw new Error("the agent's pod needs controllers and nodes");
  [site, cluster] = [sites[0], first];
  stage = await joinStage(undo);
  pods = playAgentPods(cluster, { config: "reconnect: { within: 0s, atMost: 1s }\n" });
  undo.add(() => pods.stop());
}, 3 * MINUTE);

afterEach(async () => {
  await run("uninstall");
  await undo.all();
  await ask(cluster, "DELETE", "/api/v1/namespaces/shop");
  await until("the namespace is gone", MINUTE, async () => {
    return (await ask(cluster, "GET", "/api/v1/namespaces/shop")).status === 404;
  });
}, 3 * MINUTE);

async function newJoinFile(): Promise<string> {
  const { fleet, dir } = stage;
  writeFileSync(join(dir, "common.yaml"), "sources: [{ mirror: hub }]\npoll: 1s\n");
  writeFileSync(join(dir, "stores.csv"), "site,hostname,bundles,ring\nshop-1,node-1,pos,lab\n");
  const options = ["--from", "../stores.csv", "--for", "1d", "--agent", "../common.yaml"];
  expect(await stage.skerry("join", "create", "stores-1", ...options)).toMatchObject({ code: 0, err: "" });
  return join(fleet.dir, "joins/stores-1.yaml");
}

/** The command at the machine. */
function run(...args: string[]): Promise<{ code: number; out: string; err: string }> {
  return runAs(site.kubeconfig, ...args);
}

function runAs(kubeconfig: string, ...args: string[]): Promise<{ code: number; out: string; err: string }> {
  const { KUBERNETES_SERVICE_HOST: _, ...env } = process.env;
  return new Promise((resolve) =>
    execFile(process.execPath, [AGENT, ...args, "--kubeconfig", kubeconfig], { env }, (error, out, err) =>
      resolve({ code: error === null ? 0 : Number(error.code), out, err }),
    ),
  );
}

const greeting = async () => {
  const { body } = await ask(cluster, "GET", "/api/v1/namespaces/shop/configmaps/till");
  return (body["data"] as { greeting?: string } | undefined)?.greeting;
};

it(
  "`skerry-agent install` brings an empty cluster to its first bundle, and `uninstall` leaves that",
  async () => {
    const { fleet, dir } = stage;
    const source = await fleet.git("remote", "get-url", "origin");
    writeFileSync(join(dir, "common.yaml"), `sources: [{ git: "${source}" }]\npoll: 1s\n`);
    writeFileSync(join(dir, "stores.csv"), "site,hostname,bundles,ring\nshop-1,node-1,pos,lab\n");
    const options = ["--from", "../stores.csv", "--for", "1d", "--agent", "../common.yaml"];
    expect(await stage.skerry("join", "create", "stores-1", ...options)).toMatchObject({ code: 0, err: "" });

    const install = ["install", "--join", join(fleet.dir, "joins/stores-1.yaml"), "--image", IMAGE];
    const installed = await run(...install);
    expect(installed).toMatchObject({ code: 0, out: expect.stringContaining("applied apps/v1 Deployment") });
    expect(installed.out).toContain("skerry site accept --batch stores-1");
    expect((await run(...install)).out).not.toContain("applied");

    await until("the operator accepts the machine", MINUTE, async () => {
      const accepted = await stage.skerry("site", "accept", "--batch", "stores-1", "--key", "../keys/site");
      if (accepted.code === 0 && !accepted.out.includes("no machine has asked yet")) return true;
      throw new Error(JSON.stringify(accepted));
    });
    await fleet.release({ version: "1.0.0", greeting: "welcome" });
    await fleet.deploy("1.0.0");
    await until("the first bundle runs", 3 * MINUTE, async () => (await greeting()) === "welcome");

    const again = await run(...install);
    expect(again.out).toContain("The agent of site shop-1 is up.");
    expect(again.out).not.toContain("applied");

    expect((await run("uninstall")).out).toContain("deleted v1 Namespace skerry-system");
    expect((await run("uninstall")).out).toBe("There is no agent in this cluster.\n");
    expect(await greeting()).toBe("welcome");
  },
  8 * MINUTE,
);

it(
  "the Job of the file for k3s installs an agent where there is none",
  async () => {
    const file = join(stage.dir, "skerry.yaml");
    const joinFile = await newJoinFile();
    expect((await run("install", "--join", joinFile, "--image", IMAGE, "--k3s", file)).code).toBe(0);
    // As often as k3s starts.
    for (const _ of [1, 2]) await kubectl("apply", "-f", file);
    const { body } = await ask(cluster, "GET", "/apis/batch/v1/namespaces/kube-system/jobs/skerry-install");
    const { spec } = body as { spec: { template: { spec: { containers: [{ args: string[] }] } } } };
    const args = spec.template.spec.containers[0].args.map((arg) => (arg.endsWith("/join.yaml") ? joinFile : arg));
    const token = (await kubectl("-n", "kube-system", "create", "token", "skerry-install")).trim();
    const account = join(stage.dir, "account.kubeconfig");
    writeFileSync(account, readFileSync(site.kubeconfig, "utf8").replace(site.adminToken, token));
    expect(await runAs(account, ...args)).toMatchObject({ code: 0, out: expect.stringContaining("The agent is up") });
    expect((await runAs(account, ...args)).out).toBe("An agent is installed here. Nothing was changed.\n");
  },
  5 * MINUTE,
);

it(
  "a site of 0.1.0 keeps its configuration and its data on the node",
  async () => {
    const config = `fleet: demo
site: shop-9
dataDir: /var/lib/skerry
root: { digest: ${stage.fleet.rootDigest} }
sources: [{ git: "${await stage.fleet.git("remote", "get-url", "origin")}" }]
page: { listen: "0.0.0.0:9464" }
`;
    const metadata = { name: "skerry-agent", namespace: "skerry-system" };
    const labels = { app: "skerry-agent" };
    const volumes = [
      { name: "config", configMap: { name: "skerry-agent" } },
      { name: "data", hostPath: { path: "/var/lib/skerry", type: "DirectoryOrCreate" } },
    ];
    const container = { name: "agent", image: "registry.example.com/skerry-agent:0.1.0" };
    const template = {
      metadata: { labels },
      spec: { serviceAccountName: "skerry-agent", containers: [container], volumes },
    };
    const old = [
      { apiVersion: "v1", kind: "Namespace", metadata: { name: "skerry-system" } },
      { apiVersion: "v1", kind: "ServiceAccount", metadata },
      { apiVersion: "v1", kind: "ConfigMap", metadata, data: { "agent.yaml": config } },
      { apiVersion: "apps/v1", kind: "Deployment", metadata, spec: { selector: { matchLabels: labels }, template } },
    ];
    const file = join(stage.dir, "old.yaml");
    writeFileSync(file, old.map((object) => JSON.stringify(object)).join("\n---\n"));
    for (const node of ["node-1", "node-2"])
      await kubectl("label", "node", node, `kubernetes.io/hostname=${node}`, "--overwrite");
    // The agent must not move: these nodes have no kubelet. test/node tests that.
    await kubectl("label", "nodes", "--all", "skerry.dev/no-agent=true");
    undo.add(async () => void (await kubectl("label", "nodes", "--all", "skerry.dev/no-agent-")));
    await kubectl("apply", "-f", file);
    const account = "--serviceaccount=skerry-system:skerry-agent";
    await kubectl("create", "clusterrolebinding", "skerry-old", "--clusterrole=cluster-admin", account);
    undo.add(async () => void (await kubectl("delete", "clusterrolebinding", "skerry-old")));
    await kubectl(
      "-n",
      "skerry-system",
      "wait",
      "--for=condition=Available",
      "deployment/skerry-agent",
      "--timeout=2m",
    );

    const upgraded = await run("install", "--hub", stage.hubUrl, "--image", IMAGE);
    expect(upgraded).toMatchObject({ code: 0, out: expect.stringContaining("The agent of site shop-9 is up.") });
    const now = await kubectl("-n", "skerry-system", "get", "configmap,pvc,deployment", "skerry-agent", "-o", "json");
    const { items } = JSON.parse(now) as { items: { spec: { volumeName?: string }; data?: Record<string, string> }[] };
    expect(items[0]?.data?.["agent.yaml"]).toBe(config);
    expect(items[1]?.spec.volumeName).toBe("skerry-agent");
    expect(JSON.stringify(items[2])).toContain(IMAGE);
    expect(await kubectl("get", "pv", "skerry-agent", "-o", "jsonpath={.spec.hostPath.path}")).toBe("/var/lib/skerry");
  },
  5 * MINUTE,
);

async function kubectl(...args: string[]): Promise<string> {
  const { kubectl: program } = await findBinaries();
  const { stdout } = await promisify(execFile)(program, ["--kubeconfig", site.kubeconfig, ...args]);
  return stdout;
}
