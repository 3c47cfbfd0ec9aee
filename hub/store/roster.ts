export interface RosterRow {
  /** Identifies one process of a hub. */
  id: string;
  body: string;
  /** The time since the row was last written. */
  silentMs: number;
  /** This is null if the hub has stored no inventory. */
  inventoryHash: string | null;
}

/**
 * The place where the hubs of one store tell each other that they run, and what their mirrors hold.
 * It needs no lease and no migration, so a newer hub can use it next to an older leader. It is in
 * no backup, because each running hub writes its row again.
 */
export interface Roster {
  list(): Promise<RosterRow[]>;
  /** Without `inventory`, the row keeps the inventory that it has. */
  write(id: string, body: string, inventory?: { hash: string; text: string }): Promise<void>;
  inventory(id: string): Promise<string | null>;
  remove(id: string): Promise<void>;
  close(): Promise<void>;
}
