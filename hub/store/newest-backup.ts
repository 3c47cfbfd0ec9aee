import { stat } from "node:fs/promises";
import { join } from "node:path";
import { writeDurably } from "../../shared/files/write-durably.ts";

/**
 * A file in the hub's data folder. Its modification time is the time of the newest backup, and its
 * content is the backup's path.
 */
const MARK = "newest-backup";

export function markBackup(dataDir: string, file: string): void {
  writeDurably(join(dataDir, MARK), `${file}\n`);
}

/** Returns the time in ms since 1970, or null if there is no backup yet. */
export async function newestBackupAt(dataDir: string): Promise<number | null> {
  const mark = await stat(join(dataDir, MARK)).catch(() => null);
  return mark === null ? null : mark.mtimeMs;
}
