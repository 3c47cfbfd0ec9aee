import { type StatsFs, statfsSync } from "node:fs";

/** Works like `freeDiskSpace`, but returns a percentage of the disk's size. */
export function freeDiskPercent(folder: string): number | null {
  const disk = diskOf(folder);
  return disk === null || disk.blocks === 0 ? null : (100 * disk.bavail) / disk.blocks;
}

/** Returns the free bytes on the folder's disk, or null if the system does not report them. */
export function freeDiskSpace(folder: string): number | null {
  const disk = diskOf(folder);
  return disk && disk.bavail * disk.bsize;
}

/** Works like `freeDiskSpace`, but returns the size of the whole disk. */
export function diskSize(folder: string): number | null {
  const disk = diskOf(folder);
  return disk && disk.blocks * disk.bsize;
}

function diskOf(folder: string): StatsFs | null {
  try {
    return statfsSync(folder);
  } catch {
    return null;
  }
}
