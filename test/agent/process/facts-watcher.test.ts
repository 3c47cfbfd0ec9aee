import { setImmediate } from "node:timers/promises";
import { expect, test } from "vitest";
import { KubeError, type Validity, type WatchOptions } from "../../../agent/kube/kube.ts";
import { FactsWatcher } from "../../../agent/process/facts-watcher.ts";
import { validate } from "../../../shared/contract/documents/validate.ts";
import { type SiteFacts, siteFacts } from "../../../shared/contract/messages/facts.ts";
import { type KubeObject, objectAt } from "../../../shared/kubernetes/kube-object.ts";
import { FakeClock } from "../../support/clock.ts";
import { nodeOf } from "../../support/facts.ts";
import { quiet } from "../../support/quiet-log.ts";

const SINCE = "2026-11-02T08:00:00Z";

function node(name: string, ready = "True", osImage = "Ubuntu 24.04.3 LTS"): KubeObject {
  const status = {
    conditions: [{ type: "Ready", status: ready, lastTransitionTime: SINCE }],
    addresses: [{ type: "InternalIP", address: "192.0.2.1" }],
    capacity: { cpu: "4" },
    daemonEndpoints: { kubeletEndpoint: { Port: 10250 } },
    nodeInfo: { kubeletVersion: "v1.33.4+k3s1", osImage, kernelVersion: "6.8.0-79-generic", architecture: "amd64" },
  };
  return { apiVersion: "v1", kind: "Node", metadata: { name }, status };
}

function valid(from: string, until: string): Validity {
  return { from: Date.parse(from), until: Date.parse(until) };
}

async function watching(nodes: KubeObject[], rights = ["list", "watch", "stats"], place?: SiteFacts["agent"]) {
  const clock = new FakeClock(Date.parse(SINCE));
  const site = { nodes, rights, free: 60, changes: 0, jumps: 0, lists: 0, warnings: [] as string[] };
  const kubelet = { certificate: valid("2026-10-01T00:00:00Z", "2027-10-01T00:00:00Z") };
  const watches: WatchOptions[] = [];
  /** The use is in percent. The kubelet reports none until a test sets it. */
  const load = { memory: 0, cpu: 0, peak: 0, spent: 0 };
  const loadStats = () => ({
    memory: { workingSetBytes: load.memory * 8e7, availableBytes: (100 - load.memory) * 8e7 },
    cpu: {
      time: new Date(clock.now()).toISOString(),
      usageCoreNanoSeconds: load.spent,
      usageNanoCores: load.peak * 4e7,
    },
  });
  const need = (right: string) => {
    if (!site.rights.includes(right))
      throw new KubeError("forbidden", "forbidden", { status: 403, reason: "Forbidden" });
  };
  const watcher = new FactsWatcher({
    clock,
    log: { ...quiet, warn: (_, message) => void site.warnings.push(message) },
    kube: {
      certificateEndsAt: Date.parse("2027-03-01T00:00:00Z"),
      mayI: async () => site.rights.includes("stats"),
      kubeletStats: async () => {
        if (kubelet.certificate.until <= clock.now())
          throw new KubeError("unreachable", "certificate has expired", { status: 0, reason: "TLS" });
        const fs = { availableBytes: site.free * 1e9, capacityBytes: 100e9 };
        return { summary: { node: { fs, ...loadStats() } }, ...kubelet };
      },
      watch: async (_, options) => {
        need("list");
        site.lists += 1;
        for (const object of site.nodes) options.onEvent({ type: "added", object });
        options.onEvent({ type: "synced", resourceVersion: "1" });
        need("watch");
        watches.push(options);
        await new Promise(() => {});
      },
    },
    place,
    volumeFree: () => site.free,
    onChange: () => void (site.changes += 1),
    onDiskPressure: (message) => void site.warnings.push(message),
    onClockJump: () => void (site.jumps += 1),
  });
  watcher.start();
  await setImmediate();
  const pass = async (minutes: number) => {
    for (let minute = 0; minute < minutes; minute += 1) {
      load.spent += 60 * load.cpu * 4e7;
      clock.advance(60_000);
      await setImmediate();
    }
  };
  return { site, load, kubelet, clock, watches, pass, facts: () => validate(siteFacts, watcher.current(), "facts") };
}

test("names a dead node at once, and a disk that fills within 10 minutes", async () => {
  const { site, watches, pass, facts } = await watching([node("a"), node("b")]);
  expect(facts()).toEqual({ nodes: [nodeOf("a"), nodeOf("b")], diskFree: 50, certificateEnds: "2027-03-01T00:00:00Z" });
  watches[0]?.onEvent({ type: "modified", object: node("b", "Unknown") });
  expect(facts().nodes[0]).toEqual(nodeOf("b", { notReadySince: SINCE }));
  watches[0]?.onEvent({ type: "deleted", object: node("b", "Unknown") });
  site.free = 9;
  await pass(10);
  expect(facts().nodes).toEqual([nodeOf("a", { diskFree: 5 })]);
  expect([site.lists, site.warnings]).toEqual([1, []]);
});

