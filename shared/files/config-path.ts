import { existsSync } from "node:fs";
import { homedir } from "node:os";
import { join, resolve } from "node:path";

/**
 * Resolves a path in a configuration file of this folder. `~/` is the home folder, unless there is
 * a folder named `~`, which may hold data that an earlier release has stored.
 */
export function resolveConfigPath(folder: string, path: string): string {
  const isInHome = path.startsWith("~/") && !existsSync(join(folder, "~"));
  return isInHome ? join(homedir(), path.slice(2)) : resolve(folder, path);
}
