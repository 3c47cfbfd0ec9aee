import { execFile, type ProcessEnvOptions } from "node:child_process";
import { promisify } from "node:util";

/** Returns the processor time of a command and its child processes. Throws if the command fails. */
export async function processorMs(command: readonly string[], options: ProcessEnvOptions): Promise<number> {
  const timed = ["-c", 'TIMEFORMAT=" %3U %3S"; time "$@" >/dev/null', "bash", ...command];
  const { stderr } = await promisify(execFile)("bash", timed, options);
  const [user = Number.NaN, system = Number.NaN] = stderr.split(" ").slice(-2).map(Number);
  return 1000 * (user + system);
}

/** Processor time of this thread in ms, with garbage collection. */
export function threadMs(work: () => void): number {
  const before = process.threadCpuUsage();
  work();
  const { user, system } = process.threadCpuUsage(before);
  return (user + system) / 1000;
}
