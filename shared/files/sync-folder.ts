import { closeSync, fsyncSync, openSync } from "node:fs";
import { dirname } from "node:path";

/**
 * Syncs the folder that contains a file. Without this, a power cut can undo the creation, renaming
 * or deletion of the file.
 */
export function syncFolderOf(file: string): void {
  // Windows cannot sync a folder.
  if (process.platform === "win32") return;
  const folder = openSync(dirname(file), "r");
  try {
    fsyncSync(folder);
  } finally {
    closeSync(folder);
  }
}
