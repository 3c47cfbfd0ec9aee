/** A rollback and a revert end in the same state. These scripts also run on a real API server. */
import { expect } from "vitest";
import type { BundleManifest } from "../../../shared/contract/documents/bundle-manifest.ts";
import { type JsonObject, type KubeObject, objectAt, refOf } from "../../../shared/kubernetes/kube-object.ts";
import { deployment } from "./lab-site.ts";
import { gone, map, type OrderSite, type Stage, uidOf } from "./order.ts";
import { reach, rollBack, specOf, untilSays, withPod } from "./recovery.ts";

type Script = (stage: Stage) => Promise<void>;

/** Goes back to a version that is on the site's disk. */
export async function revert(
  site: OrderSite,
  seq: number,
  objects: KubeObject[],
  rules: Partial<BundleManifest> = {},
): Promise<void> {
  site.assign(seq, objects, rules, { back: true });
  await site.until("the revert", () => site.state() === `committed 1.${seq - 1}.0`);
}

/** Without a number, the manifest leaves the replicas to Kubernetes. */
export function till(namespace: string, replicas?: number): KubeObject {
  const object = deployment("till", "ready", {}, namespace);
  const { replicas: _, ...spec } = objectAt(object, "spec");
  return { ...object, spec: { ...spec, ...(replicas !== undefined && { replicas }) } };
}

/** The first version has `first` replicas, the second names none, and the third has `bad`. */
function replicasReturn(way: "rollback" | "revert", first: number | undefined, bad: number): Script {
  return async ({ site, namespace }) => {
    const good = [till(namespace), map(namespace, "conf")];
    const replicas = async () => (await specOf(site, till(namespace)))["replicas"];
    await reach(site, "committed", 1, [till(namespace, first)]);
    await reach(site, "committed", 2, good);
    const failing = way === "rollback" ? [deployment("broken", "stuck", {}, namespace)] : [];
    await reach(site, way === "rollback" ? "verifying" : "committed", 3, [till(namespace, bad), ...failing]);
    expect(await replicas()).toBe(bad);
    site.restart();
    await (way === "rollback" ? rollBack(site) : revert(site, 2, good));
    expect(await replicas()).toBe(first ?? 1);
    await reach(site, "committed", 4, [till(namespace), map(namespace, "conf", "2")]);
    expect(await replicas()).toBe(first ?? 1);
  };
}

function report(namespace: string, fate: "ready" | "stuck", pod: JsonObject = {}, spec: JsonObject = {}): KubeObject {
  const pods = withPod(deployment("report", fate, {}, namespace), { hostname: fate, restartPolicy: "Never", ...pod });
  const jobTemplate = { spec: { template: objectAt(objectAt(pods, "spec"), "template") } };
  return {
    ...pods,
    apiVersion: "batch/v1",
    kind: "CronJob",
    spec: { schedule: "0 0 1 1 *", suspend: true, jobTemplate, ...spec },
  };
}

/** Starts a Job as the controller of CronJobs does. Its Pod never starts. */
async function startJob(site: OrderSite, cronJob: KubeObject, name: string): Promise<KubeObject> {
  const live = (await site.kube.get(refOf(cronJob))) as KubeObject;
  const { apiVersion, kind, metadata } = live;
  const ownerReferences = [{ apiVersion, kind, name: metadata.name, uid: String(metadata["uid"]), controller: true }];
  const template = objectAt(objectAt(objectAt(objectAt(live, "spec"), "jobTemplate"), "spec"), "template");
  const spec = { template: { ...template, metadata: { labels: { "skerry.dev/test": "stuck" } } } };
  const job = { apiVersion, kind: "Job", metadata: { name, namespace: refOf(live).namespace, ownerReferences }, spec };
  await site.edit(job);
  return job;
}

