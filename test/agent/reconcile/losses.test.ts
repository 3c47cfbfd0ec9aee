import { expect, test, vi } from "vitest";
import { errorFromStatus } from "../../../agent/kube/classify-api-error.ts";
import { describeLoss } from "../../../shared/contract/messages/losses.ts";
import type { JsonObject, KubeObject } from "../../../shared/kubernetes/kube-object.ts";
import { refOf } from "../../../shared/kubernetes/kube-object.ts";
import type { RenderedBundle } from "../../../shared/render/render.ts";
import { IMAGE } from "../../shared/render/sample.ts";
import { rootDocument } from "../../support/fleet.ts";
import { assignedLoop } from "./assigned-loop.ts";
import { deployment, labSite } from "./lab-site.ts";
import { claim, reach, rollBack, statefulSet, withPod } from "./recovery.ts";
import { revert } from "./undo.ts";

type Site = Awaited<ReturnType<typeof labSite>>;

const inShop = (kind: string, name: string, rest: JsonObject, metadata: JsonObject = {}): KubeObject => ({
  apiVersion: "v1",
  kind,
  metadata: { name, namespace: "shop", ...metadata },
  ...rest,
});
const till = (pod: JsonObject = {}): KubeObject => withPod(deployment("till", "ready"), pod);
const web = (app: string): KubeObject =>
  inShop("Service", "web", { spec: { selector: { app }, ports: [{ port: 80 }] } });
const prices = (metadata: JsonObject = {}): KubeObject =>
  inShop("ConfigMap", "prices", { data: { tea: "1" } }, metadata);
const shop = (policy: string): KubeObject => ({
  apiVersion: "v1",
  kind: "Namespace",
  metadata: { name: "shop", labels: { policy } },
});
const READS_PRICES = { volumes: [{ name: "prices", configMap: { name: "prices" } }] };
const WEB = "Service shop/web no longer selects any Pod";

function openShop(): Promise<Site> {
  const kinds = ["*", "Namespace"];
  return labSite(undefined, {
    hasNodes: true,
    root: { bundles: rootDocument().bundles.map((each) => ({ ...each, kinds })) },
  });
}

function lossesAt(site: Site): string[] {
  return site.hold()?.losses?.map(describeLoss) ?? [];
}

function runNextTo(site: Site, ...objects: KubeObject[]): void {
  const other = { bundle: "office", objects: objects.map((object) => ({ ref: refOf(object), object })) };
  site.now({ otherBundles: () => [other as unknown as RenderedBundle] });
}

async function untilReviewed(site: Site): Promise<void> {
  await site.until("reviewed", () => {
    const isDone = site.hold()?.admitted === undefined && site.wakeIn() === null;
    site.skip(site.wakeIn() ?? 0);
    return isDone;
  });
}

/** Returns the losses that the site reports once it has committed the version. */
async function lossesAfter(site: Site, seq: number, objects: KubeObject[]): Promise<string[]> {
  await reach(site, "committed", seq, objects, { prune: { share: "100%" } });
  await untilReviewed(site);
  return lossesAt(site);
}

/**
 * The lab has no admission. `refusal` returns what a real API server says to a dry run, if
 * anything.
 */
function playAdmission(site: Site, refusal: () => [code: number, message: string] | null): string[] {
  const [apply, asked] = [site.kube.apply.bind(site.kube), [] as string[]];
  vi.spyOn(site.kube, "apply").mockImplementation(async (object, options) => {
    if (object.kind !== "Pod") return apply(object, options);
    expect(options.dryRun).toBe(true);
    asked.push(object.metadata.name);
    const [status, message] = refusal() ?? [];
    if (status && message) throw errorFromStatus({ kind: "Status", message }, { status }, "v1 Pod shop/till");
    return apply(object, options);
  });
  return asked;
}

