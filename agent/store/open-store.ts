import { rmSync, writeFileSync } from "node:fs";
import { formatTimestamp } from "../../shared/contract/documents/schema-types.ts";
import { isCorrupt, newestQuarantined, quarantineDatabase } from "../../shared/database/sqlite.ts";
import { formatError } from "../../shared/errors.ts";
import type { Clock, Journal, Log } from "../../shared/ports.ts";
import { sqliteStore } from "./sqlite.ts";
import type { AgentStore } from "./store.ts";
import { watchDamage } from "./watch-damage.ts";

/**
 * SQLite needs 32 KiB next to the database to open it, and frees them when it closes the database.
 * A reserve file keeps this space while the database is closed.
 */
const RESERVE_BYTES = 64 * 1024;

/**
 * Opens the database. A damaged database is renamed and replaced by an empty one, which the agent
 * fills from the sources and the cluster. The new database contains an event about this from the
 * start, so that a kill cannot lose the event. After `onDamage` is called, the database must be
 * opened again.
 */
export function openStore(
  file: string,
  journal: Journal,
  log: Log,
  clock: Clock,
  onDamage: (error: unknown) => void = () => {},
): AgentStore {
  const reserve = `${file}.reserve`;
  const open = (): AgentStore =>
    sqliteStore({
      file,
      journal,
      begin: (store) => recordQuarantine(store, newestQuarantined(file), clock),
      wrap: (database) => {
        const watched = watchDamage(database, { file, clock, log, onDamage });
        const close = (): void => {
          watched.close();
          ignoreFailure(() => writeFileSync(reserve, Buffer.alloc(RESERVE_BYTES)));
        };
        return { ...watched, close };
      },
    });
  ignoreFailure(() => rmSync(reserve, { force: true }));
  try {
    return open();
  } catch (error) {
    if (!isCorrupt(error)) throw error;
    const kept = quarantineDatabase(file, journal);
    log.error({ kept, words: formatError(error) }, "the database is damaged; starting with a new one");
    return open();
  }
}

/**
 * Errors with the reserve file do not matter, because it only helps the agent to start on a full
 * disk.
 */
function ignoreFailure(work: () => void): void {
  try {
    work();
  } catch {
    // If something is wrong with the disk, opening the database will report it.
  }
}

function recordQuarantine(store: AgentStore, damagedFile: string | null, clock: Clock): void {
  if (damagedFile === null) return;
  const message = `the database was damaged and replaced; the old one is kept as ${damagedFile}`;
  store.addEvents([{ at: formatTimestamp(clock.now()), kind: "started", code: "storage", words: message }]);
}
