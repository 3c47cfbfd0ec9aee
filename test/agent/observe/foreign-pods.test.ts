import { beforeEach, expect, it } from "vitest";
import type { Kube, WatchOptions } from "../../../agent/kube/kube.ts";
import { LiveState } from "../../../agent/observe/live-state.ts";
import { type JsonObject, type KubeObject, refOf } from "../../../shared/kubernetes/kube-object.ts";
import { BUNDLE_LABEL } from "../../../shared/render/render.ts";
import { FakeClock } from "../../support/clock.ts";
import { quiet } from "../../support/quiet-log.ts";
import { fingerprint } from "../../support/secrets.ts";

const MINUTE = 60_000;
const READY = { phase: "Running", conditions: [{ type: "Ready", status: "True" }] };
const STARTING = { phase: "Pending" };

const workload = (name: string): KubeObject => ({
  apiVersion: "apps/v1",
  kind: "StatefulSet",
  metadata: { name, namespace: "shop", uid: name, resourceVersion: "1", labels: { [BUNDLE_LABEL]: "pos" } },
});

function podOf(name: string, status: JsonObject, metadata: JsonObject = {}): KubeObject {
  const ownerReferences = [{ apiVersion: "apps/v1", kind: "StatefulSet", name, controller: true }];
  return {
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name: `${name}-0`, namespace: "shop", uid: `${name}-0`, ownerReferences, ...metadata },
    spec: { nodeName: `node-of-${name}`, restartPolicy: "Always" },
    status,
  };
}

let clock: FakeClock;
let live: LiveState;
let watch: WatchOptions;
let cluster: Map<string, KubeObject>;
let [lists, wakes, exits, restarts] = [0, 0, 0, 0];

beforeEach(async () => {
  clock = new FakeClock(0);
  cluster = new Map([podOf("till", READY), podOf("db", READY)].map((pod) => [pod.metadata.name, pod]));
  [lists, wakes, exits, restarts] = [0, 0, 0, 0];
  const kube = {
    watch: async (_kind: unknown, options: WatchOptions) => {
      watch = options;
      lists += 1;
      await Promise.resolve();
      for (const object of cluster.values()) options.onEvent({ type: "added", object });
      options.onEvent({ type: "synced", resourceVersion: "1" });
      await new Promise((resolve) => options.signal.addEventListener("abort", resolve));
    },
  } as Partial<Kube> as Kube;
  const deps = { kube, clock, random: () => 1, log: quiet, fingerprint };
  live = new LiveState({ ...deps, onChange: () => (wakes += 1), onFailure: () => (exits += 1) });
  live.watchPods([{ ref: refOf(workload("till")) }]);
  live.recordApplied(workload("till"));
  await settle();
});

async function settle(): Promise<void> {
  for (let turn = 0; turn < 20; turn += 1) {
    await Promise.resolve();
    clock.advance(0);
  }
}

function change(pod: KubeObject): void {
  cluster.set(pod.metadata.name, pod);
  watch.onEvent({ type: "modified", object: pod });
}

/** Returns true if the end of the till's container is passed on as a possible crash. */
function isExitCounted(): boolean {
  restarts += 1;
  const at = "2026-11-02T08:00:00Z";
  const terminated = { exitCode: 1, containerID: `id-${restarts}`, startedAt: at, finishedAt: at };
  const container = { name: "till", restartCount: restarts, state: { running: {} }, lastState: { terminated } };
  const before = exits;
  change(podOf("till", { ...READY, containerStatuses: [container] }));
  return exits > before;
}

const summarised = () => [...(live.view().pods?.values() ?? [])].flat();

it("neither summarises nor compares the changes of a Pod of no bundle", () => {
  const [before, wakesBefore] = [live.view().pods, wakes];
  let reads = 0;
  for (let probe = 0; probe < 100; probe += 1) {
    const status = { ...READY, message: `probe ${probe}` };
    change(podOf("db", Object.defineProperty(status, "containerStatuses", { get: () => ((reads += 1), []) })));
  }
  expect([reads, wakes - wakesBefore, lists]).toEqual([0, 0, 1]);
  expect(live.view().pods).toBe(before);
  expect(summarised().map(({ ref }) => ref.name)).toEqual(["till-0"]);
});

it("excuses an exit while a Pod of no bundle starts, and shortly after it has become ready or has gone", () => {
  expect(isExitCounted()).toBe(true);
  change(podOf("db", STARTING));
  clock.advance(MINUTE);
  expect(isExitCounted()).toBe(false);
  change(podOf("db", READY));
  expect(isExitCounted()).toBe(false);
  clock.advance(MINUTE);
  expect(isExitCounted()).toBe(true);
  change(podOf("db", READY, { deletionTimestamp: "2026-11-02T08:00:00Z" }));
  expect(isExitCounted()).toBe(false);
});

it("excuses no exit for a Pod of no bundle that is deleted, or whose node is down", () => {
  change(podOf("db", STARTING));
  live.setDownNodes([{ name: "node-of-db", since: 0, hasCapacityFor: () => true }]);
  expect(isExitCounted()).toBe(true);
  live.setDownNodes([]);
  expect(isExitCounted()).toBe(false);
  watch.onEvent({ type: "deleted", object: podOf("db", STARTING) });
  expect(isExitCounted()).toBe(true);
});

it.each([
  ["a version lists it", () => live.watchPods([{ ref: refOf(workload("db")) }])],
  ["it gets the label of a bundle", () => live.recordApplied(workload("db"))],
])("summarises the existing Pods of a workload once %s, and does not take them for new", async (_when, takeOver) => {
  clock.advance(MINUTE);
  takeOver();
  await settle();
  expect(summarised()).toMatchObject([{ ref: { name: "till-0" } }, { ref: { name: "db-0" }, createdAt: 0 }]);
});

it("forgets the Pods that a new list no longer has", async () => {
  const listAgain = async (takenOver: string) => {
    change(podOf(takenOver, READY));
    live.recordApplied(workload(takenOver));
    await settle();
    clock.advance(MINUTE);
  };
  change(podOf("db", STARTING));
  expect(isExitCounted()).toBe(false);
  cluster.delete("db-0");
  await listAgain("menu");
  expect(isExitCounted()).toBe(true);
  cluster.delete("till-0");
  await listAgain("scale");
  expect(summarised().map(({ ref }) => ref.name)).toEqual(["menu-0", "scale-0"]);
});
