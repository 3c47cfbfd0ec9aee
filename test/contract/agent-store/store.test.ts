import { afterEach, beforeEach, describe, expect, it } from "vitest";
import type { AgentStore } from "../../../agent/store/store.ts";
import { inMemoryAgentStore } from "../../support/agent-store.ts";
import { observe } from "./observe.ts";
import { event, hold, object, record, refusal, row, signed, state, version } from "./samples.ts";

let store: AgentStore;
const trace: string[] = [];
/** `<effect> <place>` at which the journal throws, as if the agent were killed there. */
let killAt: string | undefined;

beforeEach(() => {
  killAt = undefined;
  store = inMemoryAgentStore((effect, place) => {
    trace.push(`${effect} ${place}`);
    if (killAt === `${effect} ${place}`) throw new Error("killed");
  });
  trace.splice(0);
});
afterEach(() => store.close());

it("is empty at first", () => {
  expect(store.roots()).toEqual([]);
  expect(store.latestRecord()).toBeNull();
  expect(store.recordByNumber(1)).toBeNull();
  expect(store.adoptions()).toEqual(new Map());
  expect(store.maintenanceHold()).toBeNull();
  expect(store.preparations()).toEqual([]);
  expect(store.versionMarks()).toEqual(new Map());
  expect(store.minimumTime()).toBe(0);
  expect(store.head()).toBeNull();
  expect(store.processedRefs("git")).toEqual(new Map());
  expect(store.versions()).toEqual([]);
  expect(store.manifest("d1")).toBeNull();
  expect(store.hasBlob("f1")).toBe(false);
  expect(store.blob("f1")).toBeNull();
  expect(store.refusals()).toEqual([]);
  expect(store.bundleStates()).toEqual([]);
  expect(store.inventory("pos")).toEqual([]);
  expect(store.assignment()).toBeNull();
  expect(store.counters()).toEqual({ report: 0, reportAcked: 0, event: 0, eventAcked: 0 });
  expect(store.unconfirmedEvents()).toBe(0);
  expect(store.lastAckAt()).toBeNull();
  expect(store.nextEventBatch(10)).toEqual([]);
});

describe("documents", () => {
  it("returns documents byte for byte, and roots in order of their numbers", () => {
    for (const number of [10, 9, 2]) store.saveRoot(number, signed(`root ${number}`));
    store.saveRecord(record(4, 1, signed("record")));
    expect(store.roots()).toEqual([signed("root 2"), signed("root 9"), signed("root 10")]);
    expect(store.latestRecord()).toEqual(record(4, 1, signed("record")));
  });

  it("replaces a root, and a record of the same number", () => {
    store.saveRoot(1, signed("a"));
    store.saveRoot(1, signed("b"));
    store.saveRecord(record(4, 1, signed("old")));
    store.saveRecord(record(4, 2, { body: new Uint8Array([0, 255, 10]), signatures: new Map() }));
    expect(store.roots()).toEqual([signed("b")]);
    expect(store.latestRecord()).toEqual(record(4, 2, { body: new Uint8Array([0, 255, 10]), signatures: new Map() }));
  });

  it("keeps the records that are needed, and always the newest", () => {
    for (const number of [9, 10, 2]) store.saveRecord(record(number, number + 1, signed(`record ${number}`)));
    expect(store.latestRecord()).toEqual(record(10, 11, signed("record 10")));
    expect(store.recordByNumber(2)).toEqual(record(2, 3, signed("record 2")));
    store.deleteRecordsExcept(new Set([2, 77]));
    expect([2, 9, 10].map((number) => store.recordByNumber(number)?.root)).toEqual([3, undefined, 11]);
    store.deleteRecordsExcept(new Set());
    expect([2, 10].map((number) => store.recordByNumber(number)?.root)).toEqual([undefined, 11]);
  });

  it("is not changed when the caller changes its values", () => {
    const mine = signed("mine");
    store.saveRecord(record(1, 1, mine));
    mine.body.fill(0);
    store.latestRecord()?.document.body.fill(0);
    expect(store.latestRecord()?.document).toEqual(signed("mine"));
  });
});

describe("fleet head and processed refs", () => {
  it("keeps the newest head, and the processed refs of each source", () => {
    store.saveHead(signed("old"));
    store.saveHead(signed("new"));
    store.saveProcessedRefs("git", new Map([["trust", "t1"]]));
    store.saveProcessedRefs("stick", new Map([["trust", "s1"]]));
    store.saveProcessedRefs("git", new Map([["bundles/pos", "p2"]]));
    expect(store.head()).toEqual(signed("new"));
    expect(store.processedRefs("git")).toEqual(new Map([["bundles/pos", "p2"]]));
    expect(store.processedRefs("stick")).toEqual(new Map([["trust", "s1"]]));
  });
});

