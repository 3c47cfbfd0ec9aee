import { noJournal } from "../../shared/ports.ts";
import { connectPostgres, type PostgresAccess } from "./postgres-connection.ts";
import { SERVER_TIME } from "./postgres-lease.ts";
import type { Roster, RosterRow } from "./roster.ts";

const CREATE = `CREATE TABLE IF NOT EXISTS hubs (
  id TEXT PRIMARY KEY, body TEXT NOT NULL, at BIGINT NOT NULL, inventory_hash TEXT, inventory TEXT
)`;
const LIST = `SELECT id, body, abs(${SERVER_TIME} - at) AS "silentMs", inventory_hash AS "inventoryHash" FROM hubs`;
const WRITE = `INSERT INTO hubs VALUES (?, ?, ${SERVER_TIME}, ?, ?) ON CONFLICT (id) DO UPDATE SET
  body = excluded.body,
  at = excluded.at,
  inventory_hash = coalesce(excluded.inventory_hash, hubs.inventory_hash),
  inventory = coalesce(excluded.inventory, hubs.inventory)`;

/** The first standby creates the table. Times come from the server's clock. */
export async function postgresRoster(access: PostgresAccess): Promise<Roster> {
  const { query, close } = await connectPostgres(access, noJournal);
  const hasTable = async () => (await query("SELECT 1 WHERE to_regclass('hubs') IS NOT NULL")).length > 0;
  return {
    list: async () => ((await hasTable()) ? query<RosterRow>(LIST) : []),
    write: async (id, body, inventory) => {
      if (!(await hasTable())) await query(CREATE);
      await query(WRITE, id, body, inventory?.hash ?? null, inventory?.text ?? null);
    },
    inventory: async (id) => {
      const [row] = await query<{ inventory: string | null }>("SELECT inventory FROM hubs WHERE id = ?", id);
      return row?.inventory ?? null;
    },
    remove: async (id) => void (await query("DELETE FROM hubs WHERE id = ?", id)),
    close,
  };
}
