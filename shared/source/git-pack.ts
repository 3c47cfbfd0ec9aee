/**
 * Reads packs of Git objects (gitformat-pack(5)). Packs come from an untrusted server, so each pack
 * is checked before its objects are used.
 */
import { crc32, inflateSync } from "node:zlib";
import { AppError } from "../errors.ts";
import { damaged, type GitObjectType, idOf, OBJECT_TYPES, SHA1_BYTES, sha1 } from "./git-object.ts";

export interface PackLimits {
  /** The size limit for one object, after its deltas are applied. */
  objectBytes: number;
  /** The size limit for all objects together. */
  totalBytes: number;
  objects: number;
}

/** The header that precedes an object's content in a pack. */
export interface PackedObject {
  /** This is null for a delta, which has the type of its base. */
  type: GitObjectType | null;
  /** The base of a delta, as the offset of an earlier object in the pack or as an object id. */
  base: number | string | null;
  /** The uncompressed size of the content or the delta. */
  size: number;
  /** Where the compressed content begins. */
  start: number;
}

export interface CheckedObject extends PackedObject {
  /** This is null for a delta, whose id depends on its base. */
  id: string | null;
  /** Where the object begins in the pack. */
  offset: number;
  /** The checksum of the object's bytes in the pack. */
  crc32: number;
}

const HEADER_BYTES = 12;
const [OFFSET_DELTA, REFERENCE_DELTA] = [6, 7];

/**
 * Throws `malformed` or `too-large`. It needs at most `objectBytes` of memory, because it inflates
 * one object at a time, and never beyond the size in the object's header.
 */
export function checkPack(pack: Buffer, limits: PackLimits): CheckedObject[] {
  const end = pack.length - SHA1_BYTES;
  if (end < HEADER_BYTES || pack.toString("latin1", 0, 4) !== "PACK") throw damaged("it is not a pack");
  requireChecksum(pack);
  const count = pack.readUInt32BE(8);
  if (count > limits.objects) throw memoryExceeded(`${count} objects, the limit is ${limits.objects}`);
  const objects: CheckedObject[] = [];
  let total = 0;
  let offset = HEADER_BYTES;
  for (let index = 0; index < count; index += 1) {
    const object = readObjectHeader(pack, offset);
    requireObjectSize(object.size, limits);
    const { bytes, read } = inflate(pack.subarray(object.start, end), object.size);
    const { type } = object;
    const resultSize = type === null ? deltaSizes(bytes).result : object.size;
    requireObjectSize(resultSize, limits);
    total += resultSize;
    if (total > limits.totalBytes) throw memoryExceeded(`more than ${limits.totalBytes} bytes in all`);
    const id = type === null ? null : idOf({ type, content: bytes });
    const next = object.start + read;
    objects.push({ ...object, id, offset, crc32: crc32(pack.subarray(offset, next)) });
    offset = next;
  }
  if (offset !== end) throw damaged("there are more bytes after its last object");
  return objects;
}

/** A pack ends with its SHA-1. */
export function requireChecksum(pack: Buffer): void {
  if (!sha1(pack.subarray(0, -SHA1_BYTES)).equals(pack.subarray(-SHA1_BYTES))) throw damaged("its checksum is wrong");
}

function requireObjectSize(size: number, { objectBytes }: PackLimits): void {
  if (size > objectBytes) throw memoryExceeded(`an object of ${size} bytes, the limit is ${objectBytes}`);
}

export function readObjectHeader(pack: Buffer, at: number): PackedObject {
  const first = pack[at] ?? 0;
  const number = (first >> 4) & 7;
  const { value, next } = first < 128 ? { value: 0, next: at + 1 } : varint(pack, at + 1);
  const size = value * 16 + (first & 15);
  if (number === REFERENCE_DELTA) {
    const start = next + SHA1_BYTES;
    return { type: null, base: pack.toString("hex", next, start), size, start };
  }
  if (number === OFFSET_DELTA) {
    const distance = readDistance(pack, next);
    const base = at - distance.value;
    if (base < HEADER_BYTES || base >= at) throw damaged("a delta in it builds on no object");
    return { type: null, base, size, start: distance.next };
  }
  const type = OBJECT_TYPES[number] ?? null;
  if (type === null) throw damaged(`it has an object of the unknown type ${number}`);
  return { type, base: null, size, start: next };
}

