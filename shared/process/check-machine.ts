import { accessSync, constants, existsSync } from "node:fs";
import { formatTimestamp } from "../contract/documents/schema-types.ts";
import { messageOf } from "../errors.ts";
import { freeDiskSpace } from "../files/free-disk-space.ts";
import { bad, type Finding, ok } from "../finding.ts";
import { kernelSaysSynced } from "./clock-sync.ts";

/** Checks the clock and the disk space, which every Skerry program needs from its machine. */

const MIB = 1024 * 1024;
const MIN_FREE_BYTES = 512 * MIB;

/** While `syncedFile` exists, the clock counts as synchronised. */
export async function checkClock(syncedFile?: string): Promise<Finding> {
  const now = formatTimestamp(Date.now());
  if ((syncedFile !== undefined && existsSync(syncedFile)) || (await kernelSaysSynced())) {
    return ok("clock", `synced, ${now}`);
  }
  return bad("clock", `not known to be synced; it says ${now}`, "start chrony or systemd-timesyncd on this machine");
}

/** `ifMissing` is the advice to give if the program cannot write to the folder. */
export function checkDisk(folder: string, ifMissing: string): Finding {
  try {
    accessSync(folder, constants.W_OK);
  } catch (error) {
    return bad("disk", messageOf(error), ifMissing);
  }
  const free = freeDiskSpace(folder) ?? 0;
  const message = `${Math.floor(free / MIB)} MiB free in ${folder}`;
  return free >= MIN_FREE_BYTES ? ok("disk", message) : bad("disk", message, "make room: 512 MiB are needed");
}
