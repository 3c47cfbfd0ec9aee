import { expect, it } from "vitest";
import { failoverFindings } from "../../../agent/cli/doctor-failover.ts";
import type { KindRef } from "../../../agent/kube/kube.ts";
import type { JsonObject, KubeObject } from "../../../shared/kubernetes/kube-object.ts";

type Ready = Record<string, boolean>;

/** Nodes, and Pods of the copy, each by the name of the node. */
function cluster(nodes: Ready, copies: Ready, taints: Record<string, JsonObject> = {}) {
  const objectsOf = (kind: string, ready: Ready): KubeObject[] =>
    Object.entries(ready).map(([name, isReady]) => ({
      apiVersion: "v1",
      kind,
      metadata: { name },
      spec: kind === "Pod" ? { nodeName: name } : { taints: [taints[name] ?? []].flat() },
      status: { conditions: [{ type: "Ready", status: isReady ? "True" : "False" }] },
    }));
  const list = async ({ kind }: KindRef) => ({
    objects: objectsOf(kind, kind === "Node" ? nodes : copies),
    resourceVersion: "1",
  });
  return { list, get: async (): Promise<KubeObject | null> => null };
}

const ALL = { a: true, b: true, c: true };

it("says nothing at a site with one node, and names the command at one with more", async () => {
  expect(await failoverFindings(cluster({ a: true }, {}), "a", false)).toEqual([]);
  expect(await failoverFindings(cluster(ALL, {}), "a", false)).toMatchObject([
    { isOk: true, message: expect.stringContaining("skerry-agent install --if-missing") },
  ]);
});

it.each<[string, Ready, Ready, boolean, string]>([
  ["all is well", ALL, ALL, true, "can move to b, c"],
  ["one node is dead", { ...ALL, b: false }, { ...ALL, b: false }, true, "can move to c"],
  ["a copy lacks something", ALL, { ...ALL, c: false }, false, "not complete on c"],
  ["the other node is dead", { a: true, b: false }, { a: true, b: false }, false, "no node other than a"],
  ["the DaemonSet was deleted", ALL, {}, false, "no node other than a"],
])("%s", async (_title, nodes, copies, isOk, message) => {
  expect(await failoverFindings(cluster(nodes, copies), "a", true)).toMatchObject([
    { isOk, message: expect.stringContaining(message) },
  ]);
});

it("warns where the state does not fit into its Secret, although all copies are complete", async () => {
  const data = { "left-out": btoa("outbox,versions") };
  const get = async () => ({ apiVersion: "v1", kind: "Secret", metadata: { name: "skerry-state" }, data });
  expect(await failoverFindings({ ...cluster(ALL, ALL), get }, "a", true)).toMatchObject([
    { isOk: false, message: expect.stringContaining("does not fit") },
  ]);
});

it("does not count a tainted node, also if the Pod of its copy still runs", async () => {
  const gpu = { key: "gpu", effect: "NoSchedule" };
  const messageOf = async (taints: Record<string, JsonObject>, isSetUp = true) =>
    (await failoverFindings(cluster(ALL, ALL, taints), "a", isSetUp))[0]?.message;
  expect(await messageOf({ b: gpu, c: { ...gpu, effect: "PreferNoSchedule" } })).toMatch(/can move to c$/);
  for (const isSetUp of [true, false])
    expect(await messageOf({ b: gpu, c: gpu }, isSetUp)).toContain("the agent stays on a: each other node has a taint");
});
