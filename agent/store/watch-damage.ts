import { type Database, damageError, isCorrupt } from "../../shared/database/sqlite.ts";
import { AppError, formatError } from "../../shared/errors.ts";
import type { Clock, Log } from "../../shared/ports.ts";
import { Checksum } from "./checksum.ts";

const CHECK_EVERY_MS = 600_000;

interface WatchDeps {
  file: string;
  clock: Clock;
  log: Log;
  onDamage(error: unknown): void;
}

/**
 * Closes the database and throws if it is damaged now (see `isCorrupt`). Later damage is passed to
 * `onDamage`, either when a statement hits it or at the next periodic check.
 */
export function watchDamage(database: Database, { file, clock, log, onDamage }: WatchDeps): Database {
  const checksum = new Checksum(database);
  const requireChecksum = (): void => {
    if (checksum.isWrong()) throw damageError("its content does not match its checksum", file);
  };
  /** Errors other than damage, such as a full disk, must not stop the agent. */
  const damageIn = (check: () => void): unknown => {
    try {
      check();
    } catch (error) {
      if (isCorrupt(error)) return error;
      // The statements are valid, so this error means that a name in the schema is damaged.
      if (error instanceof AppError && error.message.includes("no such ")) return damageError(error.message, file);
      log.warn({ words: formatError(error) }, "cannot check the database for damage");
    }
    return null;
  };
  const found = damageIn(() => {
    // Unlike the check that runs whenever a database is opened, this check compares the indexes
    // with their tables.
    const finding = database.get<{ integrity_check: string }>("PRAGMA integrity_check(1)")?.integrity_check;
    if (finding !== "ok") throw damageError(String(finding), file);
    requireChecksum();
    checksum.maintain();
  });
  if (found !== null) {
    database.close();
    throw found;
  }

  const checkAgain = (): void => {
    const damage = damageIn(requireChecksum);
    if (damage === null) cancel = clock.after(CHECK_EVERY_MS, checkAgain);
    else onDamage(damage);
  };
  let cancel = clock.after(CHECK_EVERY_MS, checkAgain);
  const watched = <T>(work: () => T): T => {
    try {
      return work();
    } catch (error) {
      if (isCorrupt(error)) onDamage(error);
      throw error;
    }
  };
  return {
    ...database,
    get: (sql, ...values) => watched(() => database.get(sql, ...values)),
    all: (sql, ...values) => watched(() => database.all(sql, ...values)),
    transaction: (effect, work) => watched(() => database.transaction(effect, work)),
    close: () => {
      cancel();
      database.close();
    },
  };
}
