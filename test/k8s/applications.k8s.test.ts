import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { rbacFor } from "../../agent/rights/rbac-rules.ts";
import { fetchStatus } from "../../agent/status/client.ts";
import { canonicalJson } from "../../shared/contract/documents/canonical-json.ts";
import type { RootDocument } from "../../shared/contract/documents/root.ts";
import { sha256Hex } from "../../shared/crypto/sha256.ts";
import { BUNDLE_LABEL } from "../../shared/render/render.ts";
import { APPLICATIONS as EXAMPLES, fleetOfApplications } from "../applications/fleet.ts";
import type { FleetFixture } from "../cli/fleet-fixture.ts";
import { ask, type Cluster } from "../lab/demo/cluster.ts";
import { clustersOf } from "../lab/demo/clusters.ts";
import { startProgram } from "../lab/demo/program.ts";
import { until } from "../lab/demo/stage.ts";
import { Undo } from "../lab/demo/undo.ts";
import { waitUntil } from "../support/wait.ts";
import { findBuildTools, pathWithBuiltTools } from "./build-tools.ts";
import { OF_TEST, playControllers } from "./played-controllers.ts";
import { helmChartDefinition } from "./played-helm-controller.ts";
import { adminOf, type SiteAccess, sitesOfThisRun } from "./sites.ts";
import { apis, isGone } from "./workload.ts";

const AGENT = join(import.meta.dirname, "../../dist/skerry-agent.js");
const WITHIN_MS = 10 * 60_000;
/** test/node/long/backup.node.test.ts runs the other example, with real containers. */
const APPLICATIONS = EXAMPLES.filter((name) => name !== "restic-backup");

/** Cluster-wide kinds that the test deletes at its end, in this order. */
const CLUSTER_WIDE = [
  "apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations",
  "apis/apiregistration.k8s.io/v1/apiservices",
  "apis/apiextensions.k8s.io/v1/customresourcedefinitions",
  "apis/networking.k8s.io/v1/ingressclasses",
  "apis/scheduling.k8s.io/v1/priorityclasses",
  "apis/rbac.authorization.k8s.io/v1/clusterrolebindings",
  "apis/rbac.authorization.k8s.io/v1/clusterroles",
  "api/v1/persistentvolumes",
];

function whyNot(site: SiteAccess | undefined, tools: object): string | null {
  if ("cannotRun" in tools) return String(tools.cannotRun);
  if (site?.workloads !== true) return "no controllers or nodes run here";
  const isOurs = (process.env["SKERRY_TEST_KUBECONFIG"] ?? "") === "";
  return isOurs ? null : "it answers at the addresses of Services, and installs for the whole cluster";
}

/** Objects that a k3s cluster has before an application is installed. */
async function prepare(site: SiteAccess, cluster: Cluster, { bundles }: RootDocument, undo: Undo): Promise<void> {
  const { core } = apis(adminOf(site));
  const namespaces = rbacFor(bundles, []).objects.filter(({ kind }) => kind === "Namespace");
  undo.add(async () => {
    for (const kind of CLUSTER_WIDE) await ask(cluster, "DELETE", `/${kind}?labelSelector=${BUNDLE_LABEL}`);
    await ask(cluster, "DELETE", "/apis/storage.k8s.io/v1/storageclasses/longhorn");
    const ours = namespaces.map(({ metadata }) => metadata.name).filter((name) => name !== "kube-system");
    for (const name of ours) await ask(cluster, "DELETE", `/api/v1/namespaces/${name}`);
    // Other tests use the same namespaces.
    for (const name of ours) await waitUntil(() => isGone(core.readNamespace({ name })), `${name} is gone`);
  });
  for (const namespace of namespaces) await ask(cluster, "POST", "/api/v1/namespaces", namespace, "application/json");
  const definitions = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
  await ask(cluster, "POST", definitions, helmChartDefinition(OF_TEST), "application/json");
}

/**
 * An agent without a hub that takes its versions from a folder. Returns what the site record needs
 * of it.
 */
