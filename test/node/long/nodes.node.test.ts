import { setTimeout as sleep } from "node:timers/promises";
import { expect, test } from "vitest";
import { objectAt, objectsAt } from "../../../shared/kubernetes/kube-object.ts";
import { noise } from "../../support/oci-image.ts";
import type { Machine } from "../machine.ts";
import { useShop } from "../shop.ts";
import { eventually } from "../wait.ts";
import { webApp } from "../web-app.ts";

const shop = useShop({ nodes: 3, quickEviction: true, install: false });
const { node, fleet, registry } = shop;

const imageMirror = { platforms: ["linux/amd64"] };
const library = noise("library", 1e6).toString("base64");
/** By version. Their own layers differ in a few bytes. */
const logImages = new Map<string, string>();
async function logs(version: string): Promise<string> {
  const image = await registry.pushApp(`logs:${version}`, { files: { library }, gzip: true });
  logImages.set(version, image);
  return webApp("logs", image, { kind: "DaemonSet" });
}

const setUp = (box: Machine) => box.skerryAgent("install", "--images", box.certsFolder, "--if-missing");
const hubSays = (...command: string[]) => fleet.skerry(...command).catch(String);
const untilHubSays = (text: RegExp, ...command: string[]) =>
  eventually(async () => expect(await hubSays(...command)).toMatch(text));

/** What the ready Pods of the DaemonSet answer: `box2 1.0.0`. */
async function answers(): Promise<string[]> {
  const found: string[] = [];
  for (const pod of await shop.pods("app=logs")) {
    const status = objectAt(pod, "status");
    if (!objectsAt(status, "conditions").some((each) => each["type"] === "Ready" && each["status"] === "True"))
      continue;
    const answer = await node.run("curl", "-fsS", "-m", "30", `http://${String(status["podIP"])}:8080/`);
    found.push(`${String(objectAt(pod, "spec")["nodeName"])} ${answer}`);
  }
  return found.toSorted();
}

/** Releases a `noReturn` Job that never ends on box3, and at once elsewhere. Returns the name of its Pod. */
async function startMigrationOnBox3(): Promise<string> {
  const settings = { apiVersion: "v1", kind: "ConfigMap", metadata: { name: "db", namespace: "shop" } };
  await shop.deploy("app-db", "1.0.0", JSON.stringify(settings));
  const image = await registry.pushApp("migrate:2.0.0", { script: '[ "$NODE" != box3 ] || exec sleep inf' });
  const env = [{ name: "NODE", valueFrom: { fieldRef: { fieldPath: "spec.nodeName" } } }];
  const template = { spec: { restartPolicy: "Never", containers: [{ name: "migrate", image, env }] } };
  const job = {
    apiVersion: "batch/v1",
    kind: "Job",
    metadata: { name: "migrate", namespace: "shop" },
    spec: { template },
  };
  const phases = [{ name: "migrate", objects: { kind: "Job" }, noReturn: true }];
  await node.kubectl("cordon", "box", "box2");
  const manifests = [settings, job].map((object) => JSON.stringify(object)).join("\n---\n");
  await fleet.release("app-db", "2.0.0", manifests, { bundle: { phases, health: { holdFor: "2s", deadline: "1h" } } });
  const pod = await eventually(async () => {
    const pods = await shop.pods("job-name=migrate");
    expect(pods).toMatchObject([{ spec: { nodeName: "box3" }, status: { phase: "Running" } }]);
    return pods[0];
  });
  await node.kubectl("uncordon", "box", "box2");
  return pod?.metadata.name ?? "";
}

test("`install --images` and `doctor` name each node that is not set up", async () => {
  const doctor = "-n skerry-system exec svc/skerry-agent -- skerry-agent doctor --config /etc/skerry/agent.yaml";
  expect(await shop.install("--images", node.certsFolder)).toContain("nodes box2, box3 do not ask the agent");
  expect(await node.kubectl(...doctor.split(" ")).catch(String)).toContain("nodes box2, box3 do not ask the agent");
  expect(await setUp(shop.box(2))).toContain("node box3 does not ask the agent");
  expect(await setUp(shop.box(3))).not.toContain("not ask the agent");
});

