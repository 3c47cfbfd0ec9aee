import { repositoryOf } from "../../shared/images/image-layout.ts";
import type { Descriptor } from "../../shared/images/oci.ts";
import type { DiskSpace } from "../observe/node-facts.ts";
import { assumedSpace, reserveOf, spaceOnNode } from "./disk-room.ts";
import type { Holder, LiveHolder } from "./holder-pod.ts";
import { missingImages } from "./image-state.ts";

/** With this much room, no image is too large, and the registry is not asked for its size. */
const AMPLE_BYTES = 100e9;

/**
 * Returns the bytes that a holder's download takes on its node, or null while a size is being
 * asked for. `layersOf` answers like `RegistryProbe.layersOf`.
 */
export function neededSpace(
  holder: Holder,
  live: readonly LiveHolder[],
  { free, size }: DiskSpace,
  layersOf: (image: string) => readonly Descriptor[] | null | undefined,
): { known: number; assumed: number } | null {
  if (free - reserveOf(size) >= AMPLE_BYTES) return { known: 0, assumed: 0 };
  const missing = missingImages(holder, live);
  const wanted = missing.map(layersOf);
  if (wanted.includes(undefined)) return null;
  const assumed = wanted.includes(null) ? assumedSpace(size) : 0;
  const layers = wanted.flatMap((each) => each ?? []);
  if (spaceOnNode(layers) + assumed + reserveOf(size) <= free) return { known: spaceOnNode(layers), assumed };
  // The node may have most of the layers already, from an earlier version of the same image.
  const present = live
    .flatMap((pod) => (pod.node === holder.node.name ? pod.pulled : []))
    .filter((image) => missing.some((each) => repositoryOf(each) === repositoryOf(image)))
    .map(layersOf);
  if (present.includes(undefined)) return null;
  const digests = new Set(present.flatMap((each) => each ?? []).map(({ digest }) => digest));
  return { known: spaceOnNode(layers.filter(({ digest }) => !digests.has(digest))), assumed };
}