describe("versions and blobs", () => {
  it("lists versions by bundle and order", () => {
    store.saveManifest(version("d9", { bundle: "zoo" }), ["f1", "f2"], signed("d9"));
    store.saveManifest(version("d2", { pair: [2, 1] }), ["f1", "f2"], signed("d2"));
    store.saveManifest(version("d1", { pair: [1, 10] }), ["f1", "f2"], signed("d1"));
    expect(store.versions()).toEqual([
      version("d1", { pair: [1, 10] }),
      version("d2", { pair: [2, 1] }),
      version("d9", { bundle: "zoo" }),
    ]);
    expect(store.manifest("d2")).toEqual(signed("d2"));
  });

  it("replaces a version", () => {
    store.saveManifest(version("d1"), ["f1", "f2"], signed("a"));
    store.saveManifest(version("d1", { root: 4 }), [], signed("b"));
    expect(store.versions()).toEqual([version("d1", { root: 4 })]);
    expect(store.manifest("d1")).toEqual(signed("b"));
    store.saveBlob("f1", new Uint8Array([1]));
    store.deleteVersion("d1");
    expect(store.hasBlob("f1")).toBe(true);
  });

  it("keeps blobs byte for byte, also an empty one, and replaces a blob", () => {
    const allBytes = Uint8Array.from({ length: 70_000 }, (_, index) => index % 256);
    store.saveBlob("bad", new Uint8Array([1]));
    store.saveBlob("bad", allBytes);
    store.saveBlob("empty", new Uint8Array(0));
    expect(store.blob("bad")).toEqual(allBytes);
    expect(store.blob("empty")).toEqual(new Uint8Array(0));
    expect(store.hasBlob("empty")).toBe(true);
  });

  it("deletes a version with the blobs that no other version needs", () => {
    store.saveManifest(version("d1"), ["shared", "own", "own"], signed("d1"));
    store.saveManifest(version("d2"), ["shared"], signed("d2"));
    for (const blob of ["shared", "own", "not named yet"]) store.saveBlob(blob, new Uint8Array([1]));
    store.deleteVersion("d1");
    expect(store.versions().map(({ digest }) => digest)).toEqual(["d2"]);
    expect(store.manifest("d1")).toBeNull();
    expect(["shared", "own", "not named yet"].map((blob) => store.hasBlob(blob))).toEqual([true, false, true]);
    store.deleteVersion("d2");
    store.deleteVersion("d2");
    expect(["shared", "own", "not named yet"].map((blob) => store.hasBlob(blob))).toEqual([false, false, true]);
  });
});

it("keeps one refusal for each bundle and id", () => {
  store.saveRefusal(refusal("pos", "b"));
  store.saveRefusal(refusal("pos", "a"));
  store.saveRefusal(refusal("base", "b", { digest: "d1" }));
  store.saveRefusal(refusal("pos", "a", { root: 2 }));
  expect(store.refusals()).toEqual([
    refusal("base", "b", { digest: "d1" }),
    refusal("pos", "a", { root: 2 }),
    refusal("pos", "b"),
  ]);
  expect(store.refusal("pos", "a")).toEqual(refusal("pos", "a", { root: 2 }));
  expect(store.refusal("base", "a")).toBeNull();
  store.deleteRefusal("pos", "b");
  store.deleteRefusal("pos", "unknown");
  expect(store.refusals().map(({ bundle, id }) => `${bundle} ${id}`)).toEqual(["base b", "pos a"]);
});

it("keeps one state for each bundle", () => {
  store.saveBundleState(hold("pos"));
  store.saveBundleState(hold("base", { committed: null, failed: [] }));
  store.saveBundleState(hold("pos", { state: "committed", committed: state(7), previous: state(6) }));
  expect(store.bundleStates()).toEqual([
    hold("base", { committed: null, failed: [] }),
    hold("pos", { state: "committed", committed: state(7), previous: state(6) }),
  ]);
  expect(store.bundleState("base")).toEqual(hold("base", { committed: null, failed: [] }));
  expect(store.bundleState("unknown")).toBeNull();
});

it("keeps the last adoption of each bundle", () => {
  store.saveAdoption("pos", { digest: "d1", id: "a1", against: null });
  store.saveAdoption("pos", { digest: "d2", id: "a2", against: [1, 2] });
  store.saveAdoption("base", { digest: "d3", id: "a2", against: [1, 2] });
  expect(store.adoptions()).toEqual(
    new Map([
      ["base", { digest: "d3", id: "a2", against: [1, 2] }],
      ["pos", { digest: "d2", id: "a2", against: [1, 2] }],
    ]),
  );
});

