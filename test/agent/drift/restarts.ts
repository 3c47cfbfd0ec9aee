import { expect } from "vitest";
import { restartWorkload } from "../../../agent/features/repair/restart-workload.ts";
import { type Json, type JsonObject, type KubeObject, refOf } from "../../../shared/kubernetes/kube-object.ts";
import { at } from "../../contract/kube/objects.ts";
import { IMAGE } from "../../shared/render/sample.ts";
import { APPLY, MERGE } from "./edits.ts";
import { change, live, map, type Script } from "./others.ts";
import { type Cluster, placed } from "./site.ts";

/** Scripts about configuration that changes, for the lab's API server and a real one. */

export const ALL_OF_CONFIG: JsonObject = { envFrom: [{ configMapRef: { name: "config" } }] };

export function reader(name: string, container: JsonObject, pod: JsonObject = {}, restarts = "true"): KubeObject {
  const labels = { app: name };
  return {
    apiVersion: "apps/v1",
    kind: "Deployment",
    metadata: { name, annotations: restarts === "" ? {} : { "skerry.dev/restart-on-change": restarts } },
    spec: {
      replicas: 1,
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: { containers: [{ name: "till", image: IMAGE, ...container }], ...pod } },
    },
  };
}

function secret(stringData: JsonObject): KubeObject {
  return { apiVersion: "v1", kind: "Secret", metadata: { name: "login" }, stringData };
}

/** Kubernetes replaces the Pods of a workload exactly when its template changes. */
export async function restartedBy(
  cluster: Cluster,
  workloads: readonly KubeObject[],
  act: () => Promise<unknown>,
): Promise<string[]> {
  const templates = (): Promise<(Json | undefined)[]> =>
    Promise.all(workloads.map(async (each) => at(await live(cluster, each), "spec", "template")));
  const before = await templates();
  await act();
  const after = await templates();
  return workloads
    .filter((_, index) => JSON.stringify(before[index]) !== JSON.stringify(after[index]))
    .map(({ metadata }) => metadata.name);
}

export const RESTARTS: Readonly<Record<string, Script>> = {
  "exactly the workloads that read a changed key restart": async (site, cluster) => {
    const key = (from: string, name: string, which: string): JsonObject => ({
      env: [{ name: "X", valueFrom: { [from]: { name, key: which } } }],
    });
    const volume = (source: JsonObject): JsonObject => ({ volumes: [{ name: "v", ...source }] });
    const workloads = [
      reader("all", ALL_OF_CONFIG),
      reader("key-a", key("configMapKeyRef", "config", "a")),
      reader("item-b", {}, volume({ configMap: { name: "config", items: [{ key: "b", path: "b" }] } })),
      reader("password", key("secretKeyRef", "login", "password")),
      reader("projected", {}, volume({ projected: { sources: [{ secret: { name: "login" } }] } })),
      reader("mounted", {}, volume({ secret: { secretName: "login" } })),
      reader("reloads", ALL_OF_CONFIG, {}, "false"),
      reader("as-before", ALL_OF_CONFIG, {}, ""),
    ];
    let seq = 0;
    const take = (config: KubeObject, login: JsonObject) => {
      seq += 1;
      return site.take(seq, [config, secret(login), ...workloads]);
    };
    const restarted = (...version: Parameters<typeof take>) => restartedBy(cluster, workloads, () => take(...version));
    await take(map("config", { a: "1", b: "1", c: "1" }), { password: "1" });
    const login = { password: "1", user: "till" };
    expect(await restarted(map("config", { a: "2", b: "1", c: "1" }), { password: "1" })).toEqual(["all", "key-a"]);
    expect(await restarted(map("config", { a: "2", b: "1" }), login)).toEqual(["all", "projected", "mounted"]);
    const labelled = map("config", { a: "2", b: "1" }, { metadata: { name: "config", labels: { new: "x" } } });
    expect(await restarted(labelled, login)).toEqual([]);
    const last = await restarted(map("config", { a: "2", b: "2" }), { ...login, password: "2" });
    expect(last).toEqual(["all", "item-b", "password", "projected", "mounted"]);
    expect(await site.writesMeanwhile(async () => site.restart())).toBe(0);
  },
  "a requested restart is no drift, is not undone, and leaves restarts for changes as they are": async (
    site,
    cluster,
  ) => {
    const till = reader("till", ALL_OF_CONFIG);
    const restart = async () => {
      const found = await live(cluster, till);
      await restartWorkload(found, refOf(found), cluster.kube);
    };
    const restarted = (act: () => Promise<unknown>) => restartedBy(cluster, [till], act);
    await site.take(1, [map("config", { a: "1" }), till]);
    expect([await restarted(restart), await restarted(restart)]).toEqual([["till"], ["till"]]);
    expect(await site.writesMeanwhile(async () => site.restart())).toBe(0);
    const labelled = { ...till, metadata: { ...till.metadata, labels: { new: "x" } } };
    expect(await restarted(() => site.take(2, [map("config", { a: "1" }), labelled]))).toEqual([]);
    expect(await restarted(() => site.take(3, [map("config", { a: "2" }), labelled]))).toEqual(["till"]);
    expect(await restarted(restart)).toEqual(["till"]);
    expect(site.events().filter((event) => event.startsWith("drift"))).toEqual([]);
  },
  "a takeover restarts only the Pods whose configuration differs": async (site, cluster) => {
    const other = { envFrom: [{ configMapRef: { name: "other" } }] };
    const old = [
      map("config", { a: "1" }),
      map("other", { a: "0" }),
      reader("same", ALL_OF_CONFIG, {}, ""),
      reader("differs", other, {}, ""),
    ];
    for (const each of old) await change(cluster, "kustomize-controller", each, placed(each, cluster.namespace), APPLY);
    await change(cluster, "operator", map("config", {}), { data: { theirs: "stays" } }, MERGE);
    const workloads = [reader("same", ALL_OF_CONFIG), reader("differs", other)];
    const version = [map("config", { a: "1" }), map("other", { a: "1" }), ...workloads];
    expect(await restartedBy(cluster, workloads, () => site.take(1, version))).toEqual(["differs"]);
  },
  "turning restarts on restarts nothing, unless the configuration changes with it": async (site, cluster) => {
    const other = { envFrom: [{ configMapRef: { name: "other" } }] };
    const workloads = (restarts: string) => [
      reader("same", ALL_OF_CONFIG, {}, restarts),
      reader("differs", other, {}, restarts),
    ];
    await site.take(1, [map("config", { a: "1" }), map("other", { a: "1" }), ...workloads("")]);
    const version = [map("config", { a: "1" }), map("other", { a: "2" }), ...workloads("true")];
    expect(await restartedBy(cluster, workloads(""), () => site.take(2, version))).toEqual(["differs"]);
  },
  "the correction of drift restarts nothing, at once or with the next version": async (site, cluster) => {
    const [config, till] = [map("config", { a: "1" }), reader("till", ALL_OF_CONFIG)];
    await site.take(1, [config, till]);
    const restarted = await restartedBy(cluster, [till], async () => {
      await change(cluster, "kubectl-edit", config, { data: { a: "edited" } }, MERGE);
      await change(cluster, "kubectl-edit", till, { spec: { replicas: 2 } }, MERGE);
      await site.until("corrected", async () => {
        const found = [at(await live(cluster, config), "data", "a"), at(await live(cluster, till), "spec", "replicas")];
        return found.join() === "1,1";
      });
      await site.take(2, [config, { ...till, metadata: { ...till.metadata, labels: { new: "x" } } }]);
    });
    expect(restarted).toEqual([]);
  },
};
