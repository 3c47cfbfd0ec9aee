import { beforeEach, describe, expect, it } from "vitest";
import { type Kube, KubeError, type WatchOptions } from "../../../agent/kube/kube.ts";
import { CronRuns } from "../../../agent/observe/cron-runs.ts";
import type { ForeignPod } from "../../../agent/observe/foreign-pod.ts";
import { LiveState } from "../../../agent/observe/live-state.ts";
import { type KubeObject, unseenReason } from "../../../shared/kubernetes/kube-object.ts";
import { FakeClock } from "../../support/clock.ts";
import { configMap } from "../../support/fleet.ts";
import { quiet } from "../../support/quiet-log.ts";
import { fingerprint } from "../../support/secrets.ts";

const KIND = { apiVersion: "v1", kind: "ConfigMap" };

/** The server side of a watch. The test sends its events and ends it. */
interface Watch extends WatchOptions {
  end(): void;
  fail(error: Error): void;
}

let clock: FakeClock;
let watches: Watch[];
let kube: Kube;
let live: LiveState;
let made: (changes?: Partial<ConstructorParameters<typeof LiveState>[0]>) => LiveState;
let onChange: () => void;
let refuses: (options: WatchOptions) => boolean;
beforeEach(() => {
  clock = new FakeClock(0);
  watches = [];
  refuses = () => false;
  onChange = () => {};
  kube = {
    watch: (_kind: unknown, options: WatchOptions) =>
      new Promise<void>((resolve, reject) => {
        options.signal.addEventListener("abort", () => resolve());
        watches.push({ ...options, end: resolve, fail: reject });
        if (refuses(options)) reject(new KubeError("forbidden", "RBAC does not allow it", { status: 403, reason: "" }));
      }),
  } as Partial<Kube> as Kube;
  made = (changes) =>
    new LiveState({ kube, clock, random: () => 1, log: quiet, onChange: () => onChange(), fingerprint, ...changes });
  live = made();
  live.watchKinds([KIND, KIND]);
});

const watch = () => watches.at(-1) ?? fail();
const names = () =>
  [...live.view().objects.values()].map(({ ref, resourceVersion }) => `${ref.name}@${resourceVersion}`);
const unseen = () => live.view().unseen.get("v1 ConfigMap");
const synced = (resourceVersion: string) => watch().onEvent({ type: "synced", resourceVersion });
const event = (type: "added" | "modified" | "deleted", name: string, version: string, uid = `uid-${name}`) =>
  watch().onEvent({ type, object: object(name, version, uid) });

function object(name: string, resourceVersion: string, uid = `uid-${name}`): KubeObject {
  const plain = configMap(name);
  return { ...plain, metadata: { ...plain.metadata, uid, resourceVersion } };
}

function fail(): never {
  throw new Error("nothing is watched");
}

/** Runs pending callbacks, and advances the clock. */
async function pass(ms: number): Promise<void> {
  for (let n = 0; n < 5; n += 1) await Promise.resolve();
  clock.advance(ms);
  for (let n = 0; n < 5; n += 1) await Promise.resolve();
}