async function startAgent(base: string, kube: object, rootDigest: string, undo: Undo): Promise<object> {
  const config = join(base, "agent.yaml");
  const settings = {
    fleet: "examples",
    site: "s-1",
    dataDir: join(base, "agent"),
    root: { digest: rootDigest },
    sources: [{ directory: join(base, "mirror") }],
    poll: "2s",
    kube,
    adopt: "always",
    page: "none",
  };
  writeFileSync(config, canonicalJson(settings));
  const agent = startProgram("the agent", AGENT, ["run", "--config", config], join(base, "agent.log"));
  undo.add(() => agent.stop());
  const keyOf = async (name: string) =>
    String((await agent.line((entry) => typeof entry[name] === "string", 60_000))[name]);
  return { id: "s-1", reportKeys: [await keyOf("reportKey")], box: await keyOf("box") };
}

/** The commands of an operator for a new site and for each application. */
async function publishAll(fleet: FleetFixture, site: object): Promise<void> {
  const run = async (...args: string[]) => {
    const { code, err } = await fleet.skerry(...args);
    if (code !== 0) throw new Error(`skerry ${args.join(" ")}: ${err.join("\n")}`);
  };
  writeFileSync(
    join(fleet.base, "site.yaml"),
    canonicalJson({ ...site, labels: {}, bundles: ["*"], groups: ["north"] }),
  );
  const groupKey = `north=${join(import.meta.dirname, "../golden/sops/north.key")}`;
  await run("site", "sign", "../site.yaml", "--key", "../ada", "--group-key", groupKey);
  for (const name of APPLICATIONS) {
    await run("bundle", "build", `bundles/${name}`);
    for (const key of ["ada", "bob"]) await run("bundle", "sign", `${name}@1.0.0`, "--key", `../${key}`);
    await run("bundle", "publish", `${name}@1.0.0`, "--to", "../mirror");
  }
}

describe("the applications of examples/, on a real server", () => {
  const undo = new Undo();
  let cannotRun: string | null = null;
  let dataDir = "";
  let controllers: ReturnType<typeof playControllers>;

  beforeAll(async () => {
    const [site] = await sitesOfThisRun();
    cannotRun = whyNot(site, await findBuildTools());
    if (site === undefined || cannotRun !== null) return;
    vi.stubEnv("PATH", pathWithBuiltTools());
    const [cluster] = clustersOf([site], undo) as [Cluster];
    const fleet = await fleetOfApplications();
    undo.add(() => fleet.remove());
    dataDir = join(fleet.base, "agent");
    fleet.git("push", "--quiet", "origin", "main");
    await fleet.skerry("publish", "--to", "../mirror");
    const root = readFileSync(join(fleet.folder, "root/1.json"));
    await prepare(site, cluster, JSON.parse(root.toString()) as RootDocument, undo);
    controllers = playControllers(cluster);
    undo.add(() => controllers.stop());
    const kube = { server: site.server, tokenFile: cluster.agentTokenFile, caFile: site.caFile };
    await publishAll(fleet, await startAgent(fleet.base, kube, sha256Hex(root), undo));
  }, WITHIN_MS);
  afterAll(async () => {
    vi.unstubAllEnvs();
    await undo.all();
  }, WITHIN_MS);

  it.for(APPLICATIONS)("examples/%s is applied and committed", { timeout: WITHIN_MS }, async (name, { skip }) => {
    if (cannotRun !== null) skip(cannotRun);
    const found = await until(`${name} is settled`, WITHIN_MS - 10_000, async () => {
      const bundle = (await fetchStatus(dataDir))?.bundles.find((each) => each.bundle === name);
      if (bundle !== undefined && /^(?:committed|failed|stuck)$/.test(bundle.state)) return bundle;
      const trouble = controllers.trouble() ?? "none";
      throw new Error(`${bundle?.state}: ${bundle?.waitingOn}; trouble of the played controllers: ${trouble}`);
    });
    expect(found).toMatchObject({ state: "committed", waitingOn: null, failed: [] });
  });
});
