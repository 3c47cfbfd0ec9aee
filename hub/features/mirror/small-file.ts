import { readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import {
  type FileAnswer,
  type FileRequest,
  SMALL_FILE_MAX_BYTES,
  USE_HTTPS,
} from "../../../shared/contract/messages/mirror-file.ts";
import { fileId } from "../../../shared/source/mirror-layout.ts";

/**
 * Reads synchronously. All sites want the same few files, so these are in the system's cache, and
 * the threads in Node's pool are needed to verify messages.
 */
export function readSmallFile(folder: string, { path, has }: FileRequest): FileAnswer {
  const file = join(folder, path);
  try {
    const found = statSync(file, { throwIfNoEntry: false });
    if (found === undefined) return { kind: "missing" };
    if (!found.isFile() || found.size > SMALL_FILE_MAX_BYTES) return USE_HTTPS;
    const bytes = readFileSync(file);
    return has !== undefined && has === fileId(bytes) ? { kind: "unchanged" } : { kind: "content", bytes };
  } catch {
    // Over HTTPS, the site learns what is wrong.
    return USE_HTTPS;
  }
}
