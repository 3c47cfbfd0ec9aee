import { imagePath } from "../../../shared/images/image-layout.ts";
import { imageParts, readImageDocument } from "../../../shared/mirror/image-parts.ts";
import { MirrorFolder } from "../../../shared/mirror/mirror-folder.ts";
import { readDeltaBase } from "../../../shared/mirror/mirror-version.ts";
import { noJournal } from "../../../shared/ports.ts";
import type { Inventory } from "./inventory.ts";

/** Only this many versions of each bundle are read for the names of their images. */
const NEWEST_VERSIONS = 5;

/** Names a part of the content of the mirror in `folder` as people know it. */
export async function nameContent(folder: string, part: Inventory, whole: Inventory): Promise<string[]> {
  const imageOf = part.images.length === 0 ? null : await imagesByFile(new MirrorFolder(folder, noJournal), whole);
  const layerOf = (path: string) => path.replace(/deltas\/(\w+)-from-.*/, "blobs/sha256/$1");
  const names = part.images.map(({ path }) => imageOf?.get(layerOf(path)) ?? path);
  return [
    ...part.roots.map((number) => `root ${number}`),
    ...part.versions.toReversed().map(({ bundle, version }) => `${bundle} ${version}`),
    ...new Set(names.toSorted()),
  ];
}

async function imagesByFile(mirror: MirrorFolder, { versions }: Inventory): Promise<Map<string, string>> {
  const names = new Map<string, string>();
  const add = async (digest: string, name: string): Promise<void> => {
    const { documents, blobs } = await imageParts([digest], (part) => readImageDocument(mirror, part));
    for (const part of [...documents, ...blobs]) names.set(imagePath.blob(part), name);
  };
  const bundles = [...Map.groupBy(versions, ({ bundle }) => bundle).values()];
  for (const version of bundles.flatMap((list) => list.slice(-NEWEST_VERSIONS))) {
    try {
      const { manifest } = await readDeltaBase(mirror, version.bundle, version);
      for (const { ref, digest } of manifest.images) await add(digest, `image ${ref.replace(/@.*/, "")}`);
    } catch {
      // The files of a damaged version or image are named by their paths.
    }
  }
  return names;
}
