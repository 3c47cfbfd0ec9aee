import { randomBytes } from "node:crypto";
import { afterAll, beforeAll, expect, it } from "vitest";
import { listWorkloadPods } from "../../agent/hub-link/workload-pods.ts";
import { connect } from "../../agent/kube/connect.ts";
import type { Kube } from "../../agent/kube/kube.ts";
import { formatRef, type JsonObject, type KubeObject, objectAt, refOf } from "../../shared/kubernetes/kube-object.ts";
import { systemClock } from "../../shared/process/system-clock.ts";
import { metaOf, podTemplate } from "../contract/kube/objects.ts";
import { ask, type Cluster } from "../lab/demo/cluster.ts";
import { Undo } from "../lab/demo/undo.ts";
import { waitUntil } from "../support/wait.ts";
import { withLeastRights } from "./least-rights.ts";
import { type SiteAccess, sitesOfThisRun } from "./sites.ts";
import { STUCK_LABEL, STUCK_VALUE } from "./stages.ts";

const ADMIN = { manager: "tester", force: true, dryRun: false };
const SHOP = `shop-${randomBytes(4).toString("hex")}`;
const BANK = `bank-${randomBytes(4).toString("hex")}`;
const DELEGATION = { pattern: "pos", keys: ["pos"], threshold: 1, epoch: 1 };

const undo = new Undo();
let site: SiteAccess;
let cluster: Cluster;
let admin: Kube & { close(): void };
/** With the rights that `skerry-agent rbac` grants: any kind in SHOP, and only ConfigMaps in BANK. */
let agent: Kube & { close(): void };

beforeAll(async () => {
  const [first] = await sitesOfThisRun();
  if (first === undefined) throw new Error("a run has sites");
  site = first;
  admin = await connect({ kubeconfig: site.kubeconfig });
  undo.add(() => admin.close());
  const delegations = [
    { ...DELEGATION, namespaces: [SHOP], kinds: ["*"] },
    { ...DELEGATION, namespaces: [BANK], kinds: ["ConfigMap"] },
  ];
  cluster = await withLeastRights({ ...site, agentTokenFile: "" }, delegations, undo, "skerry-agent-pods");
  agent = await connect({ server: site.server, tokenFile: cluster.agentTokenFile, caFile: site.caFile });
  undo.add(() => agent.close());
});
afterAll(async () => {
  for (const name of [SHOP, BANK]) {
    const ref = { apiVersion: "v1", kind: "Namespace", namespace: "", name };
    const found = await admin.get(ref);
    if (found !== null) await admin.remove(ref, { uid: metaOf(found, "uid"), propagation: "Background" });
  }
  await undo.all();
});

function workload(kind: string, name: string, spec: JsonObject, labels = {}, pod: JsonObject = {}): KubeObject {
  const template = podTemplate({ app: name, ...labels });
  return {
    apiVersion: kind === "Job" ? "batch/v1" : "apps/v1",
    kind,
    metadata: { name, namespace: SHOP },
    spec: {
      ...(kind !== "Job" && { selector: { matchLabels: { app: name } } }),
      ...spec,
      template: { ...template, spec: { ...objectAt(template, "spec"), ...pod } },
    },
  };
}

it("lists the Pods of each workload, with the words of the scheduler and the kubelet", async (context) => {
  if (!site.workloads) context.skip("no controllers or nodes run here");
  const objects = [
    workload("Deployment", "till", { replicas: 3 }),
    workload("StatefulSet", "db", { replicas: 1, serviceName: "db" }),
    workload("DaemonSet", "each", {}),
    workload("Job", "once", {}, {}, { restartPolicy: "Never" }),
    workload("Deployment", "nowhere", {}, {}, { nodeSelector: { place: "moon" } }),
    workload("Deployment", "broken", {}, { [STUCK_LABEL]: STUCK_VALUE }),
  ];
  for (const object of objects) await admin.apply(object, ADMIN);
  const list = async () => (await listWorkloadPods([SHOP], { kube: agent, clock: systemClock })).pods;
  const pods = await waitUntil(async () => {
    const found = await list();
    const counts = objects.map((object) => {
      const below = found.get(formatRef(refOf(object))) ?? [];
      return [below.length, below.filter(({ health }) => health === undefined).length];
    });
    const isScheduled = found.get(`apps/v1 Deployment ${SHOP}/nowhere`)?.[0]?.reason !== undefined;
    const hasEnded = found.get(`batch/v1 Job ${SHOP}/once`)?.[0]?.phase === "Succeeded";
    const wanted = [
      [3, 3],
      [1, 1],
      [2, 2],
      [1, 1],
      [1, 0],
      [1, 0],
    ];
    return isScheduled && hasEnded && JSON.stringify(counts) === JSON.stringify(wanted) && found;
  }, "the controllers, the scheduler and the nodes are done");
  const [done] = pods.get(`batch/v1 Job ${SHOP}/once`) ?? [];
  expect([done?.phase, done?.reason]).toEqual(["Succeeded", undefined]);
  const [running] = pods.get(`apps/v1 StatefulSet ${SHOP}/db`) ?? [];
  expect(running).toEqual({ name: "db-0", phase: "Running", ready: [1, 1], restarts: 0 });
  const [unscheduled] = pods.get(`apps/v1 Deployment ${SHOP}/nowhere`) ?? [];
  expect(unscheduled?.reason).toMatch(/^Unschedulable: 0\/2 nodes are available: .*node affinity\/selector/);

  const [broken] = pods.get(`apps/v1 Deployment ${SHOP}/broken`) ?? [];
  const waiting = { reason: "ImagePullBackOff", message: 'Back-off pulling image "till:9"' };
  const container = { name: "main", image: "till:9", imageID: "", ready: false, restartCount: 0, state: { waiting } };
  const path = `/api/v1/namespaces/${SHOP}/pods/${broken?.name}/status`;
  const { status } = await ask(cluster, "PATCH", path, { status: { containerStatuses: [container] } });
  expect(status).toBe(200);
  const [stuck] = (await list()).get(`apps/v1 Deployment ${SHOP}/broken`) ?? [];
  expect(stuck).toMatchObject({ phase: "Pending", reason: `${waiting.reason}: ${waiting.message}` });
});

it("an agent that may not list Pods in a namespace names the missing right, and lists the others", async () => {
  const { problems } = await listWorkloadPods([SHOP, BANK], { kube: agent, clock: systemClock });
  expect([...problems.keys()]).toEqual([BANK]);
  expect(problems.get(BANK)).toMatch(/^RBAC does not allow it: pods is forbidden: .* cannot list resource "pods"/);
});
