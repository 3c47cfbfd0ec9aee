import type { Database } from "../../shared/database/sqlite.ts";
import type { AgentStore, InventoryRow } from "./store.ts";

/**
 * Keeps the inventory of each bundle in memory until it changes. Every reconcile cycle needs all
 * rows, and reading them takes longer than comparing them with the cluster.
 */
export function withInventoryCache(store: AgentStore, database: Pick<Database, "get">): AgentStore {
  const inventories = new Map<string, readonly InventoryRow[]>();
  let cachedVersion: number | undefined;
  let openTransactions = 0;
  return {
    ...store,
    inventory: (bundle) => {
      // The rows that a transaction sees may still be rolled back.
      if (openTransactions > 0) return store.inventory(bundle);
      // SQLite changes this number when another connection has written to the database.
      const version = database.get<{ data_version: number }>("PRAGMA data_version")?.data_version;
      if (version !== cachedVersion) inventories.clear();
      cachedVersion = version;
      const rows = inventories.get(bundle) ?? store.inventory(bundle);
      inventories.set(bundle, rows);
      return rows;
    },
    saveInventory: (bundle, rows) => {
      inventories.delete(bundle);
      store.saveInventory(bundle, rows);
    },
    deleteFromInventory: (bundle, objects) => {
      inventories.delete(bundle);
      store.deleteFromInventory(bundle, objects);
    },
    transaction: (effect, work) => {
      openTransactions += 1;
      try {
        return store.transaction(effect, work);
      } finally {
        openTransactions -= 1;
      }
    },
  };
}
