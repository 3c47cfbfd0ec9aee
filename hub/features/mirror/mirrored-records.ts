import { readFileSync } from "node:fs";
import { join } from "node:path";
import { setImmediate } from "node:timers/promises";
import { decompressZstd } from "../../../shared/files/zstd.ts";
import type { TrustDocument } from "../../../shared/mirror/document-files.ts";
import { contentLine, idOfLines, packedPath, recordGroup } from "../../../shared/mirror/mirror-documents.ts";
import type { MirrorIndex } from "../../../shared/source/mirror-layout.ts";
import { packDocument } from "../../../shared/source/packed-document.ts";

/**
 * Reads are synchronous, because Node's thread pool is busy with the messages of returning sites.
 * After this many files, other work gets its turn.
 */
const READ_AT_ONCE = 50;

/**
 * Returns the site records of the groups that the mirror has already, and whose ids in the index
 * are up to date. Unpacking a file is much faster than packing its record again.
 */
export async function mirroredRecords<T extends TrustDocument & { site: string }>(
  folder: string,
  records: readonly T[],
  ids: MirrorIndex["sites"],
): Promise<T[]> {
  const mirrored: T[][] = [];
  const sorted = records.toSorted((a, b) => (packedPath(a.path) < packedPath(b.path) ? -1 : 1));
  for (const [group, members] of Map.groupBy(sorted, ({ site }) => recordGroup(site))) {
    const lines: string[] = [];
    for (const record of members) {
      if (lines.length % READ_AT_ONCE === 0) await setImmediate();
      const bytes = fileOf(record, folder);
      if (bytes === null) break;
      lines.push(contentLine(packedPath(record.path), bytes));
    }
    if (lines.length === members.length && idOfLines(lines) === ids[group]) mirrored.push(members);
  }
  return mirrored.flat();
}

/** Returns null if the record's file is missing or damaged, or has another record. */
function fileOf({ path, signed }: TrustDocument, folder: string): Uint8Array | null {
  const expected = packDocument(signed);
  try {
    const bytes = readFileSync(join(folder, packedPath(path)));
    return decompressZstd(bytes, expected.length).equals(expected) ? bytes : null;
  } catch {
    return null;
  }
}
