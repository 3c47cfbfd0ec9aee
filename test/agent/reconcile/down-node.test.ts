import { describe, expect, it } from "vitest";
import { observeObject } from "../../../agent/observe/observe-object.ts";
import { observePod } from "../../../agent/observe/observe-pod.ts";
import { withPodHealth } from "../../../agent/observe/pod-health.ts";
import { asDownNode } from "../../../agent/process/down-nodes.ts";
import { currentPodStatus } from "../../../shared/health/pod-status.ts";
import { type DownNode, formatRef, type JsonObject, type KubeObject } from "../../../shared/kubernetes/kube-object.ts";
import { NO_RULES } from "../../../shared/render/health-rules.ts";
import { fingerprint } from "../../support/secrets.ts";
import { deployment, labSite } from "./lab-site.ts";

const DEAD = asDownNode({
  apiVersion: "v1",
  kind: "Node",
  metadata: { name: "box3", labels: { printer: "yes" } },
  spec: { taints: [{ key: "node.kubernetes.io/unreachable", effect: "NoSchedule" }] },
  status: {
    allocatable: { cpu: "2", memory: "4Gi" },
    conditions: [{ type: "Ready", status: "Unknown", lastTransitionTime: "2999-01-01T12:00:00Z" }],
  },
}) as DownNode;
const NODE = "lab-node";
const WAITS = "waits for node box3, which is not ready";

describe("a workload with a node that is down", () => {
  const workload = (kind: string, spec: JsonObject, status: JsonObject): KubeObject => ({
    apiVersion: "apps/v1",
    kind,
    metadata: {
      name: "a",
      namespace: "shop",
      generation: 2,
      annotations: { "deprecated.daemonset.template.generation": "2" },
    },
    spec,
    status: { observedGeneration: 2, ...status },
  });
  const daemonSet = workload("DaemonSet", {}, { desiredNumberScheduled: 2, currentNumberScheduled: 2 });
  const statefulSet = workload("StatefulSet", {}, { replicas: 1, updateRevision: "2" });
  const late = { conditions: [{ type: "Progressing", reason: "ProgressDeadlineExceeded" }] };
  const [recreated, rolling] = ["Recreate", "RollingUpdate"].map((type) =>
    workload("Deployment", { strategy: { type } }, late),
  );

  interface Pod {
    node?: string;
    isNew?: true;
    isReady?: true;
    isDeleting?: true;
    startTime?: string;
    spec?: JsonObject;
    unscheduled?: string;
  }
  function podOf(
    { kind }: KubeObject,
    { node, isNew, isReady, isDeleting, startTime, spec, unscheduled }: Pod,
  ): KubeObject {
    const revision = isNew ? "2" : "1";
    const owner = kind === "Deployment" ? { kind: "ReplicaSet", name: `a-${revision}` } : { kind, name: "a" };
    const labels = Object.fromEntries(
      ["pod-template-generation", "controller-revision-hash", "pod-template-hash"].map((key) => [key, revision]),
    );
    const ownerReferences = [{ apiVersion: "apps/v1", controller: true, ...owner }];
    const deletion = isDeleting && { deletionTimestamp: "2999-01-01T12:05:00Z" };
    const metadata = { name: `a-${node}`, namespace: "shop", labels, ownerReferences, ...deletion };
    const conditions = [{ type: "PodScheduled", status: "False", reason: "Unschedulable", message: unscheduled ?? "" }];
    const placed = {
      phase: "Running",
      startTime: startTime ?? "2999-01-01T08:00:00Z",
      conditions: [{ type: "Ready", status: isReady ? "True" : "False" }],
      containerStatuses: [{ name: "a", ready: true, state: { running: {} } }],
    };
    return {
      apiVersion: "v1",
      kind: "Pod",
      metadata,
      spec: { containers: [{ name: "a" }], ...(node !== undefined && { nodeName: node }), ...spec },
      status: node === undefined ? { phase: "Pending", conditions } : placed,
    };
  }
  function healthOf(
    object: KubeObject,
    pods: readonly Pod[],
    downNodes = [DEAD],
    nodeDownAt = Number.POSITIVE_INFINITY,
  ) {
    const applied = observeObject({ ...object, status: {} }, fingerprint, () => undefined, 0);
    const observed = observeObject(object, fingerprint, () => undefined, 0, applied);
    const name = formatRef(observed.ref);
    const live = {
      objects: new Map([[name, observed]]),
      unseen: new Map(),
      pods: new Map([[name, pods.map((pod) => observePod(podOf(object, pod), undefined, [], 0))]]),
      downNodes,
      nodeDownAt,
    };
    return withPodHealth([[name, observed.verdict]], live, NO_RULES, { startedAt: 0, now: 0 }).health[0]?.[1];
  }

  const old: Pod = { node: "box3", isDeleting: true };
  const full =
    "0/3 nodes are available: 1 node(s) had untolerated taint {node.kubernetes.io/unreachable: }, 2 Insufficient cpu.";
  const needs = (spec: JsonObject, unscheduled = full): Pod => ({ isNew: true, unscheduled, spec });
  const requests = (cpu: string) => ({ containers: [{ name: "a", resources: { requests: { cpu, memory: "1Gi" } } }] });

  it.each<[string, KubeObject | undefined, Pod[]]>([
    ["a DaemonSet whose old Pod cannot end", daemonSet, [old, { node: "box", isReady: true }]],
    ["a StatefulSet whose old Pod cannot end", statefulSet, [old]],
    ["a Deployment with Recreate, also after its progress deadline", recreated, [old]],
    ["a Pod that only this node has the labels for", rolling, [needs({ nodeSelector: { printer: "yes" } })]],
    ["a Pod that only this node has room for", rolling, [needs(requests("1500m"))]],
  ])("waits: %s", (_, object, pods) => {
    expect(healthOf(object as KubeObject, pods)).toEqual({ health: "progressing", reason: WAITS });
  });

  const killer: Pod = { node: "box3", isNew: true, startTime: "2999-01-01T11:59:00Z" };
  it.each<[string, KubeObject | undefined, Pod[]]>([
    ["a new Pod on another node is not ready", daemonSet, [old, { node: "box", isNew: true }]],
    ["its new Pod may have taken the node down", daemonSet, [killer]],
    ["that Pod has been evicted", statefulSet, [{ ...killer, isDeleting: true }]],
    ["a rolling update does not need the old Pod to end", rolling, [old]],
    ["no node has the labels", rolling, [old, needs({ nodeSelector: { printr: "yes" } })]],
    ["no node has room", rolling, [old, needs(requests("1500"))]],
    ["its claim does not exist", rolling, [needs({}, '0/3 nodes are available: persistentvolumeclaim "a" not found.')]],
  ])("does not wait where %s", (_, object, pods) => {
    expect(healthOf(object as KubeObject, pods)).toEqual({
      health: "progressing",
      reason: expect.not.stringContaining("waits for node"),
    });
  });

  it("does not fail by a progress deadline that ran while the node was down", () => {
    const starting: Pod[] = [{ node: "box3", isNew: true }];
    expect(healthOf(rolling as KubeObject, starting, [], 1)).toMatchObject({ health: "progressing" });
    expect(healthOf(rolling as KubeObject, starting, [], -1)).toMatchObject({ health: "failed" });
  });

  it("does not show its Pod there as running", () => {
    const [there, here] = ["box3", "box"].map((node) =>
      currentPodStatus(podOf(daemonSet, { node, isReady: true }), [DEAD]),
    );
    expect(there).toMatchObject({ phase: "Unknown", ready: [0, 1], reason: "node box3 is not ready" });
    expect(here).toMatchObject({ phase: "Running", ready: [1, 1] });
  });
});

