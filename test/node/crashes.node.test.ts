import { join } from "node:path";
import { expect, test } from "vitest";
import { stringify } from "yaml";
import { condition } from "../../shared/health/conditions.ts";
import { type JsonObject, type KubeObject, objectAt, objectsAt } from "../../shared/kubernetes/kube-object.ts";
import { CHECKOUT } from "./agent-image.ts";
import { useShop } from "./shop.ts";
import { eventually } from "./wait.ts";
import { webApp } from "./web-app.ts";

const shop = useShop({ sites: "site,hostname,bundles,ring\ns-1,box,agent app-*,canary\ns-2,wan,app-pos,shop\n" });
const { node, fleet, registry } = shop;

const LAST_WORDS = "the price cache grows";
/**
 * The application runs well until the test creates a file in its container, which a restart removes.
 * Like most servers, it exits with 0 when it is asked to stop.
 */
const SCRIPT = `trap "exit 0" TERM; httpd -p 8080 -h /www
until [ -e /leak ]; do sleep 1; done
echo "$IMAGE: ${LAST_WORDS}"; exec dd if=/dev/zero of=/dev/null bs=100M count=1`;
const CONTAINER = {
  resources: { limits: { memory: "32Mi" } },
  livenessProbe: { exec: { command: ["sh", "-c", "! [ -e /hang ]"] }, periodSeconds: 2, timeoutSeconds: 30 },
};
const RELEASE = {
  bundle: { logs: { sites: {} } },
  rollout: { crashes: "pause", waves: [{ name: "canary", sites: { ring: "canary" }, soak: "5s", approve: 1 }] },
};
const LAB = "http://127.0.0.1:21600";

async function app(name: string, version: string): Promise<string> {
  const image = await registry.pushApp(`${name}:${version}`, { script: SCRIPT });
  return webApp(name, image, { container: CONTAINER, pod: { terminationGracePeriodSeconds: 10 } });
}

async function containerOf(name: string): Promise<JsonObject> {
  const pods = (await shop.pods(`app=${name}`)).filter(({ metadata }) => metadata["deletionTimestamp"] === undefined);
  expect(pods).toHaveLength(1);
  return objectsAt(objectAt(pods[0] ?? {}, "status"), "containerStatuses")[0] ?? {};
}

async function sandboxReadySince(name: string): Promise<number> {
  const [pod = {}] = await shop.pods(`app=${name}`);
  const found = condition(objectAt(pod, "status"), "PodReadyToStartContainers");
  return Date.parse(String(found?.["lastTransitionTime"]));
}

/** Lets the application fail once, and returns how it ended when it is ready again. */
async function fail(name: string, how: "leak" | "hang"): Promise<JsonObject> {
  const restartCount = Number((await containerOf(name))["restartCount"]) + 1;
  await node.kubectl("-n", "shop", "exec", `svc/${name}`, "--", "touch", `/${how}`);
  await eventually(async () => expect(await containerOf(name)).toMatchObject({ restartCount, ready: true }));
  return objectAt(objectAt(await containerOf(name), "lastState"), "terminated");
}

async function untilCounted(bundle: string, total: number, last: object = {}): Promise<void> {
  await eventually(async () => {
    const found = (await shop.status()).bundles.find((each) => each.bundle === bundle);
    expect(found?.crashes).toMatchObject({ total, last });
  });
}

/** Several of these commands have an exit code other than 0 while something needs a person. */
async function untilHubSays(command: string, ...texts: (string | RegExp)[]): Promise<void> {
  await eventually(async () => {
    const output = (await fleet.skerry(...command.split(" ")).catch(String)).replaceAll(/\s+/g, " ");
    for (const text of texts) expect(output).toMatch(text);
  });
}

function askLab(path: string, ...options: string[]): Promise<string> {
  return node.inWan("curl", "-fsS", "-H", "authorization: Bearer lab", ...options, LAB + path);
}

/** The site of the second wave has a cluster of the lab, because a second kubelet would show nothing more. */
async function startSecondSite(): Promise<void> {
  await fleet.serve("lab", join(CHECKOUT, "test/lab/kube/main.ts"), "--port", "21600", "--token", "lab");
  for (const name of ["shop", "skerry-system"]) {
    const namespace = JSON.stringify({ apiVersion: "v1", kind: "Namespace", metadata: { name } });
    await eventually(() => askLab("/api/v1/namespaces", "--json", namespace));
  }
  const kube = { server: LAB, tokenFile: "lab.token" };
  fleet.put("../lab.token", "lab");
  fleet.put("../s-2.yaml", stringify({ join: fleet.joinFile, dataDir: "s-2", page: "none", kube }));
  await fleet.serve("s-2", join(CHECKOUT, "dist/skerry-agent.js"), "run", "--config", "s-2.yaml");
  await fleet.accept("s-2");
}

async function imageAtSecondSite(): Promise<unknown> {
  const deployment = JSON.parse(await askLab("/apis/apps/v1/namespaces/shop/deployments/pos")) as KubeObject;
  return objectsAt(objectAt(objectAt(objectAt(deployment, "spec"), "template"), "spec"), "containers")[0]?.["image"];
}

/** Returns when the version has passed the canary wave, whose approval is all that the run waits for. */
async function releaseToCanary(version: string): Promise<void> {
  await shop.deploy("app-pos", version, await app("pos", version), RELEASE);
  await shop.untilAnswers("pos", version);
  await untilHubSays("rollout status app-pos", version, "skerry rollout approve");
}

