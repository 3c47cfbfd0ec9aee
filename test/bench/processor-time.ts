import { execFile, type ProcessEnvOptions } from "node:child_process";
import { globSync, readFileSync } from "node:fs";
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

/** As `cpuOf`, but finer than a clock tick. It leaves out threads that have ended. */
export function exactCpuOf(pid: number): number {
  const threads = globSync(`/proc/${pid}/task/*/schedstat`);
  if (threads.length === 0) throw new Error(`the kernel keeps no scheduler statistics of process ${pid}`);
  return threads.reduce((sum, file) => sum + Number.parseInt(readFileSync(file, "utf8"), 10), 0) / 1e6;
}

/** Processor time of this thread in ms, with garbage collection. */
export function threadMs(work: () => void): number {
  const before = process.threadCpuUsage();
  work();
  const { user, system } = process.threadCpuUsage(before);
  return (user + system) / 1000;
}
