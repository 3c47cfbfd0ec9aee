import { execFile } from "node:child_process";
import { randomBytes } from "node:crypto";
import { promisify } from "node:util";
import { afterAll, beforeAll, beforeEach, describe, expect, it } from "vitest";
import { connect } from "../../agent/kube/connect.ts";
import type { Kube } from "../../agent/kube/kube.ts";
import { type KubeObject, refOf } from "../../shared/kubernetes/kube-object.ts";
import type { Act, Edit } from "../agent/drift/edits.ts";
import { heals } from "../agent/drift/healing.ts";
import { sendTo } from "../agent/drift/lab.ts";
import { CONFIG, DEPLOYMENT, SERVICE } from "../agent/drift/objects.ts";
import { type Cluster, type DriftSite, driftSite, pathOf, placed } from "../agent/drift/site.ts";
import { at, metaOf } from "../contract/kube/objects.ts";
import { IMAGE } from "../shared/render/sample.ts";
import { waitUntil } from "../support/wait.ts";
import { findBinaries } from "./binaries.ts";
import { type SiteAccess, sitesOfThisRun } from "./sites.ts";

/** Edits by kubectl and by the real controllers, with their own field managers. */

const ADMIN = { manager: "tester", force: true, dryRun: false };
const run = promisify(execFile);

let access: SiteAccess;
let kube: Kube & { close(): void };
let kubectl: string;
beforeAll(async () => {
  const [first] = await sitesOfThisRun();
  if (first === undefined) throw new Error("a run has sites");
  access = first;
  kube = await connect({ kubeconfig: access.agentKubeconfig });
  kubectl = (await findBinaries()).kubectl;
}, 60_000);
afterAll(() => kube.close());

let cluster: Cluster;
let site: DriftSite;
let namespace = "";
async function begin(): Promise<void> {
  namespace = `hands-${randomBytes(4).toString("hex")}`;
  await kube.apply({ apiVersion: "v1", kind: "Namespace", metadata: { name: namespace } }, ADMIN);
  cluster = { kube, send: sendTo({ ...access, agentTokenFile: "" }), namespace };
  site = driftSite(cluster);
}
async function end(): Promise<void> {
  site.close();
  const found = await kube.get({ apiVersion: "v1", kind: "Namespace", namespace: "", name: namespace });
  if (found !== null) await kube.remove(refOf(found), { uid: metaOf(found, "uid"), propagation: "Background" });
}

async function ctl(args: readonly string[], { input = "", editor = "" } = {}): Promise<void> {
  const environment = { ...process.env, KUBE_EDITOR: editor };
  const asked = run(kubectl, ["--kubeconfig", access.kubeconfig, "-n", namespace, ...args], { env: environment });
  asked.child.stdin?.end(input);
  await asked;
}

const does =
  (args: string, rest: { input?: KubeObject; editor?: string } = {}): Act =>
  async () => {
    const input = rest.input === undefined ? "" : JSON.stringify(placed(rest.input, namespace));
    await ctl(args.split(" "), { input, editor: rest.editor ?? "" });
  };

