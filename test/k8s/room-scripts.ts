/** These scripts need the real scheduler, and the real controllers of Deployments and quotas. */
import { expect } from "vitest";
import { type JsonObject, type KubeObject, objectAt, refOf } from "../../shared/kubernetes/kube-object.ts";
import { deployment } from "../agent/reconcile/lab-site.ts";
import type { Stage } from "../agent/reconcile/order.ts";
import { reach, rollBack, specOf, untilSays, untilStuckPod, withPod } from "../agent/reconcile/recovery.ts";
import { IMAGE } from "../shared/render/sample.ts";

const RECREATE = { strategy: { type: "Recreate" } };

/** Each of the two nodes has room for one Pod. Each script takes another port. */
function brokerOn(port: number, namespace: string) {
  return (version: string, fate: "ready" | "stuck", rest: JsonObject = {}): KubeObject =>
    withPod(deployment("broker", fate, { replicas: 2, ...rest }, namespace), {
      hostname: version,
      containers: [{ name: "broker", image: IMAGE, ports: [{ containerPort: port, hostPort: port }] }],
    });
}

async function runningVersions({ site, namespace }: Stage): Promise<unknown[]> {
  const { objects } = await site.kube.list({ apiVersion: "v1", kind: "Pod" }, { namespace });
  return objects
    .filter((pod) => objectAt(pod, "status")["phase"] === "Running" && !("deletionTimestamp" in pod.metadata))
    .map((pod) => objectAt(pod, "spec")["hostname"]);
}

export const ROOM_SCRIPTS: Readonly<Record<string, (stage: Stage) => Promise<void>>> = {
  "a rollback makes room on a host port, and restores the strategy, also after a restart": async (stage) => {
    const { site, namespace } = stage;
    const broker = brokerOn(1883, namespace);
    const good = broker("v1", "ready");
    await reach(site, "committed", 1, [good]);
    const before = await specOf(site, good);
    await reach(site, "verifying", 2, [broker("v2", "stuck", RECREATE)]);
    await untilStuckPod(site, namespace);
    site.skip(60_000);
    await site.until("room", async () => JSON.stringify(await specOf(site, good)).includes('"maxUnavailable":1'));
    site.restart();
    await site.until("reverted", () => site.state() === "reverted 1.0.0");
    expect(await runningVersions(stage)).toEqual(["v1", "v1"]);
    expect(await specOf(site, good)).toEqual(before);
    expect(site.events().join()).not.toContain("drift");
  },

  "an update without room keeps the old Pods and names the remedy, which can be reverted": async (stage) => {
    const { site, namespace } = stage;
    const broker = brokerOn(1884, namespace);
    await reach(site, "committed", 1, [broker("v1", "ready")]);
    site.assign(2, [broker("v2", "ready")]);
    await untilSays(site, "free ports");
    await rollBack(site);
    expect(site.hold()?.failed[0]?.words).toMatch(/free ports.*`Recreate`/);
    expect(await runningVersions(stage)).toEqual(["v1", "v1"]);
    await reach(site, "committed", 3, [broker("v3", "ready", RECREATE)], { floor: [1, 1] });
    site.assign(1, [broker("v1", "ready")], {}, { back: true });
    await site.until("the revert", () => site.state() === "committed 1.0.0");
    expect(await runningVersions(stage)).toEqual(["v1", "v1"]);
  },

  "a fix gets the room of Pods that have never worked": async (stage) => {
    const { site, namespace } = stage;
    const broker = brokerOn(1885, namespace);
    await reach(site, "verifying", 1, [broker("v1", "stuck")]);
    await untilStuckPod(site, namespace);
    await reach(site, "committed", 2, [broker("v2", "ready")]);
    expect(await runningVersions(stage)).toEqual(["v2", "v2"]);
  },

  "a rollback makes room in a quota": async (stage) => {
    const { site, namespace } = stage;
    const metadata = { name: "small", namespace };
    const quota = { apiVersion: "v1", kind: "ResourceQuota", metadata, spec: { hard: { pods: "1" } } };
    await site.edit(quota);
    await site.until("a quota", async () => "used" in objectAt((await site.kube.get(refOf(quota))) ?? {}, "status"));
    await reach(site, "committed", 1, [withPod(deployment("till", "ready", {}, namespace), { hostname: "v1" })]);
    await reach(site, "verifying", 2, [deployment("till", "stuck", RECREATE, namespace)]);
    await untilStuckPod(site, namespace);
    await rollBack(site);
    expect(await runningVersions(stage)).toEqual(["v1"]);
  },
};
