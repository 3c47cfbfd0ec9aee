import * as z from "zod/mini";
import { imageDigest } from "../contract/documents/schema-types.ts";
import { validate } from "../contract/documents/validate.ts";
import { AppError } from "../errors.ts";

/**
 * Parses the documents of a container image (https://github.com/opencontainers/image-spec), in OCI
 * or Docker format. They form a chain of index, manifest and config. A bundle signs the digest of
 * the first document, and each document names the next by its digest. The config lists the digests
 * of the unpacked layers.
 */

export const DOCUMENT_MAX_BYTES = 4 * 1024 * 1024;
export const OCI_MANIFEST = "application/vnd.oci.image.manifest.v1+json";
const OCI_INDEX = "application/vnd.oci.image.index.v1+json";
/**
 * This is the `Accept` header for a manifest. Indexes come first, because they cover all platforms.
 */
export const MANIFEST_TYPES: string = [
  "application/vnd.oci.image.index.v1+json",
  "application/vnd.docker.distribution.manifest.list.v2+json",
  "application/vnd.oci.image.manifest.v1+json",
  "application/vnd.docker.distribution.manifest.v2+json",
].join(", ");
const IMAGE_CONFIG =
  /^application\/(?:vnd\.oci\.image\.config\.v1\+json|vnd\.docker\.container\.image\.v1\+json|octet-stream)$/;

export const descriptor = z.object({ mediaType: z.string(), digest: imageDigest, size: z.int().check(z.gte(0)) });
export type Descriptor = z.infer<typeof descriptor>;

const platform = z.object({ os: z.string(), architecture: z.string(), variant: z.optional(z.string()) });
type Platform = z.infer<typeof platform>;

const mediaType = z.optional(z.string());
const index = z.object({ mediaType, manifests: z.array(z.extend(descriptor, { platform: z.optional(platform) })) });
const manifest = z.object({ mediaType, config: descriptor, layers: z.array(descriptor) });
const command = z.nullish(z.array(z.string()));
const config = z.extend(platform, {
  rootfs: z.object({ diff_ids: z.array(imageDigest) }),
  config: z.nullish(z.object({ Entrypoint: command, Cmd: command })),
});

/** `diffId` is the digest of the unpacked layer. */
export type Layer = Descriptor & { diffId: string };

/** An image for one platform. */
export interface PlatformImage {
  /** The index if there is one, the manifest and the config. */
  documents: { digest: string; bytes: Uint8Array }[];
  config: Descriptor;
  layers: Layer[];
}

/**
 * Follows a digest to the layers for a platform such as `linux/arm64` or `linux/arm/v7`. `read`
 * must check the digest. Throws `image` where the image is not built for the platform, and
 * `unsupported` for an artifact that is not an image.
 */
export async function resolveImage(
  digest: string,
  wanted: string,
  read: (digest: string, kind: "manifest" | "config") => Promise<Uint8Array>,
): Promise<PlatformImage> {
  const documents: PlatformImage["documents"] = [];
  const load = async (next: string, kind: "manifest" | "config"): Promise<Uint8Array> => {
    const bytes = await read(next, kind);
    documents.push({ digest: next, bytes });
    return bytes;
  };
  const { config: configDescriptor, layers } = await resolveManifest(digest, wanted, (next) => load(next, "manifest"));
  if (!IMAGE_CONFIG.test(configDescriptor.mediaType)) throw artifactError(configDescriptor, digest);
  const document = parseDocument(await load(configDescriptor.digest, "config"), configDescriptor.digest);
  const { rootfs, config: run, ...built } = validate(config, document, digest);
  // An image without a command has only data, such as a model, and can be mounted on any platform.
  const isData = run != null && !run.Entrypoint?.length && !run.Cmd?.length;
  // For an image without an index, container runtimes ignore the variant.
  if (!isData) choosePlatform([{ os: built.os, architecture: built.architecture }], wanted, digest);
  if (rootfs.diff_ids.length !== layers.length)
    throw new AppError("malformed", "manifest and config of the image list other layers", { where: digest });
  return {
    documents,
    config: configDescriptor,
    layers: layers.map((layer, at) => ({ ...layer, diffId: rootfs.diff_ids[at] ?? "" })),
  };
}

/** Follows a digest to the manifest for a platform. `read` must check the digest. */
export async function resolveManifest(
  digest: string,
  wanted: string,
  read: (digest: string) => Promise<Uint8Array>,
): Promise<{ config: Descriptor; layers: Descriptor[] }> {
  let document = parseDocument(await read(digest), digest);
  if ("manifests" in document) {
    const entries = validate(index, document, digest).manifests.flatMap(({ platform, digest }) =>
      platform === undefined || platform.os === "unknown" ? [] : [{ ...platform, digest }],
    );
    const chosen = choosePlatform(entries, wanted, digest).digest;
    document = parseDocument(await read(chosen), chosen);
  }
  return validate(manifest, document, digest);
}

function artifactError({ mediaType: type }: Descriptor, where: string): AppError {
  const message = `this is an OCI artifact and not a container image, so it cannot travel through a mirror (its config is ${type.slice(0, 100)})`;
  return new AppError("unsupported", message, {
    where,
    fix: "put its files into an image, with a Dockerfile of `FROM scratch` and `COPY`",
  });
}

/** Returns the `Content-Type` for an index or manifest, whose own `mediaType` field is optional. */
export function mediaTypeOf(bytes: Uint8Array, digest: string): string {
  const document = parseDocument(bytes, digest);
  if ("manifests" in document) return validate(index, document, digest).mediaType ?? OCI_INDEX;
  return validate(manifest, document, digest).mediaType ?? OCI_MANIFEST;
}

/** Returns the digests that an index or manifest refers to, for all platforms. */
export function partsOf(bytes: Uint8Array, digest: string): { manifests: string[]; blobs: string[] } {
  const document = parseDocument(bytes, digest);
  if ("manifests" in document)
    return { manifests: validate(index, document, digest).manifests.map((part) => part.digest), blobs: [] };
  const { config, layers } = validate(manifest, document, digest);
  return { manifests: [], blobs: [config, ...layers].map((part) => part.digest) };
}

const DEFAULT_VARIANT: Readonly<Record<string, string>> = { amd64: "v1", arm64: "v8", arm: "v7" };

/**
 * Chooses the highest variant that the platform can run, as containerd does. The first entry wins a
 * tie.
 */
function choosePlatform<T extends Platform>(entries: readonly T[], wanted: string, where: string): T {
  const [os, architecture = "", variant] = wanted.split("/");
  const level = (given: string | undefined): number =>
    Number.parseInt((given || DEFAULT_VARIANT[architecture] || "v0").replace(/^v/, ""), 10);
  const [best] = entries
    .filter((entry) => entry.os === os && entry.architecture === architecture)
    .filter((entry) => !entry.variant || level(entry.variant) <= level(variant))
    .toSorted((a, b) => level(b.variant) - level(a.variant));
  if (best !== undefined) return best;
  const built = entries.map((entry) => [entry.os, entry.architecture, entry.variant].filter(Boolean).join("/"));
  throw new AppError("image", `the image is not built for ${wanted}, only for ${built.join(", ") || "no platform"}`, {
    where,
    fix: "build it for this platform, too",
  });
}

function parseDocument(bytes: Uint8Array, where: string): object {
  try {
    return Object(JSON.parse(Buffer.from(bytes).toString()));
  } catch (cause) {
    throw new AppError("malformed", "this part of an image is not JSON", { where, cause });
  }
}
