import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";

const run = promisify(execFile);

/** Runs the check in a child process, because it replaces functions of the product as they load. */
export async function promises(...args: string[]): Promise<string> {
  const command = ["--single-threaded-gc", "--max-semi-space-size=64", join(import.meta.dirname, "run.ts"), ...args];
  const { stdout, stderr } = await run(process.execPath, command).catch((error) => error);
  return `${stderr}${stdout}`;
}
