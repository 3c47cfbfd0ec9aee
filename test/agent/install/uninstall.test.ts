import { writeFileSync } from "node:fs";
import { expect, onTestFinished, test } from "vitest";
import { eraseCopies } from "../../../agent/install/erase-copies.ts";
import { copyDaemonSet, failoverObjects } from "../../../agent/install/failover-objects.ts";
import { uninstallAgent } from "../../../agent/install/uninstall.ts";
import { connect } from "../../../agent/kube/connect.ts";
import type { Kube } from "../../../agent/kube/kube.ts";
import { type KubeObject, refOf } from "../../../shared/kubernetes/kube-object.ts";
import { systemClock } from "../../../shared/process/system-clock.ts";
import { type LabCluster, startLabCluster } from "../../lab/kube/cluster.ts";
import { jumpingClock } from "../../support/jumping-clock.ts";
import { temporaryFile } from "../../support/temporary-file.ts";
import { waitUntil } from "../../support/wait.ts";

const ADMIN = { manager: "test", force: true, dryRun: false };
const NAMESPACE = { apiVersion: "v1", kind: "Namespace", metadata: { name: "skerry-system" } };
const CONTAINERS = [{ name: "agent", image: "skerry-agent:1" }];
const COPIES = copyDaemonSet("/data", {
  apiVersion: "apps/v1",
  kind: "Deployment",
  metadata: { name: "skerry-agent" },
  spec: { template: { spec: { containers: CONTAINERS } } },
});
const FAILOVER_SITE = [...failoverObjects("/data"), COPIES, node("a", "True"), node("b", "True")];

function node(name: string, ready: string): KubeObject {
  const status = { conditions: [{ type: "Ready", status: ready }] };
  return { apiVersion: "v1", kind: "Node", metadata: { name }, status };
}

function pod(name: string, nodeName: string): KubeObject {
  const metadata = { name, namespace: "skerry-system" };
  return { apiVersion: "v1", kind: "Pod", metadata, spec: { nodeName, containers: CONTAINERS } };
}

async function clusterWith(objects: KubeObject[]): Promise<{ lab: LabCluster; kube: Kube }> {
  const lab = await startLabCluster({ hasNodes: true });
  onTestFinished(() => lab.stop());
  const tokenFile = temporaryFile("token");
  writeFileSync(tokenFile, lab.token);
  const kube = await connect({ server: lab.server, tokenFile });
  onTestFinished(() => kube.close());
  for (const object of [NAMESPACE, ...objects]) await kube.apply(object, ADMIN);
  return { lab, kube };
}

test("the agent's namespace is deleted although one of its Pods is on a dead node", async () => {
  const { lab, kube } = await clusterWith([pod("skerry-images-agent", "lab-node")]);
  await kube.apply(node(lab.node.fail(), "Unknown"), ADMIN);

  await uninstallAgent(kube, systemClock);

  expect(await kube.get(refOf(NAMESPACE))).toBeNull();
});

test("a node on which the agent does not stop is not reported as emptied", async () => {
  const { kube } = await clusterWith([...FAILOVER_SITE, pod("skerry-agent-1", "a")]);
  const clock = jumpingClock();

  const erasing = eraseCopies(kube, clock);
  await waitUntil(async () => (await kube.get(refOf(COPIES))) === null);
  clock.jump(3_600_000);

  expect(await erasing).toEqual({
    lines: ["node a may still have the keys of the site: delete /data there", "emptied /data on node b"],
    nodesWithKeys: ["a"],
  });
});

test("after a run that failed before it erased anything, the next run names the folders with keys", async () => {
  const { lab, kube } = await clusterWith(FAILOVER_SITE);
  lab.forbid.push({ user: "skerry", verb: "patch", resource: "pods" });
  await expect(eraseCopies(kube, systemClock)).rejects.toThrow(/forbidden/);
  lab.forbid.pop();

  expect((await eraseCopies(kube, systemClock)).lines).toEqual([
    "node a may still have the keys of the site: delete /data there",
    "node b may still have the keys of the site: delete /data there",
  ]);
});
