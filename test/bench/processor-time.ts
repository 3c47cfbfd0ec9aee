import { execFile, type ProcessEnvOptions } from "node:child_process";
import { readFileSync } from "node:fs";
import { promisify } from "node:util";

const CLOCK_TICK_MS = 10;

/** Returns the processor time of a command and its child processes. Throws if the command fails. */
export async function processorMs(command: readonly string[], options: ProcessEnvOptions): Promise<number> {
  const timed = ["-c", 'TIMEFORMAT=" %3U %3S"; time "$@" >/dev/null', "bash", ...command];
  const { stderr } = await promisify(execFile)("bash", timed, options);
  const [user = Number.NaN, system = Number.NaN] = stderr.split(" ").slice(-2).map(Number);
  return 1000 * (user + system);
}

/** Returns the processor time of all threads of a running process, in ms. */
export function cpuOf(pid: number): number {
  const [, fields = ""] = readFileSync(`/proc/${pid}/stat`, "utf8").split(") ");
  const [user = 0, system = 0] = fields.split(" ").slice(11, 13).map(Number);
  return (user + system) * CLOCK_TICK_MS;
}

/** Processor time of this thread in ms, with garbage collection. */
export function threadMs(work: () => void): number {
  const before = process.threadCpuUsage();
  work();
  const { user, system } = process.threadCpuUsage(before);
  return (user + system) / 1000;
}
