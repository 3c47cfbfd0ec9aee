import { createCipheriv, createHash } from "node:crypto";
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { gzipSync } from "node:zlib";
import { sha256Hex } from "../../shared/crypto/sha256.ts";
import { imagePath } from "../../shared/images/image-layout.ts";
import { type Descriptor, OCI_MANIFEST } from "../../shared/images/oci.ts";
import { DELTA_MAX_SHARE, makeLayerDelta } from "../../shared/mirror/make-layer-delta.ts";
import { readAll } from "../../shared/source/mirror-files.ts";

export interface TestImage {
  /** Of the index. */
  digest: string;
  layers: Descriptor[];
  /** By digest. */
  blobs: Map<string, Buffer>;
}

export function digestOf(bytes: Uint8Array): string {
  return `sha256:${sha256Hex(bytes)}`;
}

/** The same bytes for the same seed. They do not compress. */
export function noise(seed: string, size: number): Buffer {
  const key = createHash("sha256").update(seed).digest();
  return createCipheriv("aes-256-ctr", key, Buffer.alloc(16)).update(Buffer.alloc(size));
}

/** An image with an index, as a registry has it. All architectures have the same layers. */
export function imageOf(tars: readonly Buffer[], architectures: readonly string[] = ["amd64"]): TestImage {
  const blobs = new Map<string, Buffer>();
  const add = (mediaType: string, content: Buffer | object): Descriptor => {
    const bytes = Buffer.isBuffer(content) ? content : Buffer.from(JSON.stringify(content));
    blobs.set(digestOf(bytes), bytes);
    return { mediaType, digest: digestOf(bytes), size: bytes.length };
  };
  const layers = tars.map((tar) => add("application/vnd.oci.image.layer.v1.tar+gzip", gzipSync(tar)));
  const rootfs = { type: "layers", diff_ids: tars.map(digestOf) };
  const manifests = architectures.map((architecture) => {
    const platform = { os: "linux", architecture };
    const config = add("application/vnd.oci.image.config.v1+json", { ...platform, rootfs });
    return { ...add(OCI_MANIFEST, { schemaVersion: 2, mediaType: OCI_MANIFEST, config, layers }), platform };
  });
  const mediaType = "application/vnd.oci.image.index.v1+json";
  return { digest: add(mediaType, { schemaVersion: 2, mediaType, manifests }).digest, layers, blobs };
}

export function writeMirrorFile(mirror: string, path: string, bytes: Uint8Array): void {
  mkdirSync(dirname(join(mirror, path)), { recursive: true });
  writeFileSync(join(mirror, path), bytes);
}

/** Between the last layers, where it is worth it. Returns its size. */
export async function writeDelta(mirror: string, from: TestImage, to: TestImage): Promise<number> {
  const [old, next] = [from, to].map(({ layers }) => layers.at(-1)) as [Descriptor, Descriptor];
  const file = ({ digest }: Descriptor): string => join(mirror, imagePath.blob(digest));
  const delta = await readAll(makeLayerDelta(file(old), file(next)));
  if (delta.length <= DELTA_MAX_SHARE * next.size)
    writeMirrorFile(mirror, imagePath.delta(next.digest, old.digest), delta);
  return delta.length;
}

export function writeBlobs(mirror: string, { blobs }: TestImage): void {
  for (const [digest, bytes] of blobs) writeMirrorFile(mirror, imagePath.blob(digest), bytes);
}
