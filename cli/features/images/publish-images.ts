import { mkdtemp, rm, stat, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { BundleManifest } from "../../../shared/contract/documents/bundle-manifest.ts";
import { compareVersionOrder } from "../../../shared/contract/documents/schema-types.ts";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import { AppError, formatError, isRefusal } from "../../../shared/errors.ts";
import { digestOfFile } from "../../../shared/images/file-digest.ts";
import { deltaBase, hexOf, imagePath, repositoryOf } from "../../../shared/images/image-layout.ts";
import { type Descriptor, DOCUMENT_MAX_BYTES, type PlatformImage, resolveImage } from "../../../shared/images/oci.ts";
import { DELTA_MAX_SHARE, makeLayerDelta } from "../../../shared/mirror/make-layer-delta.ts";
import { readAll } from "../../../shared/source/mirror-files.ts";
import type { RegistryClient } from "../../build/images/registry-client.ts";
import { findImage, type ImageMirror, imagesOfVersion, readDocument, versionsIn } from "./image-mirror.ts";

type Version = Pick<BundleManifest, "name" | "epoch" | "seq" | "images">;
type Image = BundleManifest["images"][number];

export interface ImagePublisherDeps {
  mirror: ImageMirror;
  registries: Pick<RegistryClient, "openPart">;
  /** `done` and `total` count the bytes of this step. */
  onProgress(step: string, done: number, total: number): void;
}

export interface PublishedImages {
  /** These two fields count the bytes of new layers and of new deltas. */
  layers: number;
  deltas: number;
  warnings: string[];
}

/** As for bundles, deltas are made from this many preceding versions. */
const DELTA_VERSIONS = 3;

/**
 * Copies a version's images from their registries to a mirror, with deltas from the preceding
 * versions. Each document is written after everything that it refers to, so a site sees a whole
 * image or none, and a second call resumes the work. Throws `image`, `digest`, and the errors of
 * the registry and the mirror.
 */
export async function publishImages(
  version: Version,
  platforms: readonly string[],
  deps: ImagePublisherDeps,
): Promise<PublishedImages> {
  const folder = await mkdtemp(join(tmpdir(), "skerry-images-"));
  try {
    const publisher = new ImagePublisher(folder, deps);
    const older = await olderImages(deps.mirror, version);
    for (const image of version.images) {
      const isSame = ({ ref }: Image): boolean => repositoryOf(ref) === repositoryOf(image.ref);
      await publisher.publish(image, platforms, older.filter(isSame));
    }
    return publisher.result;
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

async function olderImages(mirror: ImageMirror, { name, epoch, seq }: Version): Promise<Image[]> {
  const before = (await versionsIn(mirror, name)).filter(({ pair }) => compareVersionOrder(pair, [epoch, seq]) < 0);
  const images: Image[] = [];
  for (const { version } of before.slice(0, DELTA_VERSIONS))
    images.push(...(await imagesOfVersion(mirror, name, version)));
  return images;
}

class ImagePublisher {
  readonly result: PublishedImages = { layers: 0, deltas: 0, warnings: [] };
  readonly #folder: string;
  readonly #deps: ImagePublisherDeps;

  /** `folder` holds the temporary files of one layer at a time. */
  constructor(folder: string, deps: ImagePublisherDeps) {
    this.#folder = folder;
    this.#deps = deps;
  }

  async publish(image: Image, platforms: readonly string[], older: readonly Image[]): Promise<void> {
    const { mirror } = this.#deps;
    const lacking: AppError[] = [];
    let top: PlatformImage["documents"][number] | undefined;
    for (const platform of platforms) {
      const found = await resolveImage(image.digest, platform, (digest, kind) =>
        this.#document(image, digest, kind),
      ).catch((error: unknown) =>
        error instanceof AppError && error.code === "image" ? error : Promise.reject(error),
      );
      if (found instanceof AppError) {
        lacking.push(new AppError("image", found.message, { where: image.ref, fix: found.fix }));
        continue;
      }
      const [first, ...parts] = found.documents;
      const manifest = found.documents.at(-2)?.digest ?? "";
      // If the mirror has the image's manifest, it already has all deltas that were worth making.
      const bases = (await readDocument(mirror, manifest)) === null ? older : [];
      await this.#putLayers(image, platform, found.layers, bases);
      for (const part of parts.toReversed()) await this.#putDocument(part);
      top = first;
    }
    if (top === undefined) throw lacking[0];
    await this.#putDocument(top);
    this.result.warnings.push(...lacking.map(formatError));
  }

  async #putLayers(
    image: Image,
    platform: string,
    layers: readonly Descriptor[],
    older: readonly Image[],
  ): Promise<void> {
    const { mirror, onProgress } = this.#deps;
    const oldLayers = await Promise.all(
      older.map(async ({ digest }) => (await findImage(mirror, digest, platform))?.layers ?? []),
    );
    for (const [index, layer] of layers.entries()) {
      const path = imagePath.blob(layer.digest);
      const isKnown = (old: readonly Descriptor[]): boolean => old.some(({ digest }) => digest === layer.digest);
      const bases = oldLayers.flatMap((old) => (isKnown(old) ? [] : (deltaBase(layer, layers, old) ?? [])));
      const isThere = (await mirror.sizeOf(path)) === layer.size;
      if (isThere && bases.length === 0) continue;
      const step = (verb: string) => (done: number) =>
        onProgress(`${verb} layer ${index + 1} of ${layers.length}, ${image.ref} for ${platform}`, done, layer.size);
      const file = join(this.#folder, "layer");
      const chunks = isThere ? await mirror.open(path, layer.size) : null;
      await save(
        chunks ?? (await this.#deps.registries.openPart(image.ref, "blobs", layer)),
        file,
        layer,
        step("reading"),
      );
      if (!isThere) {
        await mirror.put(path, file, step("writing"));
        this.result.layers += layer.size;
      }
      for (const base of new Map(bases.map((each) => [each.digest, each])).values()) {
        step("making a delta for")(layer.size);
        await this.#putDelta(layer, file, base).catch((error: unknown) => {
          if (!isRefusal(error)) throw error;
          this.result.warnings.push(`no delta for a layer of ${image.ref}: ${formatError(error)}`);
        });
      }
    }
  }

  async #putDelta(layer: Descriptor, file: string, base: Descriptor): Promise<void> {
    const { mirror } = this.#deps;
    const path = imagePath.delta(layer.digest, base.digest);
    if ((await mirror.sizeOf(path)) !== null) return;
    const old = await mirror.open(imagePath.blob(base.digest), base.size);
    if (old === null) return;
    const [baseFile, delta] = [join(this.#folder, "base"), join(this.#folder, "delta")];
    await save(old, baseFile, base, () => {});
    const maxBytes = DELTA_MAX_SHARE * layer.size;
    await writeFile(
      delta,
      counted(makeLayerDelta(baseFile, file), maxBytes, () => {}),
    );
    const { size } = await stat(delta);
    if (size > maxBytes) return;
    await mirror.put(path, delta, () => {});
    this.result.deltas += size;
  }

  /** The registry is not asked for a document that the mirror already has. */
  async #document({ ref }: Image, digest: string, kind: "manifest" | "config"): Promise<Uint8Array> {
    const { mirror, registries } = this.#deps;
    return (await readDocument(mirror, digest)) ?? (await fetchDocument(registries, ref, digest, kind));
  }

  async #putDocument({ digest, bytes }: PlatformImage["documents"][number]): Promise<void> {
    const { mirror } = this.#deps;
    if ((await readDocument(mirror, digest)) !== null) return;
    await writeFile(join(this.#folder, "document"), bytes);
    await mirror.put(imagePath.blob(digest), join(this.#folder, "document"), () => {});
  }
}

/** Reads an index, manifest or config from the registry of `ref`, and checks its digest. */
export async function fetchDocument(
  registries: Pick<RegistryClient, "openPart">,
  ref: string,
  digest: string,
  kind: "manifest" | "config",
): Promise<Uint8Array> {
  const part = { digest, size: DOCUMENT_MAX_BYTES };
  const bytes = await readAll(await registries.openPart(ref, kind === "manifest" ? "manifests" : "blobs", part));
  if (sha256Hex(bytes) === hexOf(digest)) return bytes;
  throw new AppError("digest", `the registry sends other bytes for a part of ${ref}`, { where: digest });
}

async function save(
  chunks: AsyncIterable<Uint8Array>,
  file: string,
  { digest, size }: Descriptor,
  onBytes: (bytes: number) => void,
): Promise<void> {
  await writeFile(file, counted(chunks, size, onBytes));
  if ((await digestOfFile(file)) === digest) return;
  throw new AppError("digest", "a layer does not have its digest", {
    where: imagePath.blob(digest),
    fix: "if the mirror has this file, delete it; then run the command again",
  });
}

/** Stops after the chunk that exceeds `maxBytes`. */
async function* counted(
  chunks: AsyncIterable<Uint8Array>,
  maxBytes: number,
  onBytes: (bytes: number) => void,
): AsyncGenerator<Uint8Array> {
  let bytes = 0;
  for await (const chunk of chunks) {
    yield chunk;
    bytes += chunk.length;
    if (bytes > maxBytes) return;
    onBytes(bytes);
  }
}
