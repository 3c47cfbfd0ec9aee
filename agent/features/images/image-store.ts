import { existsSync, linkSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import * as z from "zod/mini";
import { imageDigest } from "../../../shared/contract/documents/schema-types.ts";
import { syncFolderOf } from "../../../shared/files/sync-folder.ts";
import { writeDurably } from "../../../shared/files/write-durably.ts";
import { digestOfFile } from "../../../shared/images/file-digest.ts";
import { hexOf } from "../../../shared/images/image-layout.ts";
import { descriptor } from "../../../shared/images/oci.ts";

/** An image for one platform, such as `linux/amd64`. */
export interface ImageKey {
  digest: string;
  platform: string;
}

/**
 * `stored` is either the layer itself, or a seekable layer with the same content that was rebuilt
 * from a delta.
 */
const storedLayer = z.extend(descriptor, { diffId: imageDigest, stored: descriptor });
export type StoredLayer = z.infer<typeof storedLayer>;

export const storedImage = z.object({
  digest: imageDigest,
  platform: z.string(),
  repository: z.string(),
  /** The digests of the index, the manifest and the config. */
  documents: z.array(imageDigest),
  layers: z.array(storedLayer),
  /**
   * A site cannot reproduce the registry's bytes of a rebuilt layer. So such an image has a twin,
   * which is a manifest with the same config and the stored layers. A runtime that has pulled the
   * twin asks for no layer of the image itself. The field is null if all layers are the original
   * ones.
   */
  twin: z.nullable(imageDigest),
});
export type StoredImage = z.infer<typeof storedImage>;

/**
 * Stores the images of a site in one folder. `blobs/` has verified files by their digest, `images/`
 * says which files belong to an image, and `partial/` has a folder for each download.
 */
export class ImageStore {
  readonly folder: string;

  /** Writes nothing before the first download. */
  constructor(folder: string) {
    this.folder = folder;
  }

  /** Includes images of which a file is missing. */
  images(): StoredImage[] {
    return this.list("images").flatMap((name) => this.readImage(name) ?? []);
  }

  /** Returns null if a file of the image is missing. */
  completeImage(key: ImageKey): StoredImage | null {
    const image = this.readImage(nameOf(key));
    return image !== null && blobsOf(image).every((digest) => this.has(digest)) ? image : null;
  }

  has(digest: string): boolean {
    return existsSync(this.blobFile(digest));
  }

  blobFile(digest: string): string {
    return join(this.folder, "blobs", hexOf(digest));
  }

  /** Hashes the whole file. A damaged file is deleted, so that it is downloaded again. */
  async verify(digest: string): Promise<boolean> {
    const file = this.blobFile(digest);
    const found = await digestOfFile(file).catch((error: NodeJS.ErrnoException) => {
      // Other errors, such as too many open files, say nothing about the file.
      if (error.code !== "ENOENT" && error.code !== "EIO") throw error;
    });
    if (found === digest) return true;
    rmSync(file, { force: true });
    return false;
  }

  /** Returns the folder in which a download keeps its files until `add` is called. */
  partialFolder(key: ImageKey): string {
    const folder = join(this.folder, "partial", nameOf(key));
    mkdirSync(folder, { recursive: true });
    return folder;
  }

  /** The new blobs must be in the partial folder, verified, synced to disk and named by `hexOf`. */
  add(image: StoredImage): void {
    const partial = this.partialFolder(image);
    // The image is announced first, so that `keepOnly` never mistakes one of its blobs for a
    // leftover.
    this.announce(image);
    for (const digest of blobsOf(image))
      if (!this.has(digest)) renameSync(join(partial, hexOf(digest)), this.blobFile(digest));
    syncFolderOf(this.blobFile(image.digest));
    rmSync(partial, { recursive: true });
  }

  /** Records the image. It counts as complete as soon as all its blobs are there. */
  announce(image: StoredImage): void {
    for (const folder of ["images", "blobs"]) mkdirSync(join(this.folder, folder), { recursive: true });
    writeDurably(join(this.folder, "images", nameOf(image)), JSON.stringify(image));
  }

  /** Hard-links a file on the same disk as a blob of an announced image. */
  link(digest: string, file: string): void {
    if (!this.has(digest)) linkSync(file, this.blobFile(digest));
  }

  /** Returns the names of all images and downloads, as `nameOf` builds them. */
  names(): string[] {
    return [...new Set([...this.list("images"), ...this.list("partial")])];
  }

  /** Deletes all other images and downloads. It must not run during a download. */
  keepOnly(kept: readonly string[]): void {
    const keep = (folder: string, names: readonly string[]): void => {
      for (const name of this.list(folder))
        if (!names.includes(name)) rmSync(join(this.folder, folder, name), { recursive: true, force: true });
    };
    keep("partial", kept);
    keep("images", kept);
    keep("blobs", this.images().flatMap(blobsOf).map(hexOf));
  }

  private list(folder: string): string[] {
    return existsSync(join(this.folder, folder)) ? readdirSync(join(this.folder, folder)) : [];
  }

  /** Returns null if the file is missing or damaged. The next download writes it again. */
  private readImage(name: string): StoredImage | null {
    try {
      const image = storedImage.parse(JSON.parse(readFileSync(join(this.folder, "images", name), "utf8")));
      return nameOf(image) === name ? image : null;
    } catch {
      return null;
    }
  }
}

export function nameOf({ digest, platform }: ImageKey): string {
  return `${hexOf(digest)}-${platform.replaceAll(/\W/g, "-")}`;
}

/** Returns the digests of the index, the manifest and the twin. */
export function manifestsOf({ documents, twin }: StoredImage): string[] {
  return [...documents.slice(0, -1), ...(twin === null ? [] : [twin])];
}

export function blobsOf({ documents, layers, twin }: StoredImage): string[] {
  return [...layers.map(({ stored }) => stored.digest), ...(twin === null ? [] : [twin]), ...documents];
}

export function imageStoreIn(dataDir: string): ImageStore {
  return new ImageStore(join(dataDir, "images"));
}
