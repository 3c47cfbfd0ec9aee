/**
 * A site takes each upgrade of a real chart and goes back, once by a rollback and once by a revert.
 * It must then equal a twin that never had the upgrade. Charts have fixed names and cluster-wide
 * objects, so the site and its twin each get a cluster of their own.
 */
import { afterAll, beforeAll, expect, it } from "vitest";
import { connect } from "../../../agent/kube/connect.ts";
import type { Kube } from "../../../agent/kube/kube.ts";
import type { BundleManifest } from "../../../shared/contract/documents/bundle-manifest.ts";
import { describeLoss } from "../../../shared/contract/messages/losses.ts";
import {
  formatRef,
  groupKindOf,
  type Json,
  type KubeObject,
  objectAt,
  objectsAt,
  refOf,
} from "../../../shared/kubernetes/kube-object.ts";
import { imagesOf } from "../../../shared/render/images.ts";
import { deployment, siteOn } from "../../agent/reconcile/lab-site.ts";
import { ORDER_ROOT } from "../../agent/reconcile/order.ts";
import { clustersOf } from "../../lab/demo/clusters.ts";
import { Undo } from "../../lab/demo/undo.ts";
import { waitFor, waitUntil } from "../../support/wait.ts";
import { startControlPlane } from "../cluster.ts";
import { playControllers } from "../played-controllers.ts";
import { chartsToUpgrade, namespaceOf, renderChart, withImagesOf } from "../round-trip/charts.ts";
import { differences, fieldsOfValues } from "../round-trip/compare.ts";
import { playOnce } from "../round-trip/controllers.ts";

const PATIENCE = { everyMs: 300 };

function settingsFor(objects: readonly KubeObject[]): Partial<BundleManifest> {
  const pinned = new Set(objects.flatMap(imagesOf).map(({ image }) => image));
  const images = Array.from(pinned, (image) => image.split("@")).map(([ref = "", digest = ""]) => ({ ref, digest }));
  return { images, floor: [1, 1], health: { holdFor: "0", deadline: "1h" } };
}

const undo = new Undo();
let kubes: Kube[] = [];
beforeAll(async () => {
  const plane = await startControlPlane({ sites: 2 });
  undo.add(() => plane.stop());
  if (plane.etcd === null || plane.cannotRun.length > 0) throw new Error("this test needs its own whole clusters");
  for (const controllers of clustersOf(plane.sites, undo).map(playControllers)) undo.add(() => controllers.stop());
  const connected = await Promise.all(plane.sites.map(({ kubeconfig }) => connect({ kubeconfig })));
  for (const kube of connected) undo.add(() => kube.close());
  kubes = connected;
});
afterAll(() => undo.all());

/** `all` has the objects of all versions. */
async function siteFor(kube: Kube, namespace: string, all: readonly KubeObject[]) {
  const kinds = ["*", ...new Set(all.map(groupKindOf))];
  const bundles = ORDER_ROOT("").bundles.map((each) => ({ ...each, kinds, namespaces: [namespace, "kube-system"] }));
  const site = await siteOn(kube, { namespace, root: { bundles } });
  const list = async (kind: string) => (await kube.list({ apiVersion: "v1", kind }, { namespace })).objects;
  const reach = async (state: string, seq: number): Promise<void> => {
    const wanted = `${state} 1.${seq - 1}.0`;
    let waitingOn: unknown;
    const isReached = async () => {
      const wasThere = site.state() === wanted;
      await playOnce(kube, await list("PersistentVolumeClaim"));
      waitingOn = (await site.run())?.waitingOn;
      const failure = site.hold()?.failed.find(({ code }) => code !== "unhealthy");
      if (failure !== undefined) throw new Error(`before ${wanted}: ${failure.words}`);
      const refusal = site.cache.nextEventBatch(100).find(({ kind }) => kind === "refused");
      if (refusal !== undefined) throw new Error(`before ${wanted}: ${refusal.words}`);
      return wasThere && site.state() === wanted;
    };
    await waitUntil(isReached, () => `${wanted}, but is ${site.state()}: ${waitingOn}`, PATIENCE);
  };
  const commit = async (seq: number, objects: readonly KubeObject[], item = {}): Promise<void> => {
    site.assign(seq, objects, settingsFor(objects), item);
    await reach("committed", seq);
  };
  const refs = [...new Map(all.map((object) => [formatRef(refOf(object)), refOf(object)])).values()];
  const fields = async (): Promise<Map<string, string>> => {
    const found = await Promise.all(refs.map((ref) => kube.get(ref).catch(() => null)));
    const objects = [...found.filter((object) => object !== null), ...(await list("PersistentVolumeClaim"))];
    const pods = (await list("Pod")).map((pod) =>
      JSON.stringify(objectsAt(objectAt(pod, "spec"), "containers").map(({ image, args, env }) => [image, args, env])),
    );
    const values = objects.map((object): [string, Json] => [formatRef(refOf(object)), object]);
    // Each cluster has its own certificate authority.
    return fieldsOfValues([...values, ["Pods", pods.toSorted()]], (text) =>
      text.replaceAll(/"caBundle":"[^"]+"/g, '"caBundle":"set"'),
    );
  };
  const losses = async (): Promise<string[]> => {
    await site.until("the site has looked for losses", () => site.hold()?.admitted === undefined);
    return (site.hold()?.losses ?? []).map(describeLoss);
  };
  return { ...site, reach, commit, fields, losses };
}

// The webhook of ingress-nginx needs cert-manager, which stays installed after its own test.
const charts = chartsToUpgrade(process.env["SKERRY_CHARTS"]);

it.for(charts)("upgrades of $example lose nothing, and can be undone", { timeout: 1_800_000 }, async (chart) => {
  const namespace = namespaceOf(chart);
  const versions = await Promise.all(chart.versions.map((version) => renderChart(chart, version)));
  const broken = deployment("broken", "stuck", {}, namespace);
  const [site, twin] = await Promise.all(kubes.map((kube) => siteFor(kube, namespace, [...versions.flat(), broken])));
  if (site === undefined || twin === undefined) throw new Error("two clusters are needed");
  const equalsTwin = (after: string) =>
    waitFor(async () => {
      await Promise.all([site.run(), twin.run()]);
      const found = differences(await site.fields(), await twin.fields());
      if (found.length > 0) throw new Error(`after ${after}:\n${found.join("\n")}`);
    }, PATIENCE);

  // Each version takes three numbers: for its failing variant, for itself, and for new images.
  for (const [index, objects] of versions.entries()) {
    const [name, earlier, seq] = [chart.versions[index], versions[index - 1], 3 * index + 2];
    if (earlier !== undefined) {
      const failing = [...objects, broken];
      site.assign(seq - 1, failing, settingsFor(failing));
      await site.reach("verifying", seq - 1);
      site.skip(3_600_000);
      await site.reach("reverted", seq - 2);
      await equalsTwin(`the rollback from ${name}`);

      await site.commit(seq, objects);
      expect.soft(await site.losses(), `the losses of ${name}`).toEqual([]);
      expect(differences(await site.fields(), await twin.fields())).not.toEqual([]);
      await site.commit(seq - 2, withImagesOf(`after ${index - 1}`, earlier), { back: true });
      await equalsTwin(`the revert of ${name}`);
    }
    await Promise.all([site, twin].map((each) => each.commit(seq, objects)));
    await Promise.all([site, twin].map((each) => each.commit(seq + 1, withImagesOf(`after ${index}`, objects))));
    expect.soft(await twin.losses(), `the losses of new images for ${name}`).toEqual([]);
  }
});