describe("an update", () => {
  // The lab has one node. Its ready Pods stand for those on other nodes.
  const printer = deployment("printer", "stuck");
  const waits = `apps/v1 Deployment shop/printer waits for node ${NODE}, which is not ready`;

  async function shop() {
    const site = await labSite();
    site.assign(1, [deployment("till", "ready")]);
    await site.until("committed", () => site.state() === "committed 1.0.0");
    site.live().setDownNodes([{ ...DEAD, name: NODE }]);
    return site;
  }

  it.each([
    ["verifying", {}],
    ["applying", { phases: [{ name: "first", objects: { kind: "Deployment", name: "printer" } }] }],
  ])("has no deadline in the state %s while it waits for the node, and a new one afterwards", async (state, more) => {
    const site = await shop();
    site.assign(2, [printer, deployment("till", "ready", { replicas: 2 })], more);
    await site.until("waiting", async () => (await site.run())?.waitingOn === waits);
    site.skip(86_400_000);
    expect(await site.run()).toMatchObject({ waitingOn: waits, awaitedNode: NODE });
    site.live().setDownNodes([]);
    expect((await site.run())?.waitingOn).not.toBe(waits);
    expect(site.state()).toBe(`${state} 1.1.0`);
    site.skip(60_000);
    await site.until("given up", () => site.hold()?.failed.length === 1);
  });

  it("also waits for the node if a later phase has a workload that does not exist yet", async () => {
    const site = await shop();
    const phases = [{ name: "first", objects: { kind: "Deployment", name: "printer" } }];
    site.assign(2, [printer, deployment("scale", "ready"), deployment("till", "ready")], { phases });
    await site.until("waiting", async () => (await site.run())?.waitingOn === waits);
    site.skip(86_400_000);
    expect([(await site.run())?.awaitedNode, site.state()]).toEqual([NODE, "applying 1.1.0"]);
  });

  it("fails for another object that is not healthy, and names that one", async () => {
    const site = await shop();
    const till = deployment("till", "ready");
    site.assign(2, [printer, till]);
    await site.until("waiting", async () => (await site.run())?.waitingOn === waits);
    site.assign(3, [printer, deployment("scale", "ready", { paused: true }), till]);
    await site.until("applied", () => site.state() === "verifying 1.2.0");
    site.skip(60_000);
    await site.until("given up", () => site.hold()?.failed.length === 1);
    expect(site.hold()?.failed[0]?.words).toMatch(/^not healthy before the deadline: .*shop\/scale/);
  });
});
