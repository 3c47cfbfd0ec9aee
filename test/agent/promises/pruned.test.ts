import { describe, expect, it } from "vitest";
import { type KubeObject, objectAt } from "../../../shared/kubernetes/kube-object.ts";
import { kindNamed } from "../../lab/kube/catalog.ts";
import { configMap } from "../../support/fleet.ts";
import { labSite } from "../reconcile/lab-site.ts";

describe("a pruned object", () => {
  const SECRETS = kindNamed("secrets");
  const old: KubeObject = { apiVersion: "v1", kind: "Secret", metadata: { name: "old", namespace: "shop" } };

  async function pruned() {
    const site = await labSite();
    const find = () => site.lab.store.get(SECRETS, "shop", "old");
    site.assign(1, [configMap("kept"), old]);
    await site.until("committed", () => site.state() === "committed 1.0.0");
    const stored = find() as KubeObject;
    site.assign(2, [configMap("kept")]);
    await site.until("pruned", () => find() === null && site.cache.inventory("pos").length === 1);
    site.assign(3, [configMap("kept", { v: "3" })]);
    await site.until("committed", () => site.state() === "committed 1.2.0");
    site.restart();
    return { ...site, stored, find };
  }

  it("is pruned again each time that the datastore brings it back, also versions later", async () => {
    const site = await pruned();
    for (let times = 0; times < 2; times += 1) {
      site.lab.store.put(SECRETS, site.stored);
      await site.until("pruned again", () => site.find() === null);
    }
  });

  it("stays where somebody has created it again, even with the label of the bundle", async () => {
    const site = await pruned();
    await site.edit({ ...old, metadata: { ...old.metadata, labels: objectAt(site.stored.metadata, "labels") } });
    await site.until("seen", () => site.live().view().objects.has("v1 Secret shop/old"));
    await site.run();
    expect(site.find()).not.toBeNull();
  });
});
