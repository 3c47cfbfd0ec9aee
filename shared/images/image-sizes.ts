/**
 * A release records how much of a node's disk each layer of its images takes. So a site knows
 * whether a download fits without asking a registry, for which it may have no login.
 */
import { sha256Hex } from "../crypto/sha256.ts";
import type { Descriptor } from "./oci.ts";

/** Maps the id of each layer of an image to the bytes that it takes on a node. */
export type LayerSizes = ReadonlyMap<string, number>;

/**
 * The entries of `lock.yaml` and of a manifest's `source.inputs`. `sizeKey` makes the keys. A value
 * lists the id and the megabytes of each layer, as in `3f2a9c1d04be:102 77aa01c2d3e4:7`.
 */
export type RecordedSizes = Readonly<Record<string, string>>;

export const LAYER_LIST: RegExp = /^(?:[0-9a-f]{12}:\d{1,9}(?: |$))*$/;

/** No document of an image has its unpacked size, so Skerry assumes this common ratio. */
const USUAL_EXPANSION = 2.5;
const MEGABYTE = 1e6;

/** Returns the bytes that a layer takes on a node, which keeps it both packed and unpacked. */
export function spaceOnNode({ mediaType, size }: Descriptor): number {
  return size + size * (/(?:gzip|zstd)$/.test(mediaType) ? USUAL_EXPANSION : 1);
}

/**
 * Images share an unpacked layer only if they share all layers below it, so its id covers those.
 */
export function layerSizes(layers: readonly Descriptor[]): LayerSizes {
  const sizes = new Map<string, number>();
  let id = "";
  for (const layer of layers) {
    id = sha256Hex(Buffer.from(`${id} ${layer.digest}`)).slice(0, 12);
    sizes.set(id, spaceOnNode(layer));
  }
  return sizes;
}

/** An example of `platform` is `linux/arm64`. */
export function sizeKey(digest: string, platform: string): string {
  return `${digest} ${platform}`;
}

export function isSizeKey(key: string): boolean {
  return key.startsWith("sha256:");
}

export function formatLayerSizes(sizes: LayerSizes): string {
  return [...sizes].map(([id, bytes]) => `${id}:${Math.ceil(bytes / MEGABYTE)}`).join(" ");
}

/** Returns undefined if the size of this image was not recorded for the platform. */
export function recordedLayerSizes(recorded: RecordedSizes, digest: string, platform: string): LayerSizes | undefined {
  const text = recorded[sizeKey(digest, platform)];
  if (text === undefined || !LAYER_LIST.test(text)) return undefined;
  return new Map(text.matchAll(/(\w+):(\d+)/g).map(([, id = "", megabytes]) => [id, Number(megabytes) * MEGABYTE]));
}

/** Returns the entries for these digests. */
export function sizesOf(recorded: RecordedSizes, digests: readonly string[]): RecordedSizes {
  return Object.fromEntries(Object.entries(recorded).filter(([key]) => digests.includes(key.split(" ")[0] ?? "")));
}
