import type { BundleFile } from "../contract/documents/bundle-manifest.ts";
import { type Sha256Stream, sha256Hex, sha256Stream } from "../crypto/sha256.ts";
import { AppError } from "../errors.ts";
import { isJsonObject, type KubeObject } from "../kubernetes/kube-object.ts";

declare const checked: unique symbol;

/** A file with the signed size and hash. Only this module creates one. */
export interface VerifiedFile {
  readonly sha256: string;
  readonly size: number;
  readonly bytes: Uint8Array;
  readonly [checked]: true;
}

/** A file that is being downloaded. Pass each chunk to `addChunk`, then call `finishFile`. */
export interface FileDownload {
  readonly file: BundleFile;
  readonly chunks: Uint8Array[];
  readonly hash: Sha256Stream;
  received: number;
}

export function startFile(file: BundleFile): FileDownload {
  return { file, chunks: [], hash: sha256Stream(), received: 0 };
}

/** Throws `digest` at the first surplus byte, so that an endless file costs nothing. */
export function addChunk(incoming: FileDownload, chunk: Uint8Array): void {
  incoming.received += chunk.byteLength;
  if (incoming.received > incoming.file.size) {
    throw new AppError("digest", `the file has more than the signed ${incoming.file.size} bytes`, {
      where: `files/${incoming.file.path}`,
    });
  }
  incoming.hash.update(chunk);
  incoming.chunks.push(chunk);
}

export function finishFile(incoming: FileDownload): VerifiedFile {
  const { file, received } = incoming;
  const where = `files/${file.path}`;
  if (received < file.size)
    throw new AppError("digest", `the file has ${received} bytes, not the signed ${file.size}`, { where });
  if (incoming.hash.hex() !== file.sha256)
    throw new AppError("digest", "the file does not have the signed hash", { where });
  return { sha256: file.sha256, size: received, bytes: Buffer.concat(incoming.chunks) } as unknown as VerifiedFile;
}

export function verifyStoredFile(sha256: string, bytes: Uint8Array): VerifiedFile {
  if (sha256Hex(bytes) !== sha256)
    throw new AppError("digest", "the stored file does not have the signed hash", { where: `blob ${sha256}` });
  return { sha256, size: bytes.byteLength, bytes } as VerifiedFile;
}

/** This is deeper than any custom resource needs, and shallow enough for recursive functions. */
const MAX_DEPTH = 256;

/** Each file of a bundle is one Kubernetes object as JSON. */
export function parseKubeObject(file: VerifiedFile, path: string): KubeObject {
  const where = `files/${path}`;
  let value: unknown;
  try {
    value = JSON.parse(new TextDecoder("utf-8", { fatal: true }).decode(file.bytes));
  } catch (cause) {
    throw new AppError("malformed", "the file is not JSON", {
      where,
      cause,
      fix: "build the bundle with `skerry bundle build`, which converts YAML",
    });
  }
  if (isDeeperThan(value, MAX_DEPTH))
    throw new AppError("malformed", `the object nests deeper than ${MAX_DEPTH} levels`, { where });
  if (!isJsonObject(value) || typeof value["apiVersion"] !== "string" || typeof value["kind"] !== "string") {
    throw new AppError("malformed", "a Kubernetes object needs apiVersion and kind as text", { where });
  }
  const metadata = value["metadata"];
  if (!isJsonObject(metadata) || typeof metadata["name"] !== "string") {
    throw new AppError("malformed", "a Kubernetes object needs metadata.name as text", { where });
  }
  return value as KubeObject;
}

function isDeeperThan(value: unknown, levels: number): boolean {
  if (typeof value !== "object" || value === null) return false;
  return levels === 0 || Object.values(value).some((inner) => isDeeperThan(inner, levels - 1));
}
