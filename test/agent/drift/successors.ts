import { expect, onTestFinished, vi } from "vitest";
import { type JsonObject, type KubeObject, refOf } from "../../../shared/kubernetes/kube-object.ts";
import { at } from "../../contract/kube/objects.ts";
import { MERGE } from "./edits.ts";
import { change, live, type Script } from "./others.ts";
import { reader } from "./restarts.ts";
import { type Cluster, placed } from "./site.ts";

/** Scripts in which one object takes over from another, for the lab's API server and a real one. */

export function nodePortService(name: string, nodePort: number): KubeObject {
  const spec = { type: "NodePort", selector: { app: "till" }, ports: [{ port: 1883, nodePort }] };
  return { apiVersion: "v1", kind: "Service", metadata: { name }, spec };
}

function till(replicas: number | null): KubeObject {
  const workload = reader("till", {}, {}, "");
  const { replicas: _replicas, ...spec } = workload["spec"] as JsonObject;
  return { ...workload, spec: { ...spec, ...(replicas !== null && { replicas }) } };
}

function autoscaler(name: string): KubeObject {
  const scaleTargetRef = { apiVersion: "apps/v1", kind: "Deployment", name: "till" };
  const spec = { scaleTargetRef, minReplicas: 4, maxReplicas: 6 };
  return { apiVersion: "autoscaling/v2", kind: "HorizontalPodAutoscaler", metadata: { name }, spec };
}

const scale = (cluster: Cluster, manager: string, replicas: number) =>
  change(cluster, manager, till(1), { spec: { replicas } }, MERGE, "/scale");
const replicasIn = async (cluster: Cluster) => at(await live(cluster, till(1)), "spec", "replicas");

function afterAutoscaler(next: readonly KubeObject[], replicas: number): Script {
  return async (site, cluster) => {
    await site.take(1, [till(2), autoscaler("till")]);
    await scale(cluster, "kube-controller-manager", 4);
    await site.writesMeanwhile(async () => {});
    await site.take(2, next);
    expect(await replicasIn(cluster)).toBe(replicas);
    await site.writesMeanwhile(async () => {});
    expect(await replicasIn(cluster)).toBe(replicas);
    expect(site.events().filter((event) => event.startsWith("drift"))).toEqual([]);
  };
}

/** A controller writes to the workload between the agent's read and its first change of owners. */
function withBusyWorkload(script: Script): Script {
  return async (site, cluster) => {
    const spy = vi.spyOn(cluster.kube, "setManagedFields").mockImplementationOnce(async (...request) => {
      await change(cluster, "a-controller", till(1), { metadata: { annotations: { seen: "yes" } } }, MERGE);
      return await cluster.kube.setManagedFields(...request);
    });
    onTestFinished(() => spy.mockRestore());
    await script(site, cluster);
    expect(at(await live(cluster, till(1)), "metadata", "annotations", "seen")).toBe("yes");
  };
}

export const SUCCESSORS: Readonly<Record<string, Script>> = {
  "a version without the autoscaler gets its new number of replicas": afterAutoscaler([till(3)], 3),
  "a version without the autoscaler gets its unchanged number of replicas": afterAutoscaler([till(2)], 2),
  "a version without the autoscaler and without a number keeps the replicas": afterAutoscaler([till(null)], 4),
  "a busy workload that loses its autoscaler gets its new number": withBusyWorkload(afterAutoscaler([till(3)], 3)),
  "a busy workload that loses its autoscaler has no drift": withBusyWorkload(afterAutoscaler([till(null)], 4)),
  "a renamed autoscaler keeps the replicas": afterAutoscaler([till(3), autoscaler("renamed")], 4),
  "a workload that is scaled to zero stays so, also in the next version": async (site, cluster) => {
    await site.take(1, [till(1)]);
    site.events();
    expect(await site.writesMeanwhile(() => scale(cluster, "kubectl", 0))).toBe(0);
    expect([await replicasIn(cluster), site.events()]).toEqual([0, []]);
    await site.take(2, [{ ...till(1), metadata: { name: "till", labels: { new: "x" } } }]);
    expect(await replicasIn(cluster)).toBe(0);
    await change(cluster, "kubectl-edit", till(1), { spec: { replicas: 5 } }, MERGE);
    await site.until("corrected", async () => (await replicasIn(cluster)) === 1);
  },
  "a node port goes to a renamed Service, and from one that stays to another": async (site, cluster) => {
    await site.take(1, [nodePortService("mqtt", 30003)]);
    await site.take(2, [nodePortService("broker", 30003)]);
    expect(await cluster.kube.get(refOf(placed(nodePortService("mqtt", 0), cluster.namespace)))).toBeNull();
    await site.take(3, [nodePortService("a-new", 30003), nodePortService("broker", 30004)]);
    expect(at(await live(cluster, nodePortService("a-new", 0)), "spec", "ports")).toMatchObject([{ nodePort: 30003 }]);
  },
};