describe("the live state", () => {
  it.each([
    ["unreachable", 0],
    ["forbidden", 401],
  ] as const)("warns once while the API server is %s, and logs its return", async (errorClass, status) => {
    const lines: string[] = [];
    const write = (_fields: object, message: string) => void lines.push(message);
    live.close();
    made({ log: { ...quiet, warn: write, info: write } }).watchKinds([KIND]);
    synced("1");
    for (let attempt = 0; attempt < 5; attempt += 1) {
      watch().fail(new KubeError(errorClass, "no", { status, reason: "" }));
      await pass(60_000);
    }
    synced("2");
    expect(lines).toEqual([expect.stringContaining("cannot be watched"), expect.stringContaining("watched again")]);
  });

  it("has one watch for each kind, and is unknown until the first list is complete", () => {
    expect(watches).toHaveLength(1);
    event("added", "a", "1");
    expect(unseen()).toBe("not listed yet");
    synced("1");
    expect([unseen(), names()]).toEqual([undefined, ["a@1"]]);
  });

  it("changes at once when a list is complete", () => {
    const looks: [string | undefined, string[]][] = [];
    onChange = () => looks.push([unseen(), names()]);
    event("added", "a", "1");
    synced("1");
    expect(looks.filter(([because]) => because === undefined).every(([, seen]) => seen.length === 1)).toBe(true);
    expect(looks.at(-1)).toEqual([undefined, ["a@1"]]);
  });

  it("ignores an older state of an object, from an event or an answer", () => {
    synced("1");
    live.recordApplied(object("a", "10"));
    event("modified", "a", "9");
    expect(names()).toEqual(["a@10"]);
    event("modified", "a", "11");
    expect(names()).toEqual(["a@11"]);
  });

  it("ignores the event for our own apply", () => {
    const looked: string[] = [];
    const counting: typeof fingerprint = (object, overlooked) => {
      looked.push(`${object.metadata.name}@${String(object.metadata["resourceVersion"])}`);
      return fingerprint(object, overlooked);
    };
    live = made({ fingerprint: counting });
    live.watchKinds([KIND]);
    synced("1");
    let changes = 0;
    onChange = () => {
      changes += 1;
    };
    live.recordApplied(object("a", "10"), { fields: "f", live: "l" });
    event("modified", "a", "10");
    expect([looked, changes, [...live.view().objects.values()].map(({ fields }) => fields)]).toEqual([[], 0, ["f"]]);
    event("modified", "a", "11");
    event("modified", "a", "11", "another");
    expect([looked, changes]).toEqual([["a@11", "a@11"], 2]);
  });

  it("a late answer does not bring back a deleted object", () => {
    synced("1");
    event("added", "a", "5");
    event("deleted", "a", "8");
    live.recordApplied(object("a", "7"));
    expect(names()).toEqual([]);
    live.recordApplied(object("a", "9", "another"));
    expect(names()).toEqual(["a@9"]);
  });

  it("the deletion of an old object does not remove its successor", () => {
    synced("1");
    live.recordApplied(object("a", "9", "new"));
    event("deleted", "a", "8", "old");
    expect(names()).toEqual(["a@9"]);
  });

  it("a successful delete removes the object at once, but only the one with its UID", () => {
    synced("1");
    event("added", "a", "5");
    live.recordDeleted({ ...KIND, namespace: "shop", name: "a" }, "another");
    expect(names()).toEqual(["a@5"]);
    live.recordDeleted({ ...KIND, namespace: "shop", name: "a" }, "uid-a");
    expect(names()).toEqual([]);
  });
});

describe("a watch that ends", () => {
  it("cleanly is resumed", async () => {
    synced("1");
    watch().onEvent({ type: "bookmark", resourceVersion: "70" });
    await pass(10_000);
    watch().end();
    await pass(0);
    expect(watches.map((each) => each.resourceVersion)).toEqual([undefined, "70"]);
    expect(unseen()).toBeUndefined();
  });

  it.each([
    ["cleanly", () => watch().end()],
    ["by a fault", () => watch().fail(new KubeError("unreachable", "cut", { status: 0, reason: "" }))],
  ])("%s as soon as it is open is opened less and less often", async (_, end) => {
    for (let second = 0; second < 600; second += 1) {
      synced("1");
      end();
      await pass(1_000);
    }
    // At the end, once in half a minute.
    expect(watches.length).toBeGreaterThan(20);
    expect(watches.length).toBeLessThan(30);
  });

  it("because the server is busy is not opened before its Retry-After", async () => {
    synced("1");
    await pass(10_000);
    watch().fail(new KubeError("throttled", "busy", { status: 429, reason: "", retryAfter: 20 }));
    await pass(19_999);
    expect(watches).toHaveLength(1);
    await pass(1_001);
    expect(watches).toHaveLength(2);
  });

  it.each([
    ["was cut", 60_000, () => watch().fail(new KubeError("unreachable", "cut", { status: 0, reason: "" }))],
    ["was starting", 60_000, () => watch().fail(new KubeError("throttled", "busy", { status: 429, reason: "" }))],
    ["ended it at once", 0, () => watch().end()],
  ])("because the server %s lists again, and notices a restored datastore", async (_, lastedMs, end) => {
    event("added", "a", "90");
    event("added", "b", "91");
    synced("100");
    event("deleted", "c", "101");
    await pass(lastedMs);
    end();
    await pass(1_000);
    expect([watches.length, watch().resourceVersion]).toEqual([2, undefined]);
    live.recordApplied(object("a", "75"));
    event("added", "a", "75");
    synced("80");
    expect(names()).toEqual(["a@75"]);
    event("added", "c", "81");
    expect(names()).toEqual(["a@75", "c@81"]);
  });

  it("by an error makes the state unknown after a while, until it is listed again", async () => {
    event("added", "a", "1");
    synced("1");
    watch().fail(new KubeError("unreachable", "cut", { status: 0, reason: "" }));
    await pass(10_000);
    expect(unseen()).toBeUndefined();
    await pass(1);
    expect([watches.length, watch().resourceVersion]).toEqual([2, undefined]);
    expect(unseen()).toBe("kube: cut");
    event("added", "a", "1");
    synced("2");
    expect([unseen(), names()]).toEqual([undefined, ["a@1"]]);
  });

  it("because its version has expired lists again, and removes deleted objects", async () => {
    event("added", "a", "1");
    event("added", "b", "1");
    synced("1");
    watch().fail(new KubeError("expired", "too old", { status: 410, reason: "Expired" }));
    await pass(1_000);
    expect([watches.length, watch().resourceVersion]).toEqual([2, undefined]);
    event("added", "b", "3");
    // Unchanged until the list is complete.
    expect(names()).toEqual(["a@1", "b@1"]);
    live.recordApplied(object("c", "5"));
    synced("4");
    // An object that was applied after the list started stays.
    expect(names().toSorted()).toEqual(["b@3", "c@5"]);
  });

  it.each([
    ["80", "when it is still behind"],
    ["800", "when it is past where it was"],
  ])("because the cluster was restored from a backup accepts the older state (%s: %s)", async (now) => {
    event("added", "a", "90");
    event("added", "b", "91");
    synced("100");
    event("deleted", "c", "101");
    await pass(150_000);
    await pass(1_000);
    expect([watches.length, watch().resourceVersion]).toEqual([2, undefined]);
    event("added", "a", "70");
    event("added", "c", "71");
    synced(now);
    expect(names().toSorted()).toEqual(["a@70", "c@71"]);
    event("modified", "a", "810");
    expect(names().toSorted()).toEqual(["a@810", "c@71"]);
  });

  it("is replaced by a new list after 150 s without an event", async () => {
    synced("1");
    await pass(149_999);
    watch().onEvent({ type: "bookmark", resourceVersion: "2" });
    await pass(149_999);
    expect(watches).toHaveLength(1);
    await pass(1);
    await pass(1_000);
    expect([watches.length, watch().resourceVersion]).toEqual([2, undefined]);
  });

  it("is not ended during a list, however long that takes", async () => {
    event("added", "a", "1");
    await pass(600_000);
    event("added", "b", "1");
    await pass(600_000);
    expect(watches).toHaveLength(1);
    synced("1");
    expect([unseen(), names()]).toEqual([undefined, ["a@1", "b@1"]]);
  });

  it.each(["", "0"])(
    "on a server without resource versions (%j) lists again, because it may have missed events",
    async (none) => {
      synced(none);
      await pass(10_000);
      watch().end();
      await pass(0);
      expect(watches.map(({ resourceVersion }) => resourceVersion)).toEqual([undefined, undefined]);
    },
  );

  it("because it was stopped is not opened again", async () => {
    synced("1");
    live.close();
    await pass(600_000);
    expect(watches).toHaveLength(1);
  });
});

