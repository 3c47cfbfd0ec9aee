import { expect } from "vitest";
import { type KubeObject, objectAt, objectsAt, refOf } from "../../../shared/kubernetes/kube-object.ts";
import { patiently } from "../../contract/kube/objects.ts";
import { deployment } from "./lab-site.ts";
import { gone, map, type Stage, uidOf } from "./order.ts";
import { definition, reach, untilSays } from "./recovery.ts";

/** Scripts about kinds that leave the cluster. They run on the lab's API server and a real one. */

const scale = (apiVersion: string, namespace: string, name: string, annotations = {}): KubeObject => ({
  apiVersion,
  kind: "Scale",
  metadata: { name, namespace, annotations },
});

const rules = (apiVersion: string) => ({
  health: { holdFor: "0", deadline: "10m", rules: [{ apiVersion, kind: "Scale", cel: "true" }] },
  prune: { share: "100%" },
});

async function define({ site, namespace }: Stage, group: string, ...versions: string[]): Promise<KubeObject> {
  const { object } = await site.edit(definition(group, ...versions));
  await patiently(() => site.kube.list({ apiVersion: `${group}/${versions[0]}`, kind: "Scale" }, { namespace }));
  return object;
}

/** `name` is an object that exists. */
async function removeBetaVersion({ site, namespace }: Stage, group: string, name: string): Promise<void> {
  const upgraded = definition(group, "v1beta1", "v1");
  for (const version of objectsAt(objectAt(upgraded, "spec"), "versions")) version["served"] = version["name"] === "v1";
  await site.edit(upgraded);
  const old = refOf(scale(`${group}/v1beta1`, namespace, name));
  await site.until("the old version is gone", async () => {
    const served = await site.kube.servedVersion(old).catch(() => null);
    return served === `${group}/v1` && (await site.kube.get(old).catch(() => "unknown")) === null;
  });
}

const untilForgotten = ({ site }: Stage) =>
  site.until("only the ConfigMap is left", () => site.cache.inventory("pos").length === 1);

export const GONE_KIND_SCRIPTS: Readonly<Record<string, (stage: Stage) => Promise<void>>> = {
  "an object whose kind is gone counts as deleted": async (stage) => {
    const { site, namespace, unique } = stage;
    const group = `${unique}.example.com`;
    const defined = await define(stage, group, "v1");
    const one = scale(`${group}/v1`, namespace, "one");
    await reach(site, "committed", 1, [map(namespace, "conf"), one], rules(one.apiVersion));
    await site.kube.remove(refOf(defined), { uid: String(defined.metadata["uid"]), propagation: "Background" });
    await gone(site, refOf(defined));
    // A new process has never listed the kind.
    site.restart();
    await reach(site, "committed", 2, [map(namespace, "conf", "2")]);
    await untilForgotten(stage);
    expect([await site.data("conf"), (await site.run())?.waitingOn]).toEqual([{ v: "2" }, null]);
  },

  "a rollback completes although an API version is gone, and the object is pruned later": async (stage) => {
    const { site, namespace, unique } = stage;
    const group = `${unique}.example.com`;
    await define(stage, group, "v1beta1", "v1");
    const [old, current] = [scale(`${group}/v1beta1`, namespace, "one"), scale(`${group}/v1`, namespace, "one")];
    await reach(site, "committed", 1, [map(namespace, "conf"), old], rules(old.apiVersion));
    const uid = await uidOf(site, refOf(current));
    await removeBetaVersion(stage, group, "one");
    site.restart();
    await untilSays(site, `is not corrected: the cluster no longer serves this API version`);
    expect((await site.run())?.summary).toMatchObject({ total: 2, healthy: 2 });
    const bad = [map(namespace, "conf", "2"), current, deployment("bad", "stuck", {}, namespace)];
    await reach(site, "verifying", 2, bad, rules(current.apiVersion));
    site.skip(600_000);
    await site.until("reverted", () => site.state() === "reverted 1.0.0");
    await untilSays(site, `release the object as ${group}/v1`);
    expect([await site.data("conf"), await uidOf(site, refOf(current))]).toEqual([{ v: "1" }, uid]);
    await reach(site, "committed", 3, [map(namespace, "conf", "3")]);
    await gone(site, refOf(current));
  },

  "an object whose API version is gone is deleted through another version": async (stage) => {
    const { site, namespace, unique } = stage;
    const group = `${unique}.example.com`;
    await define(stage, group, "v1beta1", "v1");
    const old = `${group}/v1beta1`;
    const both = [scale(old, namespace, "goes"), scale(old, namespace, "stays", { "skerry.dev/prune": "never" })];
    await reach(site, "committed", 1, [map(namespace, "conf"), ...both], rules(old));
    const [goes, stays] = [
      refOf(scale(`${group}/v1`, namespace, "goes")),
      refOf(scale(`${group}/v1`, namespace, "stays")),
    ];
    const before = await uidOf(site, stays);
    await removeBetaVersion(stage, group, "goes");
    expect(await uidOf(site, goes)).not.toBe("");
    site.restart();
    await reach(site, "committed", 2, [map(namespace, "conf", "2")]);
    await gone(site, goes);
    await site.until("the other object is kept", async () => (await site.run())?.kept?.length === 1);
    expect([await uidOf(site, stays), site.cache.inventory("pos").length]).toEqual([before, 2]);
  },
};
