import { statfsSync } from "node:fs";

/** The same as `freeDiskSpace`, in percent of the disk. */
export function freeDiskPercent(folder: string): number | null {
  try {
    const { bavail, blocks } = statfsSync(folder);
    return blocks === 0 ? null : (100 * bavail) / blocks;
  } catch {
    return null;
  }
}

/** Bytes free on the disk of this folder; null where the system does not tell. */
export function freeDiskSpace(folder: string): number | null {
  try {
    const { bavail, bsize } = statfsSync(folder);
    return bavail * bsize;
  } catch {
    return null;
  }
}