/** Reverts a version whose CronJob has a Job that cannot start. So has the version before it. */
export async function revertWithJobs(site: OrderSite, namespace: string): Promise<[KubeObject, KubeObject]> {
  const [good, bad] = [report(namespace, "ready"), report(namespace, "stuck")];
  await reach(site, "committed", 1, [good]);
  const older = await startJob(site, good, "older");
  await reach(site, "committed", 2, [bad]);
  const abandoned = await startJob(site, bad, "abandoned");
  await site.until("both Jobs cannot start", () => {
    site.skip(10_000);
    return site.live().view().stalledJobs?.(Number.POSITIVE_INFINITY).length === 2;
  });
  site.skip(60_000);
  await site.run();
  expect(await site.kube.get(refOf(older))).not.toBeNull();
  await revert(site, 1, [good]);
  return [older, abandoned];
}

function secret(namespace: string, rest: JsonObject = {}): KubeObject {
  return { apiVersion: "v1", kind: "Secret", metadata: { name: "keys", namespace }, type: "Opaque", ...rest };
}

const IGNORES_KEYS: Partial<BundleManifest> = {
  drift: { mode: "correct", ignore: [{ kind: "Secret", name: "keys", paths: ["/data"] }] },
};
const GENERATED = { data: { key: "Z2VuZXJhdGVk" } };

/** The second version locks the Secret, and the application may have written a key before. */
function lockedSecretReturns(
  way: "rollback" | "revert",
  isWritten: boolean,
  rules: Partial<BundleManifest> = {},
): Script {
  return async ({ site, namespace }) => {
    const [open, all] = [secret(namespace), { ...IGNORES_KEYS, ...rules }];
    await reach(site, "committed", 1, [open], all);
    if (isWritten) await site.edit(secret(namespace, GENERATED));
    const failing = way === "rollback" ? [deployment("broken", "stuck", {}, namespace)] : [];
    const locked = [secret(namespace, { immutable: true }), ...failing];
    await reach(site, way === "rollback" ? "verifying" : "committed", 2, locked, all);
    await (way === "rollback" ? rollBack(site) : revert(site, 1, [open], all));
    site.restart();
    await site.run();
    const live = await site.kube.get(refOf(open));
    expect([live?.["data"], live?.["immutable"]]).toEqual(isWritten ? [GENERATED.data, true] : [undefined, undefined]);
    expect(site.events().includes(`drift v1 Secret ${namespace}/keys`)).toBe(isWritten);
  };
}

