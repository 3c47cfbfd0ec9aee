/** This file asks the registries about the images of a version, before anything is pushed. */

import { AppError } from "../../shared/errors.ts";
import { readLock } from "../build/images/lock-file.ts";
import { isExampleImage, RegistryClient } from "../build/images/registry-client.ts";
import type { Draft } from "../checkout/draft.ts";
import type { SigningContext } from "../checkout/signing-context.ts";
import { type HubFacts, type ImageFacts, NO_FACTS } from "../checks/check-facts.ts";
import { hasSites, imageUses } from "../checks/images.ts";
import type { VersionToCheck } from "../checks/version-to-check.ts";
import { type Image, ImagePlatforms } from "../features/images/image-platforms.ts";
import { imageMirrorOf, type MirrorOptions } from "../features/images/version-images.ts";

export interface ImageSources {
  draft: Draft | null;
  mirror: MirrorOptions;
  agents: HubFacts["agents"];
}

export function imagesToAskFor({ after }: VersionToCheck): Image[] {
  return after.manifest.images.filter(({ ref }) => !isExampleImage(ref));
}

export async function readImageFacts(
  { context, checkout: { repository } }: SigningContext,
  version: VersionToCheck,
  { draft, mirror, agents }: ImageSources,
): Promise<ImageFacts> {
  const { after, folder, isPublished } = version;
  const images = imagesToAskFor(version);
  if (images.length === 0) return NO_FACTS.images;
  const settings = folder === null ? await imageMirrorOf(repository.folder, after.manifest) : folder.source.imageMirror;
  // The images of a published version have travelled already.
  const travels = !isPublished && settings !== undefined && (settings.hub !== false || mirror.to !== undefined);
  const mirrored = travels ? settings.platforms : null;
  const { commit, path } = after.manifest.source;
  const lock = await readLock(draft ?? { folder: repository.folder, treeish: commit, path });
  const uses = imageUses(version, agents);
  // Without the hub, any selected site may pull any of the images.
  const mayPullAll = agents === null && hasSites(version);
  const registries = new RegistryClient(context.env);
  const platforms = new ImagePlatforms(registries);
  const refused = new Map<string, AppError>();
  const mismatches = new Map<string, AppError>();
  const ask = async (image: Image): Promise<void> => {
    const own = uses.filter((use) => use.image === image);
    // Sites need no registry for an image in the mirror, and a digest by hand may need a login.
    const isPulled =
      settings === undefined && (mayPullAll || own.length > 0) && Object.values(lock.images).includes(image.digest);
    const refusal = isPulled ? await refusalOf(image, registries) : null;
    if (refusal !== null) return void refused.set(image.digest, refusal);
    const hasTravelled = own.some(({ isRunning, platform }) => isRunning && mirrored?.includes(platform));
    const unproven = own.filter(({ isRunning }) => !isRunning).map(({ platform }) => platform);
    for (const platform of new Set([...unproven, ...(hasTravelled ? [] : (mirrored ?? []))])) {
      const error = await platforms.mismatch(image, platform);
      if (error !== null) mismatches.set(`${image.digest} ${platform}`, error);
    }
  };
  await Promise.all(images.map(ask)).finally(() => registries.close());
  return { digests: images.map(({ digest }) => digest), mirrored, refused, mismatches };
}

async function refusalOf({ ref, digest }: Image, registries: RegistryClient): Promise<AppError | null> {
  try {
    await registries.requireDigest(ref, digest);
    return null;
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    return error;
  }
}