/** Ada starts the runs, so another person has to approve them. */
async function addApprover(): Promise<void> {
  const command = ["token", "create", "--config", "hub.yaml", "--name", "bob", "--role", "approver"];
  fleet.put("../bob.token", await node.inWan("node", join(CHECKOUT, "dist/skerry-hub.js"), ...command));
}

async function approve(): Promise<void> {
  await fleet.skerry(..."rollout approve app-pos --wave canary --reason fine --token-file ../bob.token".split(" "));
}

async function expectStoppedAndRevert(version: string): Promise<void> {
  const crashes = new RegExp(`app-pos ${version} has crashed 2 times at .*OOMKilled in shop/pos`);
  await untilHubSays("rollout status app-pos", `Paused because app-pos ${version} crashes too often`, crashes);
  await untilHubSays("fleet status", crashes, "skerry revert app-pos");
  // Without the pause, this approval would open the last wave.
  await approve();
  await untilHubSays(
    "fleet events --site s-1",
    `app-pos ${version}: apps/v1 Deployment shop/pos: container pos was killed`,
  );
  await untilHubSays("site logs s-1 pos --previous", LAST_WORDS);
  expect(await imageAtSecondSite()).toContain("pos:1.0.0");

  await fleet.skerry("rollout", "revert", "app-pos", "--reason", "it leaks");
  await shop.untilBundle("app-pos", { version: "1.0.0", state: "committed" });
  await shop.untilAnswers("pos", "1.0.0");
  await eventually(async () => expect(await shop.pods("app=pos")).toHaveLength(1));
  await untilHubSays(
    "site logs s-1 --crashed",
    `kept when app-pos ${version} crashed`,
    `pos:${version}: ${LAST_WORDS}`,
  );
  expect(JSON.stringify(await shop.status())).not.toContain(LAST_WORDS);
}

// It comes first, because a failed probe is excused while another workload changes.
test("a failed liveness probe is a crash, but a reboot and a deleted Pod are not", async () => {
  await shop.deploy("app-signs", "1.0.0", await app("signs", "1.0.0"));
  expect(await fail("signs", "hang")).toMatchObject({ exitCode: 0 });
  await untilCounted("app-signs", 1, { reason: "ProbeFailed", exitCode: 0 });

  const { running } = await shop.status();
  const sandboxSince = await sandboxReadySince("signs");
  await node.reboot();
  await eventually(async () => expect(await containerOf("signs")).toMatchObject({ restartCount: 2, ready: true }));
  await eventually(async () => expect((await shop.status()).running?.since).not.toBe(running?.since));
  // The agent recognises an orderly shutdown by this time.
  expect(await sandboxReadySince("signs")).toBeGreaterThan(sandboxSince);
  await shop.untilBundle("app-signs", { objects: { total: 2, healthy: 2, drifted: 0 } });
  await node.kubectl("-n", "shop", "delete", "pod", "--selector", "app=signs");
  await eventually(async () => expect(await containerOf("signs")).toMatchObject({ restartCount: 0, ready: true }));
  // This crash comes last, so the agent has judged everything else when it has counted this one.
  await fail("signs", "leak");
  await untilCounted("app-signs", 2, { reason: "OOMKilled", exitCode: 137 });
});

test("restarts for a resize in place are no crashes", async () => {
  const image = await registry.pushApp("scale:1.0.0", { script: SCRIPT.replace("exit 0", "exit 143") });
  const container = { ...CONTAINER, resizePolicy: [{ resourceName: "memory", restartPolicy: "RestartContainer" }] };
  await shop.deploy("app-scale", "1.0.0", webApp("scale", image, { container }));
  const [{ metadata }] = (await shop.pods("app=scale")) as [KubeObject];
  for (const restartCount of [1, 2, 3, 4, 5]) {
    const resources = { limits: { memory: `${32 + restartCount}Mi` } };
    const patch = JSON.stringify({ spec: { containers: [{ name: "scale", resources }] } });
    await node.kubectl("-n", "shop", "patch", "pod", metadata.name, "--subresource", "resize", "--patch", patch);
    await eventually(async () => expect(await containerOf("scale")).toMatchObject({ restartCount, ready: true }));
  }
  await shop.untilBundle("app-scale", { objects: { total: 2, healthy: 2, drifted: 0 } });
  // This crash comes last, so the agent has judged everything else when it has counted this one.
  await fail("scale", "leak");
  await untilCounted("app-scale", 1, { reason: "OOMKilled" });
});

test("a version with a memory leak passes its first wave, and the hub then stops it and says why", async () => {
  await startSecondSite();
  await addApprover();
  await releaseToCanary("1.0.0");
  await approve();
  await untilHubSays("rollout status app-pos", "Completed");

  await releaseToCanary("1.1.0");
  for (const _ of [1, 2]) expect(await fail("pos", "leak")).toMatchObject({ reason: "OOMKilled" });
  await expectStoppedAndRevert("1.1.0");
});

test("the hub also stops a version that crashed while the link was cut, and the agent's Pod was replaced", async () => {
  await releaseToCanary("1.2.0");
  await node.cut();
  for (const _ of [1, 2]) await fail("pos", "leak");
  await untilCounted("app-pos", 2);
  const { running } = await shop.status();
  await node.kubectl("-n", "skerry-system", "delete", "pod", "--selector", "app=skerry-agent");
  await eventually(async () => expect((await shop.status()).running?.since).not.toBe(running?.since));
  await node.restore();
  await expectStoppedAndRevert("1.2.0");
});
