import { expect, test } from "vitest";
import { stringify } from "yaml";
import { rulesFor, webhookFor } from "../agent/reconcile/own-webhook.ts";
import { definition } from "../agent/reconcile/recovery.ts";
import { createAuthority } from "../lab/git/certificates.ts";
import { useShop } from "./shop.ts";
import { eventually } from "./wait.ts";
import { webApp } from "./web-app.ts";

const DEFINITION = "CustomResourceDefinition.apiextensions.k8s.io";
const WEBHOOK = "MutatingWebhookConfiguration.admissionregistration.k8s.io";

const shop = useShop({
  delegation: {
    keys: ["ada", "bob"],
    threshold: 2,
    namespaces: ["shop", "validating", "mutating", "quota"],
    kinds: ["*", DEFINITION, WEBHOOK, WEBHOOK.replace("Mutating", "Validating")],
  },
});
const { node, fleet, registry } = shop;

/** Long enough for Kubernetes to replace a Pod on a slow machine. */
const SOON = { health: { holdFor: "2s", deadline: "40s" } };

const kubectl = (...args: string[]) => node.kubectl("--namespace=shop", ...args);
const field = (object: string, path: string) => kubectl("get", object, `--output=jsonpath={${path}}`);
const yaml = (...objects: object[]) =>
  objects.map((object) => `---\n${stringify(object, { aliasDuplicateObjects: false })}`).join("");
const configMap = (name: string) => ({ apiVersion: "v1", kind: "ConfigMap", metadata: { name, namespace: "shop" } });

test.concurrent("a rollout that is reverted half way leaves the site on what it ran before", async () => {
  const push = (version: string) => registry.pushApp(`scale:${version}`);
  const [first, second, third] = [await push("1.0.0"), await push("2.0.0"), await push("3.0.0")];
  await shop.deploy("app-scale", "1.0.0", webApp("scale", first));
  await shop.deploy("app-scale", "2.0.0", webApp("scale", second));
  const health = { holdFor: "1h", deadline: "2h" };
  await fleet.release("app-scale", "3.0.0", webApp("scale", third), { bundle: { health } });
  await shop.untilAnswers("scale", "3.0.0");
  const untilListed = (pattern: RegExp) =>
    eventually(async () => expect(await fleet.skerry("rollout", "ls")).toMatch(pattern));
  await untilListed(/^app-scale +3\.0\.0 +\S+ +rolling .*s-1 \(verifying\)/m);

  await fleet.skerry("rollout", "revert", "app-scale", "--reason", "the weights are wrong");
  await untilListed(/^app-scale +3\.0\.0 +\S+ +reverted /m);
  await eventually(async () => expect(await shop.pods("app=scale")).toHaveLength(1));
  expect(await shop.pods("app=scale")).toMatchObject([{ spec: { containers: [{ image: second }] } }]);
  await shop.untilAnswers("scale", "2.0.0");
  // Kubernetes counts each change of the template: three versions, one way back, and no detour.
  expect(await field("deployment/scale", ".metadata.annotations.deployment\\.kubernetes\\.io/revision")).toBe("4");
});

test.concurrent("a StatefulSet goes back from a bad version alone, and the fix installs", async () => {
  const db = (image: string) => webApp("db", image, { kind: "StatefulSet" });
  await shop.deploy("app-db", "1.0.0", db(await registry.pushApp("db:1.0.0")));
  const bad = await registry.pushApp("db:2.0.0", { script: "exit 1" });
  await fleet.release("app-db", "2.0.0", db(bad), { bundle: SOON });
  await eventually(async () => expect(await field("pod/db-0", ".spec.containers[0].image")).toBe(bad));
  await shop.untilBundle("app-db", { version: "1.0.0", state: "reverted" });
  await shop.untilAnswers("db", "1.0.0");
  await shop.deploy("app-db", "3.0.0", db(await registry.pushApp("db:3.0.0")));
  await shop.untilAnswers("db", "3.0.0");
});

test.concurrent("the fix of a StatefulSet installs where its first version has failed", async () => {
  const cache = (image: string) =>
    webApp("cache", image, { kind: "StatefulSet", spec: { updateStrategy: { type: "RollingUpdate" } } });
  await fleet.release("app-cache", "1.0.0", cache(await registry.pushApp("cache:1.0.0", { script: "exit 1" })), {
    bundle: SOON,
  });
  await shop.untilBundle("app-cache", { state: "failed" });
  await shop.deploy("app-cache", "2.0.0", cache(await registry.pushApp("cache:2.0.0")));
  await shop.untilAnswers("cache", "2.0.0");
});

