import { beforeEach, describe, expect, it, vi } from "vitest";
import { BackupSync } from "../../../agent/identity/backup-sync.ts";
import { KubeError } from "../../../agent/kube/kube.ts";
import type { VersionMarks } from "../../../agent/store/store.ts";
import { inMemoryAgentStore } from "../../support/agent-store.ts";
import { FakeClock } from "../../support/clock.ts";
import { NOW } from "../../support/fleet.ts";
import { quiet } from "../../support/quiet-log.ts";
import { down, memoryBackup } from "./memory-backup.ts";

const marks = (seq: number, floor = 1): VersionMarks => ({ pair: [1, seq], floor: [1, floor] });
const BOX = "box";

let cluster: ReturnType<typeof memoryBackup>;
let store: ReturnType<typeof inMemoryAgentStore>;
let clock: FakeClock;
let wakes: number;

function backupSync(reportKey = "key", onRoots = vi.fn()): BackupSync {
  const deps = { storage: cluster.storage, store, clock, journal: () => {}, log: quiet, reportKey, boxKey: BOX };
  return new BackupSync({ ...deps, onRoots, onChange: () => (wakes += 1) });
}

/** Runs all pending promises. */
async function settle(): Promise<void> {
  for (let turn = 0; turn < 50; turn += 1) await Promise.resolve();
}

const events = () => store.nextEventBatch(99).map(({ kind, code }) => `${kind} ${code}`);
const backedUpMarks = () => cluster.backup()?.versionMarks.get("pos");

beforeEach(() => {
  cluster = memoryBackup();
  store = inMemoryAgentStore();
  clock = new FakeClock(NOW);
  wakes = 0;
});

describe("the backup in the cluster", () => {
  it("has keys and version marks, and causes no requests while nothing changes", async () => {
    store.raiseVersionMarks("pos", marks(2));
    const sync = backupSync();
    sync.sync();
    await settle();
    expect(cluster.backup()).toEqual({ reportKey: "key", boxKey: BOX, versionMarks: new Map([["pos", marks(2)]]) });
    const requests = { ...cluster.requests };
    for (let turn = 0; turn < 20; turn += 1) sync.sync();
    await settle();
    expect(cluster.requests).toEqual(requests);
  });

  it("gives its roots to a disk without any, and does not lose them meanwhile", async () => {
    store.saveRoot(1, { body: Buffer.from("root"), signatures: new Map([["key", "signature"]]) });
    const onRoots = vi.fn();
    backupSync("key", onRoots).sync();
    await settle();
    store = inMemoryAgentStore();
    backupSync("new key", onRoots).sync();
    await settle();
    const roots = [{ body: "root", signatures: { key: "signature" } }];
    expect(onRoots.mock.calls).toEqual([[{ roots }]]);
    expect(cluster.backup()).toMatchObject({ reportKey: "new key", roots });
  });

  it("is written once for each change of the marks", async () => {
    const sync = backupSync();
    sync.sync();
    await settle();
    store.raiseVersionMarks("pos", marks(3, 2));
    sync.sync();
    sync.sync();
    await settle();
    expect([backedUpMarks(), cluster.requests.writes]).toEqual([marks(3, 2), 2]);
  });

  it("is written again after a deletion", async () => {
    store.raiseVersionMarks("pos", marks(2));
    const sync = backupSync();
    sync.sync();
    await settle();
    cluster.remove();
    sync.sync();
    await settle();
    expect(cluster.backup()).toEqual({ reportKey: "key", boxKey: BOX, versionMarks: new Map([["pos", marks(2)]]) });
  });

  it("gets the keys of the disk where they differ", async () => {
    cluster.put({ reportKey: "another", boxKey: BOX, versionMarks: new Map() });
    backupSync().sync();
    await settle();
    expect(cluster.backup()?.reportKey).toBe("key");
  });
});

describe("the higher version mark wins", () => {
  it("for each bundle, pair and floor", async () => {
    store.raiseVersionMarks("pos", marks(5, 1));
    cluster.put({
      reportKey: "key",
      boxKey: BOX,
      versionMarks: new Map([
        ["pos", marks(3, 3)],
        ["gone", marks(9)],
      ]),
    });
    backupSync().sync();
    await settle();
    const merged = new Map([
      ["gone", marks(9)],
      ["pos", marks(5, 3)],
    ]);
    expect([store.versionMarks(), cluster.backup()?.versionMarks]).toEqual([merged, merged]);
    expect(wakes).toBe(1);
  });

  it("after a conflict with another writer", async () => {
    const sync = backupSync();
    sync.sync();
    await settle();
    const write = cluster.storage.write;
    let hasConflict = false;
    cluster.storage.write = async (...args) => {
      // Another client writes just before.
      if (!hasConflict) cluster.put({ reportKey: "key", boxKey: BOX, versionMarks: new Map([["pos", marks(8, 7)]]) });
      hasConflict = true;
      return write(...args);
    };
    store.raiseVersionMarks("pos", marks(2));
    sync.sync();
    await settle();
    expect([backedUpMarks(), store.versionMarks().get("pos")]).toEqual([marks(8, 7), marks(8, 7)]);
  });
});

