import { expect } from "vitest";
import { dryRunBundle } from "../../../agent/features/dry-run/dry-run-bundle.ts";
import { describeWaiting } from "../../../agent/plan/apply-plan.ts";
import type { BundleManifest } from "../../../shared/contract/documents/bundle-manifest.ts";
import {
  type JsonObject,
  type KubeObject,
  objectAt,
  objectsAt,
  refOf,
} from "../../../shared/kubernetes/kube-object.ts";
import { VOLUME_CLAIM } from "../../../shared/render/data-protection.ts";
import type { RenderedBundle } from "../../../shared/render/render.ts";
import { deployment } from "./lab-site.ts";
import { gone, map, type OrderSite, type Stage, uidOf } from "./order.ts";

/**
 * Scripts about failed versions and about data. They run on the API server of the lab and on a real
 * one.
 */

type Rules = Partial<BundleManifest>;

const claimSpec = (storage: string): JsonObject => ({
  accessModes: ["ReadWriteOnce"],
  resources: { requests: { storage } },
});

export function statefulSet(namespace: string, fate: "ready" | "stuck", rest: JsonObject = {}): KubeObject {
  return { ...deployment("db", fate, { serviceName: "db", ...rest }, namespace), kind: "StatefulSet" };
}

/** For a StatefulSet that asks Kubernetes to delete its claims. */
export function volumes(size: string): JsonObject {
  return {
    volumeClaimTemplates: [{ metadata: { name: "data" }, spec: claimSpec(size) }],
    persistentVolumeClaimRetentionPolicy: { whenDeleted: "Delete", whenScaled: "Delete" },
  };
}

export function claim(namespace: string, rest: JsonObject = {}, metadata: JsonObject = {}): KubeObject {
  return {
    ...VOLUME_CLAIM,
    metadata: { name: "files", namespace, ...metadata },
    spec: { ...claimSpec("1Gi"), ...rest },
  };
}

/** Objects are stored in the last version. */
export function definition(group: string, ...names: string[]): KubeObject {
  const schema = { openAPIV3Schema: { type: "object", "x-kubernetes-preserve-unknown-fields": true } };
  const versions = names.map((name) => ({ name, served: true, storage: name === names.at(-1), schema }));
  return {
    apiVersion: "apiextensions.k8s.io/v1",
    kind: "CustomResourceDefinition",
    metadata: { name: `scales.${group}` },
    spec: { group, scope: "Namespaced", names: { kind: "Scale", plural: "scales" }, versions },
  };
}

export function withPod(workload: KubeObject, pod: JsonObject): KubeObject {
  const spec = objectAt(workload, "spec");
  const template = objectAt(spec, "template");
  return { ...workload, spec: { ...spec, template: { ...template, spec: { ...objectAt(template, "spec"), ...pod } } } };
}

export async function reach(
  site: OrderSite,
  state: string,
  seq: number,
  objects: KubeObject[],
  rules: Rules = {},
): Promise<void> {
  site.assign(seq, objects, rules);
  await site.until(state, () => site.state() === `${state} 1.${seq - 1}.0`);
}

export async function rollBack(site: OrderSite): Promise<void> {
  site.skip(60_000);
  await site.until("reverted", () => site.hold()?.state === "reverted");
}

export async function untilStuckPod(site: OrderSite, namespace: string): Promise<void> {
  const selection = { namespace, labels: "skerry.dev/test=stuck" };
  await site.until(
    "a bad Pod",
    async () => (await site.kube.list({ apiVersion: "v1", kind: "Pod" }, selection)).objects.length > 0,
  );
}

export async function untilSays(site: OrderSite, words: string): Promise<void> {
  await site.until(words, async () => {
    const { waitingOn, kept = [] } = (await site.run()) ?? {};
    return [waitingOn, ...kept.map(describeWaiting)].some((text) => text?.includes(words));
  });
}

/** The UIDs of the claims that are not being deleted. */
export async function claimsIn({ kube }: OrderSite, namespace: string): Promise<string[]> {
  const { objects } = await kube.list(VOLUME_CLAIM, { namespace });
  return objects.flatMap(({ metadata }) => ("deletionTimestamp" in metadata ? [] : [String(metadata["uid"])]));
}

export async function specOf({ kube }: OrderSite, object: KubeObject): Promise<JsonObject> {
  return objectAt((await kube.get(refOf(object))) ?? {}, "spec");
}

export async function dryRun({ kube }: OrderSite, object: KubeObject, recreate = false) {
  const objects = [
    {
      ref: refOf(object),
      object,
      hash: "",
      recreate,
      ...(object.kind === VOLUME_CLAIM.kind && { keepsFixedFields: true }),
    },
  ];
  const { changes } = await dryRunBundle({
    manifest: { prune: { share: "100%" } } as Parameters<typeof dryRunBundle>[0]["manifest"],
    desired: { bundle: "pos", objects, overlooked: new Map() } as unknown as RenderedBundle,
    running: null,
    committed: null,
    live: { objects: new Map(), unseen: new Map() },
    inventory: [],
    jobs: { run: true, records: [] },
    others: new Map(),
    kube,
    isCancelled: () => false,
  });
  return changes[0];
}