it("keeps the maintenance hold until it is released", () => {
  const ask = { by: "command", id: "h1", reason: "sale", forMs: null, spentMs: 60_000 } as const;
  store.saveMaintenanceHold({ spentMs: 1, asks: [], told: false });
  store.saveMaintenanceHold({ spentMs: 90_000, asks: [ask], told: true });
  expect(store.maintenanceHold()).toEqual({ spentMs: 90_000, asks: [ask], told: true });
  store.saveMaintenanceHold(null);
  expect(store.maintenanceHold()).toBeNull();
});

it("keeps the last preparation of each bundle until it is deleted", () => {
  const changes = { objects: [{ object: "v1 Secret shop/a", action: "create" as const }], unchanged: 2 };
  const ready = { diff: { hash: "h1", changes }, code: null, words: "1 comes", basis: "b", at: 7 };
  const not = { diff: null, code: "scope" as const, words: "not for it", basis: "", at: 9 };
  const state = { digest: "d1", values: "", record: 4 };
  store.savePreparation({ bundle: "pos", ...state, ...not });
  store.savePreparation({ bundle: "pos", ...state, ...ready });
  store.savePreparation({ bundle: "base", ...state, ...not });
  expect(store.preparations()).toEqual([
    { bundle: "base", ...state, ...not },
    { bundle: "pos", ...state, ...ready },
  ]);
  store.deletePreparation("pos");
  store.deletePreparation("nobody");
  expect(store.preparations()).toEqual([{ bundle: "base", ...state, ...not }]);
});

it("raises the two version marks of a bundle separately, and never lowers them", () => {
  store.raiseVersionMarks("pos", { pair: [1, 10], floor: [1, 9] });
  store.raiseVersionMarks("base", { pair: [1, 1], floor: [1, 1] });
  store.raiseVersionMarks("pos", { pair: [2, 1], floor: [1, 1] });
  store.raiseVersionMarks("pos", { pair: [1, 99], floor: [1, 10] });
  expect(store.versionMarks()).toEqual(
    new Map([
      ["base", { pair: [1, 1], floor: [1, 1] }],
      ["pos", { pair: [2, 1], floor: [1, 10] }],
    ]),
  );
});

it("raises the minimum time, and never lowers it", () => {
  store.raiseMinimumTime(2_000_000_000_000);
  store.raiseMinimumTime(1_000);
  expect(store.minimumTime()).toBe(2_000_000_000_000);
});

it("keeps the inventory of each bundle by object name", () => {
  store.saveInventory("pos", [row("b"), row("a")]);
  store.saveInventory("base", [row("a")]);
  const cluster = row("a", { object: object("a", "") });
  const settled = row("a", { uid: "u1", fields: "f", live: "l", state: "applied" });
  store.saveInventory("pos", [settled, cluster]);
  expect(store.inventory("pos")).toEqual([cluster, settled, row("b")]);
  store.deleteFromInventory("pos", [object("b"), object("a", ""), object("unknown")]);
  expect(store.inventory("pos")).toEqual([settled]);
  expect(store.inventory("base")).toEqual([row("a")]);
});

it("keeps the last assignment", () => {
  store.saveAssignment({ term: 1, number: 9, key: "k1", frame: new Uint8Array([1, 2]) });
  store.saveAssignment({ term: 2, number: 1, key: "k2", frame: new Uint8Array([3]) });
  expect(store.assignment()).toEqual({ term: 2, number: 1, key: "k2", frame: new Uint8Array([3]) });
});

