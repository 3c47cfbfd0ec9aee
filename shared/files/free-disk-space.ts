import { statfsSync } from "node:fs";

/** Works like `freeDiskSpace`, but returns a percentage of the disk's size. */
export function freeDiskPercent(folder: string): number | null {
  try {
    const { bavail, blocks } = statfsSync(folder);
    return blocks === 0 ? null : (100 * bavail) / blocks;
  } catch {
    return null;
  }
}

/** Returns the free bytes on the folder's disk, or null if the system does not report them. */
export function freeDiskSpace(folder: string): number | null {
  try {
    const { bavail, bsize } = statfsSync(folder);
    return bavail * bsize;
  } catch {
    return null;
  }
}