describe("the version marks are known", () => {
  it.each([
    ["not while the API server is away, because the disk may be an old copy", 0, false],
    ["from the disk alone if the API server keeps refusing the backup", 403, true],
  ])("%s", async (_, status, areKnown) => {
    store.raiseVersionMarks("pos", marks(2));
    cluster.faults.read = new KubeError(status === 0 ? "unreachable" : "forbidden", "no", { status, reason: "" });
    const sync = backupSync();
    sync.sync();
    await settle();
    expect(sync.areVersionMarksKnown()).toBe(false);
    for (let turn = 0; turn < 10; turn += 1) {
      clock.advance(4_000);
      await settle();
    }
    expect([sync.areVersionMarksKnown(), wakes]).toEqual([areKnown, Number(areKnown)]);
  });

  it("after reading the backup where the disk is empty", async () => {
    cluster.faults.read = down();
    cluster.put({ reportKey: "key", boxKey: BOX, versionMarks: new Map([["pos", marks(4)]]) });
    const sync = backupSync();
    sync.sync();
    await settle();
    expect(sync.areVersionMarksKnown()).toBe(false);
    cluster.faults.read = null;
    clock.advance(1_000);
    await settle();
    expect([sync.areVersionMarksKnown(), store.versionMarks().get("pos")]).toEqual([true, marks(4)]);
  });
});

describe("a failed write", () => {
  it("is retried until it succeeds", async () => {
    cluster.faults.write = down();
    store.raiseVersionMarks("pos", marks(2));
    const sync = backupSync();
    sync.sync();
    await settle();
    expect(cluster.backup()).toBeNull();
    for (let minute = 0; minute < 6; minute += 1) {
      clock.advance(60_000);
      await settle();
    }
    cluster.faults.write = null;
    clock.advance(60_000);
    await settle();
    expect([backedUpMarks(), events()]).toEqual([marks(2), []]);
  });

  it("is reported once where a person must fix it", async () => {
    cluster.faults.write = down("forbidden");
    store.raiseVersionMarks("pos", marks(2));
    backupSync().sync();
    for (let minute = 0; minute < 9; minute += 1) {
      await settle();
      clock.advance(60_000);
    }
    expect(events()).toEqual(["refused kube"]);
  });

  it("pauses the writes where another client keeps overwriting the backup", async () => {
    const sync = backupSync();
    const write = cluster.storage.write;
    cluster.storage.write = async (...args) => {
      cluster.put({ reportKey: "theirs", boxKey: BOX, versionMarks: new Map() });
      return write(...args);
    };
    sync.sync();
    await settle();
    expect(cluster.requests.writes).toBeLessThan(9);
    await sync.stop();
  });
});

describe("an invalid backup", () => {
  it("is reported, read as far as possible, and written again", async () => {
    store.raiseVersionMarks("pos", marks(2));
    cluster.put({ reportKey: "key", boxKey: BOX, versionMarks: new Map([["base", marks(3)]]) });
    cluster.changeReading((reading) =>
      reading.found === "kept" ? { ...reading, found: "damaged", message: "report.key: is missing" } : reading,
    );
    backupSync().sync();
    await settle();
    expect(events()).toEqual(["refused record"]);
    expect([...(cluster.backup()?.versionMarks.keys() ?? [])]).toEqual(["base", "pos"]);
  });

  it("of another site is reported and never changed", async () => {
    store.raiseVersionMarks("pos", marks(2));
    const theirs = { reportKey: "theirs", boxKey: BOX, versionMarks: new Map([["pos", marks(9)]]) };
    cluster.put(theirs);
    cluster.changeReading(() => ({ found: "foreign", version: "1", message: "it belongs to site s-2" }));
    const sync = backupSync();
    for (let turn = 0; turn < 5; turn += 1) {
      sync.sync();
      await settle();
    }
    expect([cluster.backup(), store.versionMarks().get("pos"), events()]).toEqual([
      theirs,
      marks(2),
      ["refused record"],
    ]);
    expect(cluster.requests).toEqual({ reads: 1, writes: 0 });
    expect(sync.areVersionMarksKnown()).toBe(true);
  });
});
