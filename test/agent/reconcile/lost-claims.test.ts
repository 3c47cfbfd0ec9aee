import { expect, test, vi } from "vitest";
import { AppError } from "../../../shared/errors.ts";
import { type JsonObject, refOf } from "../../../shared/kubernetes/kube-object.ts";
import { deployment, labSite } from "./lab-site.ts";

test("a deleted volume claim counts as lost, but not the claim of a Pod, nor claims that cannot be listed", async () => {
  const site = await labSite();
  const spec = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } };
  const create = async (kind: string, name: string, more: JsonObject, content: JsonObject = spec) =>
    (await site.edit({ apiVersion: "v1", kind, metadata: { name, namespace: "shop", ...more }, spec: content })).object;
  const pod = await create("Pod", "data", {}, { containers: [{ name: "a", image: "a" }] });
  const ownerReferences = [{ apiVersion: "v1", kind: "Pod", name: "data", uid: String(pod.metadata["uid"]) }];
  const claims = [
    await create("PersistentVolumeClaim", "data-db-1", {}),
    await create("PersistentVolumeClaim", "data-db-2", { ownerReferences }),
  ];
  const volumeClaimTemplates = [{ metadata: { name: "data" }, spec }];
  site.assign(1, [{ ...deployment("db", "ready", { volumeClaimTemplates }), kind: "StatefulSet" }]);
  await site.until("committed", () => site.state() === "committed 1.0.0");
  const lost = async () => {
    site.skip(60_000);
    await site.run();
    return site.events().filter((event) => event.startsWith("drift"));
  };
  const list = vi.spyOn(site.kube, "list").mockRejectedValue(new AppError("unreachable", "no answer"));
  expect(await lost()).toEqual([]);
  list.mockRestore();
  for (const claim of claims)
    await site.kube.remove(refOf(claim), { uid: String(claim.metadata["uid"]), propagation: "Background" });
  expect(await lost()).toEqual(["drift v1 PersistentVolumeClaim shop/data-db-1"]);
});