describe("without the right to watch all namespaces", () => {
  const watchedNamespaces = () => watches.map(({ namespace }) => namespace ?? "all");
  const of = (namespace: string) => watches.findLast((each) => each.namespace === namespace) ?? fail();

  beforeEach(async () => {
    live.close();
    live = made();
    watches = [];
    refuses = ({ namespace }) => namespace === undefined;
  });

  it("each used namespace has its own watch, also one that is used later", async () => {
    live.watchKinds(["shop", "till", "shop"].map((namespace) => ({ ...KIND, namespace })));
    for (let second = 0; second < 5; second += 1) await pass(1_000);
    expect(watchedNamespaces()).toEqual(["all", "all", "all", "shop", "till"]);
    of("shop").onEvent({ type: "added", object: object("a", "1") });
    of("shop").onEvent({ type: "synced", resourceVersion: "1" });
    expect(names()).toEqual(["a@1"]);
    const [shop, till] = ["shop", "till"].map((namespace) => ({ ...KIND, namespace, name: "x" }));
    if (shop === undefined || till === undefined) return fail();
    expect([unseenReason(live.view(), shop), unseenReason(live.view(), till)]).toEqual([undefined, "not listed yet"]);
    of("till").onEvent({ type: "synced", resourceVersion: "1" });
    expect([unseenReason(live.view(), till), names()]).toEqual([undefined, ["a@1"]]);
    live.watchKinds([{ ...KIND, namespace: "back-office" }]);
    expect(watchedNamespaces().at(-1)).toBe("back-office");
  });

  it("a cluster-scoped kind is tried less and less often, and the reason is shown", async () => {
    live.watchKinds([{ apiVersion: "v1", kind: "Namespace" }]);
    await pass(1_000);
    for (let minute = 0; minute < 20; minute += 1) await pass(30_000);
    expect(watchedNamespaces().every((each) => each === "all")).toBe(true);
    expect(watchedNamespaces().length).toBeLessThan(30);
    expect(live.view().unseen.get("v1 Namespace")).toBe("kube: RBAC does not allow it");
  });

  it("a refusal that passes, such as that of a starting server, changes nothing", async () => {
    let times = 0;
    refuses = ({ namespace }) => namespace === undefined && (times += 1) <= 2;
    live.watchKinds([{ ...KIND, namespace: "shop" }]);
    for (let second = 0; second < 5; second += 1) await pass(1_000);
    expect(watchedNamespaces()).toEqual(["all", "all", "all"]);
  });
});

