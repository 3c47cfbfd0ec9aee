import { AppError } from "../../shared/errors.ts";
import { formatLayerSizes, layerSizes, type RecordedSizes, sizeKey, sizesOf } from "../../shared/images/image-sizes.ts";
import { resolveManifest } from "../../shared/images/oci.ts";
import { pinnedDigest } from "../../shared/render/images.ts";
import type { ObjectFile } from "../build/content/manifests.ts";
import { type ImageLock, imagesInFiles } from "../build/images/lock-file.ts";
import { isExampleImage, RegistryClient } from "../build/images/registry-client.ts";
import type { CliContext } from "../context.ts";
import { fetchDocument } from "../features/images/publish-images.ts";

/** The agent runs on these platforms. */
const PLATFORMS = ["linux/amd64", "linux/arm64"];

/**
 * Returns the sizes for the lock of these files, and reads those that the lock lacks. People also
 * write digests by hand because this machine cannot reach the registry, so a failure is no error.
 */
export async function updatedSizes(
  files: readonly ObjectFile[],
  lock: Pick<ImageLock, "images" | "sizes">,
  { env, printNotes }: Pick<CliContext, "env" | "printNotes">,
): Promise<RecordedSizes> {
  const images = new Map<string, string>();
  for (const image of imagesInFiles(files)) {
    const digest = pinnedDigest(image) ?? lock.images[image];
    if (digest !== undefined) images.set(digest, image);
  }
  const sizes = { ...sizesOf(lock.sizes, [...images.keys()]) };
  const registries = new RegistryClient(env);
  const record = async ([digest, image]: [string, string]): Promise<string[]> => {
    const [ref = ""] = image.split("@");
    if (isExampleImage(ref) || PLATFORMS.some((platform) => sizeKey(digest, platform) in sizes)) return [];
    try {
      Object.assign(sizes, await readSizes(registries, ref, digest));
      return [];
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      return [
        `the size of ${ref} is not recorded, so sites cannot tell whether it fits on their disks: ${error.message}`,
      ];
    }
  };
  const warnings = await Promise.all([...images].map(record)).finally(() => registries.close());
  printNotes("warning", warnings.flat());
  return sizes;
}

/** Leaves out a platform that the image lacks. The checks of a release report that. */
async function readSizes(registries: RegistryClient, ref: string, digest: string): Promise<RecordedSizes> {
  const documents = new Map<string, Promise<Uint8Array>>();
  const read = (part: string) =>
    documents.getOrInsertComputed(part, () => fetchDocument(registries, ref, part, "manifest"));
  const sizes: Record<string, string> = {};
  for (const platform of PLATFORMS) {
    try {
      const { layers } = await resolveManifest(digest, platform, read);
      sizes[sizeKey(digest, platform)] = formatLayerSizes(layerSizes(layers));
    } catch (error) {
      if (!(error instanceof AppError && ["image", "not-found"].includes(error.code))) throw error;
    }
  }
  return sizes;
}
