import { mkdirSync, readdirSync, truncateSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { type BackUp, startDailyBackups } from "../../../hub/process/daily-backups.ts";
import { freeDiskSpace } from "../../../shared/files/free-disk-space.ts";
import { FakeClock } from "../../support/clock.ts";
import { quiet } from "../../support/quiet-log.ts";
import { temporaryFile } from "../../support/temporary-file.ts";
import { configureHub } from "../whole-hub.ts";

const HOUR = 3_600_000;

function backingUpHub(backUp: BackUp = async (file) => writeFileSync(file, "a backup")) {
  const config = configureHub(dirname(temporaryFile("hub.yaml")), { url: "" });
  const clock = new FakeClock(Date.parse("2026-03-01T12:00:00Z"));
  const warnings: string[] = [];
  const log = { ...quiet, warn: (_: object, message: string) => void warnings.push(message) };
  const backups = startDailyBackups(config, { backUp, clock, log });
  onTestFinished(backups.stop);
  const folder = join(config.dataDir, "backups");
  mkdirSync(folder, { recursive: true });
  const pass = async (hours: number): Promise<void> => {
    for (let hour = 0; hour < hours; hour += 1) {
      clock.advance(HOUR);
      await new Promise(setImmediate);
    }
  };
  return { config, backups, folder, warnings, pass };
}

test("a hub makes one backup a day, keeps three, and deletes no file of a person", async () => {
  const { backups, folder, warnings, pass } = backingUpHub();
  for (const name of ["mine.db", "hub-2026-02-28.db.new"]) writeFileSync(join(folder, name), "");
  expect(backups.isPending()).toBe(true);
  await pass(4 * 24);
  expect(readdirSync(folder)).toEqual(["hub-2026-03-03.db", "hub-2026-03-04.db", "hub-2026-03-05.db", "mine.db"]);
  expect([backups.isPending(), warnings]).toEqual([false, []]);
});

test("a failed backup deletes no older one, and is tried again", async () => {
  let isDamaged = false;
  const { folder, warnings, pass } = backingUpHub(async (file) => {
    if (isDamaged) throw new Error("the database is damaged");
    writeFileSync(file, "a backup");
  });
  await pass(48);
  isDamaged = true;
  await pass(48);
  expect(readdirSync(folder)).toEqual(["hub-2026-03-01.db", "hub-2026-03-02.db", "hub-2026-03-03.db"]);
  expect(warnings.at(-1)).toContain("the database is damaged");
  isDamaged = false;
  await pass(1);
  expect(readdirSync(folder).at(-1)).toBe("hub-2026-03-05.db");
});

test("a backup does not fill the hub's disk", async () => {
  const { config, folder, warnings, pass } = backingUpHub();
  // The file is sparse, so it takes no room.
  writeFileSync(join(config.dataDir, "hub.db"), "");
  truncateSync(join(config.dataDir, "hub.db"), freeDiskSpace(folder) ?? 0);
  await pass(1);
  expect([readdirSync(folder), warnings]).toEqual([[], [expect.stringContaining("too little room")]]);
});
