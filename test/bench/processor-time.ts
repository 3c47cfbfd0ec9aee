import { execFile, type ProcessEnvOptions } from "node:child_process";
import { globSync, readFileSync } from "node:fs";
import { promisify } from "node:util";

const CLOCK_TICK_MS = 10;

/** Returns the processor time of a command and its child processes. Throws if the command fails. */
export async function processorMs(command: readonly string[], options: ProcessEnvOptions): Promise<number> {
  return (await runTimed(command, options)).ms;
}

/** Works like `processorMs`, and also returns what the command has printed. */
export async function runTimed(
  command: readonly string[],
  options: ProcessEnvOptions,
): Promise<{ ms: number; output: string }> {
  const timed = ["-c", 'TIMEFORMAT=" %3U %3S"; time "$@"', "bash", ...command];
  const { stdout, stderr } = await promisify(execFile)("bash", timed, { ...options, maxBuffer: 2 ** 28 });
  const [user = Number.NaN, system = Number.NaN] = stderr.split(" ").slice(-2).map(Number);
  return { ms: 1000 * (user + system), output: stdout + stderr };
}

/** Returns the processor time of all threads of a running process, in ms. */
export function cpuOf(pid: number): number {
  return timesInStat(pid, 11);
}

/** Returns the processor time of the child processes that have ended, in ms. */
export function cpuOfEndedChildren(pid: number): number {
  return timesInStat(pid, 13);
}

/** Adds a user time and the system time after it. The fields count from the end of the name. */
function timesInStat(pid: number, field: number): number {
  const [, fields = ""] = readFileSync(`/proc/${pid}/stat`, "utf8").split(") ");
  const [user = 0, system = 0] = fields
    .split(" ")
    .slice(field, field + 2)
    .map(Number);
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