export function readContent(pack: Buffer, { start, size }: PackedObject): Buffer {
  return inflate(pack.subarray(start), size).bytes;
}

/**
 * Applies a delta to its base. A delta consists of instructions that either copy a part of the base
 * or insert new bytes.
 */
export function applyDelta(delta: Buffer, base: Buffer): Buffer {
  const sizes = deltaSizes(delta);
  if (sizes.base !== base.length) throw damaged("a delta in it is for another object");
  const result = Buffer.allocUnsafe(sizes.result);
  let written = 0;
  let at = sizes.next;
  const byte = () => delta[at++] ?? 0;
  while (at < delta.length) {
    const instruction = byte();
    let [from, start, size] = [delta, at, instruction];
    if (instruction >= 128) {
      [from, start, size] = [base, 0, 0];
      // Each bit says whether one byte of the offset or the size follows. Omitted bytes are zero.
      for (let bit = 0; bit < 4; bit += 1) if (instruction & (1 << bit)) start += byte() * 2 ** (8 * bit);
      for (let bit = 0; bit < 3; bit += 1) if (instruction & (16 << bit)) size += byte() << (8 * bit);
      if (size === 0) size = 0x10000;
    } else at += size;
    if (size === 0 || start + size > from.length || written + size > result.length) throw badDelta();
    written += from.copy(result, written, start, start + size);
  }
  if (written !== result.length) throw badDelta();
  return result;
}

function badDelta(): AppError {
  return damaged("a delta in it does not give the size that it announces");
}

/** A delta begins with the sizes of its base and of its result. */
function deltaSizes(delta: Buffer): { base: number; result: number; next: number } {
  const base = varint(delta, 0);
  const result = varint(delta, base.next);
  return { base: base.value, result: result.value, next: result.next };
}

/**
 * Reads a number with seven bits per byte, lowest bits first. The top bit is set if more bytes
 * follow.
 */
function varint(bytes: Buffer, at: number): { value: number; next: number } {
  let value = 0;
  for (let index = 0; index < 7; index += 1) {
    const byte = bytes[at + index];
    if (byte === undefined) break;
    value += (byte & 127) * 2 ** (7 * index);
    if (byte < 128) return { value, next: at + index + 1 };
  }
  throw damaged("a number in it does not end");
}

/** Works like `varint`, but the highest bits come first, and each further byte adds one. */
function readDistance(bytes: Buffer, at: number): { value: number; next: number } {
  let value = -1;
  for (let index = 0; index < 7; index += 1) {
    const byte = bytes[at + index];
    if (byte === undefined) break;
    value = (value + 1) * 128 + (byte & 127);
    if (byte < 128) return { value, next: at + index + 1 };
  }
  throw damaged("a number in it does not end");
}

function inflate(packed: Buffer, size: number): { bytes: Buffer; read: number } {
  try {
    // The chunk is one byte larger than needed, because a full buffer makes Node allocate another.
    const chunkSize = Math.min(Math.max(size + 1, 64), 64 * 1024);
    const options = { maxOutputLength: Math.max(size, 1), chunkSize, info: true };
    // With `info`, Node also returns how far it read, which its types leave out.
    const { buffer, engine } = inflateSync(packed, options) as unknown as Inflated;
    if (buffer.length === size) return { bytes: buffer, read: engine.bytesWritten };
  } catch (cause) {
    throw damaged("an object does not have the size that its header announces", cause);
  }
  throw damaged("an object is smaller than its header announces");
}

interface Inflated {
  buffer: Buffer;
  engine: { bytesWritten: number };
}

export function memoryExceeded(what?: string): AppError {
  const message = "the data from the Git server exceeds the memory limit of Git";
  return new AppError("too-large", what === undefined ? message : `${message}: ${what}`, {
    fix: "look for large files in that repository; if they belong there, allow Git more memory",
  });
}
