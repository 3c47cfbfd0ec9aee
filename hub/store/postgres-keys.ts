/**
 * Logical replication needs a primary key in every table. Without it, PostgreSQL refuses each
 * update and deletion as soon as the table is in a publication. The keys use existing columns,
 * because a subscriber does not follow changes of the schema.
 */
import type { PostgresQuery } from "./postgres-connection.ts";

const ADD_KEY: Readonly<Record<string, string>> = {
  run_sites: "ALTER TABLE run_sites DROP CONSTRAINT IF EXISTS run_sites_run_site_key, ADD PRIMARY KEY (run, site)",
  // This statement rewrites no row, which would make the database look like a restored dump.
  origin: "ALTER TABLE origin ADD PRIMARY KEY (started)",
  // Two backups can have the same time, and a published table needs some identity for a deletion.
  backups: `ALTER TABLE backups REPLICA IDENTITY FULL;
    DELETE FROM backups USING backups AS other WHERE backups.at = other.at AND backups.ctid < other.ctid;
    ALTER TABLE backups ADD PRIMARY KEY (at)`,
};

const LACKS_KEY = `SELECT 1 FROM pg_class WHERE oid = to_regclass(?)
  AND NOT EXISTS (SELECT FROM pg_index WHERE indrelid = pg_class.oid AND indisprimary)`;

/** Adds the keys that hubs up to 0.6.0 left out. A key that an administrator has added stays. */
export async function addPrimaryKeys(query: PostgresQuery): Promise<void> {
  for (const [table, statements] of Object.entries(ADD_KEY)) {
    if ((await query(LACKS_KEY, table)).length === 0) continue;
    await query(statements);
    await query(`ALTER TABLE ${table} REPLICA IDENTITY DEFAULT`);
  }
}
