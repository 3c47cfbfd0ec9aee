import { readdirSync, readFileSync } from "node:fs";
import { hostname } from "node:os";
import { join } from "node:path";
import { sha256Hex } from "../../shared/crypto/sha256.ts";

export interface Machine {
  /** The id differs between two machines, even if both started from the same disk image. */
  id: string;
  hostname: string;
  /** The serial number in the firmware. */
  serial?: string;
}

const DMI = "sys/class/dmi/id";
const MAX_TEXT = 128;

/**
 * Reads what distinguishes this machine from others that started from the same disk image, with the
 * same database and volumes. A Pod sees the hardware of its node, but not the node's `machine-id`.
 * Only the root user may read most of these files. `root` is the top folder of the file system.
 */
export function readMachine(root = "/", env: Readonly<Record<string, string | undefined>> = process.env): Machine {
  const read = (...path: string[]) => readLine(join(root, ...path));
  const cpu = /^Serial\s*:\s*(\S+)$/m.exec(readText(join(root, "proc/cpuinfo")))?.[1] ?? "";
  const board = read("proc/device-tree/serial-number") || cpu;
  const serial = read(DMI, "product_serial") || board;
  const uuids = [read(DMI, "product_uuid"), read(DMI, "board_serial"), read("etc/machine-id")];
  const parts = [...uuids, serial, ...diskSerials(root)];
  return {
    id: sha256Hex(parts.join("\n")),
    // The node's name is preferred, because the name of a Pod means nothing to people.
    hostname: printable(env["SKERRY_NODE"] || hostname()),
    ...(serial !== "" && { serial }),
  };
}

/** Only built-in disks count, because a USB drive may come and go. */
function diskSerials(root: string): string[] {
  const disks = filesIn(join(root, "sys/block")).filter((name) => /^(?:nvme|mmcblk)\d+(?:n\d+)?$/.test(name));
  return disks.toSorted().map((name) => {
    const device = join(root, "sys/block", name, "device");
    return readLine(join(device, "cid")) || readLine(join(device, "serial"));
  });
}

function filesIn(folder: string): string[] {
  try {
    return readdirSync(folder);
  } catch {
    return [];
  }
}

function readLine(file: string): string {
  return printable(readText(file).replaceAll("\0", ""));
}

/** The hub accepts only printable ASCII here, because people read these texts in terminals. */
function printable(text: string): string {
  return text
    .trim()
    .replaceAll(/[^ -~]/g, "?")
    .slice(0, MAX_TEXT);
}

/** Returns an empty string if the file is missing or unreadable. */
function readText(file: string): string {
  try {
    return readFileSync(file, "utf8");
  } catch {
    return "";
  }
}
