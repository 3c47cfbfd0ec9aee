import { randomBytes } from "node:crypto";
import { existsSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import * as z from "zod/mini";
import { AppError, formatError } from "../../../shared/errors.ts";
import { syncFolderOf } from "../../../shared/files/sync-folder.ts";
import { watchFolder } from "../../../shared/files/watch-folder.ts";
import { writeDurably } from "../../../shared/files/write-durably.ts";
import type { Clock, Log } from "../../../shared/ports.ts";
import { NO_OPERATIONS, type OperationHistory, operationHistory } from "./operation-history.ts";

/** A `bundle` of null means all bundles. A `forMs` of 0 ends the suspension. */
const localRequest = z.object({ bundle: z.nullable(z.string()), forMs: z.int().check(z.gte(0)), note: z.string() });
export type LocalRequest = z.infer<typeof localRequest>;

const REQUEST_FILE = /^suspend-\d+-[0-9a-f]+\.json$/;

/** The history is kept in a file, so that an older agent can still open the database. */
export interface OperationFiles {
  load(): OperationHistory;
  save(history: OperationHistory): void;
  /** Returns the oldest request first. */
  requests(): { file: string; request: LocalRequest | null }[];
  remove(file: string): void;
}

export function operationFiles(dataDir: string, log: Log): OperationFiles {
  const historyFile = join(dataDir, "repairs.json");
  const read = <T>(file: string, schema: z.ZodMiniType<T>): T | null => {
    try {
      return schema.parse(JSON.parse(readFileSync(file, "utf8")));
    } catch (error) {
      log.error({ file, words: formatError(error) }, "cannot read a file about suspensions, so it is ignored");
      return null;
    }
  };
  return {
    load: () => (existsSync(historyFile) ? read(historyFile, operationHistory) : null) ?? NO_OPERATIONS,
    save: (history) => writeDurably(historyFile, JSON.stringify(history)),
    requests: () =>
      readdirSync(dataDir)
        .filter((name) => REQUEST_FILE.test(name))
        .toSorted()
        .map((name) => ({ file: join(dataDir, name), request: read(join(dataDir, name), localRequest) })),
    remove: (file) => rmSync(file, { force: true }),
  };
}

/** Calls `onChange` when there may be a new request. Returns a function that ends the watch. */
export function watchLocalRequests(dataDir: string, clock: Clock, onChange: () => void): () => void {
  return watchFolder(dataDir, (name) => REQUEST_FILE.test(name), clock, onChange);
}

/** The request is a file, so that it also works while the agent is stopped. Throws `storage`. */
export function writeLocalRequest(dataDir: string, request: LocalRequest, now: number): void {
  const file = join(dataDir, `suspend-${String(now).padStart(15, "0")}-${randomBytes(4).toString("hex")}.json`);
  try {
    writeFileSync(`${file}.new`, JSON.stringify(request), { flush: true });
    renameSync(`${file}.new`, file);
    syncFolderOf(file);
  } catch (cause) {
    const fix = "check the permissions of the folder and the free disk space";
    throw new AppError("storage", "cannot write the request for the agent", { where: dataDir, fix, cause });
  }
}