test("a loss lasts through restarts, other updates and rollbacks, until a version ends it", async () => {
  const site = await openShop();
  await reach(site, "committed", 1, [till(), web("till")]);
  expect(await lossesAfter(site, 2, [till(), web("tlil")])).toEqual([WEB]);
  site.restart();
  expect(await lossesAfter(site, 3, [till({ hostname: "new" }), web("tlil")])).toEqual([WEB]);
  await reach(site, "verifying", 4, [till(), web("till"), deployment("broken", "stuck")]);
  await rollBack(site);
  await untilReviewed(site);
  expect(lossesAt(site)).toEqual([WEB]);
  expect(await lossesAfter(site, 5, [till(), web("till")])).toEqual([]);
});

test("what worked before an update outlasts a restart, and an update that interrupts it", async () => {
  const site = await openShop();
  await reach(site, "committed", 1, [till(), web("till")]);
  await reach(site, "verifying", 2, [till(), web("tlil"), deployment("broken", "stuck")]);
  site.restart();
  expect(await lossesAfter(site, 3, [till(), web("tlil")])).toEqual([WEB]);
});

test("a key that another bundle mounts with `subPath` is missed", async () => {
  const site = await openShop();
  await reach(site, "committed", 1, [till(), prices()]);
  const containers = [
    { name: "office", image: IMAGE, volumeMounts: [{ name: "prices", mountPath: "/tea", subPath: "tea" }] },
  ];
  runNextTo(site, withPod(deployment("office", "ready"), { ...READS_PRICES, containers }));
  expect(await lossesAfter(site, 2, [till(), { ...prices(), data: { chai: "1" } }])).toEqual([
    "Deployment shop/office of office cannot start a new Pod without the key tea of ConfigMap shop/prices",
  ]);
});

function report(pod: JsonObject, rest: JsonObject = {}): KubeObject {
  const template = { spec: { restartPolicy: "Never", containers: [{ name: "report", image: IMAGE }], ...pod } };
  const spec = { schedule: "0 0 1 * *", jobTemplate: { spec: { template } }, ...rest };
  return { ...inShop("CronJob", "report", { spec }), apiVersion: "batch/v1" };
}

const READS_FILES = {
  containers: [{ name: "report", image: IMAGE, volumeMounts: [{ name: "files", mountPath: "/files" }] }],
  volumes: [{ name: "files", persistentVolumeClaim: { claimName: "files" } }],
};

test.each<[string, KubeObject, KubeObject[], string | null]>([
  ["needs a missing ConfigMap", report(READS_PRICES), [], "cannot start a new Pod without ConfigMap shop/prices"],
  ["needs a ConfigMap that somebody has created at the site", report(READS_PRICES), [prices()], null],
  ["needs a missing claim", report(READS_FILES), [], "cannot start a new Pod without PersistentVolumeClaim shop/files"],
  ["needs a claim that exists", report(READS_FILES), [claim("shop")], null],
  ["selects no node", report({ nodeSelector: { disk: "sdd" } }), [], "does not select any node"],
  ["is suspended", report({ ...READS_PRICES, nodeSelector: { disk: "sdd" } }, { suspend: true }), [], null],
])("a new CronJob that %s", async (_, cronJob, present, loss) => {
  const site = await openShop();
  await reach(site, "committed", 1, [till()]);
  const node = { apiVersion: "v1", kind: "Node", metadata: { name: "box", labels: { disk: "ssd" } } };
  for (const object of [node, ...present]) await site.edit(object);
  expect(await lossesAfter(site, 2, [till(), cronJob])).toEqual(loss === null ? [] : [`CronJob shop/report ${loss}`]);
});

test("a changed CronJob whose Pod the API server refuses is a loss, and an unchanged one is not tried", async () => {
  const site = await openShop();
  await lossesAfter(site, 1, [report({})]);
  const asked = playAdmission(site, () => [
    403,
    'pods "report" is forbidden: no PriorityClass with name low was found',
  ]);
  expect(await lossesAfter(site, 2, [till(), report({})])).toEqual([]);
  expect(asked).toEqual([]);
  expect(await lossesAfter(site, 3, [till(), report({ priorityClassName: "low" })])).toEqual([
    expect.stringMatching(/^CronJob shop\/report cannot get a new Pod .*PriorityClass/),
  ]);
});

