import {
  type LayerSizes,
  layerSizes,
  type RecordedSizes,
  recordedLayerSizes,
} from "../../../shared/images/image-sizes.ts";
import { pinnedDigest } from "../../../shared/render/images.ts";
import { assumedSpace } from "./disk-room.ts";
import type { Holder, LiveHolder } from "./holder-pod.ts";
import { missingImages } from "./image-state.ts";
import type { SiteMirror } from "./site-mirror.ts";

/** What the agent knows about the images on the nodes. */
export interface NodeImages {
  live: readonly LiveHolder[];
  /** Returns undefined if the size of the image is unknown. */
  sizesOf(image: string, platform: string): LayerSizes | undefined;
}

/**
 * Looks a size up in the agent's copy of the image, and else in what the releases have recorded.
 */
export function sizesFrom(
  revisions: readonly { sizes: RecordedSizes }[],
  mirror: Pick<SiteMirror, "layersOf">,
): NodeImages["sizesOf"] {
  return (image, platform) => {
    const layers = mirror.layersOf({ image, platform });
    if (layers !== undefined) return layerSizes(layers);
    const digest = pinnedDigest(image) ?? "";
    return revisions.map(({ sizes }) => recordedLayerSizes(sizes, digest, platform)).find((found) => found);
  };
}

/**
 * Returns the bytes that a holder's download takes on its node, whose disk has `diskSize` bytes.
 * `assumed` stands in for images of unknown size.
 */
export function neededSpace(
  holder: Holder,
  { live, sizesOf }: NodeImages,
  diskSize: number,
): { known: number; assumed: number } {
  const { name, platform } = holder.node;
  const wanted = missingImages(holder, live).map((image) => sizesOf(image, platform));
  const layers = new Map(wanted.flatMap((sizes) => [...(sizes ?? [])]));
  // The node often has most of the layers already, from an earlier version of the same image.
  for (const image of live.flatMap((pod) => (pod.node === name ? pod.pulled : []))) {
    for (const id of sizesOf(image, platform)?.keys() ?? []) layers.delete(id);
  }
  return {
    known: layers.values().reduce((sum, bytes) => sum + bytes, 0),
    assumed: wanted.includes(undefined) ? assumedSpace(diskSize) : 0,
  };
}
