import { execFile } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import path from "node:path";
import { promisify } from "node:util";
import { afterEach, beforeAll, beforeEach, expect, it } from "vitest";
import type { KubeObject } from "../../shared/kubernetes/kube-object.ts";
import { readYamlDocuments } from "../../shared/yaml/yaml-documents.ts";
import { temporaryFile } from "../support/temporary-file.ts";
import { waitUntil } from "../support/wait.ts";
import { findBinaries } from "./binaries.ts";
import { adminOf, type SiteAccess, sitesOfThisRun } from "./sites.ts";
import { apis, isGone } from "./workload.ts";

/** Applies the manifests of `deploy/` with kubectl. */

const FOLDER = path.join(import.meta.dirname, "../../deploy");
const ROLE = "skerry-deploy-test";
const NAMESPACES = ["skerry-system", "shop"];
const run = promisify(execFile);

let site: SiteAccess;
let kubectl: string;

beforeAll(async () => {
  const [first] = await sitesOfThisRun();
  if (first === undefined) throw new Error("a run has sites");
  site = first;
  kubectl = (await findBinaries()).kubectl;
}, 60_000);

beforeEach(deleteObjects, 90_000);
afterEach(deleteObjects, 90_000);

/** Other tests use the same namespaces, and `withLeastRights` leaves one behind. */
async function deleteObjects(): Promise<void> {
  const { core } = apis(adminOf(site));
  await ctl("delete", "namespace", ...NAMESPACES, "--ignore-not-found", "--wait=false");
  await ctl("delete", "clusterrole,clusterrolebinding", ROLE, "--ignore-not-found");
  await ctl("delete", "pv,storageclass", "-l", "skerry.dev/test=deploy");
  if (!site.workloads) return;
  for (const name of NAMESPACES) await waitUntil(() => isGone(core.readNamespace({ name })), `${name} is gone`);
}

async function ctl(...args: readonly string[]): Promise<{ stdout: string; stderr: string }> {
  return run(kubectl, ["--kubeconfig", site.kubeconfig, ...args]);
}

async function applied(object: KubeObject): Promise<void> {
  const asked = run(kubectl, ["--kubeconfig", site.kubeconfig, "apply", "-f", "-"]);
  asked.child.stdin?.end(JSON.stringify(object));
  await asked;
}

it("kubectl applies the rights and the agent without a warning, also a second time", async () => {
  // The user of the tests has a ClusterRole of this name.
  const text = readFileSync(path.join(FOLDER, "agent-rbac.yaml"), "utf8");
  const rights = temporaryFile("rights.yaml");
  writeFileSync(
    rights,
    text
      .replaceAll("metadata: { name: skerry-agent }", `metadata: { name: ${ROLE} }`)
      .replaceAll("kind: ClusterRole, name: skerry-agent", `kind: ClusterRole, name: ${ROLE}`),
  );
  const agent = path.join(FOLDER, "agent.yaml");
  for (const file of [rights, agent, rights, agent]) {
    const { stdout, stderr } = await ctl("apply", "-f", file);
    expect(stderr).toBe("");
    expect(stdout.trim().split("\n")).toHaveLength(readYamlDocuments(readFileSync(file, "utf8"), file).length);
  }
  const { core } = apis(adminOf(site));
  const { metadata } = await core.readNamespace({ name: "skerry-system" });
  expect(metadata?.labels).toMatchObject({ "pod-security.kubernetes.io/enforce": "privileged" });
});

it("the pod of the agent stays on the node of its volume", async ({ skip }) => {
  skip(!site.workloads, "no scheduler and nodes here");
  const { core } = apis(adminOf(site));
  const { items: nodes } = await core.listNode();
  expect(nodes.length).toBeGreaterThan(1);
  const node = nodes.at(-1)?.metadata?.name ?? "";
  // kwok does not set the labels of a kubelet.
  await ctl("label", "node", node, `kubernetes.io/hostname=${node}`, "--overwrite");
  const labels = { "skerry.dev/test": "deploy" };
  // Like the default storage class of k3s, with volumes on one node. Nothing creates volumes here,
  // so the test does.
  await applied({
    apiVersion: "storage.k8s.io/v1",
    kind: "StorageClass",
    metadata: { name: "local-path", labels, annotations: { "storageclass.kubernetes.io/is-default-class": "true" } },
    provisioner: "kubernetes.io/no-provisioner",
    volumeBindingMode: "WaitForFirstConsumer",
  });
  const terms = [{ matchExpressions: [{ key: "kubernetes.io/hostname", operator: "In", values: [node] }] }];
  await applied({
    apiVersion: "v1",
    kind: "PersistentVolume",
    metadata: { name: "skerry-deploy-test", labels },
    spec: {
      capacity: { storage: "2Gi" },
      accessModes: ["ReadWriteOnce"],
      storageClassName: "local-path",
      local: { path: "/data" },
      nodeAffinity: { required: { nodeSelectorTerms: terms } },
    },
  });
  await ctl("apply", "-f", path.join(FOLDER, "agent.yaml"));
  const pods = async () => (await core.listNamespacedPod({ namespace: "skerry-system" })).items;
  const seen = new Set<string | undefined>();
  for (let each = 0; each < 5; each += 1) {
    await waitUntil(
      async () => (await pods()).some(({ spec }) => spec?.nodeName !== undefined),
      "the agent has a node",
    );
    const [pod] = await pods();
    seen.add(pod?.spec?.nodeName);
    const name = pod?.metadata?.name ?? "";
    await core.deleteNamespacedPod({ namespace: "skerry-system", name, gracePeriodSeconds: 0 });
    await waitUntil(async () => (await pods()).every(({ metadata }) => metadata?.name !== name), `${name} is gone`);
  }
  expect([...seen]).toEqual([node]);
}, 180_000);