test("a revert ends a loss, and reports its own", async () => {
  const site = await openShop();
  await reach(site, "committed", 1, [till(), web("till")]);
  expect(await lossesAfter(site, 2, [till(), web("tlil"), prices()])).toEqual([WEB]);
  runNextTo(site, withPod(deployment("office", "ready"), READS_PRICES));
  await revert(site, 1, [till(), web("till")]);
  await untilReviewed(site);
  expect(lossesAt(site)).toEqual([
    "Deployment shop/office of office cannot start a new Pod without ConfigMap shop/prices",
  ]);
});

const service = (name: string, spec: JsonObject): KubeObject =>
  inShop("Service", name, { spec: { ports: [{ port: 80 }], ...spec } });
const door = (name: string): KubeObject => ({
  ...inShop("Ingress", "door", { spec: { defaultBackend: { service: { name, port: { number: 80 } } } } }),
  apiVersion: "networking.k8s.io/v1",
});
const toPort = (targetPort: number | string): KubeObject =>
  service("web", { selector: { app: "till" }, ports: [{ port: 80, targetPort }] });
const withContainer = (name: string, container: JsonObject, pod: JsonObject = {}): KubeObject =>
  withPod(deployment(name, "ready"), { containers: [{ name, image: IMAGE, ...container }], ...pod });
const LISTENS = withContainer("till", { ports: [{ name: "http", containerPort: 8080 }] });
const mounting = (name: string, claimName: string): KubeObject =>
  withContainer(
    name,
    { volumeMounts: [{ name: "data", mountPath: "/data" }] },
    { volumes: [{ name: "data", persistentVolumeClaim: { claimName } }] },
  );
const DB = statefulSet("shop", "ready");
const toPod = (pod: string): KubeObject =>
  service("web", { selector: { app: "db", "statefulset.kubernetes.io/pod-name": pod } });
const PORT = "Service shop/web sends its port 80 to a port that its Pods do not have";
const lostBackend = (name: string): string =>
  `Ingress shop/door sends requests to Service shop/${name}:80, which does not exist or has no Pods`;

/**
 * No manifest shows the Deployment `made` and the two Services, as if an operator had made them.
 */
test.each<[string, KubeObject[], KubeObject[], string[]]>([
  ["a Service for one Pod of a StatefulSet", [DB, web("db")], [DB, toPod("db-0")], []],
  ["a Service for a Pod that is not there", [DB, web("db")], [DB, toPod("db-7")], [WEB]],
  ["a Service for an operator's Pods", [till(), web("till")], [web("made")], []],
  ["a typo in a Service for an operator's Pods", [web("made")], [web("mdae")], [WEB]],
  ["a Service whose workload is about to be pruned", [till(), web("till")], [web("till")], [WEB]],
  ["a Service without its selector", [till(), web("till")], [till(), service("web", {})], [WEB]],
  ["a Service that had no Pods before", [till(), web("none")], [till(), web("other")], []],
  ["a port by its name", [LISTENS, toPort(8080)], [LISTENS, toPort("http")], []],
  ["a port with a wrong name", [LISTENS, toPort(8080)], [LISTENS, toPort("htpp")], [PORT]],
  ["a port with a wrong number", [LISTENS, toPort(8080)], [LISTENS, toPort(8081)], [PORT]],
  ["an Ingress for an operator's Service", [till(), web("till"), door("web")], [door("made")], []],
  ["an Ingress for a missing Service", [door("made")], [door("mdae")], [lostBackend("mdae")]],
  ["an Ingress for a Service without Pods", [door("made")], [door("empty")], [lostBackend("empty")]],
  [
    "an Ingress whose Service is pruned",
    [till(), web("till"), door("web")],
    [till(), door("web")],
    [lostBackend("web")],
  ],
  ["a claim that moves to another workload", [mounting("till", "a")], [till(), mounting("db", "a")], []],
  [
    "a claim that only a backup still mounts",
    [mounting("till", "a"), mounting("backup", "a")],
    [till(), mounting("backup", "a")],
    ["Deployment shop/till no longer mounts the claim a"],
  ],
  [
    "a ConfigMap that an operator's Pods read",
    [till(), prices()],
    [till()],
    ["Deployment shop/made cannot start a new Pod without ConfigMap shop/prices"],
  ],
])("the cluster decides about %s", async (_, first, second, expected) => {
  const site = await openShop();
  await site.edit(withPod(deployment("made", "ready"), READS_PRICES));
  for (const name of ["made", "empty"]) await site.edit(service(name, { selector: { app: name } }));
  await site.until("the operator's Pod", async () =>
    JSON.stringify(await site.kube.get(refOf(deployment("made", "ready")))).includes('"readyReplicas":1'),
  );
  const health = {
    holdFor: "0",
    deadline: "1h",
    rules: [{ apiVersion: "networking.k8s.io/v1", kind: "Ingress", cel: "true" }],
  };
  for (const [index, objects] of [first, second].entries()) {
    await reach(site, "committed", index + 1, objects, { health, prune: { share: "100%" } });
    await untilReviewed(site);
  }
  expect(lossesAt(site)).toEqual(expected);
});