describe("counters and events", () => {
  it("numbers reports without gaps", () => {
    expect([1, 2, 3].map(() => store.nextReportNumber())).toEqual([1, 2, 3]);
    expect(store.counters()).toEqual({ report: 3, reportAcked: 0, event: 0, eventAcked: 0 });
  });

  it("takes numbers beyond 32 bits", () => {
    store.acknowledge({ report: Number.MAX_SAFE_INTEGER - 1, event: 2 ** 40, frame: new Uint8Array([1]) }, 1);
    expect(store.nextReportNumber()).toBe(Number.MAX_SAFE_INTEGER);
    store.addEvents([event("a")]);
    expect(store.nextEventBatch(1)).toEqual([{ ...event("a"), number: 2 ** 40 + 1 }]);
  });

  it("numbers events when they are first sent, oldest first, and repeats them until they are acknowledged", () => {
    store.addEvents([event("a"), event("b")]);
    store.addEvents([]);
    store.addEvents([event("c")]);
    expect(store.counters().event).toBe(0);
    expect(store.nextEventBatch(0)).toEqual([]);
    const two = [
      { ...event("a"), number: 1 },
      { ...event("b"), number: 2 },
    ];
    expect(store.nextEventBatch(2)).toEqual(two);
    expect(store.nextEventBatch(2)).toEqual(two);
    expect(store.counters().event).toBe(2);
    store.acknowledge({ report: 0, event: 1, frame: new Uint8Array([1]) }, 1);
    expect(store.nextEventBatch(9)).toEqual([two[1], { ...event("c"), number: 3 }]);
    expect(store.lastAckAt()).toBe(1);
    store.acknowledge({ report: 0, event: 3, frame: new Uint8Array([1]) }, 9);
    expect(store.lastAckAt()).toBe(9);
    store.addEvents([event("d")]);
    expect(store.nextEventBatch(9)).toEqual([{ ...event("d"), number: 4 }]);
    expect(store.counters()).toEqual({ report: 0, reportAcked: 0, event: 4, eventAcked: 3 });
  });

  it("keeps an event without a number when the hub acknowledges a higher number", () => {
    store.addEvents([event("a")]);
    store.acknowledge({ report: 0, event: 5, frame: new Uint8Array([1]) }, 1);
    expect(store.nextEventBatch(9)).toEqual([{ ...event("a"), number: 6 }]);
  });

  it("never lowers a counter", () => {
    store.acknowledge({ report: 7, event: 7, frame: new Uint8Array([1]) }, 1);
    store.nextReportNumber();
    store.acknowledge({ report: 2, event: 2, frame: new Uint8Array([1]) }, 1);
    expect(store.counters()).toEqual({ report: 8, reportAcked: 7, event: 7, eventAcked: 7 });
  });

  it("keeps the frame of the last acknowledgement that raised a counter", () => {
    expect(store.lastAckFrame()).toBeNull();
    store.acknowledge({ report: 0, event: 0, frame: new Uint8Array([1]) }, 1);
    expect(store.lastAckFrame()).toBeNull();
    store.acknowledge({ report: 4, event: 0, frame: new Uint8Array([2]) }, 1);
    store.acknowledge({ report: 4, event: 3, frame: new Uint8Array([3]) }, 1);
    store.acknowledge({ report: 4, event: 3, frame: new Uint8Array([4]) }, 1);
    store.acknowledge({ report: 1, event: 2, frame: new Uint8Array([5]) }, 1);
    expect(store.lastAckFrame()).toEqual(new Uint8Array([3]));
  });

  it.each([100, 600])(
    "keeps at most 1,000 events, added %s at a time, and reports how many refusals it dropped",
    (count) => {
      const at = "2026-11-02T08:00:00Z";
      store.addEvents([{ at, kind: "committed", words: "important" }]);
      for (let first = 0; first < 3_000; first += count) {
        const flood = Array.from({ length: count }, (_, index) => String(first + index));
        store.addEvents(flood.map((words) => ({ at, kind: "refused", code: "threshold", words })));
      }
      const kept = store.nextEventBatch(5_000);
      const notes = kept.filter(({ words = "" }) => / older events were dropped/.test(words));
      const dropped = notes.reduce((sum, { words = "" }) => sum + Number.parseInt(words, 10), 0);
      expect(kept.length).toBeLessThanOrEqual(1_000);
      expect(kept[0]?.words).toBe("important");
      expect(kept.at(-2)?.words).toBe("2999");
      expect(dropped + kept.length - notes.length).toBe(3_001);
    },
  );

  it("keeps counting the events that an earlier agent has dropped, and sends only the text", () => {
    const at = "2026-11-02T08:00:00Z";
    const words = "700 older events were dropped: no hub had confirmed them, and no more than a thousand wait";
    store.addEvents([{ at, kind: "refused", code: "storage", words }]);
    store.addEvents(Array.from({ length: 1_000 }, () => ({ at, kind: "refused", code: "threshold" })));
    expect(store.nextEventBatch(5_000).filter(({ code }) => code === "storage")).toEqual([
      { at, kind: "refused", code: "storage", words: words.replace("700", "799"), number: 902 },
    ]);
  });

  it("gives events new numbers where the hub knows higher ones", () => {
    store.addEvents([event("a"), event("b")]);
    store.nextEventBatch(9);
    store.acknowledge({ report: 40, event: 50, frame: new Uint8Array([1]) }, 1);
    expect(store.counters()).toEqual({ report: 40, reportAcked: 40, event: 50, eventAcked: 50 });
    expect(store.nextEventBatch(9)).toEqual([
      { ...event("a"), number: 51 },
      { ...event("b"), number: 52 },
    ]);
  });
});

