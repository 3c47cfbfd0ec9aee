import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import * as z from "zod/mini";
import { formatError } from "../../../shared/errors.ts";
import { writeDurably } from "../../../shared/files/write-durably.ts";
import type { Log } from "../../../shared/ports.ts";
import { crashHistory } from "./crash-history.ts";

/**
 * The counts are not in the database, so that an older agent can still open that after a rollback.
 */
export const CRASH_FILE = "crashes.json";

const storedCrashes = z.object({
  /** The time of the write on the site's own time scale, in seconds. */
  now: z.int(),
  /** The same time on the wall clock in ms, or null if that clock was not synchronised. */
  syncedTime: z.nullable(z.number()),
  bundles: z.record(z.string(), crashHistory),
  /** The further failures of each bundle. */
  further: z.optional(z.record(z.string(), crashHistory)),
});
export type StoredCrashes = z.infer<typeof storedCrashes>;

export interface CrashFile {
  /** Returns null if the file is missing or damaged. */
  load(): StoredCrashes | null;
  /** Never throws, because a site with a full disk goes on counting in memory. */
  save(crashes: StoredCrashes): void;
}

export function crashFile(dataDir: string, log: Pick<Log, "error">): CrashFile {
  const file = join(dataDir, CRASH_FILE);
  return {
    load: () => {
      if (!existsSync(file)) return null;
      try {
        return storedCrashes.parse(JSON.parse(readFileSync(file, "utf8")));
      } catch {
        // The parser's message is left out, because it can quote a line of a kept log.
        log.error({ file }, "cannot read the counts of crashes, so they begin again");
        return null;
      }
    },
    save: (crashes) => {
      try {
        writeDurably(file, JSON.stringify(crashes));
      } catch (error) {
        log.error({ file, words: formatError(error) }, "cannot store the counts of crashes");
      }
    },
  };
}
