import { closeSync, fsyncSync, openSync, renameSync, writeFileSync } from "node:fs";
import { syncFolderOf } from "./sync-folder.ts";

/**
 * Writes a file that only its owner may read. After a power cut, the new content is either complete
 * or absent.
 */
export function writeDurably(file: string, content: string | Uint8Array): void {
  const draft = `${file}.new`;
  const handle = openSync(draft, "w", 0o600);
  try {
    writeFileSync(handle, content);
    fsyncSync(handle);
  } finally {
    closeSync(handle);
  }
  renameSync(draft, file);
  syncFolderOf(file);
}