test("measures again and says so whenever disk pressure begins or ends", async () => {
  const { site, watches, facts } = await watching([node("a")]);
  const pressed = node("a");
  objectAt(pressed, "status")["conditions"] = ["Ready", "DiskPressure"].map((type) => ({ type, status: "True" }));
  const change = async (object: KubeObject, free: number) => {
    site.free = free;
    watches[0]?.onEvent({ type: "modified", object });
    await setImmediate();
    return [facts().nodes[0]?.diskFree, facts().diskFree, ...site.warnings.splice(0)];
  };
  for (let times = 0; times < 6; times += 1) {
    expect(await change(pressed, 0.1)).toEqual([
      0,
      0,
      expect.stringMatching(/^node a is under disk pressure, with 0 %/),
    ]);
    expect(await change(node("a"), 80)).toEqual([75, 75, expect.stringMatching(/no longer under .* 80 %/)]);
  }
});

test.each([
  [[14.5, 16.5], 1],
  [[8, 60], 9],
])("a disk that changes between %j %% all day causes at most %i reports", async (values, reports) => {
  const { site, pass, facts } = await watching([node("a")]);
  site.changes = 0;
  for (let round = 0; round < 143; round += 1) {
    site.free = values[round % 2] ?? 0;
    await pass(10);
  }
  expect(site.changes).toBeLessThanOrEqual(reports);
  expect(facts().nodes[0]?.diskFree).toBeLessThan(15);
});

test("reports the use of memory, and the mean use of the processor", async () => {
  const { load, pass, facts } = await watching([node("a")]);
  const after = async (change: Partial<typeof load>) => {
    Object.assign(load, change);
    await pass(10);
    return [facts().nodes[0]?.memoryUsed, facts().nodes[0]?.cpuUsed];
  };
  expect(await after({ memory: 60, cpu: 20, peak: 100 })).toEqual([50, 0]);
  expect(await after({ memory: 93, cpu: 80 })).toEqual([90, 75]);
  expect(await after({ memory: 87, cpu: 73 })).toEqual([90, 75]);
  // The node has restarted.
  expect(await after({ memory: 30, cpu: 10, peak: 10, spent: 0 })).toEqual([0, 0]);
});

test.each([
  [[40, 45], 1],
  [[49, 51], 2],
  [[20, 80], 5],
  [[20, 95], 10],
])("a load that changes between %j %% all day causes at most %i reports", async (values, reports) => {
  const { site, load, pass, facts } = await watching([node("a"), node("b")]);
  site.changes = 0;
  for (let round = 0; round < 143; round += 1) {
    load.memory = load.cpu = values[round % 2] ?? 0;
    await pass(10);
  }
  expect(site.changes).toBeLessThanOrEqual(reports);
  load.memory = 99;
  await pass(10);
  expect(facts().nodes).toMatchObject([{ memoryUsed: 90 }, { memoryUsed: 90 }]);
});

test("with the rights of 0.3.0 it sees nodes and its own disk, and says once what it lacks", async () => {
  const { site, pass, facts } = await watching([node("a")], ["list"]);
  site.nodes = [node("a", "False")];
  await pass(1);
  expect(facts()).toMatchObject({ nodes: [{ notReadySince: SINCE }], diskFree: 50, forbidden: "disks" });
  [site.nodes, site.rights] = [[node("a")], ["list", "watch", "stats"]];
  await pass(20);
  expect([facts().nodes, facts().forbidden, site.warnings.length]).toEqual([[nodeOf("a")], undefined, 1]);
});

test("says where the agent runs as soon as a second node could take it", async () => {
  const place = { node: "a", canMove: false };
  const { watches, facts } = await watching([node("a")], undefined, place);
  expect(facts().agent).toBeUndefined();
  const tainted = { ...node("b"), spec: { taints: [{ key: "gpu", effect: "NoSchedule" }] } };
  watches[0]?.onEvent({ type: "added", object: tainted });
  expect(facts().agent).toBeUndefined();
  watches[0]?.onEvent({ type: "modified", object: node("b") });
  expect(facts().agent).toEqual(place);
});

test("reports a kubelet's certificate that ends first, also after its end, until it is renewed", async () => {
  const { kubelet, pass, facts } = await watching([node("a")]);
  kubelet.certificate = valid("2025-11-02T08:15:00Z", "2026-11-02T08:15:00Z");
  await pass(30);
  expect(facts().certificateEnds).toBe("2026-11-02T08:15:00Z");
  kubelet.certificate = valid(SINCE, "2027-11-02T08:00:00Z");
  await pass(10);
  expect(facts().certificateEnds).toBe("2027-03-01T00:00:00Z");
});

test("leaves out a short-lived certificate, which the kubelet renews itself", async () => {
  const { kubelet, pass, facts } = await watching([node("a")]);
  kubelet.certificate = valid(SINCE, "2026-11-09T08:00:00Z");
  await pass(10);
  expect(facts().certificateEnds).toBe("2027-03-01T00:00:00Z");
});

test("without any right to nodes it has the other facts", async () => {
  const { site, pass, facts } = await watching([node("a")], []);
  await pass(30);
  expect(facts()).toMatchObject({ nodes: [], diskFree: 50, forbidden: "nodes" });
  expect([site.changes, site.warnings.length]).toEqual([1, 1]);
});

test("a large cluster with long texts fits into a report, with its dead node", async () => {
  const nodes = Array.from({ length: 40 }, (_, index) => node(`n-${index}`, "True", 'Grüße "'.repeat(50)));
  const { facts } = await watching([...nodes, node("z", "Unknown")]);
  const { nodes: named, moreNodes = 0 } = facts();
  expect([named[0]?.name, named.length + moreNodes]).toEqual(["z", 41]);
});

test("notices a clock that is set", async () => {
  const { site, clock, pass } = await watching([]);
  await pass(5);
  clock.step(-3_600_000);
  await pass(5);
  expect(site.jumps).toBe(1);
});