const HANDS: readonly Edit[] = [
  ["label", CONFIG, "", does("label cm/config team=x --overwrite"), /\.labels\.team changed by kubectl-label/],
  ["a new label", CONFIG, "", does("label cm/config extra=x"), /\.labels\.extra added by kubectl-label/],
  [
    "annotate",
    CONFIG,
    "",
    does("annotate cm/config note=x --overwrite"),
    /\.annotations\.note changed by kubectl-annotate/,
  ],
  ["set image", DEPLOYMENT, "", does("set image deploy/till till=other"), /\.image changed by kubectl-set/],
  ["set env", DEPLOYMENT, "", does("set env deploy/till A=9"), /\.env\[name="A"\]\S* changed by kubectl-set/],
  [
    "set resources",
    DEPLOYMENT,
    "",
    does("set resources deploy/till --limits=cpu=3"),
    /\.limits\.cpu added by kubectl-set/,
  ],
  [
    "patch, merge",
    CONFIG,
    "",
    does('patch cm/config --type=merge -p={"data":{"a":"9"}}'),
    /\.data\.a changed by kubectl-patch/,
  ],
  [
    "patch, strategic",
    DEPLOYMENT,
    "",
    does('patch deploy/till -p={"spec":{"replicas":5}}'),
    /\.spec\.replicas changed by kubectl-patch/,
  ],
  [
    "patch, JSON",
    SERVICE,
    "",
    does('patch svc/till --type=json -p=[{"op":"replace","path":"/spec/ports/0/port","value":81}]'),
    /\.spec\.ports\[port=80\S* removed/,
  ],
  [
    "edit",
    CONFIG,
    "",
    does("edit cm/config", { editor: 'sed -i "s/a: .1./a: nine/"' }),
    /\.data\.a changed by kubectl-edit/,
  ],
  [
    "apply",
    CONFIG,
    "",
    does("apply -f -", { input: { ...CONFIG, data: { a: "9", c: "3" } } }),
    /\.data\.a changed by kubectl-client-side-apply.*\.data\.c added|added by kubectl-client-side-apply/,
  ],
  [
    "apply --server-side",
    CONFIG,
    "",
    does("apply --server-side --force-conflicts -f -", { input: { ...CONFIG, data: { a: "9" } } }),
    /\.data\.a changed by kubectl/,
  ],
  [
    "replace",
    CONFIG,
    "",
    does("replace -f -", { input: { ...CONFIG, data: { x: "9" } } }),
    /\.data.* by kubectl-replace/,
  ],
  [
    "replace --force",
    CONFIG,
    "",
    does("replace --force -f -", { input: { ...CONFIG, data: { x: "9" } } }),
    /the object (changed by kubectl-replace|removed)/,
  ],
  ["delete", CONFIG, "", does("delete cm/config"), /the object removed by an unknown client/],
  ["rollout pause", DEPLOYMENT, "", does("rollout pause deploy/till"), /\.spec\.paused added by kubectl-rollout/],
  ["set serviceaccount", DEPLOYMENT, "", does("set serviceaccount deploy/till other"), /added by kubectl-set/],
  ["set selector", SERVICE, "", does("set selector svc/till app=other"), /\.spec\.selector\S* changed by kubectl-set/],
  [
    "apply set-last-applied",
    CONFIG,
    "",
    does("apply set-last-applied --create-annotation -f -", { input: CONFIG }),
    /last-applied-configuration added by kubectl/,
  ],
  [
    "rollout undo",
    DEPLOYMENT,
    "",
    async () => {
      await ctl(["set", "image", "deploy/till", "till=undone"]);
      const image = async () => JSON.stringify(await kube.get(refOf(placed(DEPLOYMENT, namespace))));
      await site.until("put back", async () => (await image()).includes(IMAGE));
      site.events();
      await ctl(["rollout", "undo", "deploy/till"]);
    },
    /\.image changed by kubectl/,
  ],
];

describe("heals edits by kubectl, and reports them with the command", { timeout: 60_000 }, () => {
  beforeAll(async () => {
    await begin();
    await site.take(1, [CONFIG, SERVICE, DEPLOYMENT]);
  }, 60_000);
  afterAll(end);

  it.each([...HANDS])("%s", async (...edit) => await heals(site, cluster, edit));
});

it("adopts an object of another API version, and keeps fields that the bundle does not have", async () => {
  await begin();
  const target = { apiVersion: "apps/v1", kind: "Deployment", name: "till" };
  const metadata = { name: "till", labels: { team: "x" } };
  const old: KubeObject = {
    apiVersion: "autoscaling/v1",
    kind: "HorizontalPodAutoscaler",
    metadata,
    spec: { minReplicas: 2, maxReplicas: 5, targetCPUUtilizationPercentage: 70, scaleTargetRef: target },
  };
  await ctl(["apply", "-f", "-"], { input: JSON.stringify(placed(old, namespace)) });
  const wanted: KubeObject = {
    apiVersion: "autoscaling/v2",
    kind: "HorizontalPodAutoscaler",
    metadata: { name: "till" },
    spec: { maxReplicas: 6, scaleTargetRef: target },
  };
  await site.take(1, [wanted]);
  const found = (await kube.get(refOf(placed(wanted, namespace)))) ?? {};
  expect([at(found, "spec", "maxReplicas"), at(found, "spec", "minReplicas")]).toEqual([6, 2]);
  expect(at(found, "spec", "metrics", 0, "resource", "target", "averageUtilization")).toBe(70);
  expect(at(found, "metadata", "labels")).not.toHaveProperty("team");
  expect(at(found, "metadata", "annotations") ?? {}).not.toHaveProperty(
    "kubectl.kubernetes.io/last-applied-configuration",
  );
  expect([await site.writesMeanwhile(async () => {}), (await site.run())?.drifted]).toEqual([0, 0]);
  await end();
});

it("keeps the size of a claim that cannot grow, with and without a rule to ignore it", {
  timeout: 120_000,
}, async () => {
  await begin();
  const claim = (storage: string): KubeObject => ({
    apiVersion: "v1",
    kind: "PersistentVolumeClaim",
    metadata: { name: "files" },
    spec: { storageClassName: namespace, accessModes: ["ReadWriteOnce"], resources: { requests: { storage } } },
  });
  // Like local-path, this storage class does not allow expansion.
  const metadata = { name: namespace };
  const storageClass = {
    apiVersion: "storage.k8s.io/v1",
    kind: "StorageClass",
    metadata,
    provisioner: "example.com/a",
  };
  const spec = { capacity: { storage: "1Gi" }, accessModes: ["ReadWriteOnce"], hostPath: { path: "/tmp/none" } };
  const volume = {
    apiVersion: "v1",
    kind: "PersistentVolume",
    metadata,
    spec: { ...spec, storageClassName: namespace },
  };
  await ctl(["create", "-f", "-"], { input: JSON.stringify(storageClass) + JSON.stringify(volume) });
  await site.take(1, [claim("1Gi")]);
  const live = async () => (await kube.get(refOf(placed(claim(""), namespace)))) ?? {};
  const uid = at(await live(), "metadata", "uid");
  const kept = { metadata: { uid }, spec: { resources: { requests: { storage: "1Gi" } } } };
  await site.take(2, [claim("2Gi")]);
  expect(await live()).toMatchObject(kept);
  expect(site.events("files")).toEqual([expect.stringContaining("keeps its data and its resources")]);
  const ignore = [{ kind: "PersistentVolumeClaim", paths: ["/spec/resources/requests/storage"] }];
  await site.take(3, [claim("2Gi"), CONFIG], { drift: { mode: "correct", ignore } });
  expect(await live()).toMatchObject(kept);
  await ctl(["delete", "--wait=false", `storageclass/${namespace}`, `pv/${namespace}`]);
  await end();
});

describe("does not change what other controllers may set", { timeout: 60_000 }, () => {
  beforeEach(begin);

  it("kubectl rollout restart, while a later kubectl rollout pause is undone", async () => {
    await site.take(1, [DEPLOYMENT]);
    const spec = async (...path: string[]) =>
      at((await kube.get(refOf(placed(DEPLOYMENT, namespace)))) ?? {}, "spec", ...path);
    await ctl(["rollout", "restart", "deploy/till"]);
    const restarted = await spec("template");
    await ctl(["rollout", "pause", "deploy/till"]);
    await site.until("resumed", async () => (await spec("paused")) === undefined);
    expect(await spec("template")).toEqual(restarted);
    await end();
  });

  it("kubectl scale, and kubectl rollout restart", async () => {
    await site.take(1, [DEPLOYMENT]);
    site.events();
    const writes = await site.writesMeanwhile(async () => {
      await ctl(["scale", "deploy/till", "--replicas=5"]);
      await ctl(["rollout", "restart", "deploy/till"]);
    });
    expect([writes, site.events(), (await site.run())?.drifted]).toEqual([0, [], 0]);
    await end();
  });

  it("the HorizontalPodAutoscaler", async (context) => {
    if (!access.workloads) context.skip("no controllers run here");
    const scaler: KubeObject = {
      apiVersion: "autoscaling/v2",
      kind: "HorizontalPodAutoscaler",
      metadata: { name: "till" },
      spec: {
        minReplicas: 4,
        maxReplicas: 5,
        scaleTargetRef: { apiVersion: "apps/v1", kind: "Deployment", name: "till" },
        metrics: [
          { type: "Resource", resource: { name: "cpu", target: { type: "Utilization", averageUtilization: 80 } } },
        ],
      },
    };
    await site.take(1, [DEPLOYMENT, scaler]);
    const replicas = async () => at((await kube.get(refOf(placed(DEPLOYMENT, namespace)))) ?? {}, "spec", "replicas");
    site.events();
    const before = site.requests.apply.length;
    await waitUntil(async () => (await replicas()) === 4, "scaled");
    expect(await site.writesMeanwhile(async () => {})).toBe(0);
    expect([site.requests.apply.length - before, site.events(), (await site.run())?.drifted]).toEqual([0, [], 0]);
    const more = { ...DEPLOYMENT, metadata: { ...DEPLOYMENT.metadata, labels: { more: "x" } } };
    await site.take(2, [more, scaler]);
    expect(await replicas()).toBe(4);
    await end();
  });

  it("a CA certificate in a webhook", async () => {
    const name = `till-${randomBytes(4).toString("hex")}.example.com`;
    const webhook: KubeObject = {
      apiVersion: "admissionregistration.k8s.io/v1",
      kind: "ValidatingWebhookConfiguration",
      metadata: { name, namespace: "" },
      webhooks: [
        {
          name,
          clientConfig: { service: { namespace, name: "nobody" } },
          rules: [
            { apiGroups: ["nobody.example"], apiVersions: ["v1"], resources: ["things"], operations: ["CREATE"] },
          ],
          failurePolicy: "Ignore",
          sideEffects: "None",
          admissionReviewVersions: ["v1"],
        },
      ],
    };
    await site.take(1, [webhook]);
    site.events();
    const ref = refOf(placed(webhook, namespace));
    const certificate = Buffer.from(
      "-----BEGIN CERTIFICATE-----\nMIIBdzCCAR2gAwIBAgIBADAKBggqhkjOPQQDAjAjMSEwHwYDVQQDDBhrM3Mtc2Vy\n-----END CERTIFICATE-----\n",
    ).toString("base64");
    const writes = await site.writesMeanwhile(() =>
      cluster.send(
        "cainjector",
        "PATCH",
        pathOf(ref),
        [{ op: "add", path: "/webhooks/0/clientConfig/caBundle", value: certificate }],
        "application/json-patch+json",
      ),
    );
    expect([writes, site.events(), (await site.run())?.drifted]).toEqual([0, [], 0]);
    const found = await kube.get(ref);
    expect(JSON.stringify(found)).toContain(certificate);
    if (found !== null) await kube.remove(ref, { uid: metaOf(found, "uid"), propagation: "Background" });
    await end();
  });
});
