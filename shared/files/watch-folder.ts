import { statfsSync, watch } from "node:fs";
import { basename } from "node:path";
import type { Clock } from "../ports.ts";

/** A program that creates a file needs a moment to write its content. */
const SETTLE_MS = 100;
const POLL_MS = 1_000;
/**
 * The kernel does not learn what other machines change in NFS, SMB, CIFS, SMB2, FUSE, 9P, Ceph and
 * shared folders of VirtualBox. These are their numbers in statfs(2).
 */
const REMOTE_FILE_SYSTEMS: ReadonlySet<number> = new Set([
  0x6969, 0x517b, 0xff534d42, 0xfe534d42, 0x65735546, 0x01021997, 0x00c36400, 0x786f4256,
]);

/**
 * Calls `onChange` soon after an entry whose name `isWanted` has changed. While the folder cannot
 * be watched, for example because it does not exist yet, `onChange` is called every second. Returns
 * a function that ends the watch.
 */
export function watchFolder(
  folder: string,
  isWanted: (name: string) => boolean,
  clock: Clock,
  onChange: () => void,
): () => void {
  let closeWatch: (() => void) | null = null;
  let cancelTimer: (() => void) | null = null;
  const notifyIn = (ms: number): void => {
    cancelTimer ??= clock.after(ms, () => {
      cancelTimer = null;
      if (closeWatch === null) open();
      onChange();
    });
  };
  const reopen = (): void => {
    closeWatch?.();
    closeWatch = null;
    notifyIn(SETTLE_MS);
  };
  const onEvent = (name: string | null): void => {
    // An event with the folder's own name can mean that the folder was deleted or renamed.
    if (name === null || name === basename(folder)) reopen();
    else if (isWanted(name)) notifyIn(SETTLE_MS);
  };
  const open = (): void => {
    closeWatch = tryWatch(folder, onEvent, reopen);
    if (closeWatch === null) notifyIn(POLL_MS);
  };
  open();
  return () => {
    closeWatch?.();
    cancelTimer?.();
  };
}

/** Returns a function that closes the watch, or null if changes would not be reported. */
function tryWatch(folder: string, onEvent: (name: string | null) => void, onError: () => void): (() => void) | null {
  try {
    if (REMOTE_FILE_SYSTEMS.has(statfsSync(folder).type >>> 0)) return null;
    const watcher = watch(folder, (_type, name) => onEvent(name)).on("error", onError);
    return () => watcher.close();
  } catch {
    // The folder is missing, or the machine has reached its limit of watches.
    return null;
  }
}