describe("transactions", () => {
  const writes: Readonly<Record<string, (store: AgentStore) => void>> = {
    saveRoot: (to) => to.saveRoot(1, signed("r")),
    saveRecord: (to) => to.saveRecord(record(2, 1, signed("r"))),
    deleteRecordsExcept: (to) => to.deleteRecordsExcept(new Set()),
    saveHead: (to) => to.saveHead(signed("h")),
    saveProcessedRefs: (to) => to.saveProcessedRefs("git", new Map([["trust", "t2"]])),
    saveManifest: (to) => to.saveManifest(version("d1"), ["f1", "f2"], signed("d1")),
    deleteVersion: (to) => to.deleteVersion("d0"),
    saveBlob: (to) => to.saveBlob("f9", new Uint8Array([9])),
    saveRefusal: (to) => to.saveRefusal(refusal("pos", "a")),
    deleteRefusal: (to) => to.deleteRefusal("old", "old"),
    saveBundleState: (to) => to.saveBundleState(hold("pos")),
    saveAdoption: (to) => to.saveAdoption("pos", { digest: "d1", id: "a1", against: [1, 2] }),
    raiseVersionMarks: (to) => to.raiseVersionMarks("pos", { pair: [1, 2], floor: [1, 1] }),
    raiseMinimumTime: (to) => to.raiseMinimumTime(7),
    saveMaintenanceHold: (to) => to.saveMaintenanceHold({ spentMs: 1, asks: [], told: true }),
    saveInventory: (to) => to.saveInventory("pos", [row("a"), row("b")]),
    deleteFromInventory: (to) => to.deleteFromInventory("old", [object("old")]),
    saveAssignment: (to) => to.saveAssignment({ term: 1, number: 1, key: "k", frame: new Uint8Array([1]) }),
    nextReportNumber: (to) => to.nextReportNumber(),
    acknowledge: (to) => to.acknowledge({ report: 1, event: 1, frame: new Uint8Array([1]) }, 1),
    addEvents: (to) => to.addEvents([event("a"), event("b")]),
    nextEventBatch: (to) => to.nextEventBatch(2),
  };
  const fill = () => {
    store.saveManifest(version("d0", { bundle: "old" }), ["f0"], signed("d0"));
    store.saveBlob("f0", new Uint8Array([0]));
    for (const number of [0, 1]) store.saveRecord(record(number, 1, signed(`record ${number}`)));
    store.saveRefusal(refusal("old", "old"));
    store.saveInventory("old", [row("old")]);
    store.addEvents([event("old")]);
    trace.splice(0);
  };

  it.each(Object.keys(writes))("%s is a transaction of its own: a kill leaves all of it or nothing", (method) => {
    const write = () => writes[method]?.(store);
    const effect = `store.${method}`;
    fill();
    const before = observe(store);
    for (const place of ["before", "between"]) {
      killAt = `${effect} ${place}`;
      expect(write).toThrow("killed");
      expect(observe(store)).toEqual(before);
    }
    killAt = `${effect} after`;
    trace.splice(0);
    expect(write).toThrow("killed");
    expect(trace).toEqual([`${effect} before`, `${effect} between`, `${effect} after`]);
    expect(observe(store)).not.toEqual(before);
  });

  it("that are nested are one, with the name of the outer one", () => {
    const result = store.transaction("accept", () => {
      store.saveRoot(1, signed("r"));
      return store.transaction("inner", () => store.nextReportNumber());
    });
    expect(result).toBe(1);
    expect(trace).toEqual(["accept before", "accept between", "accept after"]);
  });

  it("see their own writes, and leave nothing where the work throws", () => {
    fill();
    const before = observe(store);
    const failing = () =>
      store.transaction("accept", () => {
        for (const write of Object.values(writes)) write(store);
        expect(store.latestRecord()?.document).toEqual(signed("r"));
        throw new Error("half-way");
      });
    expect(failing).toThrow("half-way");
    expect(observe(store)).toEqual(before);
    store.saveRecord(record(3, 1, signed("next")));
    expect(store.latestRecord()?.document).toEqual(signed("next"));
  });

  it("leave nothing of an inner transaction where the outer one throws", () => {
    const failing = () =>
      store.transaction("outer", () => {
        store.transaction("inner", () => store.saveRecord(record(1, 1, signed("r"))));
        throw new Error("later");
      });
    expect(failing).toThrow("later");
    expect(store.latestRecord()).toBeNull();
  });
});
