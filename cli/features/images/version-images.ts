import { join } from "node:path";
import type { BundleManifest } from "../../../shared/contract/documents/bundle-manifest.ts";
import { withMirrorLock } from "../../../shared/mirror/mirror-folder.ts";
import { type BundleSource, readBundleSource } from "../../build/bundle-source.ts";
import { baseOf, withBase } from "../../build/content/hotfix-base.ts";
import { RegistryClient } from "../../build/images/registry-client.ts";
import type { CliContext } from "../../context.ts";
import { objectId, readCommittedText } from "../../git/repository.ts";
import { HubClient, type HubOptions } from "../../hub-client.ts";
import { readTextOrEmpty } from "../../sign/signed-files.ts";
import { hubImages } from "./hub-images.ts";
import { folderImages, formatBytes, type ImageMirror } from "./image-mirror.ts";
import { publishImages } from "./publish-images.ts";

export interface MirrorOptions extends HubOptions {
  /** Names a mirror folder. Without it, the hub's mirror is used. */
  to?: string | undefined;
}

/**
 * Reads `imageMirror` from the work tree, so that the setting also applies to existing versions.
 * A hotfix has the setting of its base.
 */
export async function imageMirrorOf(
  repository: string,
  { source }: Pick<BundleManifest, "source">,
): Promise<BundleSource["imageMirror"]> {
  const file = `${source.path}/bundle.yaml`;
  const hotfix = { folder: repository, path: source.path, treeish: source.commit };
  const isHotfix = baseOf({ source }) !== undefined && (await objectId(repository, source.commit)) !== null;
  const ofHotfix = isHotfix ? await readCommittedText(await withBase(hotfix), file) : null;
  const text = ofHotfix ?? (await readTextOrEmpty(join(repository, file)));
  return /\bimageMirror\b/.test(text) ? readBundleSource(text, file).imageMirror : undefined;
}

/** Does nothing for a bundle without `imageMirror`. */
export async function publishImagesOf(
  context: CliContext,
  repository: string,
  manifest: BundleManifest,
  options: MirrorOptions,
): Promise<void> {
  const settings = await imageMirrorOf(repository, manifest);
  if (settings === undefined || (settings.hub === false && options.to === undefined)) return;
  const { progress } = context;
  const registries = new RegistryClient(context.env);
  const onProgress = (step: string, done: number, total: number): void =>
    progress.showBar(done / total, `of ${formatBytes(total)}, ${step}`);
  await withImageMirror(context, options, async (mirror) => {
    const publish = () => publishImages(manifest, settings.platforms, { mirror, registries, onProgress });
    const { layers, deltas, warnings } = await progress.during("copying images", publish);
    const added = `${formatBytes(layers)} of layers and ${formatBytes(deltas)} of deltas`;
    if (layers + deltas > 0) context.print(`published images to ${mirror.name}: ${added}`);
    context.printNotes("warning", warnings);
  }).finally(() => registries.close());
}

export async function withImageMirror(
  context: CliContext,
  options: MirrorOptions,
  use: (mirror: ImageMirror, hub: HubClient | null) => Promise<void>,
): Promise<void> {
  if (options.to !== undefined) {
    const top = context.path(options.to);
    return await withMirrorLock(top, context.journal, (folder) => use(folderImages(top, folder), null));
  }
  const hub = new HubClient(context, options);
  await use(hubImages(hub), hub).finally(() => hub.close());
}