test("a fix that mounts the lost claim again has no loss of its own", async () => {
  const site = await openShop();
  await reach(site, "committed", 1, [mounting("till", "receipts")]);
  expect(await lossesAfter(site, 2, [mounting("till", "bills")])).toHaveLength(1);
  expect(await lossesAfter(site, 3, [mounting("till", "receipts")])).toEqual([]);
});

test("a loss ends when somebody repairs the cluster soon after", async () => {
  const site = await openShop();
  await reach(site, "committed", 1, [till(READS_PRICES), prices(), web("till")]);
  await reach(site, "committed", 2, [till(READS_PRICES), web("till")]);
  await site.until("the loss", () => {
    site.skip(1000);
    return lossesAt(site).length === 1;
  });
  await site.edit(prices());
  await untilReviewed(site);
  expect(lossesAt(site)).toEqual([]);
});

test.each<[JsonObject, JsonObject, string[]]>([
  [{ "requests.memory": "256Mi", pods: "1" }, { "requests.memory": "256Mi", pods: "1" }, []],
  [{ services: "0" }, { services: "1" }, []],
  [
    { "requests.memory": "4Mi" },
    { "requests.memory": "256Mi" },
    [
      "Namespace shop cannot get a new Pod (its quota shop limits requests.memory to 4Mi, but the Pods already use 256Mi)",
    ],
  ],
])("a quota of %j with a use of %j has the losses %j", async (hard, used, expected) => {
  const site = await openShop();
  const list = site.kube.list.bind(site.kube);
  // The lab has no controller that counts the use.
  vi.spyOn(site.kube, "list").mockImplementation(async (kind, selection) => {
    const { objects, ...rest } = await list(kind, selection);
    return {
      ...rest,
      objects: objects.map((each) => (kind.kind === "ResourceQuota" ? { ...each, status: { used } } : each)),
    };
  });
  const quota = (limits: JsonObject) => [inShop("ResourceQuota", "shop", { spec: { hard: limits } })];
  await reach(site, "committed", 1, quota({ "requests.memory": "4Gi" }));
  expect(await lossesAfter(site, 2, quota(hard))).toEqual(expected);
  expect(await lossesAfter(site, 3, quota({ "requests.memory": "1Gi" }))).toEqual([]);
});

test("an object that is about to be pruned is a loss for another bundle, until that bundle does without it", async () => {
  const site = await openShop();
  runNextTo(site, withPod(deployment("office", "ready"), READS_PRICES));
  await reach(site, "committed", 1, [till(), web("till"), prices()]);
  expect(await lossesAfter(site, 2, [till(), web("till")])).toEqual([
    "Deployment shop/office of office cannot start a new Pod without ConfigMap shop/prices",
  ]);
  await untilReviewed(site);
  runNextTo(site, deployment("office", "ready"));
  site.restart();
  await untilReviewed(site);
  expect(lossesAt(site)).toEqual([]);
});

test("an object that the site keeps is no loss", async () => {
  const site = await openShop();
  await reach(site, "committed", 1, [till(READS_PRICES), prices({ annotations: { "skerry.dev/prune": "never" } })]);
  expect(await lossesAfter(site, 2, [till(READS_PRICES)])).toEqual([]);
});

