import * as z from "zod/mini";
import { imageFileQuery } from "../../../shared/contract/api/images.ts";
import { count, dnsLabel, sha256, version } from "../../../shared/contract/documents/schema-types.ts";
import { listImageFiles } from "../../../shared/mirror/image-files.ts";
import { MirrorFolder } from "../../../shared/mirror/mirror-folder.ts";
import { listVersions } from "../../../shared/mirror/mirror-version.ts";
import { noJournal } from "../../../shared/ports.ts";

/** Lists what sites can download from a mirror. The versions of a bundle begin with the oldest. */
export const inventory = z.object({
  roots: z.array(count),
  versions: z.array(z.object({ bundle: dnsLabel, version, digest: sha256 })),
  images: z.array(z.extend(imageFileQuery, { size: count })),
});
export type Inventory = z.infer<typeof inventory>;

export const EMPTY_INVENTORY: Inventory = { roots: [], versions: [], images: [] };

export async function readInventory(folder: string): Promise<Inventory> {
  const mirror = new MirrorFolder(folder, noJournal);
  const packedIn = async (path: string) =>
    (await mirror.names(path)).flatMap((name) => /^([a-z0-9-]+)\.zst$/.exec(name)?.[1] ?? []);
  const versions: Inventory["versions"] = [];
  for (const bundle of await packedIn("bundles")) {
    // Sites cannot read a damaged list either, so its versions count as missing.
    const list = await listVersions(mirror, bundle).catch(() => []);
    for (const { version, digest } of list.toReversed()) versions.push({ bundle, version, digest });
  }
  const images = (await listImageFiles(folder))
    .filter((file) => !file.path.startsWith("images/uploads/") && imageFileQuery.safeParse(file).success)
    .map(({ path, size }) => ({ path, size }));
  return { roots: (await packedIn("root")).map(Number).filter(Number.isInteger), versions, images };
}

/** Returns the part of `wanted` that is not in `held`. */
export function missingFrom(held: Inventory, wanted: Inventory): Inventory {
  const digests = new Set(held.versions.map(({ digest }) => digest));
  const paths = new Set(held.images.map(({ path }) => path));
  return {
    roots: wanted.roots.filter((number) => !held.roots.includes(number)),
    versions: wanted.versions.filter(({ digest }) => !digests.has(digest)),
    images: wanted.images.filter(({ path }) => !paths.has(path)),
  };
}