test.concurrent("a volume outlives `recreate`, the rollback from it, and the removal of its StatefulSet", async () => {
  const queue = (image: string, storage: string) =>
    webApp("queue", image, {
      kind: "StatefulSet",
      container: { volumeMounts: [{ name: "data", mountPath: "/data" }] },
      spec: {
        volumeClaimTemplates: [
          {
            metadata: { name: "data" },
            spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage } } },
          },
        ],
        persistentVolumeClaimRetentionPolicy: { whenDeleted: "Delete" },
      },
    });
  const rule = [{ kind: "StatefulSet", name: "queue" }];
  const claim = () => field("pvc/data-queue-0", ".metadata['uid','deletionTimestamp']");
  // With this permission the StatefulSet owns its claim, as under an agent of 0.2.0.
  await shop.deploy("app-queue", "1.0.0", queue(await registry.pushApp("queue:1.0.0"), "1Gi"), {
    bundle: { prune: { allow: rule } },
  });
  expect(await field("pvc/data-queue-0", ".metadata.ownerReferences[0].name")).toBe("queue");
  const before = await claim();
  expect(before).toMatch(/^[0-9a-f-]{36}$/);
  const bad = await registry.pushApp("queue:2.0.0", { script: "exec sleep inf" });
  await fleet.release("app-queue", "2.0.0", queue(bad, "2Gi"), { bundle: { ...SOON, recreate: rule } });
  await shop.untilBundle("app-queue", { version: "1.0.0", state: "reverted" });
  await shop.deploy("app-queue", "3.0.0", queue(await registry.pushApp("queue:3.0.0"), "2Gi"), {
    bundle: { recreate: rule },
  });
  await shop.untilAnswers("queue", "3.0.0");
  await shop.deploy("app-queue", "4.0.0", yaml(configMap("queue")), { bundle: { prune: { share: "100%" } } });
  await eventually(async () => expect(await shop.pods("app=queue")).toEqual([]));
  expect(await claim()).toBe(before);
});

test.concurrent("a bad value in a ConfigMap stops at the canary, and goes back", async () => {
  const script = '[ "$MODE" != bad ] && echo -n $MODE > /www/index.html && exec httpd -f -p 8080 -h /www';
  const image = await registry.pushApp("till:1.0.0", { script });
  // With `Recreate`, only a restart in the rollback can bring a Pod that works.
  const spec = { strategy: { type: "Recreate" } };
  const till = (MODE: string) =>
    webApp("till", image, { spec, container: { envFrom: [{ configMapRef: { name: "till" } }] } }) +
    yaml({ ...configMap("till"), data: { MODE } });
  const rollout = { waves: [{ name: "canary", take: 1 }] };
  await shop.deploy("app-till", "1.0.0", till("good"), { bundle: { restartOnChange: true } });
  await fleet.release("app-till", "2.0.0", till("bad"), { bundle: { ...SOON, restartOnChange: true }, rollout });
  await shop.untilBundle("app-till", { version: "1.0.0", state: "reverted" });
  await shop.untilAnswers("till", "good");
  await eventually(async () =>
    expect(await fleet.skerry("rollout", "ls")).toMatch(/^app-till +2\.0\.0 +\S+ +paused .*canary/m),
  );
});

function injector(timeoutSeconds: number): object {
  const clientConfig = { caBundle: "", service: { name: "injector", namespace: "shop" } };
  return {
    apiVersion: "admissionregistration.k8s.io/v1",
    kind: "MutatingWebhookConfiguration",
    metadata: { name: "injector" },
    webhooks: [
      {
        name: "inject.example.com",
        admissionReviewVersions: ["v1"],
        sideEffects: "None",
        timeoutSeconds,
        clientConfig,
      },
    ],
  };
}

test.concurrent("a stored version, a default and a finalizer stop no version; old configuration and a caBundle stay", async () => {
  const menu = (image: string, prices: string, spec: object = {}) =>
    webApp("menu", image, { spec, container: { envFrom: [{ configMapRef: { name: prices } }] } }) +
    yaml(configMap(prices));
  const add = (object: string, path: string, value: unknown) =>
    kubectl(
      "patch",
      object,
      "--field-manager=operator",
      "--type=json",
      `--patch=${JSON.stringify([{ op: "add", path, value }])}`,
    );
  const [beta, stable] = [definition("example.com", "v1beta1"), definition("example.com", "v1beta1", "v1")];
  const good = await registry.pushApp("menu:1.0.0");
  await shop.deploy("app-menu", "1.0.0", menu(good, "prices-a") + yaml(beta, injector(1)));
  await add(`${WEBHOOK}/injector`, "/webhooks/0/clientConfig/caBundle", "Y2VydA==");
  await add("configmap/prices-a", "/metadata/finalizers", ["example.com/keep"]);

  const bad = await registry.pushApp("menu:2.0.0", { script: "exec sleep inf" });
  const bundle = { ...SOON, accept: ["storage-version:scales.example.com/v1"] };
  await fleet.release("app-menu", "2.0.0", menu(bad, "prices-b") + yaml(stable, injector(2)), { bundle });
  await shop.untilBundle("app-menu", { version: "1.0.0", state: "reverted" });
  expect(await field("configmap/prices-a", ".metadata.deletionTimestamp")).toBe("");
  expect(await field("crd/scales.example.com", ".spec.versions[*].name")).toBe("v1beta1 v1");

  const recreated = menu(good, "prices-c", { strategy: { type: "Recreate" } });
  await shop.deploy("app-menu", "3.0.0", recreated + yaml(beta, injector(3)));
  await shop.untilBundle("app-menu", {
    waitingOn: "v1 ConfigMap shop/prices-a is being deleted, and waits for the finalizer example.com/keep",
  });
  expect(await field(`${WEBHOOK}/injector`, ".webhooks[0].clientConfig.caBundle")).toBe("Y2VydA==");
});

