import { randomBytes } from "node:crypto";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { connect } from "../../agent/kube/connect.ts";
import type { Kube } from "../../agent/kube/kube.ts";
import type { BundleManifest } from "../../shared/contract/documents/bundle-manifest.ts";
import { formatRef, type JsonObject, type KubeObject, refOf } from "../../shared/kubernetes/kube-object.ts";
import { compileHealthRules } from "../../shared/render/health-rules.ts";
import { DEFINITION, IS_OPEN, TILL, TILL_PATH, till } from "../agent/observe/custom-kind.ts";
import { reconcilingSite } from "../agent/reconcile/reconciling-site.ts";
import { metaOf, podTemplate } from "../contract/kube/objects.ts";
import { ask } from "../lab/demo/cluster.ts";
import { IMAGE } from "../shared/render/sample.ts";
import { waitUntil } from "../support/wait.ts";
import { type SiteAccess, sitesOfThisRun } from "./sites.ts";

const ADMIN = { manager: "tester", force: true, dryRun: false };
const NAMESPACE = `health-${randomBytes(4).toString("hex")}`;

let site: SiteAccess;
let kube: Kube & { close(): void };
beforeAll(async () => {
  const [first] = await sitesOfThisRun();
  if (first === undefined) throw new Error("a run has sites");
  site = first;
  kube = await connect({ kubeconfig: site.kubeconfig });
  await kube.apply({ apiVersion: "v1", kind: "Namespace", metadata: { name: NAMESPACE } }, ADMIN);
  await kube.apply(DEFINITION, ADMIN);
});
afterAll(async () => {
  for (const object of [{ ...DEFINITION }, { apiVersion: "v1", kind: "Namespace", metadata: { name: NAMESPACE } }]) {
    const found = await kube.get(refOf(object));
    if (found !== null) await kube.remove(refOf(found), { uid: metaOf(found, "uid"), propagation: "Background" });
  }
  kube.close();
});

const here = (object: KubeObject): KubeObject => ({
  ...object,
  metadata: { ...object.metadata, namespace: NAMESPACE },
});

/** An assigned bundle; `run` is one reconcile cycle. */
function cycleOn(objects: readonly KubeObject[], health: BundleManifest["health"]) {
  const root = {
    bundles: [{ pattern: "pos*", keys: ["pos"], threshold: 1, epoch: 1, namespaces: [NAMESPACE], kinds: ["*"] }],
  };
  const agent = reconcilingSite(kube, { root, namespace: NAMESPACE });
  onTestFinished(agent.close);
  agent.assign(1, objects, { health });
  return { state: () => agent.hold()?.state, run: agent.run, live: agent.live() };
}

const deployment = (name: string, spec: JsonObject): KubeObject => ({
  apiVersion: "apps/v1",
  kind: "Deployment",
  metadata: { name },
  spec: {
    selector: { matchLabels: { app: name } },
    template: podTemplate({ app: name }, { image: IMAGE }),
    ...spec,
  },
});

describe("health on a real server", () => {
  it("commits a custom resource only when its health rule is true", async () => {
    const health = { holdFor: "0", deadline: "60s", rules: [{ ...TILL, cel: IS_OPEN }] };
    const { run, state, live } = cycleOn([here(till())], health);
    const says = (status: JsonObject) =>
      ask({ ...site, agentTokenFile: "" }, "PATCH", `${TILL_PATH.replace("/shop/", `/${NAMESPACE}/`)}/status`, {
        status,
      });
    const waits = (words: string) =>
      waitUntil(async () => {
        const situation = await run();
        return situation?.waitingOn === `${formatRef(refOf(here(till())))} ${words}`;
      }, words);
    await waits(`does not meet its health rule \`${IS_OPEN}\`: No such key: status`);
    await says({ phase: "Closed" });
    await waits(`does not meet its health rule \`${IS_OPEN}\``);
    expect(state()).toBe("verifying");
    await says({ phase: "Open" });
    await waitUntil(async () => {
      await run();
      return state() === "committed";
    }, "it is committed");

    // A new rule makes the watch send all objects again.
    const closed = compileHealthRules([{ ...TILL, cel: "object.status.phase == 'Closed'" }]);
    live.setRules("pos", { health: closed, overlooked: new Map() });
    const verdict = () => live.view().objects.get(formatRef(refOf(here(till()))))?.verdict;
    expect(verdict()).toMatchObject({ reason: "is checked again, because its health rule changed" });
    await waitUntil(
      async () => JSON.stringify(verdict()).includes("does not meet its health rule"),
      "it is judged anew",
    );
    live.close();
  });

  it("workloads of all kinds become healthy with the real controllers", async (context) => {
    if (!site.workloads) context.skip("no controllers or nodes run here");
    const labels = { app: "set" };
    const template = podTemplate(labels, { image: IMAGE });
    const job = { restartPolicy: "Never", containers: [{ name: "main", image: IMAGE }] };
    const objects: KubeObject[] = [
      deployment("three", { replicas: 3 }),
      deployment("none", { replicas: 0 }),
      {
        apiVersion: "apps/v1",
        kind: "StatefulSet",
        metadata: { name: "set" },
        spec: { replicas: 2, serviceName: "set", selector: { matchLabels: labels }, template },
      },
      {
        apiVersion: "apps/v1",
        kind: "DaemonSet",
        metadata: { name: "each" },
        spec: { selector: { matchLabels: { app: "each" } }, template: podTemplate({ app: "each" }, { image: IMAGE }) },
      },
      {
        apiVersion: "apps/v1",
        kind: "ReplicaSet",
        metadata: { name: "bare" },
        spec: {
          replicas: 1,
          selector: { matchLabels: { app: "bare" } },
          template: podTemplate({ app: "bare" }, { image: IMAGE }),
        },
      },
      { apiVersion: "v1", kind: "Pod", metadata: { name: "one" }, spec: { containers: job.containers } },
      { apiVersion: "batch/v1", kind: "Job", metadata: { name: "once" }, spec: { template: { spec: job } } },
      {
        apiVersion: "batch/v1",
        kind: "CronJob",
        metadata: { name: "often" },
        spec: { schedule: "0 0 1 1 *", jobTemplate: { spec: { template: { spec: job } } } },
      },
      { apiVersion: "v1", kind: "Service", metadata: { name: "till" }, spec: { ports: [{ port: 80 }] } },
      {
        apiVersion: "v1",
        kind: "PersistentVolumeClaim",
        metadata: { name: "disk" },
        spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } },
      },
      {
        apiVersion: "autoscaling/v2",
        kind: "HorizontalPodAutoscaler",
        metadata: { name: "three" },
        spec: {
          minReplicas: 3,
          maxReplicas: 3,
          scaleTargetRef: { apiVersion: "apps/v1", kind: "Deployment", name: "three" },
        },
      },
      {
        apiVersion: "policy/v1",
        kind: "PodDisruptionBudget",
        metadata: { name: "three" },
        spec: { minAvailable: 1, selector: { matchLabels: { app: "three" } } },
      },
      {
        apiVersion: "networking.k8s.io/v1",
        kind: "Ingress",
        metadata: { name: "till" },
        spec: { defaultBackend: { service: { name: "till", port: { number: 80 } } } },
      },
    ];
    const { run, state } = cycleOn(objects.map(here), { holdFor: "2s", deadline: "60s" });
    await waitUntil(async () => {
      const situation = await run();
      if (state() === "failed") throw new Error(JSON.stringify(situation));
      return state() === "committed";
    }, "all are healthy, and stay so");
  });
});
