import { readFileSync, readlinkSync } from "node:fs";

/** Identifies processes for leases on one machine. */
export interface ProcessIdentity {
  /** The id of the machine's current boot. */
  boot: string;
  /** Milliseconds of a monotonic clock that all processes of this boot share. */
  now(): number;
  /** The id of this process. */
  self: string;
  /** Whether the process with this id has certainly ended. */
  isGone(name: string): boolean;
}

/** The start time is field 22 of proc_pid_stat(5). This index counts from field 3. */
const START_TIME_FIELD = 19;

/**
 * Without Linux's /proc, an ended process cannot be detected, and a reboot shows only in the
 * monotonic clock starting again.
 */
export const processIdentity: ProcessIdentity = {
  boot: readText("/proc/sys/kernel/random/boot_id"),
  // This reads CLOCK_MONOTONIC, which all containers on a machine share.
  now: () => Number(process.hrtime.bigint() / 1_000_000n),
  self: `${process.pid}@${startTimeOf(process.pid) ?? "?"}@${pidNamespace()}`,
  isGone: (name) => {
    const [pid, start, where] = name.split("@");
    // In another container, the same pid belongs to a different process.
    if (where !== pidNamespace() || start === "?" || where === "?") return false;
    return startTimeOf(Number(pid)) !== start;
  },
};

/**
 * Returns a process's start time in ticks since the boot, or null if it has ended. The start time
 * is needed because pids are reused.
 */
function startTimeOf(pid: number): string | null {
  const stat = readText(`/proc/${pid}/stat`);
  // The program's name is in brackets and may contain anything.
  const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
  const [state] = fields;
  if (state === undefined || state === "" || state === "Z" || state === "X") return null;
  return fields[START_TIME_FIELD] ?? null;
}

/** Each container has its own pid namespace. */
function pidNamespace(): string {
  try {
    return readlinkSync("/proc/self/ns/pid");
  } catch {
    return "?";
  }
}

function readText(file: string): string {
  try {
    return readFileSync(file, "latin1").trim();
  } catch {
    return "";
  }
}
