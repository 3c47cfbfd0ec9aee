import type { HubConfig } from "../config.ts";

/** A store on a database server, as `store` in the configuration names it. */
export interface ServerStore {
  /** Copies the store to a new SQLite database, even while a hub is running. */
  copy(config: HubConfig, file: string): Promise<void>;
  /** Throws `busy` while a hub is the leader for this store. */
  requireNoLeader(config: HubConfig): Promise<void>;
  /**
   * Replaces the store's content with `file`, and saves the old content in the file `kept`. Returns
   * false if the store was empty.
   */
  replace(config: HubConfig, files: { file: string; kept: string }): Promise<boolean>;
}
