import { existsSync } from "node:fs";
import { homedir } from "node:os";
import { join, resolve } from "node:path";

/**
 * Resolves a path in a configuration file of this folder. `~/` is the home folder, unless there is
 * a folder named `~`: programs before 0.9.0 created that one, and it may hold their data.
 */
export function resolveConfigPath(folder: string, path: string): string {
  const isInHome = path.startsWith("~/") && !existsSync(join(folder, "~"));
  return isInHome ? join(homedir(), path.slice(2)) : resolve(folder, path);
}
