import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, beforeEach, describe, expect, test } from "vitest";
import { kubeconfigOf, startTry } from "../cli/try/try-process.ts";
import { ask } from "../lab/demo/cluster.ts";
import { labClusters } from "../lab/demo/clusters.ts";
import { lastRun, type Site, type Stage, setStage, siteOf } from "../lab/demo/stage.ts";
import { ROLLOUT } from "../lab/demo/story.ts";
import { Undo } from "../lab/demo/undo.ts";
import { waitFor } from "../support/wait.ts";

/** docs/operate/try.md with the built programs. The tests share a fleet, and run in order. */

const CONFIG_MAPS = "/api/v1/namespaces/shop/configmaps";
const LEASE = "/apis/coordination.k8s.io/v1/namespaces/skerry-system/leases/skerry-try-pos";
const MANIFEST = "bundles/pos/manifests/till.yaml";
const EXTRA = "bundles/pos/manifests/extra.yaml";
const TOKEN = "a-long-random-word";
const POLICY = "variables: { PLACE: { type: string, enum: [nowhere, harbour], default: nowhere, settable: hub } }\n";
const EXTRA_OBJECTS = `
apiVersion: v1
kind: ConfigMap
metadata: { name: extra, namespace: shop }
data: { place: "\${PLACE}" }
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: data, namespace: shop }
spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
---
apiVersion: batch/v1
kind: Job
metadata: { name: load, namespace: shop }
spec:
  template:
    spec:
      restartPolicy: Never
      securityContext: { runAsNonRoot: true, seccompProfile: { type: RuntimeDefault } }
      containers:
        - name: load
          image: registry.example/load:1
          securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
`;

const undo = new Undo();
let stage: Stage;
let lab: Site;
let shop: Site;

const tokenFile = () => join(stage.dir, "token");
const get = async (path: string, site = lab) => (await ask(site.cluster, "GET", path)).body;
const greeting = async (site = lab) =>
  ((await get(`${CONFIG_MAPS}/till`, site))["data"] as { greeting: string }).greeting;
const names = async (path: string) =>
  ((await get(path))["items"] as { metadata: { name: string } }[]).map(({ metadata }) => metadata.name);
const shown = async (...args: string[]) => {
  const result = await stage.fleet.skerry(...args, "--hub", stage.hub.url).catch((error: unknown) => error);
  return (result as { stdout: string }).stdout;
};

function start(args: readonly string[] = [], env: Readonly<Record<string, string>> = {}) {
  const KUBECONFIG = kubeconfigOf({ lab: lab.cluster, shop: shop.cluster });
  return startTry(stage.fleet.dir, ["pos", "--context", "lab", ...args], { KUBECONFIG, ...env });
}

function edit(from: string, to: string): void {
  stage.fleet.put(MANIFEST, readFileSync(join(stage.fleet.dir, MANIFEST), "utf8").replaceAll(from, to));
}

async function release(version: string, text: string): Promise<void> {
  await stage.fleet.release({ version, greeting: text, policy: POLICY });
  await stage.fleet.deploy(version);
}

async function untilCompleted(version: string): Promise<void> {
  await waitFor(async () => expect(lastRun(await stage.hub.view())).toMatchObject({ version, phase: "completed" }));
}

beforeAll(async () => {
  const clusters = await labClusters(2, undo);
  const hubTokenFile = `${clusters[0]?.agentTokenFile}.hub`;
  writeFileSync(hubTokenFile, TOKEN);
  const rollout = `${ROLLOUT}values: { PLACE: harbour }\n`;
  stage = await setStage({ clusters, rollout, hubTokenFile, say: () => {}, undo });
  writeFileSync(tokenFile(), TOKEN);
  [lab, shop] = stage.sites as [Site, Site];
  await release("1.0.0", "welcome");
  await untilCompleted("1.0.0");
}, 600_000);
afterAll(() => undo.all());
beforeEach(async () => {
  await stage.fleet.git("checkout", "--", ".");
  await stage.fleet.git("clean", "-fdq", "bundles");
});