const movedTo = (namespace: string, manifests: string) =>
  manifests.replaceAll("namespace: shop", `namespace: ${namespace}`);

/** This server allows everything, and annotates Pods. */
const WEBHOOK_SERVER = `
  const { key, cert } = process.env;
  const patch = btoa(JSON.stringify([{ op: "add", path: "/metadata/annotations", value: { seen: "yes" } }]));
  require("https").createServer({ key: atob(key), cert: atob(cert) }, async (incoming, outgoing) => {
    const { request, ...review } = await require("stream/consumers").json(incoming);
    const isNewPod = request.operation === "CREATE" && request.object.metadata.labels?.app === "web" && request.kind.kind === "Pod";
    const response = { uid: request.uid, allowed: true, ...(isNewPod && { patchType: "JSONPatch", patch }) };
    outgoing.setHeader("content-type", "application/json").end(JSON.stringify({ ...review, response }));
  }).listen(8080);`;

test.concurrent.each([
  ["Validating", "deployments", ""],
  ["Mutating", "pods", "yes"],
] as const)("a bundle's own %s webhook for %s blocks neither its rollback nor a fix", async (type, resource, seen) => {
  const namespace = type.toLowerCase();
  const name = `app-${namespace}`;
  const authority = createAuthority();
  const { key, cert } = authority.issue([`hook.${namespace}.svc`]);
  const env = Object.entries({ key, cert }).map(([variable, text]) => ({ name: variable, value: btoa(text) }));
  const clientConfig = { service: { namespace, name: "hook", port: 80 }, caBundle: btoa(authority.ca) };
  const webhook = webhookFor(type, namespace, { rules: rulesFor(resource), clientConfig, timeoutSeconds: 5 });
  const spec = { strategy: { type: "Recreate" } };
  const version = async (tag: string, script: string) => {
    const container = { command: ["/nodejs/bin/node", "-e", script], env };
    const web = webApp("web", await registry.pushApp(`${namespace}:${tag}`), { spec });
    return movedTo(namespace, web + webApp("hook", shop.agentImage, { spec, container }));
  };
  const web = async (path: string) =>
    await node.kubectl("get", "pods", "-n", namespace, "-l", "app=web", `--output=jsonpath={.items[*]${path}}`);

  await shop.deploy(name, "1.0.0", (await version("1.0.0", WEBHOOK_SERVER)) + yaml(webhook));
  await fleet.release(name, "2.0.0", (await version("2.0.0", "process.exit(3)")) + yaml(webhook), { bundle: SOON });
  await shop.untilBundle(name, { version: "1.0.0", state: "reverted" });
  expect(await web(".spec.containers[0].image")).toContain(":1.0.0@");
  // The application's Pod has waited for the restored webhook.
  expect(await web(".metadata.annotations.seen")).toBe(seen);
  await eventually(async () =>
    expect(await field(`${webhook.kind}/${namespace}`, ".webhooks[0].matchConditions")).toBe(""),
  );

  // After this phase the site cannot roll back, so the fix meets the dead webhook.
  const bundle = {
    health: { holdFor: "2s", deadline: "15s" },
    phases: [{ name: "first", objects: { kind: "Service" }, noReturn: true }],
  };
  await fleet.release(name, "3.0.0", (await version("1.0.0", "process.exit(3)")) + yaml(webhook), { bundle });
  await shop.untilBundle(name, { state: "stuck" });
  await eventually(async () =>
    expect(await fleet.skerry("fleet", "status")).toContain(`The rollback of ${name} is stuck at 1 site`),
  );
  await shop.deploy(name, "4.0.0", await version("4.0.0", WEBHOOK_SERVER), { rollout: { prepare: { ready: "100%" } } });
  expect(await web(".spec.containers[0].image")).toContain(":4.0.0@");
});

test.concurrent("the hub names the quota that blocks an update", async () => {
  const quota = { ...configMap("small"), kind: "ResourceQuota", spec: { hard: { "requests.memory": "40Mi" } } };
  const container = { resources: { requests: { memory: "32Mi" } } };
  const version = async (tag: string) =>
    movedTo("quota", yaml(quota) + webApp("web", await registry.pushApp(`quota:${tag}`), { container }));
  await shop.deploy("app-quota", "1.0.0", await version("1.0.0"));
  await fleet.release("app-quota", "2.0.0", await version("2.0.0"), { bundle: SOON });
  await shop.untilBundle("app-quota", { version: "1.0.0", state: "reverted" });
  await eventually(async () =>
    expect((await fleet.skerry("site", "show", "s-1")).replaceAll(/\s+/g, " ")).toContain(
      "a new Pod would exceed the quota small for requests.memory, in apps/v1 Deployment quota/web",
    ),
  );
});
