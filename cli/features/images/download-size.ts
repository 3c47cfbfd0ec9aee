import { deltaBase, imagePath, repositoryOf } from "../../../shared/images/image-layout.ts";
import type { Layer } from "../../../shared/images/oci.ts";
import { findImage, formatBytes, type ImageMirror, imagesOfVersion } from "./image-mirror.ts";

export interface Update {
  bundle: string;
  version: string;
  platforms: readonly string[];
  /**
   * Counts the sites that run each version. The key undefined stands for sites without a version.
   */
  running: ReadonlyMap<string | undefined, number>;
}

/** Describes how many bytes of layers the sites download, by their version and platform. */
export async function downloadLines(
  mirror: ImageMirror,
  { bundle, version, platforms, running }: Update,
): Promise<string[]> {
  const lines: string[] = [];
  if ((await imagesOfVersion(mirror, bundle, version)).length === 0) return lines;
  for (const platform of platforms) {
    const layersOf = async (of: string | undefined): Promise<ImageLayers[]> => {
      const found: ImageLayers[] = [];
      for (const { ref, digest } of of === undefined ? [] : await imagesOfVersion(mirror, bundle, of)) {
        const image = await findImage(mirror, digest, platform);
        if (image !== null) found.push({ repository: repositoryOf(ref), layers: image.layers });
      }
      return found;
    };
    const images = await layersOf(version);
    if (images.length === 0) lines.push(`${mirror.name} has no images of this version for ${platform}`);
    for (const [from, sites] of images.length === 0 ? [] : running) {
      if (from === version) continue;
      const { bytes, whole } = await downloadSize(mirror, images, await layersOf(from));
      const each = `${formatBytes(bytes)} for each site, ${formatBytes(bytes * sites)} for all ${sites}`;
      const start = from === undefined ? "images at a first install" : `images since ${from}`;
      lines.push(`${start}, ${platform}: ${each}; from a registry ${formatBytes(whole)} for each`);
    }
  }
  return lines;
}

interface ImageLayers {
  repository: string;
  layers: readonly Layer[];
}

/** `whole` is the size without deltas. */
async function downloadSize(
  mirror: ImageMirror,
  images: readonly ImageLayers[],
  old: readonly ImageLayers[],
): Promise<{ bytes: number; whole: number }> {
  const present = new Set(old.flatMap(({ layers }) => layers.map(({ digest }) => digest)));
  const size = { bytes: 0, whole: 0 };
  for (const { repository, layers } of images) {
    for (const layer of layers.filter(({ digest }) => !present.has(digest))) {
      const base = deltaBase(layer, layers, old.find((image) => image.repository === repository)?.layers ?? []);
      const delta = base === undefined ? null : await mirror.sizeOf(imagePath.delta(layer.digest, base.digest));
      size.bytes += delta ?? layer.size;
      size.whole += layer.size;
      present.add(layer.digest);
    }
  }
  return size;
}