describe("skerry try", { timeout: 600_000 }, () => {
  test("applies each saved change without a hub, names what it leaves out, and is undone", async () => {
    const commit = await stage.fleet.git("rev-parse", "HEAD");
    edit("welcome", "draft");
    const command = start();
    await command.says("Trying bundles/pos at s-1, in place of pos 1.0.0");
    await command.says("applied: Deployment.apps shop/till");
    await command.says("healthy");
    expect([await greeting(), await greeting(shop)]).toEqual(["draft", "welcome"]);
    await waitFor(async () =>
      expect(await shown("site", "show", "s-1")).toContain("Operator is trying a change of pos"),
    );

    stage.fleet.put(EXTRA, EXTRA_OBJECTS);
    await command.says("applied: ConfigMap shop/extra");
    await command.says("left out: ");
    expect((await get(`${CONFIG_MAPS}/extra`))["data"]).toEqual({ place: "harbour" });
    expect(command.output()).toContain("left out: PersistentVolumeClaim shop/data: a trial changes no Persistent");
    expect(command.output()).toContain("left out: Job.batch shop/load: a trial runs it only with --job load");
    expect(await names("/apis/batch/v1/namespaces/shop/jobs")).toEqual([]);
    expect(await names("/api/v1/namespaces/shop/persistentvolumeclaims")).toEqual([]);

    rmSync(join(stage.fleet.dir, EXTRA));
    await command.says("removed: ConfigMap shop/extra");
    expect(await names(CONFIG_MAPS)).not.toContain("extra");

    edit("replicas: 2", "replicas: two");
    await command.says("manifests/till.yaml:");
    edit("replicas: two", "replicas: 2");
    edit("      labels: { app: till }", "      labels: { app: till, skerry.dev/test: crash }");
    await command.says("failing: Deployment.apps shop/till: ");
    await command.says("container till exited with code 1");

    edit("matchLabels: { app: till }", "matchLabels: { app: till, skerry.dev/test: crash }");
    await command.says("left out: Deployment.apps shop/till: ");
    await command.says("immutable");

    expect(await command.end()).toBe(0);
    await command.says("s-1 runs its signed version of pos again");
    expect(await greeting()).toBe("welcome");
    expect(JSON.stringify(await get("/apis/apps/v1/namespaces/shop/deployments/till"))).not.toMatch(/crash|trial/);
    expect(await stage.fleet.git("rev-parse", "HEAD")).toBe(commit);
  });

  test("changes nothing at a site without `ring: lab`", async () => {
    edit("welcome", "draft");
    const command = start(["--context", "shop"]);
    expect(await command.exited).toBe(1);
    expect(command.output()).toContain("use a site whose signed record has `ring: lab`");
    expect([await greeting(shop), (await ask(shop.cluster, "GET", LEASE)).status]).toEqual(["welcome", 404]);
  });

  test("runs a Job that it is asked for, and is undone without the laptop and the agent's disk", async () => {
    edit("welcome", "draft");
    stage.fleet.put(EXTRA, EXTRA_OBJECTS);
    const command = start(["--job", "load"]);
    await command.says("applied: Job.batch shop/load-try-");
    await command.says("healthy");

    const colleague = start([], { GIT_CONFIG_COUNT: "1", GIT_CONFIG_KEY_0: "user.name", GIT_CONFIG_VALUE_0: "Bob" });
    expect(await colleague.exited).toBe(1);
    expect(colleague.output()).toContain("Operator is trying pos at s-1");

    await command.end("SIGKILL");
    await lab.replace();
    await lab.start();
    await waitFor(async () => {
      expect(await greeting()).toBe("welcome");
      expect(await names(CONFIG_MAPS)).not.toContain("extra");
      expect(await names("/apis/batch/v1/namespaces/shop/jobs")).toEqual([]);
    });
    await waitFor(async () => {
      const view = siteOf(await stage.hub.view(), "s-1");
      expect([view?.suspended, view?.bundles[0]?.state]).toEqual([undefined, "committed"]);
    });
  });

  test("says that a run waits, which then goes on without a pause", async () => {
    const command = start(["--hub", stage.hub.url]);
    await command.says("healthy");
    await release("1.1.0", "hello");
    await command.says("run pos-2 of pos 1.1.0 waits for s-1 until you end this trial");
    edit("      labels: { app: till }", "      labels: { app: till, skerry.dev/test: crash }");
    await command.says("failing: ");
    expect(await shown("rollout", "status", "pos")).toContain("s-1: Operator is trying a change of pos");
    await waitFor(async () => expect(siteOf(await stage.hub.view(), "s-1")?.bundles[0]?.unhealthy).toBeDefined());
    const status = await shown("fleet", "status");
    expect(status).toContain("A change of pos is being tried at 1 site");
    expect(status).not.toContain("pos is unhealthy at 1 site");
    expect(await greeting(shop)).toBe("welcome");
    await command.end();
    await untilCompleted("1.1.0");
    expect([await greeting(), await greeting(shop)]).toEqual(["hello", "hello"]);
  });

  test("is ended by a revert", async () => {
    edit("hello", "draft");
    const command = start();
    await command.says("applied: ConfigMap shop/till");
    await waitFor(async () => expect(siteOf(await stage.hub.view(), "s-1")?.suspended).toHaveLength(1));
    const person = ["--token-file", tokenFile(), "--who", "bob", "--reason", "no VAT", "--hub", stage.hub.url];
    await stage.fleet.skerry("rollout", "revert", "pos", ...person);
    expect(await command.exited).toBe(1);
    expect(command.output()).toContain("the trial has ended, because pos is being reverted");
    await waitFor(async () => expect(lastRun(await stage.hub.view())?.phase).toBe("reverted"));
    expect([await greeting(), await greeting(shop)]).toEqual(["welcome", "welcome"]);
  });
});