test("a good update is reported at once, and a site at rest asks the cluster nothing about its losses", async () => {
  const site = await openShop();
  await reach(site, "committed", 1, [till(), web("till"), shop("lax")]);
  const asked = playAdmission(site, () => null);
  await reach(site, "committed", 2, [till({ hostname: "new" }), web("till"), shop("lax")]);
  expect(site.hold()?.admitted).toBeUndefined();
  expect(await lossesAfter(site, 3, [till(), web("tlil"), shop("lax")])).toEqual([WEB]);
  const list = vi.spyOn(site.kube, "list");
  site.skip(86_400_000);
  await site.run();
  expect([asked, list.mock.calls, site.wakeIn()]).toEqual([[], [], null]);
});

const FORBIDDEN = 'pods "till-dry-run" is forbidden:';
const VIOLATION = `${FORBIDDEN} violates PodSecurity "restricted:latest": runAsNonRoot != true`;
const NO_ANSWER = 'Internal error occurred: failed calling webhook "a.example.com": failed to call webhook:';

async function laxShop(refusal: (isStrict: boolean) => [number, string] | null) {
  const site = await openShop();
  await reach(site, "committed", 1, [till(), shop("lax")]);
  const isStrict = () => site.hold()?.running.version === "1.1.0" && site.hold()?.state !== "applying";
  playAdmission(site, () => refusal(isStrict()));
  return site;
}

test("a site calls its version committed only together with the Pod that is now refused", async () => {
  const site = await laxShop((isStrict) => (isStrict ? [403, VIOLATION] : null));
  const loop = assignedLoop(site);
  await loop.assign(site.shelve(2, [till(), shop("strict")]));
  await loop.hurryUntil(500, () => expect(loop.report()?.items).toMatchObject([{ state: "committed" }]));
  expect(loop.report()?.items[0]?.losses).toEqual([
    { kind: "refused", object: "apps/v1 Deployment shop/till", what: expect.stringContaining("PodSecurity") },
  ]);
  await loop.assign(site.shelve(3, [till(), shop("none")]));
  await loop.hurryUntil(500, () => expect(loop.report()?.items).toMatchObject([{ state: "committed" }]));
  expect(loop.report()?.items[0]).not.toHaveProperty("losses");
});

test.each<[string, number, string]>([
  ["a full quota", 403, `${FORBIDDEN} exceeded quota: shop, requested: pods=1, used: pods=1, limited: pods=1`],
  ["a new quota", 403, `${FORBIDDEN} status unknown for quota: shop, resources: pods`],
  ["a webhook that is slow", 500, `${NO_ANSWER} context deadline exceeded`],
  ["a webhook of others that is down", 500, `${NO_ANSWER} no endpoints available for service "a"`],
  ["a busy API server", 429, "Too many requests"],
])("%s is no loss", async (_, code, message) => {
  const site = await laxShop((isStrict) => (isStrict ? [code, message] : null));
  await reach(site, "committed", 2, [till(), shop("strict")]);
  expect(site.hold()?.admitted).toHaveLength(1);
  await untilReviewed(site);
  expect(lossesAt(site)).toEqual([]);
});

test("a Pod that was refused before is no loss", async () => {
  const site = await laxShop(() => [403, VIOLATION]);
  await reach(site, "committed", 2, [till(), shop("strict")]);
  await untilReviewed(site);
  expect(lossesAt(site)).toEqual([]);
});

test("an agent without the right for a dry run says so, and goes on", async () => {
  const message = `${FORBIDDEN} User "skerry-agent" cannot patch resource "pods" in API group "" in the namespace "shop"`;
  const site = await laxShop(() => [403, message]);
  await reach(site, "committed", 2, [till(), shop("strict")]);
  await untilReviewed(site);
  expect(lossesAt(site)).toEqual([]);
  expect(site.cache.nextEventBatch(100).flatMap(({ kind, words }) => (kind === "source" ? words : []))).toEqual([
    expect.stringMatching(/cannot check whether .* shop\/till can get a new Pod, and goes on: RBAC does not allow it/),
  ]);
});
