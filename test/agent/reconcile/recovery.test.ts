import { expect, it } from "vitest";
import { refOf } from "../../../shared/kubernetes/kube-object.ts";
import { heldFor } from "../target/sample.ts";
import { deployment, labSite } from "./lab-site.ts";
import { map } from "./order.ts";
import {
  claim,
  claimsIn,
  dryRun,
  reach,
  rollBack,
  specOf,
  statefulSet,
  untilSays,
  untilStuckPod,
  volumes,
} from "./recovery.ts";
import { revert, revertWithJobs, till } from "./undo.ts";

it("a revert leaves the number of replicas to an autoscaler that has set it since", async () => {
  const site = await labSite();
  await reach(site, "committed", 1, [till("shop")]);
  await reach(site, "committed", 2, [till("shop", 5)]);
  await fetch(`${site.lab.server}/apis/apps/v1/namespaces/shop/deployments/till/scale?fieldManager=autoscaler`, {
    method: "PATCH",
    headers: { authorization: `Bearer ${site.lab.token}`, "content-type": "application/merge-patch+json" },
    body: JSON.stringify({ spec: { replicas: 3 } }),
  });
  await revert(site, 1, [till("shop")]);
  expect(await specOf(site, till("shop"))).toMatchObject({ replicas: 3 });
});

it("a revert keeps a claim that the version has added, and falls back if it fails", async () => {
  const site = await labSite();
  const [good, bad] = [[map("shop", "conf")], [deployment("menu", "ready"), claim("shop")]];
  await reach(site, "committed", 1, good);
  await reach(site, "committed", 2, bad);
  const claims = await claimsIn(site, "shop");
  await revert(site, 1, good);
  await untilSays(site, "PersistentVolumeClaim shop/files");
  expect(await claimsIn(site, "shop")).toEqual(claims);

  await reach(site, "committed", 3, bad, { floor: [1, 1] });
  await site.until("the ConfigMap is gone", async () => (await site.names()).length === 0);
  site.lab.forbid.push({ user: "skerry", verb: "patch", resource: "configmaps" });
  site.assign(1, good, {}, { back: true });
  await untilSays(site, "forbidden");
  await rollBack(site);
  expect(site.state()).toBe("reverted 1.2.0");
  expect(await site.names("Deployment", "apps/v1")).toEqual(["menu"]);
});

it("a revert waits for a hold, and does not go below the floor", async () => {
  const site = await labSite();
  const [good, bad] = [[map("shop", "conf")], [map("shop", "conf"), map("shop", "added")]];
  await reach(site, "committed", 1, good);
  await reach(site, "committed", 2, bad);
  site.now({ maintenanceHold: heldFor("10m") });
  site.assign(1, good, {}, { back: true });
  await untilSays(site, "held");
  expect((await site.names()).toSorted()).toEqual(["added", "conf"]);
  site.now({ maintenanceHold: null });
  await site.until("the revert", async () => (await site.names()).join() === "conf");

  await reach(site, "committed", 3, bad, { floor: [1, 3] });
  site.assign(1, good, {}, { back: true });
  await untilSays(site, "below-floor");
  expect((await site.names()).toSorted()).toEqual(["added", "conf"]);
});

it("a site that may not delete an abandoned Job completes its revert, and reports the Job", async () => {
  const site = await labSite();
  site.lab.forbid.push({ user: "skerry", verb: "delete", resource: "jobs.batch" });
  await revertWithJobs(site, "shop");
  await untilSays(site, "Job shop/abandoned came from an earlier version, and cannot start: delete it");
});

it.each(["delete", "*"])("a site without the right `%s` for Pods says what its StatefulSet needs", async (verb) => {
  const site = await labSite();
  await reach(site, "committed", 1, [statefulSet("shop", "ready")]);
  site.assign(2, [statefulSet("shop", "stuck")]);
  await untilStuckPod(site, "shop");
  site.lab.forbid.push({ user: "skerry", verb, resource: "pods" });
  site.restart();
  site.skip(60_000);
  await untilSays(site, "delete that Pod, or run `skerry-agent install` to give the agent this right");
  site.lab.forbid.length = 0;
  await site.until("reverted", () => site.state() === "reverted 1.0.0");
});

it("lets a retention policy delete claims only where prune.allow names the StatefulSet", async () => {
  const site = await labSite();
  const set = (replicas: number) => [statefulSet("shop", "ready", { replicas, ...volumes("1Gi") })];
  await reach(site, "committed", 1, set(3));
  await reach(site, "committed", 2, set(2));
  expect(await claimsIn(site, "shop")).toHaveLength(3);
  await reach(site, "committed", 3, set(1), { prune: { share: "50%", allow: [{ kind: "StatefulSet", name: "db" }] } });
  expect(await claimsIn(site, "shop")).toHaveLength(2);
  site.lab.forbid.push({ user: "skerry", verb: "list", resource: "persistentvolumeclaims" });
  await reach(site, "committed", 4, [map("shop", "conf")]);
  await untilSays(site, "is kept: the bundle does not allow the deletion of all its volume claims");
});

it("recreates a claim only with prune.allow, and keeps the new one in a rollback", async () => {
  const site = await labSite();
  const recreate = [{ kind: "PersistentVolumeClaim" }];
  const fast = claim("shop", { storageClassName: "fast" });
  await reach(site, "committed", 1, [claim("shop")]);
  const first = await claimsIn(site, "shop");
  site.assign(2, [fast], { recreate });
  await site.until("reverted", () => site.state() === "reverted 1.0.0");
  expect(site.hold()?.failed[0]?.words).toContain("restore the earlier value, list the field under `drift.ignore`");
  await reach(site, "verifying", 3, [fast, deployment("till", "stuck")], {
    recreate,
    prune: { share: "0%", allow: recreate },
  });
  const second = await claimsIn(site, "shop");
  expect(second).not.toEqual(first);
  site.skip(60_000);
  await site.until("reverted", () => site.state() === "reverted 1.0.0");
  expect(await claimsIn(site, "shop")).toEqual(second);
  expect(site.events()).toContain("drift v1 PersistentVolumeClaim shop/files");
});

it("keeps the fixed fields of a claim, applies the rest, and reports that once", async () => {
  const site = await labSite();
  const next = claim(
    "shop",
    { storageClassName: "fast", resources: { requests: { storage: "2Gi" } } },
    { labels: { a: "b" } },
  );
  await reach(site, "committed", 1, [claim("shop", { storageClassName: "slow" })]);
  const before = await claimsIn(site, "shop");
  expect(await dryRun(site, next)).toMatchObject({
    action: "change",
    warnings: [expect.stringContaining("storageClassName")],
  });
  await reach(site, "committed", 2, [next]);
  site.restart();
  await reach(site, "committed", 3, [next, map("shop", "conf")]);
  expect(await site.kube.get(refOf(next))).toMatchObject({
    metadata: { uid: before[0], labels: { a: "b" } },
    spec: { storageClassName: "slow", resources: { requests: { storage: "2Gi" } } },
  });
  expect(site.events().filter((event) => event.startsWith("drift"))).toHaveLength(1);
});
