import type { Clock, Journal, Log, Random } from "../../shared/ports.ts";
import type { BackUp } from "./daily-backups.ts";

export interface HubEnvironment {
  journal: Journal;
  log: Log;
  clock: Clock;
  random: Random;
  /** The script of the child process that reads Git packs. */
  gitChild: string;
  /** The folder that contains the built web UI. */
  assets: string;
  /** Writes a backup of this hub. Without it, the hub makes no daily backups. */
  backUp?: BackUp;
  /** Names this hub in the lease. The default is the identity of the process. */
  holder?: string;
}
