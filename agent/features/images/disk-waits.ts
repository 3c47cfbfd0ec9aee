import type { DiskSpace } from "../../observe/node-facts.ts";
import type { Holder, LiveHolder } from "./holder-pod.ts";
import type { ImageState } from "./image-state.ts";

const HOUR_MS = 3_600_000;
/** A disk counts as freed if this many percent more are free than during any earlier attempt. */
const FREED_PERCENT = 5;

/** What the agent knows about a node's disk now. `now` is a monotonic time in ms. */
interface Disk {
  /** This is undefined unless the disk has just been measured. */
  space: DiskSpace | undefined;
  /** The bytes that must be freed before the download starts. */
  lacking: number;
  now: number;
}

interface Download {
  /** The UIDs of the holder Pods that were given up under disk pressure. */
  abandoned: Set<string>;
  pauseMs: number;
  /** The monotonic time in ms at which the pause ends. */
  until: number;
  /** The most free space that an attempt has had, in percent. */
  mostFree: number;
}

/**
 * Decides when a download may start, and when it goes on after disk pressure. Another program may
 * have filled the disk, so the second attempt starts as soon as the pressure ends. If the disk
 * fills again, the image is the likely cause, and each attempt makes the kubelet evict Pods. So the
 * next attempts wait for 1 hour, 2 hours and so on, unless somebody frees more space.
 */
export class DiskWaits {
  /** The key is the name of the holder. */
  private readonly downloads = new Map<string, Download>();

  /** Returns null if the holder may run. `pod` is its Pod, if it has one. */
  check({ name, node }: Holder, pod: LiveHolder | undefined, disk: Disk): ImageState | null {
    const { space, lacking, now } = disk;
    const free = space === undefined ? 0 : (100 * space.free) / space.size;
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
      abandoned.add(pod.uid);
    }
    const isPaused = now < download.until && free < mostFree + FREED_PERCENT;
    if (!node.hasDiskPressure && !isPaused) {
      if (lacking > 0) {
        // Each change of the message causes a report, so the number is rounded up to one digit.
        const step = 10 ** Math.max(6, Math.floor(Math.log10(lacking)));
        const message = `waiting for disk space on node ${node.name}; the download starts when ${(Math.ceil(lacking / step) * step) / 1e6} MB more are free, or after \`skerry site retry\``;
        return { state: "downloading", message, needsDiskSpace: true };
      }
      Object.assign(download, { until: now, mostFree: Math.max(mostFree, free) });
      return null;
    }
    const pause = `; the disk has filled again during the download, so the next try follows after ${download.pauseMs / HOUR_MS} h, when more space is free, or after \`skerry site retry\``;
    const message = `waiting for disk space on node ${node.name}${isPaused ? pause : ""}`;
    return { state: "downloading", message, needsDiskSpace: true };
  }

  /** Returns true during the pause after repeated disk pressure, which no clean-up would end. */
  isPaused({ name }: Holder, now: number): boolean {
    return now < (this.downloads.get(name)?.until ?? now);
  }

  endPauses(): void {
    for (const download of this.downloads.values()) download.until = Number.NEGATIVE_INFINITY;
  }

  forgetAllExcept(holders: ReadonlyMap<string, Holder>): void {
    for (const name of this.downloads.keys()) if (!holders.has(name)) this.downloads.delete(name);
  }
}
