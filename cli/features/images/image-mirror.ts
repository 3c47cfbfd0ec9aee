import { stat } from "node:fs/promises";
import { join } from "node:path";
import type { ImageFile } from "../../../shared/contract/api/images.ts";
import { type BundleManifest, bundleManifest } from "../../../shared/contract/documents/bundle-manifest.ts";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import { AppError } from "../../../shared/errors.ts";
import { imagePath } from "../../../shared/images/image-layout.ts";
import { DOCUMENT_MAX_BYTES, type PlatformImage, resolveImage } from "../../../shared/images/oci.ts";
import { listImageFiles } from "../../../shared/mirror/image-files.ts";
import type { MirrorFolder } from "../../../shared/mirror/mirror-folder.ts";
import { fileChunks } from "../../../shared/source/directory.ts";
import { readAll } from "../../../shared/source/mirror-files.ts";
import {
  INDEX_MAX_BYTES,
  mirrorPath,
  readVersionList,
  unpackSignedDocument,
  type VersionList,
} from "../../../shared/source/mirror-layout.ts";
import { PACKED_DOCUMENT_MAX_BYTES } from "../../../shared/source/packed-document.ts";
import type { OpenFile } from "../../../shared/source/source.ts";

/**
 * Gives access to the images in a mirror folder or in the hub's mirror. Nothing in a mirror is
 * trusted.
 */
export interface ImageMirror {
  /** Names the mirror in messages. */
  name: string;
  open: OpenFile;
  /** Returns null if there is no such file. */
  sizeOf(path: string): Promise<number | null>;
  /**
   * Readers see either the whole file or nothing. `onSent` gets the number of bytes sent so far.
   */
  put(path: string, file: string, onSent: (bytes: number) => void): Promise<void>;
  list(): Promise<ImageFile[]>;
  remove(path: string): Promise<void>;
}

export function folderImages(top: string, folder: MirrorFolder): ImageMirror {
  return {
    name: top,
    open: (path, maxBytes) => fileChunks(top, path, maxBytes),
    sizeOf: async (path) => (await stat(join(top, path)).catch(() => null))?.size ?? null,
    put: async (path, file, onSent) => {
      await folder.copy(path, file, onSent);
      await folder.sync();
    },
    list: () => listImageFiles(top),
    remove: (path) => folder.remove(path),
  };
}

export async function readFileOf({ open }: ImageMirror, path: string, maxBytes: number): Promise<Uint8Array | null> {
  const file = await open(path, maxBytes);
  return file === null ? null : await readAll(file);
}

/** Reads an index, manifest or config. Returns null if it is missing or damaged. */
export async function readDocument(mirror: ImageMirror, digest: string): Promise<Uint8Array | null> {
  const bytes = await readFileOf(mirror, imagePath.blob(digest), DOCUMENT_MAX_BYTES);
  return bytes !== null && `sha256:${sha256Hex(bytes)}` === digest ? bytes : null;
}

/** Returns null if the mirror does not have the image for this platform. */
export async function findImage(mirror: ImageMirror, digest: string, platform: string): Promise<PlatformImage | null> {
  const read = async (part: string): Promise<Uint8Array> =>
    (await readDocument(mirror, part)) ?? Promise.reject(new AppError("image", "the mirror lacks it"));
  return await resolveImage(digest, platform, read).catch((error: unknown) => {
    if (error instanceof AppError && error.code === "image") return null;
    throw error;
  });
}

/** The newest version comes first. */
export async function versionsIn(mirror: ImageMirror, bundle: string): Promise<VersionList> {
  const path = mirrorPath.versions(bundle);
  const list = await readFileOf(mirror, path, INDEX_MAX_BYTES);
  return list === null ? [] : readVersionList(list, path);
}

/** The result is not verified, because it is only used to choose deltas and the files to keep. */
export async function imagesOfVersion(
  mirror: ImageMirror,
  bundle: string,
  version: string,
): Promise<BundleManifest["images"]> {
  const packed = await readFileOf(mirror, mirrorPath.manifest(bundle, version), PACKED_DOCUMENT_MAX_BYTES);
  if (packed === null) return [];
  return bundleManifest.shape.images.parse(
    JSON.parse(Buffer.from(unpackSignedDocument(packed).body).toString()).images,
  );
}

export function formatBytes(bytes: number): string {
  const [unit, size] =
    bytes < 1e6 ? ["kB", 1e3] : bytes < 1e9 ? ["MB", 1e6] : bytes < 1e12 ? ["GB", 1e9] : ["TB", 1e12];
  return `${(bytes / size).toFixed(bytes < 10 * size ? 1 : 0)} ${unit}`;
}
