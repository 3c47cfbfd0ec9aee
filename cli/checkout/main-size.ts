import { MAIN_LIMITS, MAIN_MAX_BYTES } from "../../shared/source/source.ts";
import { gitTextOrNull } from "../git/run-git.ts";

const MiB = 1024 * 1024;
/** A partial clone must not download files only to measure them. */
const OPTIONS = { env: { GIT_NO_LAZY_FETCH: "1" } };

/** Warns if the files of the checked-out commit are too large for the hub to read `main`. */
export async function mainSizeWarnings(folder: string): Promise<string[]> {
  const listing = (await gitTextOrNull(folder, ["ls-tree", "-r", "-l", "-z", "HEAD"], OPTIONS)) ?? "";
  const files = [...listing.matchAll(/\d+ blob \w+ +(\d+)\t([^\0]+)/g)]
    .map(([, size, path]) => ({ path, size: Number(size) }))
    .toSorted((a, b) => b.size - a.size);
  const total = files.reduce((sum, { size }) => sum + size, 0);
  const hasLargeFile = (files[0]?.size ?? 0) > MAIN_MAX_BYTES / 2;
  const isTooLarge = hasLargeFile || (total > MAIN_MAX_BYTES && (await compressedSize(folder, total)) > MAIN_MAX_BYTES);
  if (!isTooLarge) return [];
  const largest = files.slice(0, 3).map(({ path, size }) => `${path} (${Math.ceil(size / MiB)} MiB)`);
  return [
    `rollouts start only if the Git server lets the hub fetch a part of main: ${MAIN_LIMITS}. The largest are ${largest.join(", ")}`,
  ];
}

/** Git before 2.31 cannot tell this size. */
async function compressedSize(folder: string, uncompressed: number): Promise<number> {
  const size = await gitTextOrNull(folder, ["rev-list", "--objects", "--disk-usage", "HEAD^{tree}"], OPTIONS);
  return size === null ? uncompressed : Number(size);
}
