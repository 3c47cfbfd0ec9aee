import { describe, expect, it } from "vitest";
import { type JsonObject, type KubeObject, objectAt } from "../../../shared/kubernetes/kube-object.ts";
import { Client } from "../../lab/kube/client.ts";
import { IMAGE } from "../../shared/render/sample.ts";
import { deployment, labSite } from "./lab-site.ts";

const SECRET = "cannot log in with hunter2";
const LATE = { health: { holdFor: "0", deadline: "10m" } };
const LOOP = "CrashLoopBackOff: container till exited with code 1, in apps/v1 Deployment shop/till";
const DOWN = { state: { terminated: { exitCode: 1, reason: "Error" } }, ready: false };

function template(fate: string, restartPolicy = "Always"): JsonObject {
  const env = [{ name: "LOG", value: `${"starting\n".repeat(80)}${SECRET}` }];
  const spec = { restartPolicy, containers: [{ name: "till", image: IMAGE, env }] };
  return { metadata: { labels: { app: "till", "skerry.dev/test": fate } }, spec };
}

const till = (fate: string): KubeObject => deployment("till", "ready", { template: template(fate) });

/** A site that has committed a healthy till. */
async function shop(...forbidden: string[]) {
  const site = await labSite();
  site.lab.forbid.push(...forbidden.map((resource) => ({ user: "skerry", verb: "*", resource })));
  const reach = (state: string) => site.until(state, () => site.state() === state);
  const waitsOn = (text: string) =>
    site.until(text, async () => (await site.run())?.waitingOn?.includes(text) === true);
  /** Plays the kubelet for the Pod of the till with this fate. */
  const report = async (fate: string, container: JsonObject) => {
    const labels = `app=till,skerry.dev/test=${fate}`;
    const find = async () => (await site.kube.list({ apiVersion: "v1", kind: "Pod" }, { labels })).objects[0];
    await site.until("a Pod", async () => "startTime" in objectAt((await find()) ?? {}, "status"));
    const ready = {
      type: "Ready",
      status: container["ready"] ? "True" : "False",
      lastTransitionTime: "2020-01-01T00:00:00Z",
    };
    const status = { phase: "Running", conditions: [ready], containerStatuses: [{ name: "till", ...container }] };
    const path = `/api/v1/namespaces/shop/pods/${(await find())?.metadata.name}/status`;
    expect((await new Client(site.lab).patch(path, "merge-patch+json", { status })).code).toBe(200);
  };
  /** Each crash has its number as the exit code, so that the test sees when the agent knows it. */
  const crash = async (fate: string, ...numbers: number[]) => {
    for (const exitCode of numbers)
      await report(fate, { ...DOWN, state: { terminated: { exitCode } }, restartCount: exitCode - 1 });
  };
  const recover = (fate: string, restartCount: number) =>
    report(fate, { state: { running: {} }, lastState: DOWN.state, ready: true, restartCount });
  site.assign(1, [till("ready")], LATE);
  await reach("committed 1.0.0");
  return { ...site, reach, waitsOn, report, crash, recover, failure: () => site.hold()?.failed.at(-1) };
}

