import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, it, vi } from "vitest";
import { openStore } from "../../../agent/store/open-store.ts";
import { sqliteStore } from "../../../agent/store/sqlite.ts";
import type { AgentStore } from "../../../agent/store/store.ts";
import { validate } from "../../../shared/contract/documents/validate.ts";
import { eventBatch } from "../../../shared/contract/messages/event.ts";
import { noJournal } from "../../../shared/ports.ts";
import { FakeClock } from "../../support/clock.ts";
import { quiet } from "../../support/quiet-log.ts";
import { temporaryFile } from "../../support/temporary-file.ts";
import { mortal } from "../reconcile/mortal.ts";

it("replaces a damaged database and reports it once, wherever the agent is killed", () => {
  const killedAt: string[] = [];
  for (let point = 0, diedAt = "first"; diedAt !== ""; point += 1) {
    const file = temporaryFile("agent.db");
    writeFileSync(file, "this was a database once".repeat(400));
    const process = mortal();
    process.dieAfter(point);
    try {
      openStore(file, process.journal, quiet, new FakeClock(Date.parse("2026-11-21T08:00:00Z"))).close();
    } catch (error) {
      if (process.diedAt() === "") throw error;
    }
    diedAt = process.diedAt();
    killedAt.push(diedAt);
    for (const start of ["first restart", "second restart"]) {
      const store = openStore(file, noJournal, quiet, new FakeClock(Date.parse("2026-11-21T08:00:00Z")));
      const messages = store.nextEventBatch(9).map(({ words }) => words);
      expect(messages, `${diedAt}, ${start}`).toEqual([
        `the database was damaged and replaced; the old one is kept as ${file}.damaged-1`,
      ]);
      store.close();
    }
  }
  expect(killedAt).toEqual(
    expect.arrayContaining(["between database.aside", "after database.aside", "before database.migrate"]),
  );
});

it("reports a damaged database in an event that the hub accepts, however long the path is", () => {
  const folder = join(dirname(temporaryFile("agent.db")), "a".repeat(200), "b".repeat(200));
  mkdirSync(folder, { recursive: true });
  const file = join(folder, "agent.db");
  writeFileSync(file, "this was a database once".repeat(400));
  const store = openStore(file, noJournal, quiet, new FakeClock(Date.parse("2026-11-21T08:00:00Z")));
  const batch = { boot: "0123456789abcdef", events: store.nextEventBatch(9) };
  store.close();
  const [event] = validate(eventBatch, batch, "event").events;
  expect(event?.words).toMatch(/^the database was damaged and replaced; the old one is kept as \/.*a{9}/);
});

const AT = "2026-11-21T08:00:00Z";
const document = (text: string) => ({ body: Buffer.from(text), signatures: new Map([["key", `signed ${text}`]]) });

/** Inserts, updates and deletes rows, and rolls a change back. */
function use(store: AgentStore): void {
  store.saveRoot(1, document("first root"));
  store.saveHead(document(""));
  store.saveHead(document("second head"));
  store.saveBlob("hash of the blob", Buffer.from("content"));
  store.raiseVersionMarks("pos", { pair: [1, 0x51525354], floor: [1, 1] });
  store.addEvents([{ at: AT, kind: "started", words: "größer \ud800" }]);
  store.acknowledge({ report: 1, event: store.nextEventBatch(9).length, frame: Buffer.from("ack") }, 5);
  const failing = (): void => {
    store.saveRoot(2, document("never"));
    throw new Error("rolled back");
  };
  expect(() => store.transaction("test", failing)).toThrow("rolled back");
  store.close();
}

function flipBit(file: string, text: string): void {
  const bytes = readFileSync(file);
  expect(bytes.includes(text)).toBe(true);
  const at = bytes.lastIndexOf(text);
  bytes.writeUInt8(bytes.readUInt8(at) ^ 1, at);
  writeFileSync(file, bytes);
}

const opened = (file: string): AgentStore => openStore(file, noJournal, quiet, new FakeClock(Date.parse(AT)));

function isReplaced(file: string): boolean {
  opened(file).close();
  return existsSync(`${file}.damaged-1`);
}

it.each([
  ["a signature", "signed first root"],
  ["a number", "QRST"],
  ["an index", "hash of the blob"],
  ["the name of a column", "heard_at INTEGER"],
  ["the table of the checksum", "unsummed INTEGER"],
])("replaces a database with a flipped bit in %s", (_what, text) => {
  const file = temporaryFile("agent.db");
  use(opened(file));
  expect(isReplaced(file)).toBe(false);
  flipBit(file, text);
  expect(isReplaced(file)).toBe(true);
});

it("keeps what an agent without checksums wrote, and checks it from then on", () => {
  const file = temporaryFile("agent.db");
  opened(file).close();
  use(sqliteStore({ file, journal: noJournal }));
  expect(isReplaced(file)).toBe(false);
  flipBit(file, "signed first root");
  expect(isReplaced(file)).toBe(true);
});

it("notices damage while it is open", () => {
  const file = temporaryFile("agent.db");
  use(opened(file));
  const clock = new FakeClock(Date.parse(AT));
  const onDamage = vi.fn();
  const store = openStore(file, noJournal, quiet, clock, onDamage);
  // It pushes the other pages out of the cache.
  const writeLargeBlob = (name: string): void => store.saveBlob(name, new Uint8Array(3_000_000));
  clock.advance(600_000);
  expect(onDamage).not.toHaveBeenCalled();
  flipBit(file, "signed first root");
  writeLargeBlob("first");
  clock.advance(600_000);
  expect(onDamage).toHaveBeenCalledOnce();
  writeLargeBlob("second");
  writeFileSync(file, readFileSync(file).fill(7, 4096));
  expect(() => store.roots()).toThrow("the database is damaged");
  expect(onDamage).toHaveBeenCalledTimes(2);
  store.close();
});
