import { dirname } from "node:path";
import { type AuditHead, NO_ROWS } from "../../shared/audit/chain.ts";
import { openDatabase } from "../../shared/database/open-database.ts";
import type { Database } from "../../shared/database/sqlite.ts";
import type { Journal } from "../../shared/ports.ts";
import { type ProcessIdentity, processIdentity as thisMachine } from "../../shared/process/process-identity.ts";
import { readUsableLease, refuseFenced, releaseLease, renewLease, takeLease } from "./lease.ts";
import { MIGRATIONS } from "./migrations/schema.ts";
import { newestBackupAt } from "./newest-backup.ts";
import { LAST_AUDIT, LAST_NOTICE, RUN_ID, readsOver } from "./queries.ts";
import { expiry, insertRows, keptSince } from "./statements.ts";
import { type Store, tokenExists } from "./store.ts";
import type { Changes, Stored, Table, Update } from "./table.ts";
import { TABLES } from "./tables.ts";

/**
 * These tables grow over the years, so they are not checked at each start. `skerry-hub doctor`
 * checks them.
 */
const HISTORY = ["runs", "run_sites", "events", "connections", "faults", "audit"];

/** Opens the store in a single SQLite file. A commit is named `store.<effect>` in the journal. */
export function sqliteStore(options: { file: string; journal: Journal; machine?: ProcessIdentity }): Store {
  const { machine = thisMachine } = options;
  const database = openDatabase({ ...options, migrations: MIGRATIONS, keepCopy: true, unchecked: HISTORY });
  const isPerson = (name: string) => database.get("SELECT 1 FROM people WHERE name = ?", name) !== undefined;
  return {
    ...readsOver(database.all),
    acquireLease: async (holder, ms) => {
      const epoch = takeLease(database, { machine, holder, ms });
      if (epoch === null) return null;
      return {
        epoch,
        commit: async (effect, batch) => {
          database.transaction(`store.${effect}`, () => {
            refuseFenced(database, epoch);
            write(database, batch);
          });
        },
        renew: async (renewedMs) => renewLease(database, { machine, epoch, ms: renewedMs }),
        release: async () => releaseLease(database, epoch),
      };
    },
    createToken: async (person, notice, audit) =>
      database.transaction("store.admit", () => {
        readUsableLease(database);
        if (isPerson(person.name)) throw tokenExists(person.name);
        write(database, { people: [person], notices: [notice], audit });
      }),
    revokeToken: async (name, notice, audit) =>
      database.transaction("store.dismiss", () => {
        readUsableLease(database);
        if (!isPerson(name)) return false;
        write(database, { revokedPeople: [name], notices: [notice], audit });
        return true;
      }),
    markTokenUsed: async (hash, at) =>
      database.transaction("store.token-used", () => {
        readUsableLease(database);
        database.run("UPDATE people SET body = json_set(body, '$.usedAt', ?) WHERE hash = ?", at, hash);
      }),
    newestBackupAt: () => newestBackupAt(dirname(options.file)),
    close: async () => database.close(),
  };
}

function write(database: Database, update: Update): void {
  const stored = readStored(database, update);
  for (const [name, table] of Object.entries<Table>(TABLES)) {
    writeChanges(database, { name, table, changes: table.changes(update, stored) });
  }
}

function readStored({ get }: Database, { runs = [], notices = [], audit = [] }: Update): Stored {
  const last = notices.length === 0 ? undefined : get<{ number: number | null }>(LAST_NOTICE);
  const ids = runs.flatMap(({ run }) => get<{ id: string }>(RUN_ID, run.id) ?? []);
  const head = audit.length === 0 ? undefined : get<AuditHead>(LAST_AUDIT);
  return { lastNotice: last?.number ?? 0, lastAudit: head ?? NO_ROWS, runs: new Set(ids.map(({ id }) => id)) };
}

export function writeChanges(
  database: Database,
  { name, table, changes: { rows = [], deleted = {}, expired } }: { name: string; table: Table; changes: Changes },
): void {
  if (rows.length > 0) {
    const columns = Object.keys(table.columns);
    const insert = insertRows(name, table, `VALUES (${columns.map(() => "?").join(", ")})`);
    for (const row of rows) database.run(insert, ...columns.map((column) => row[column] ?? null));
  }
  for (const [column, values = []] of Object.entries(deleted)) {
    for (const value of values) database.run(`DELETE FROM ${name} WHERE "${column}" = ?`, value);
  }
  if (table.log === undefined) return;
  const { sites, before } = expired ?? expiry(rows, table.log);
  // Even a `DELETE` that finds nothing takes several times as long as this query.
  const oldRow = `SELECT 1 FROM ${name} WHERE site = ? AND at < ?`;
  const expire = `DELETE FROM ${name} WHERE site = ? AND at < min(?, (${keptSince(name, "?", table.log)}))`;
  for (const site of sites) if (database.get(oldRow, site, before)) database.run(expire, site, before, site);
}
