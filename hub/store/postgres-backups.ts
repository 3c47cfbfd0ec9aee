import { noJournal } from "../../shared/ports.ts";
import { connectPostgres, type PostgresAccess, type PostgresQuery } from "./postgres-connection.ts";
import { SERVER_TIME } from "./postgres-lease.ts";

/**
 * Records a backup in the database itself, because `skerry-hub backup` can run on any machine. The
 * first backup creates the table.
 */
export async function recordPostgresBackup(access: PostgresAccess): Promise<void> {
  const postgres = await connectPostgres(access, noJournal);
  try {
    await postgres.transaction("backup.record", async (query) => {
      await query("CREATE TABLE IF NOT EXISTS backups (at BIGINT PRIMARY KEY)");
      await query(`INSERT INTO backups VALUES (${SERVER_TIME}) ON CONFLICT DO NOTHING`);
    });
  } finally {
    await postgres.close();
  }
}

/** Returns the time on the server's clock in ms, or null if there is no backup yet. */
export async function newestPostgresBackup(query: PostgresQuery): Promise<number | null> {
  const [table] = await query<{ name: string | null }>("SELECT to_regclass('backups')::text AS name");
  if (table?.name == null) return null;
  const [newest] = await query<{ at: number | null }>("SELECT max(at) AS at FROM backups");
  return newest?.at ?? null;
}
