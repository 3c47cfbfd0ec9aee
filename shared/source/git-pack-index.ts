/**
 * Builds and parses the index of a pack (gitformat-pack(5), version 2), which maps each object's id
 * to its offset.
 */

import { deflateSync } from "node:zlib";
import { damaged, type GitObject, type GitObjectType, idOf, OBJECT_TYPES, SHA1_BYTES, sha1 } from "./git-object.ts";
import { type CheckedObject, checkPack, memoryExceeded, type PackLimits } from "./git-pack.ts";
import { PackReader, type RecentObjects } from "./git-pack-reader.ts";

const MAGIC = Buffer.from("ff744f6300000002", "hex");
const IDS_AT = MAGIC.length + 256 * 4;

/**
 * Checks a pack and builds its index. `stored` looks up an object from earlier packs, on which
 * deltas may be based. Throws `malformed` or `too-large`.
 */
export function indexPack(
  received: Buffer,
  limits: PackLimits,
  { recent, stored }: { recent: RecentObjects; stored(id: string): GitObject | null },
): { pack: Buffer; index: Buffer } {
  const objects = checkPack(received, limits);
  const bases = basesOutside(objects, limits, stored);
  if (bases.length === 0) return { pack: received, index: formatIndex(received, objects, recent) };
  const pack = completeThinPack(received, bases);
  return { pack, index: formatIndex(pack, checkPack(pack, limits), recent) };
}

function basesOutside(
  objects: readonly CheckedObject[],
  { objectBytes }: PackLimits,
  stored: (id: string) => GitObject | null,
): GitObject[] {
  const bases: GitObject[] = [];
  let size = 0;
  for (const id of new Set(objects.map(({ base }) => base))) {
    const object = typeof id === "string" ? stored(id) : null;
    if (object === null) continue;
    size += object.content.length;
    if (size > objectBytes) throw memoryExceeded(`it builds on more than ${objectBytes} bytes of objects`);
    bases.push(object);
  }
  return bases;
}

function formatIndex(pack: Buffer, objects: readonly CheckedObject[], recent: RecentObjects): Buffer {
  const checksums = new Map(objects.map(({ offset, crc32 }) => [offset, crc32]));
  const sorted = [...findOffsets(pack, objects, recent)].toSorted(([a], [b]) => (a < b ? -1 : 1));
  // For each byte value, the table counts the ids whose first byte is at most that value.
  const fanout = Array.from({ length: 256 }, () => 0);
  for (const [id] of sorted) fanout[Number.parseInt(id.slice(0, 2), 16)]! += 1;
  for (let byte = 1; byte < 256; byte += 1) fanout[byte]! += fanout[byte - 1]!;
  const index = Buffer.concat([
    MAGIC,
    uint32s(fanout),
    Buffer.from(sorted.map(([id]) => id).join(""), "hex"),
    uint32s(sorted.map(([, offset]) => checksums.get(offset) ?? 0)),
    uint32s(sorted.map(([, offset]) => offset)),
    pack.subarray(-SHA1_BYTES),
  ]);
  return Buffer.concat([index, sha1(index)]);
}

/**
 * Maps each object's id to its offset. The id of a delta is known only after it is applied to its
 * base. Each base is read once for all of its deltas, because a hostile pack may have 100,000 of
 * them.
 */
function findOffsets(pack: Buffer, objects: readonly CheckedObject[], recent: RecentObjects): Map<string, number> {
  const deltas = Map.groupBy(
    objects.filter(({ id }) => id === null),
    ({ base }) => base,
  );
  const take = (base: number | string) => {
    const found = deltas.get(base) ?? [];
    deltas.delete(base);
    return found;
  };
  const offsets = new Map<string, number>();
  const reader = new PackReader(pack, offsets, recent);
  const bases: { id: string; offset: number }[] = [];
  const add = (id: string, offset: number) => {
    offsets.set(id, offset);
    bases.push({ id, offset });
  };
  for (const { id, offset } of objects) if (id !== null) add(id, offset);
  for (let base = bases.pop(); base !== undefined; base = bases.pop()) {
    const found = [...take(base.offset), ...take(base.id)];
    if (found.length === 0) continue;
    const object = reader.read(base.offset);
    for (const delta of found) add(idOf(reader.apply(delta, object)), delta.offset);
  }
  if (deltas.size > 0) throw damaged("a delta in it builds on an object that is missing");
  return offsets;
}

/** `checksum` is that of the pack. Throws `malformed` for a damaged index. */
export function parseIndex(index: Buffer): { offsets: Map<string, number>; checksum: Buffer } {
  const end = index.length - 2 * SHA1_BYTES;
  const count = end < IDS_AT ? 0 : index.readUInt32BE(IDS_AT - 4);
  const offsetsAt = IDS_AT + count * (SHA1_BYTES + 4);
  const isWhole =
    offsetsAt + count * 4 === end && sha1(index.subarray(0, -SHA1_BYTES)).equals(index.subarray(-SHA1_BYTES));
  if (!isWhole || !index.subarray(0, MAGIC.length).equals(MAGIC)) throw damaged("its index is not complete");
  const offsets = new Map<string, number>();
  for (let number = 0; number < count; number += 1) {
    const idAt = IDS_AT + number * SHA1_BYTES;
    offsets.set(index.toString("hex", idAt, idAt + SHA1_BYTES), index.readUInt32BE(offsetsAt + number * 4));
  }
  return { offsets, checksum: index.subarray(end, end + SHA1_BYTES) };
}

function uint32s(numbers: readonly number[]): Buffer {
  const bytes = Buffer.alloc(numbers.length * 4);
  for (const [index, number] of numbers.entries()) bytes.writeUInt32BE(number, index * 4);
  return bytes;
}

/**
 * Completes a thin pack (gitformat-pack(5)), whose deltas build on objects that only other packs
 * have.
 */

/**
 * Appends the base objects to the pack, as `git index-pack --fix-thin` does, so that each pack can
 * be read on its own. Otherwise, after a `git revert`, the deltas in two packs could depend on each
 * other.
 */
function completeThinPack(pack: Buffer, bases: readonly GitObject[]): Buffer {
  const head = Buffer.from(pack.subarray(0, pack.length - SHA1_BYTES));
  head.writeUInt32BE(head.readUInt32BE(8) + bases.length, 8);
  const body = Buffer.concat([
    head,
    ...bases.flatMap(({ type, content }) => [objectHeader(type, content.length), deflateSync(content)]),
  ]);
  return Buffer.concat([body, sha1(body)]);
}

/**
 * Encodes the type and the size. The first byte holds the lowest four bits of the size, and each
 * further byte holds seven more. The top bit is set if more bytes follow.
 */
function objectHeader(type: GitObjectType, size: number): Buffer {
  const bytes = [(OBJECT_TYPES.indexOf(type) << 4) | (size & 15)];
  for (let rest = Math.floor(size / 16); rest > 0; rest = Math.floor(rest / 128)) {
    bytes[bytes.length - 1] = (bytes.at(-1) ?? 0) | 128;
    bytes.push(rest & 127);
  }
  return Buffer.from(bytes);
}