describe("a crash loop", () => {
  it("fails before the deadline; the site keeps its log until a commit, and tells only the reason", async () => {
    const site = await shop();
    site.assign(2, [till("crash")], LATE);
    await site.reach("reverted 1.0.0");
    const { words, cause } = site.failure() ?? {};
    expect(words).toBe(LOOP);
    expect(cause).toMatchObject({ container: "till", warnings: [expect.stringMatching(/^BackOff: /)], missing: [] });
    expect([cause?.log.length, cause?.log.at(-1)]).toEqual([50, SECRET]);
    const events = JSON.stringify(site.cache.nextEventBatch(100));
    expect(events).toContain(LOOP);
    expect(events).not.toContain(SECRET);
    site.assign(3, [till("crash")], LATE);
    await site.until("failed again", () => site.hold()?.failed.length === 2);
    expect(site.hold()?.failed.map((failed) => "cause" in failed)).toEqual([false, true]);
    site.assign(4, [till("fixed")], LATE);
    await site.reach("committed 1.3.0");
    expect(JSON.stringify(site.hold())).not.toContain(SECRET);
  });

  it("is not excused by a Pod on a dead node, which is not ready but does not start either", async () => {
    const site = await shop();
    await site.edit(deployment("logs", "stuck"));
    const pods = async () => (await site.kube.list({ apiVersion: "v1", kind: "Pod" }, { labels: "app=logs" })).objects;
    await site.until("a Pod", async () => (await pods()).some((pod) => "nodeName" in objectAt(pod, "spec")));
    site.live().setDownNodes([{ name: site.lab.node.fail(), since: 0, hasCapacityFor: () => false }]);
    site.assign(2, [till("crash")], LATE);
    await site.until("given up", () => site.failure() !== undefined);
    expect(site.failure()?.words).toBe(LOOP);
  });

  it("is rolled back also where log and warnings cannot be read", async () => {
    const site = await shop("pods/log", "events");
    site.assign(2, [till("crash")], LATE);
    await site.reach("reverted 1.0.0");
    expect(site.failure()?.words).toBe(LOOP);
    expect(site.failure()?.cause?.missing.toSorted().join("\n")).toMatch(/^log: RBAC.*\nwarnings: RBAC/);
  });

  it("fails at the deadline where the agent may not read Pods, and names the right", async () => {
    const site = await shop("pods");
    site.assign(2, [till("crash")], LATE);
    await site.waitsOn("1 old replicas still exist");
    await site.until("refused", () => site.live().view().podsForbidden?.has("shop") === true);
    site.skip(600_000);
    await site.reach("reverted 1.0.0");
    expect(site.failure()?.words).toMatch(/^not healthy before the deadline: .* may not read Pods/);
  });

  it("after the commit is not healthy until 10 minutes after its last crash", async () => {
    const site = await shop();
    for (const restarts of [1, 2, 3, 4]) await site.recover("ready", restarts);
    await site.waitsOn("shop/till keeps crashing: CrashLoopBackOff: container till exited with code 1");
    expect([site.state(), Math.ceil((site.wakeIn() ?? 0) / 60_000)]).toEqual(["committed 1.0.0", 10]);
    site.skip(600_000);
    expect([(await site.run())?.summary.verdict.health, site.wakeIn()]).toEqual(["healthy", null]);
  });

  it.each(["Never", "OnFailure"])("of a Job with restartPolicy %s leaves its log", async (policy) => {
    const site = await shop();
    const spec = { backoffLimit: policy === "Never" ? 1 : 7, template: template("crash", policy) };
    const job = { apiVersion: "batch/v1", kind: "Job", metadata: { name: "migrate", namespace: "shop" }, spec };
    site.assign(2, [till("ready"), job], LATE);
    await site.reach("reverted 1.0.0");
    expect(site.failure()?.words).toContain("container till exited with code 1, in batch/v1 Job shop/migrate; ");
    expect(site.failure()?.cause?.log.at(-1)).toBe(SECRET);
  });
});

describe("a good version is committed", () => {
  it("after three crashes", async () => {
    const site = await shop();
    site.assign(2, [till("stuck")], LATE);
    await site.crash("stuck", 1, 2, 3);
    await site.waitsOn("exited with code 3");
    await site.recover("stuck", 3);
    await site.reach("committed 1.1.0");
  });

  it("after any number of crashes while its database starts", async () => {
    const site = await shop();
    await site.edit(deployment("db", "stuck"));
    site.assign(2, [till("stuck")], LATE);
    await site.crash("stuck", 1, 2, 3, 4, 5, 6);
    await site.waitsOn("exited with code 6");
    await site.recover("stuck", 6);
    await site.reach("committed 1.1.0");
  });

  it("after any number of crashes that follow a reboot", async () => {
    const site = await shop();
    site.assign(2, [till("stuck")], LATE);
    await site.crash("stuck", 1);
    site.restart();
    await site.waitsOn("exited with code 1");
    await site.crash("stuck", 2, 3, 4, 5, 6);
    await site.waitsOn("exited with code 6");
    await site.recover("stuck", 6);
    await site.reach("committed 1.1.0");
  });

  it("while the Pod of the old version is in a crash loop", async () => {
    const site = await shop();
    site.assign(2, [till("stuck")], LATE);
    await site.crash("ready", 1, 2, 3, 4, 5, 6);
    await site.report("stuck", { state: { running: {} }, started: true, ready: false, restartCount: 0 });
    await site.waitsOn("container till has not passed its readiness probe");
    await site.recover("stuck", 0);
    await site.reach("committed 1.1.0");
  });
});

it("a restart that readiness does not show starts the healthy time again", async () => {
  const site = await shop();
  const healthyFor = async () => (await site.run())?.healthyForMs ?? 0;
  const restartAfterAnHour = async (restarts: number) => {
    site.skip(3_600_000);
    expect(await healthyFor()).toBeGreaterThanOrEqual(3_600_000);
    await site.recover("ready", restarts);
    await site.until("the restart is seen", async () => (await healthyFor()) < 3_600_000);
  };
  await restartAfterAnHour(1);
  site.assign(2, [till("ready")], { health: { holdFor: "90m", deadline: "2h" } });
  await site.reach("verifying 1.1.0");
  await restartAfterAnHour(2);
  site.skip(3_600_000);
  await site.reach("reverted 1.0.0");
  expect(site.failure()?.words).toMatch(/^container till exited with code 1 and was restarted, in .* long enough: /);
});
