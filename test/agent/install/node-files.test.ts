import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { withCluster } from "../../../agent/cli/open-cluster.ts";
import { JOB_VARIABLE } from "../../../agent/install/k3s-manifest.ts";
import { K3S_HOSTS, nodeFilesOf } from "../../../agent/install/node-files.ts";
import { resetNode, setUpNode } from "../../../agent/install/set-up-node.ts";
import { systemClock } from "../../../shared/process/system-clock.ts";
import { ask, type Cluster } from "../../lab/demo/cluster.ts";
import { labClusters } from "../../lab/demo/clusters.ts";
import { Undo } from "../../lab/demo/undo.ts";
import { kubeconfigOf } from "../../lab/join/box.ts";
import { temporaryFile } from "../../support/temporary-file.ts";

const HOSTS = "agent/etc/containerd/certs.d";

function nodeOf(program: string, args: readonly string[]) {
  const annotations = { [`${program}.io/node-args`]: JSON.stringify(["server", ...args]) };
  return { apiVersion: "v1", kind: "Node", metadata: { name: "box", annotations } };
}

test.each([
  ["k3s", [], K3S_HOSTS, `/var/lib/rancher/k3s/${HOSTS}`, "/etc/rancher/k3s/registries.yaml"],
  ["rke2", [], K3S_HOSTS, `/var/lib/rancher/rke2/${HOSTS}`, "/etc/rancher/rke2/registries.yaml"],
  ["rke2", [], "/own", "/own", "/etc/rancher/rke2/registries.yaml"],
  // The options of the command line follow those of the configuration file, and win.
  ["k3s", ["--private-registry", "/a", "--private-registry", "/b", "-d", "/c"], K3S_HOSTS, `/c/${HOSTS}`, "/b"],
  ["k3s", ["--docker", "false"], K3S_HOSTS, K3S_HOSTS, "/etc/rancher/k3s/registries.yaml"],
])("%s %j with --images %s", (program, args, folder, hosts, registries) => {
  expect(nodeFilesOf(nodeOf(program, args), folder)).toEqual({ hosts, registries });
});

test.each([
  [["--docker"], "does not use its own containerd"],
  [["--container-runtime-endpoint", "/run/crio/crio.sock"], "does not use its own containerd"],
  [["--private-registry", "registries.yaml"], "relative path registries.yaml"],
])("k3s %j is refused", (args, words) => {
  expect(nodeFilesOf(nodeOf("k3s", args), K3S_HOSTS)).toMatchObject({ message: expect.stringContaining(words) });
});

async function newCluster(): Promise<Cluster> {
  const undo = new Undo();
  onTestFinished(() => undo.all());
  const [cluster] = await labClusters(1, undo, { hasNodes: true });
  return cluster as Cluster;
}

function kubeconfigFile(cluster: Cluster): string {
  const file = temporaryFile("k3s.yaml");
  writeFileSync(file, JSON.stringify(kubeconfigOf(cluster)));
  return file;
}

test("--images edits the files that RKE2 was started with, the Job leaves them, and uninstall restores them", async () => {
  const cluster = await newCluster();
  const registries = temporaryFile("mirrors.yaml");
  const [data, before] = [dirname(registries), "mirrors:\n  r.test:\n    endpoint:\n      - https://m.test\n"];
  writeFileSync(registries, before);
  mkdirSync(join(data, HOSTS), { recursive: true });
  await ask(
    cluster,
    "POST",
    "/api/v1/namespaces",
    { apiVersion: "v1", kind: "Namespace", metadata: { name: "skerry-system" } },
    "application/json",
  );
  await ask(
    cluster,
    "POST",
    "/api/v1/nodes",
    nodeOf("rke2", ["--private-registry", registries, "--data-dir", data]),
    "application/json",
  );
  onTestFinished(() => void vi.unstubAllEnvs());
  vi.stubEnv("SKERRY_NODE", "box");
  const hostsFile = join(data, HOSTS, "_default/hosts.toml");
  await withCluster(kubeconfigFile(cluster), async (kube) => {
    vi.stubEnv(JOB_VARIABLE, "1");
    expect(await setUpNode(kube, K3S_HOSTS, systemClock)).toEqual([expect.stringContaining("Run there: sudo")]);
    vi.stubEnv(JOB_VARIABLE, undefined);
    await setUpNode(kube, K3S_HOSTS, systemClock);
    for (const file of [registries, hostsFile]) expect(readFileSync(file, "utf8")).toContain(":9465");
    await resetNode(kube, systemClock);
  });
  expect([readFileSync(registries, "utf8"), existsSync(hostsFile)]).toEqual([before, false]);
});

test("the error for a kubeconfig of an earlier cluster names the file", async () => {
  const file = kubeconfigFile({ ...(await newCluster()), adminToken: "old" });
  const work = withCluster(file, async (kube) => void (await kube.list({ apiVersion: "v1", kind: "Node" }, {})));
  await expect(work).rejects.toMatchObject({ code: "kube", where: file, fix: expect.stringContaining("new copy") });
});
