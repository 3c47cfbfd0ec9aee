import type { Holder, LiveHolder } from "./holder-pod.ts";
import type { ImageState } from "./image-state.ts";

const HOUR_MS = 3_600_000;
/** A disk counts as freed if this many percent more are free than during any earlier attempt. */
const FREED_PERCENT = 5;
/** k3s evicts Pods when 5 % of the disk are free, and ends the pressure only at this percentage. */
const RECOVERY_PERCENT = 15;

/** What the agent knows about a node's disk now. `now` is a monotonic time in ms. */
interface Disk {
  /** The free space in percent, if it has been measured. */
  free: number | undefined;
  now: number;
  isUrgent: boolean;
}

interface Download {
  /** The UIDs of the holder Pods that were given up under disk pressure. */
  abandoned: Set<string>;
  pauseMs: number;
  /** The monotonic time in ms at which the pause ends. */
  until: number;
  /** The most free space that an attempt has had, in percent. */
  mostFree: number;
  /** A person has asked for the download, however little of the disk is free. */
  isRequested?: boolean;
}

/**
 * Decides when a download may go on after disk pressure. Another program may have filled the disk,
 * so the second attempt starts as soon as the pressure ends. If the disk fills again, the image is
 * the likely cause, and each attempt makes the kubelet evict Pods. So the next attempts wait for 1
 * hour, 2 hours and so on, unless somebody frees more space.
 */
export class DiskWaits {
  /** The key is the name of the holder. */
  private readonly downloads = new Map<string, Download>();
  private readonly givenUp = new Set<string>();

  /**
   * Returns true if a holder that keeps images only for a revert must not run. After disk pressure,
   * its images may be gone, and must not fill the disk again.
   */
  givesUp({ name, node }: Holder, free = 0): boolean {
    if (node.hasDiskPressure) this.givenUp.add(name);
    else if (free >= 2 * RECOVERY_PERCENT) this.givenUp.delete(name);
    return this.givenUp.has(name);
  }

  hasGivenUp({ name }: Holder): boolean {
    return this.givenUp.has(name);
  }

  /** Returns null if the holder may run. `pod` is its Pod, if it has one. */
  check({ name, node }: Holder, pod: LiveHolder | undefined, disk: Disk): ImageState | null {
    const { free = 0, now, isUrgent } = disk;
    const download: Download = this.downloads.get(name) ?? {
      abandoned: new Set(),
      pauseMs: 0,
      until: now,
      mostFree: 0,
    };
    this.downloads.set(name, download);
    const { abandoned, mostFree } = download;
    if (node.hasDiskPressure && pod !== undefined && !abandoned.has(pod.uid)) {
      download.pauseMs = abandoned.size === 0 ? 0 : HOUR_MS * 2 ** (abandoned.size - 1);
      download.until = now + download.pauseMs;
      download.isRequested = false;
      abandoned.add(pod.uid);
    }
    const isPaused = now < download.until && free < mostFree + FREED_PERCENT;
    if (!node.hasDiskPressure && !isPaused) {
      const isTooFull = (disk.free ?? 100) < RECOVERY_PERCENT && pod === undefined;
      if (isTooFull && !isUrgent && !download.isRequested) {
        const message = `waiting for disk space on node ${node.name}; the download starts when ${RECOVERY_PERCENT} % are free, or after \`skerry site retry\``;
        return { state: "downloading", message, needsDiskSpace: true };
      }
      Object.assign(download, { until: now, mostFree: Math.max(mostFree, free) });
      return null;
    }
    const pause = `; the disk has filled again during the download, so the next try follows after ${download.pauseMs / HOUR_MS} h, when more space is free, or after \`skerry site retry\``;
    const message = `waiting for disk space on node ${node.name}${isPaused ? pause : ""}`;
    return { state: "downloading", message, needsDiskSpace: true };
  }

  endPauses(): void {
    for (const download of this.downloads.values())
      Object.assign(download, { until: Number.NEGATIVE_INFINITY, isRequested: true });
  }

  forgetAllExcept(holders: ReadonlyMap<string, Holder>): void {
    for (const name of this.downloads.keys()) if (!holders.has(name)) this.downloads.delete(name);
    for (const name of this.givenUp) if (!holders.has(name)) this.givenUp.delete(name);
  }
}
