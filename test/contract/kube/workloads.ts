import { expect, test } from "vitest";
import type { WatchEvent } from "../../../agent/kube/kube.ts";
import { refOf } from "../../../shared/kubernetes/kube-object.ts";
import { waitUntil } from "../../support/wait.ts";
import { at, DEPLOYMENT, deployment, gone, metaOf, OURS, watch } from "./objects.ts";
import type { Ground } from "./suite.ts";

/** The kubelets of the tests never make these pods ready. */
const STUCK = { "skerry.dev/test": "stuck" };

export function running(ground: Ground, canBeStuck: boolean): void {
  const isAvailable = (name: string) => (event: WatchEvent) =>
    "object" in event && event.object.metadata.name === name && at(event.object, "status", "availableReplicas") === 1;

  test("a Deployment becomes available", async () => {
    const { kube, namespace } = ground;
    const watched = watch(kube, DEPLOYMENT, { namespace });
    await kube.apply(deployment(namespace, "well"), OURS);
    const event = await watched.first("available", isAvailable("well"));
    expect(at("object" in event ? event.object : null, "status", "observedGeneration")).toBe(1);
    await watched.stop();
  });

  if (canBeStuck) {
    test("a Deployment with stuck pods does not, but a later one does", async () => {
      const { kube, namespace } = ground;
      const watched = watch(kube, DEPLOYMENT, { namespace });
      const stuck = await kube.apply(deployment(namespace, "stuck", { labels: STUCK }), OURS);
      await kube.apply(deployment(namespace, "later"), OURS);
      await watched.first("available", isAvailable("later"));
      const left = await waitUntil(async () => {
        const object = await kube.get(refOf(stuck.object));
        return at(object ?? undefined, "status", "unavailableReplicas") === 1 ? object : null;
      }, "the stuck one has its pod");
      expect(at(left, "status", "availableReplicas") ?? 0).toBe(0);
      expect(watched.events.some(isAvailable("stuck"))).toBe(false);
      await watched.stop();
    });
  }

  test("deleting a Deployment deletes its pods", async () => {
    const { kube, namespace } = ground;
    const { object } = await kube.apply(deployment(namespace, "leaving"), OURS);
    const pods = () => kube.list({ apiVersion: "v1", kind: "Pod" }, { namespace, labels: "app=leaving" });
    await waitUntil(async () => (await pods()).objects.length === 1, "a pod");
    await kube.remove(refOf(object), { uid: metaOf(object, "uid"), propagation: "Foreground" });
    await gone(kube, refOf(object));
    await waitUntil(async () => (await pods()).objects.length === 0, "no pod");
  });
}
