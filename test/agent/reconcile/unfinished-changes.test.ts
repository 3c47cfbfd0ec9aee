import { expect, test } from "vitest";
import type { JsonObject, KubeObject } from "../../../shared/kubernetes/kube-object.ts";
import { rootDocument } from "../../support/fleet.ts";
import { labSite } from "./lab-site.ts";
import { map } from "./order.ts";
import { reach, specOf, untilSays } from "./recovery.ts";

const service = (spec: JsonObject): KubeObject => ({
  apiVersion: "v1",
  kind: "Service",
  metadata: { name: "db", namespace: "shop" },
  spec: { ports: [{ port: 5432 }], ...spec },
});

test("a version that drops `clusterIP: None` fails with the advice that then works", async () => {
  const site = await labSite();
  await reach(site, "committed", 1, [service({ clusterIP: "None" })]);
  site.assign(2, [service({})]);
  await site.until("rolled back", () => site.state() === "reverted 1.0.0");
  expect(JSON.stringify(site.hold())).toMatch(/shop\/db: it stays headless.*list it under `recreate`/);
  await reach(site, "committed", 3, [service({})], { recreate: [{ kind: "Service" }] });
  expect((await specOf(site, service({})))["clusterIP"]).toMatch(/^\d/);
});

test("a namespace whose deletion hangs is reported with the cause that Kubernetes gives", async () => {
  const bundles = rootDocument().bundles.map((each) => ({ ...each, namespaces: ["*"], kinds: ["*", "Namespace"] }));
  const site = await labSite(undefined, { root: { bundles } });
  const namespace = { apiVersion: "v1", kind: "Namespace", metadata: { name: "signage" } };
  const rules = { prune: { share: "100%", allow: [{ kind: "Namespace" }] } };
  await reach(site, "committed", 1, [namespace, map("shop", "conf")], rules);
  const foreign = map("signage", "stays");
  const metadata = { ...foreign.metadata, finalizers: ["example.com/stays"] };
  await site.kube.apply({ ...foreign, metadata }, { manager: "kubectl", force: true, dryRun: false });
  await reach(site, "committed", 2, [map("shop", "conf")], rules);

  await untilSays(site, "Kubernetes cannot finish that");
  expect((await site.run())?.kept).toMatchObject([
    { object: expect.stringContaining("Namespace signage"), message: expect.stringContaining("example.com/stays") },
  ]);
  site.assign(3, [namespace, map("shop", "conf")], rules);
  await untilSays(site, "example.com/stays");
  expect(site.state()).toBe("verifying 1.2.0");
});