test("a plain drain ends, and the images stay", async () => {
  await shop.deploy("app-logs", "1.0.0", await logs("1.0.0"), { bundle: { imageMirror } });
  const drained = await node.kubectl("drain", "box3", "--ignore-daemonsets", "--timeout=5m");
  expect(drained).toMatch(/evicting pod shop\/skerry-images-.*node\/box3 drained/s);
  await eventually(async () =>
    expect(await shop.pods("skerry.dev/holder")).toMatchObject([1, 2, 3].map(() => ({ status: { phase: "Running" } }))),
  );
  await node.kubectl("uncordon", "box3");
});

test("while a node is dead, a good DaemonSet waits for it, and a bad version is rolled back", async () => {
  const till = (image: string) => webApp("till", image, { spec: { strategy: { type: "Recreate" } } });
  const migrating = await startMigrationOnBox3();
  await shop.box(3).powerOff();
  await shop.deploy("app-till", "1.0.0", till(await registry.pushApp("till:1.0.0")));
  await untilHubSays(/logs-\w+ +Unknown, 0 of 1 ready.*node box3 is not ready/, "site", "show", "s-1");

  const health = { holdFor: "2s", deadline: "1m" };
  const rollout = { site: { deadline: "1m" } };
  await fleet.release("app-logs", "1.1.0", await logs("1.1.0"), { bundle: { imageMirror, health }, rollout });
  const waiting = { version: "1.1.0", waitingOn: expect.stringContaining("shop/logs waits for node box3"), failed: [] };
  await shop.untilBundle("app-logs", waiting);
  const deadlines = sleep(65_000);
  const bad = await registry.pushApp("till:2.0.0", { script: "exec sleep inf" });
  await fleet.release("app-till", "2.0.0", till(bad), { bundle: { health: { ...health, deadline: "30s" } } });
  await shop.untilBundle("app-till", { version: "1.0.0", state: "reverted" });
  await deadlines;
  await shop.untilBundle("app-logs", { ...waiting, state: "verifying" });
  expect(await hubSays("rollout", "status", "app-logs")).toContain("waits for s-1 (its node box3 is not ready)");
  expect(await answers()).toEqual(["box 1.0.0", "box2 1.0.0"]);
  // The harmless rollback of the till must not hide the dead node.
  await untilHubSays(/app-till 2\.0\.0 is paused/, "fleet", "status");
  await untilHubSays(/1 unhealthy.*node box3 is not ready/s, "fleet", "status");
  await untilHubSays(/^s-1 /m, "site", "ls", "--state", "unhealthy");
  // A second Pod has finished the migration, while the first one cannot end.
  await shop.untilBundle("app-db", { version: "2.0.0", state: "committed", failed: [] });
  expect(await shop.pods("job-name=migrate")).toMatchObject([{ metadata: { name: migrating } }]);

  await node.kubectl("delete", "node", "box3");
  // Kubernetes does this itself, but takes up to a minute, which is the whole deadline here.
  await node.kubectl("delete", "pods", "--all-namespaces", "--field-selector=spec.nodeName=box3", "--force");
  await shop.untilBundle("app-logs", { version: "1.1.0", state: "committed", failed: [] });
  expect(await answers()).toEqual(["box 1.1.0", "box2 1.1.0"]);
  await untilHubSays(/completed/, "rollout", "status", "app-logs");
});

test("offline, a blank node gets each stored image with one command, also one that came as a delta", async () => {
  expect(JSON.stringify(await shop.pods("skerry.dev/holder=app-logs"))).toContain('"name":"twin-1"');
  await node.cut();
  const blank = await shop.addNode(3);
  await setUp(blank);
  await eventually(async () => expect(await answers()).toEqual(["box 1.1.0", "box2 1.1.0", "box3 1.1.0"]));
  await eventually(async () => expect(await blank.hasImage(logImages.get("1.0.0") ?? "")).toBe(true));
});