export const UNDO_SCRIPTS: Readonly<Record<string, Script>> = {
  "undo: a revert deletes what the version has added, but prune.share stops other versions": async (stage) => {
    const { site, namespace } = stage;
    const [conf, added] = [map(namespace, "conf"), ["a", "b", "c"].map((name) => map(namespace, name))];
    await reach(site, "committed", 1, [conf]);
    await reach(site, "committed", 2, [conf, ...added]);
    site.assign(3, [conf]);
    await untilSays(site, "prune.share");
    await rollBack(site);
    await revert(site, 1, [conf]);
    site.restart();
    await gone(site, ...added.map(refOf));
  },

  "undo: prune.share stops a way back that passes over a version": async ({ site, namespace }) => {
    const [conf, added] = [map(namespace, "conf"), ["a", "b", "c"].map((name) => map(namespace, name))];
    await reach(site, "committed", 1, [conf]);
    await reach(site, "committed", 2, [conf, ...added]);
    await reach(site, "committed", 3, [map(namespace, "conf", "3"), ...added], { floor: [1, 1] });
    site.assign(1, [conf], {}, { back: true });
    await untilSays(site, "prune.share");
  },

  "undo: a revert deletes only the Job that came from the abandoned template": async ({ site, namespace }) => {
    const [older, abandoned] = await revertWithJobs(site, namespace);
    await gone(site, refOf(abandoned));
    expect(await site.kube.get(refOf(older))).not.toBeNull();
  },

  "undo: a rollback deletes a Job that came from the abandoned template": async ({ site, namespace }) => {
    const bad = report(namespace, "stuck");
    await reach(site, "committed", 1, [report(namespace, "ready")]);
    await reach(site, "verifying", 2, [bad, deployment("broken", "stuck", {}, namespace)]);
    const abandoned = await startJob(site, bad, "abandoned");
    await site.until("the Job cannot start", () => {
      return site.live().view().stalledJobs?.(Number.POSITIVE_INFINITY).length === 1;
    });
    await rollBack(site);
    await gone(site, refOf(abandoned));
  },

  "undo: pruning keeps what a running Job needs, until the Job is gone": async ({ site, namespace }) => {
    const version = (name: string) => [
      report(namespace, "ready", { volumes: [{ name: "settings", configMap: { name } }] }),
      map(namespace, name),
    ];
    const [cronJob, old] = version("settings-a") as [KubeObject, KubeObject];
    await reach(site, "committed", 1, [cronJob, old]);
    const job = await startJob(site, cronJob, "running");
    await site.until(
      "the Job is seen",
      () => site.live().view().whyJobNeeds?.(refOf(old))?.includes("running") === true,
    );
    await reach(site, "committed", 2, version("settings-b"), { prune: { share: "100%" } });
    site.restart();
    await site.until("the watches", () => site.live().view().stalledJobs?.(Number.POSITIVE_INFINITY).length === 1);
    await site.run();
    expect(await site.kube.get(refOf(old))).not.toBeNull();
    await site.kube.remove(refOf(job), { uid: await uidOf(site, refOf(job)), propagation: "Background" });
    await gone(site, refOf(old));
  },

  "undo: an update deletes an outdated Job that cannot start, and blocks its CronJob": async ({ site, namespace }) => {
    const [first, second] = [{}, { hostname: "fixed" }].map((pod) =>
      report(namespace, "ready", pod, { concurrencyPolicy: "Forbid" }),
    ) as [KubeObject, KubeObject];
    await reach(site, "committed", 1, [first]);
    const outdated = await startJob(site, first, "outdated");
    await reach(site, "committed", 2, [second]);
    const current = await startJob(site, second, "current");
    await site.until("the outdated Job is gone", async () => {
      site.skip(10_000);
      return (await site.kube.get(refOf(outdated))) === null;
    });
    expect(await site.kube.get(refOf(current))).not.toBeNull();
  },

  "undo: a revert does not empty a Secret": lockedSecretReturns("revert", true),
  "undo: a rollback does not empty a Secret": lockedSecretReturns("rollback", true),
  "undo: a `recreate` rule lets no revert empty a Secret": lockedSecretReturns("revert", true, {
    recreate: [{ kind: "Secret" }],
  }),
  "undo: a revert unlocks a Secret that has no data of others": lockedSecretReturns("revert", false),

  "undo: a revert keeps a Secret that the version has added, and others have filled": async ({ site, namespace }) => {
    const conf = map(namespace, "conf");
    await reach(site, "committed", 1, [conf]);
    await reach(site, "committed", 2, [conf, secret(namespace)], IGNORES_KEYS);
    await site.edit(secret(namespace, GENERATED));
    await site.until(
      "the key is seen",
      () => site.live().view().objects.get(`v1 Secret ${namespace}/keys`)?.hasForeignData === true,
    );
    await revert(site, 1, [conf]);
    await untilSays(site, "keys is kept: it holds data that the manifests do not have");
    expect(await site.kube.get(refOf(secret(namespace)))).toMatchObject(GENERATED);
  },

  "undo: a revert starts a workload that the version had stopped": replicasReturn("revert", undefined, 0),
  "undo: a revert restores a number of replicas that no manifest names": replicasReturn("revert", 3, 0),
  "undo: a rollback removes the replicas that the version had added": replicasReturn("rollback", undefined, 5),
  "undo: a rollback restores a number of replicas that no manifest names": replicasReturn("rollback", 2, 5),
};
