import { describe, expect, it } from "vitest";
import type { BundleManifest } from "../../../shared/contract/documents/bundle-manifest.ts";
import { type JsonObject, type KubeObject, objectAt, refOf } from "../../../shared/kubernetes/kube-object.ts";
import { Client } from "../../lab/kube/client.ts";
import { IMAGE } from "../../shared/render/sample.ts";
import { deployment, labSite } from "./lab-site.ts";
import { definition } from "./recovery.ts";

const TILL = "apps/v1 Deployment shop/till";
const STOPPED = { object: TILL, replicas: 0, wanted: 2 };
const metadata = { name: "till", namespace: "shop" };
const KEDA = { apiVersion: "keda.sh/v1", kind: "Scale", metadata, spec: { scaleTargetRef: { name: "till" } } };
const HPA = {
  apiVersion: "autoscaling/v2",
  kind: "HorizontalPodAutoscaler",
  metadata,
  spec: { maxReplicas: 5, scaleTargetRef: { apiVersion: "apps/v1", kind: "Deployment", name: "till" } },
};
const NOTE = { apiVersion: "v1", kind: "ConfigMap", metadata };

function till(build: number, replicas = 2, fate = "ready"): KubeObject {
  const containers = [{ name: "till", image: IMAGE, env: [{ name: "BUILD", value: String(build) }] }];
  const template: JsonObject = { metadata: { labels: { app: "till", "skerry.dev/test": fate } }, spec: { containers } };
  return deployment("till", "ready", { replicas, template });
}

async function shop(objects: KubeObject[], rules: Partial<BundleManifest> = {}) {
  const site = await labSite();
  await site.edit(definition("keda.sh", "v1"));
  let seq = 0;
  const start = (next: KubeObject[]) =>
    site.assign((seq += 1), next, { prune: { share: "100%" }, health: { holdFor: "0", deadline: "9d" }, ...rules });
  const untilCommitted = () =>
    site.until("committed", () => {
      // A custom resource without a status is healthy only after a grace period.
      site.skip(1_000);
      return site.state() === `committed 1.${seq - 1}.0`;
    });
  const release = async (...next: KubeObject[]) => {
    start(next);
    await untilCommitted();
  };
  await release(...objects);
  return {
    ...site,
    start,
    untilCommitted,
    release,
    scale: async (replicas: number, manager = "kubectl") => {
      const path = "/apis/apps/v1/namespaces/shop/deployments/till/scale";
      const client = new Client(site.lab);
      const { body } = await client.patch(path, "merge-patch+json", { spec: { replicas } }, `?fieldManager=${manager}`);
      const seen = () => Number(site.live().view().objects.get(TILL)?.resourceVersion);
      await site.until("seen", () => seen() >= Number(objectAt(body, "metadata")["resourceVersion"]));
    },
    scaled: async () => (await site.run())?.scaled,
    replicas: async () => objectAt((await site.kube.get(refOf(till(1)))) ?? {}, "spec")["replicas"],
  };
}

describe("a number of replicas that somebody has set", () => {
  it("is kept and reported, until it is set to that of the version again", async () => {
    const site = await shop([till(1)]);
    await site.scale(4);
    await site.release(till(2, 3));
    expect([await site.replicas(), await site.scaled()]).toEqual([4, [{ object: TILL, replicas: 4, wanted: 3 }]]);
    await site.scale(3);
    expect(await site.scaled()).toEqual([]);
    await site.release(till(2, 1));
    expect([await site.replicas(), await site.scaled()]).toEqual([1, []]);
  });

  it("is replaced if it is the zero that the running version asks for", async () => {
    const site = await shop([till(1, 0)]);
    for (const replicas of [1, 0]) await site.scale(replicas);
    expect(await site.scaled()).toEqual([]);
    await site.release(till(1, 2));
    expect(await site.replicas()).toBe(2);
  });

  it("is not reported if the bundle ignores the field", async () => {
    const ignore = [{ kind: "Deployment", paths: ["/spec/replicas"] }];
    const site = await shop([till(1)], { drift: { mode: "correct", ignore } });
    await site.scale(0);
    await site.release(till(2));
    expect([await site.replicas(), await site.scaled()]).toEqual([0, []]);
  });
});

describe("a workload that somebody has stopped", () => {
  it("is untested from the version that changes its Pods, until a version brings the old Pods back", async () => {
    const site = await shop([till(1)]);
    await site.release(till(1), NOTE);
    await site.scale(0);
    await site.release(till(1));
    expect(await site.scaled()).toEqual([STOPPED]);
    await site.release(till(2));
    expect(await site.scaled()).toEqual([{ ...STOPPED, untested: true }]);
    site.restart();
    await site.release(till(2), NOTE);
    expect(await site.scaled()).toEqual([{ ...STOPPED, untested: true }]);
    await site.release(till(1));
    expect([await site.replicas(), await site.scaled()]).toEqual([0, [STOPPED]]);
  });

  it("is untested if it is stopped half way through an update whose Pods cannot start", async () => {
    const site = await shop([till(1)]);
    site.start([till(2, 2, "stuck")]);
    await site.until("verifying", () => site.state() === "verifying 1.1.0");
    await site.scale(0);
    await site.untilCommitted();
    expect(await site.scaled()).toEqual([{ ...STOPPED, untested: true }]);
  });

  it("is reported although it has a HorizontalPodAutoscaler, which never sets zero", async () => {
    const site = await shop([till(1), HPA]);
    await site.scale(3, "hpa");
    expect(await site.scaled()).toEqual([]);
    await site.scale(0);
    expect(await site.scaled()).toMatchObject([STOPPED]);
  });
});

describe("an autoscaler", () => {
  it("that is in no bundle is known by its name", async () => {
    const site = await shop([till(1)]);
    await site.scale(3, "kube-controller-manager");
    expect(await site.scaled()).toEqual([]);
  });

  it.each([0, 5])("of another kind may set %i, until a version removes it", async (replicas) => {
    const site = await shop([till(1), KEDA]);
    await site.scale(replicas, "operator");
    await site.release(till(2), KEDA);
    expect([await site.replicas(), await site.scaled()]).toEqual([replicas, []]);
    await site.release(till(2));
    expect([await site.replicas(), await site.scaled()]).toEqual([2, []]);
  });
});