it("a closed live state starts no watch", () => {
  live.close();
  live.watchKinds([{ apiVersion: "v1", kind: "Secret" }]);
  live.watchPods([{ ref: { apiVersion: "apps/v1", kind: "Deployment", namespace: "shop", name: "till" } }]);
  expect(watches).toHaveLength(1);
});

it("only the last 1,000 deletions are remembered against late answers", () => {
  synced("1");
  for (let n = 0; n <= 1_000; n += 1) event("deleted", `gone-${n}`, String(10 + n));
  for (const name of ["gone-0", "gone-1"]) live.recordApplied(object(name, "2"));
  expect(names()).toEqual(["gone-0@2"]);
});

describe("a kind that the API server does not find", () => {
  async function miss(servedVersion: Kube["servedVersion"]): Promise<void> {
    kube.servedVersion = servedVersion;
    watch().fail(new KubeError("missing-kind", "no such kind", { status: 404, reason: "NotFound" }));
    await pass(0);
    await pass(60_000);
  }

  it("is gone only if the server can list its APIs", async () => {
    await miss(() => Promise.reject(new KubeError("server", "is not ready", { status: 503, reason: "" })));
    expect(live.view().unserved).toEqual(new Map());
    await miss(async () => null);
    expect(live.view().unserved).toEqual(new Map([["v1 ConfigMap", null]]));
  });

  it("wakes nobody if the live state is closed meanwhile", async () => {
    let wakes = 0;
    await miss(async () => {
      live.close();
      onChange = () => void (wakes += 1);
      return null;
    });
    expect([wakes, watches.length]).toEqual([0, 1]);
  });
});

describe("the Jobs of CronJobs", () => {
  let runs: CronRuns;
  let failed: string[];
  beforeEach(() => {
    failed = [];
    runs = new CronRuns({
      kube,
      clock,
      random: () => 1,
      log: quiet,
      onChange: () => onChange(),
      podsOf: (job) => (job.endsWith("/running-1") ? [{ isPending: false } as ForeignPod] : []),
      onFailure: (failure) => void (failure.kind === "job" && failed.push(failure.run.cronJob)),
    });
    runs.watch("shop");
  });

  function tell(name: string, hasFailed = false): void {
    const ownerReferences = [{ apiVersion: "batch/v1", kind: "CronJob", name, controller: true }];
    const metadata = { name: `${name}-1`, namespace: "shop", ownerReferences };
    const status = { conditions: hasFailed ? [{ type: "Failed", status: "True" }] : [] };
    watch().onEvent({ type: "added", object: { apiVersion: "batch/v1", kind: "Job", metadata, status } });
  }

  it("count as failed only if they were seen running, also across a broken watch", async () => {
    tell("earlier", true);
    for (const name of ["during", "after", "deleted"]) tell(name);
    synced("1");
    watch().fail(new KubeError("unreachable", "no", { status: 0, reason: "" }));
    await pass(60_000);
    tell("during", true);
    tell("after");
    synced("2");
    for (const name of ["during", "after", "deleted"]) tell(name, true);
    expect(failed).toEqual(["batch/v1 CronJob shop/during", "batch/v1 CronJob shop/after"]);
  });

  it("count as failed once, if they cannot start for ten minutes", async () => {
    for (const name of ["stalled", "running"]) tell(name);
    synced("1");
    clock.advance(599_000);
    expect(failed).toEqual([]);
    clock.advance(1_000);
    expect(failed).toEqual(["batch/v1 CronJob shop/stalled"]);
    tell("stalled", true);
    clock.advance(600_000);
    expect(failed).toHaveLength(1);
  });

  it("are reported as forbidden until the agent gets the right to watch them", async () => {
    const reports: string[][] = [];
    runs.watch("office");
    const office = () => watches.findLast(({ namespace }) => namespace === "office") ?? fail();
    onChange = () => void reports.push([...runs.forbidden]);
    live.close();
    for (let attempt = 0; attempt < 4; attempt += 1) {
      office().fail(new KubeError("forbidden", "RBAC does not allow it", { status: 403, reason: "" }));
      await pass(60_000);
    }
    office().onEvent({ type: "synced", resourceVersion: "1" });
    expect(reports).toEqual([["office"], []]);
  });
});
