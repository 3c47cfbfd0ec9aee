/** The leader backs itself up once a day, so that a damaged database loses at most that day. */
import { execFile } from "node:child_process";
import { mkdirSync, readdirSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { formatTimestamp } from "../../shared/contract/documents/schema-types.ts";
import { AppError, formatError } from "../../shared/errors.ts";
import { freeDiskSpace } from "../../shared/files/free-disk-space.ts";
import type { Clock, Log } from "../../shared/ports.ts";
import { databaseFile, type HubConfig } from "../config.ts";

export type BackUp = (file: string, signal: AbortSignal) => Promise<void>;

export interface DailyBackups {
  /** Returns true until the hub has tried its first backup. Only then is a missing one a fault. */
  isPending(): boolean;
  stop(): Promise<void>;
}

interface BackupParts {
  backUp: BackUp;
  clock: Clock;
  log: Log;
}

/** All sites connect right after a start, so the first backup waits for that to end. */
const FIRST_MS = 10 * 60_000;
const CHECK_MS = 60 * 60_000;
const KEPT_BACKUPS = 3;
const BACKUP_NAME = /^hub-\d{4}-\d\d-\d\d\.db$/;
/** An interrupted backup leaves files with such names. */
const DRAFT_NAME = /^hub-\d{4}-\d\d-\d\d\.db\.(?:new|store)/;

/** A backup reads the whole database, so it runs as `skerry-hub backup` in a process of its own. */
export function backUpInChild(program: string, configFile: string): BackUp {
  return async (file, signal) => {
    const words = [fileURLToPath(program), "backup", file, "--config", configFile];
    await promisify(execFile)(process.execPath, words, { signal }).catch((cause: Error & { stderr?: string }) => {
      throw new AppError("storage", cause.stderr?.trim() || cause.message, { cause });
    });
  };
}

export function startDailyBackups(config: HubConfig, parts: BackupParts): DailyBackups {
  const { clock, log } = parts;
  const end = new AbortController();
  let isPending = true;
  let running = Promise.resolve();
  const attempt = async (): Promise<void> => {
    try {
      await backUpToday(config, parts, end.signal);
    } catch (error) {
      if (!end.signal.aborted) log.warn({}, `the backup failed, and is tried again in an hour: ${formatError(error)}`);
    }
    isPending = false;
    if (!end.signal.aborted) cancel = clock.after(CHECK_MS, begin);
  };
  const begin = (): void => void (running = attempt());
  let cancel = clock.after(FIRST_MS, begin);
  return {
    isPending: () => isPending,
    stop: async () => {
      end.abort();
      cancel();
      await running;
    },
  };
}

async function backUpToday(config: HubConfig, { backUp, clock, log }: BackupParts, signal: AbortSignal): Promise<void> {
  const folder = config.backupDir ?? join(config.dataDir, "backups");
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  const names = readdirSync(folder);
  const today = `hub-${formatTimestamp(clock.now()).slice(0, 10)}.db`;
  if (names.includes(today)) return;
  for (const name of names.filter((each) => DRAFT_NAME.test(each))) rmSync(join(folder, name), { force: true });
  const earlier = names.filter((name) => BACKUP_NAME.test(name)).toSorted();
  requireRoom(folder, [databaseFile(config), ...earlier.map((name) => join(folder, name))]);
  const file = join(folder, today);
  await backUp(file, signal);
  log.info({ file }, "made the daily backup");
  for (const name of earlier.slice(0, 1 - KEPT_BACKUPS)) rmSync(join(folder, name));
}

/** The backup must not fill a disk that the hub needs. `similar` are files of about its size. */
function requireRoom(folder: string, similar: readonly string[]): void {
  const needed = 3 * Math.max(...similar.map((file) => statSync(file, { throwIfNoEntry: false })?.size ?? 0));
  if ((freeDiskSpace(folder) ?? needed) >= needed) return;
  throw new AppError("storage", "the disk has too little room for a backup", {
    where: folder,
    fix: "free some space, or set `backupDir` to a folder on another disk",
  });
}