const scale = (apiVersion: string, namespace: string): KubeObject => ({
  apiVersion,
  kind: "Scale",
  metadata: { name: "one", namespace },
  spec: { unit: "kg" },
});
const alwaysHealthy = ({ apiVersion, kind }: KubeObject): Rules => ({
  health: { holdFor: "0", deadline: "60s", rules: [{ apiVersion, kind, cel: "true" }] },
});

export const RECOVERY_SCRIPTS: Readonly<Record<string, (stage: Stage) => Promise<void>>> = {
  "a StatefulSet goes back from a Pod that is never ready, and its good Pod stays": async ({ site, namespace }) => {
    const first = { apiVersion: "v1", kind: "Pod", namespace, name: "db-0" };
    await reach(site, "committed", 1, [statefulSet(namespace, "ready", { replicas: 2 })]);
    const uid = await uidOf(site, first);
    site.assign(2, [statefulSet(namespace, "stuck", { replicas: 2 })]);
    await untilStuckPod(site, namespace);
    await rollBack(site);
    expect(site.events().filter((event) => event.startsWith("recreated"))).toEqual([
      `recreated v1 Pod ${namespace}/db-1`,
    ]);
    expect(await uidOf(site, first)).toBe(uid);
  },

  "a StatefulSet that owns a claim is recreated without it, or not at all": async ({ site, namespace }) => {
    const set = (size: string, rest: JsonObject = {}) =>
      statefulSet(namespace, "ready", { replicas: 0, ...volumes(size), ...rest });
    const recreate = [{ kind: "StatefulSet" }];
    await reach(site, "committed", 1, [set("1Gi")]);
    const uid = await uidOf(site, refOf(set("1Gi")));
    await site.edit(
      claim(namespace, {}, { ownerReferences: [{ apiVersion: "apps/v1", kind: "StatefulSet", name: "db", uid }] }),
    );
    const claims = await claimsIn(site, namespace);
    const renamed = set("2Gi", { serviceName: "other" });
    const message = "is kept: the bundle does not allow the deletion of its volume claim files (prune.allow)";
    expect(await dryRun(site, renamed, true)).toMatchObject({ action: "refused", message });
    site.assign(2, [renamed], { recreate });
    await site.until("reverted", () => site.state() === "reverted 1.0.0");
    expect(site.hold()?.failed[0]?.words).toContain(message);
    expect(await dryRun(site, set("2Gi"), true)).toMatchObject({ action: "recreate" });
    await reach(site, "committed", 3, [set("2Gi")], { recreate });
    expect(await uidOf(site, refOf(renamed))).not.toBe(uid);
    expect(await claimsIn(site, namespace)).toEqual(claims);
  },

  "a namespace and a custom resource stay until their claims may be deleted": async ({ site, namespace, unique }) => {
    const space = { apiVersion: "v1", kind: "Namespace", metadata: { name: `${unique}-own` } };
    const owner = scale(`${unique}.example.com/v1`, namespace);
    const rest = [definition(`${unique}.example.com`, "v1"), map(namespace, "conf")];
    await reach(site, "committed", 1, [...rest, space, owner], alwaysHealthy(owner));
    const ownerReferences = [
      { apiVersion: owner.apiVersion, kind: "Scale", name: "one", uid: await uidOf(site, refOf(owner)) },
    ];
    await site.edit(claim(namespace, {}, { ownerReferences }));
    await site.edit(claim(space.metadata.name));
    const allow = (...kinds: string[]): Rules => ({ prune: { share: "100%", allow: kinds.map((kind) => ({ kind })) } });
    await reach(site, "committed", 2, rest, allow("Namespace"));
    await untilSays(site, "/one: is kept: the bundle does not allow the deletion of its volume claim files");
    await reach(site, "committed", 3, rest, allow("Namespace", "Scale"));
    await untilSays(site, "-own: is kept: the bundle does not allow the deletion of its volume claim files");
    await reach(site, "committed", 4, rest, allow("Namespace", "PersistentVolumeClaim"));
    await gone(site, refOf(owner), refOf(space));
  },

  "a definition keeps its stored version in a rollback, and its objects are not deleted": async ({
    site,
    namespace,
    unique,
  }) => {
    const group = `${unique}.example.com`;
    const [old, next] = [definition(group, "v1beta1"), definition(group, "v1beta1", "v1")];
    const [beta, stable] = [scale(`${group}/v1beta1`, namespace), scale(`${group}/v1`, namespace)];
    await reach(site, "committed", 1, [old, beta], alwaysHealthy(beta));
    const uid = await uidOf(site, refOf(beta));
    await reach(
      site,
      "verifying",
      2,
      [next, stable, deployment("operator", "stuck", {}, namespace)],
      alwaysHealthy(stable),
    );
    expect(await dryRun(site, old)).toMatchObject({
      action: "change",
      warnings: [expect.stringContaining("v1 stays")],
    });
    await rollBack(site);
    expect(objectsAt(await specOf(site, old), "versions")).toMatchObject([
      { name: "v1beta1", storage: true },
      { name: "v1", storage: false },
    ]);
    await reach(site, "committed", 3, [next, stable], alwaysHealthy(stable));
    expect(site.events().filter((event) => event.startsWith("drift"))).toEqual([
      expect.stringContaining(old.metadata.name),
    ]);
    expect(await uidOf(site, refOf(stable))).toBe(uid);
  },

  "defaults of the server do not stop another strategy": async ({ site, namespace }) => {
    const of = (name: string, rest: JsonObject = {}) => deployment(name, "ready", { replicas: 0, ...rest }, namespace);
    const partly = { strategy: { rollingUpdate: { maxSurge: 1 } } };
    await reach(site, "committed", 1, [of("a"), of("b", partly), of("c"), statefulSet(namespace, "ready")]);
    const strategy = { type: "Recreate" };
    const radios = [
      of("a", { strategy }),
      of("b", { strategy }),
      of("c", { strategy: { ...strategy, rollingUpdate: null } }),
    ];
    expect((await dryRun(site, of("a", { strategy })))?.fields.map(({ path }) => path)).toContainEqual(
      expect.stringMatching(/strategy.type$/),
    );
    expect(await dryRun(site, of("a", { strategy: { ...strategy, ...partly.strategy } }))).toMatchObject({
      action: "refused",
    });
    await reach(site, "committed", 2, [
      ...radios,
      statefulSet(namespace, "ready", { updateStrategy: { type: "OnDelete" } }),
    ]);
    for (const radio of radios) expect((await specOf(site, radio))["strategy"]).toEqual(strategy);
  },

  "a rollback takes back a service account and an immutable field": async ({ site, namespace }) => {
    const till = deployment("till", "ready", {}, namespace);
    await reach(site, "committed", 1, [till, map(namespace, "conf")]);
    const bad = withPod(deployment("till", "stuck", {}, namespace), { serviceAccountName: "missing" });
    await reach(site, "verifying", 2, [bad, { ...map(namespace, "conf", "2"), immutable: true }]);
    await rollBack(site);
    expect(JSON.stringify(await specOf(site, till))).not.toContain("serviceAccount");
    expect(await site.data("conf")).toEqual({ v: "1" });
  },

  "old objects stay until the commit, unless they are in the way": async ({ site, namespace }) => {
    const pod = { volumes: [{ name: "files", persistentVolumeClaim: { claimName: "files" } }] };
    const writer = withPod(deployment("writer", "ready", { replicas: 0 }, namespace), pod);
    const old = [map(namespace, "prices-a"), deployment("backend", "ready", {}, namespace)];
    const uids = () => Promise.all(old.map((object) => uidOf(site, refOf(object))));
    await reach(site, "committed", 1, [...old, writer]);
    const before = await uids();
    const rules = { health: { holdFor: "10m", deadline: "1h" }, prune: { share: "100%" } };
    await reach(site, "verifying", 2, [map(namespace, "prices-b")], rules);
    await gone(site, refOf(writer));
    expect([await uids(), (await site.run())?.waitingOn]).toEqual([before, null]);
    site.skip(600_000);
    await gone(site, ...old.map(refOf));
    expect(site.state()).toBe("committed 1.1.0");
  },

  "a finalizer is named, and stops only a version that needs its object": async ({ site, namespace }) => {
    const held = map(namespace, "f3");
    await reach(site, "committed", 1, [map(namespace, "f1"), held]);
    await site.edit({ ...held, metadata: { ...held.metadata, finalizers: ["example.com/keep"] } });
    await reach(site, "committed", 2, [map(namespace, "f1", "2")]);
    const words = `v1 ConfigMap ${namespace}/f3 is being deleted, and waits for the finalizer example.com/keep`;
    await untilSays(site, words);
    await reach(site, "applying", 3, [map(namespace, "f1", "3"), map(namespace, "f3", "3")]);
    await rollBack(site);
    expect(site.hold()?.failed[0]?.words).toBe(`not applied before the deadline: ${words}`);
    await reach(site, "committed", 4, [map(namespace, "f1", "4")]);
    await site.edit(held);
    await site.until("forgotten", () => site.cache.inventory("pos").length === 1);
  },

  "a certificate stays that a controller writes over a placeholder": async ({ site, namespace }) => {
    const secret = (value: string, labels: JsonObject = {}): KubeObject => ({
      apiVersion: "v1",
      kind: "Secret",
      metadata: { name: "tls", namespace, labels },
      type: "kubernetes.io/tls",
      data: { "tls.crt": value, "tls.key": value, "ca.key": value, "server-key.pem": value },
    });
    await reach(site, "committed", 1, [secret("")]);
    await site.edit(secret("Y2VydA=="));
    await reach(site, "committed", 2, [secret("", { chart: "2" })]);
    expect(await site.kube.get(refOf(secret("")))).toMatchObject(secret("Y2VydA==", { chart: "2" }));
    const { data: _, ...withoutPlaceholders } = secret("");
    await reach(site, "committed", 3, [withoutPlaceholders]);
    expect(await site.kube.get(refOf(secret("")))).toMatchObject(secret("Y2VydA=="));
  },
};
