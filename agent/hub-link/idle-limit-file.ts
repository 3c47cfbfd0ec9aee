import { readFileSync } from "node:fs";
import { join } from "node:path";
import { messageOf } from "../../shared/errors.ts";
import { writeDurably } from "../../shared/files/write-durably.ts";
import type { Log } from "../../shared/ports.ts";
import type { IdleLimit } from "./keepalive-rules.ts";

/**
 * The limit is not in the database, so that an older agent can still open that after a rollback.
 */
const FILE = "keepalive.json";

/** Returns null if the file is missing or damaged. The site then learns its limit again. */
export function readIdleLimit(dataDir: string): IdleLimit | null {
  try {
    const { seconds, testedAt }: IdleLimit = JSON.parse(readFileSync(join(dataDir, FILE), "utf8"));
    return Number.isSafeInteger(seconds) && seconds > 0 && Number.isFinite(testedAt) ? { seconds, testedAt } : null;
  } catch {
    return null;
  }
}

/** Never throws, because a site with a full disk must stay connected. */
export function saveIdleLimit(dataDir: string, limit: IdleLimit, log: Log): void {
  try {
    writeDurably(join(dataDir, FILE), JSON.stringify(limit));
  } catch (error) {
    log.warn({ words: messageOf(error) }, "cannot store the keep-alive interval; a restart will learn it again");
  }
}
