/** Git's objects, and their ids. */
import { createHash } from "node:crypto";
import { AppError } from "../errors.ts";

/** The index of each type is its number in a pack. */
export const OBJECT_TYPES = [null, "commit", "tree", "blob", "tag"] as const;
export type GitObjectType = NonNullable<(typeof OBJECT_TYPES)[number]>;

export interface GitObject {
  type: GitObjectType;
  content: Buffer;
}

/** The size of an object id, and of a pack's checksum. */
export const SHA1_BYTES = 20;

export function idOf(object: GitObject): string {
  return sha1(headerOf(object), object.content).toString("hex");
}

/** Returns an object with its header, as Git stores a loose object before compression. */
export function wrapped(object: GitObject): Buffer {
  return Buffer.concat([headerOf(object), object.content]);
}

function headerOf({ type, content }: GitObject): Buffer {
  return Buffer.from(`${type} ${content.length}\0`);
}

export function sha1(...parts: readonly Buffer[]): Buffer {
  const hash = createHash("sha1");
  for (const part of parts) hash.update(part);
  return hash.digest();
}

/** Creates the error for a damaged pack, whether it just came from the server or from the cache. */
export function damaged(why: string, cause?: unknown): AppError {
  return new AppError("malformed", `the pack from the Git server is damaged: ${why}`, { cause });
}
