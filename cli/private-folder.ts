import { isAbsolute, join } from "node:path";
import type { CliContext } from "./context.ts";

/** Windows has no HOME, except in the shell of Git. */
export function homeFolder(env: CliContext["env"]): string | undefined {
  return env["HOME"] || env["USERPROFILE"] || undefined;
}

/**
 * Returns a path in the folder where `skerry` keeps this user's secrets, outside any repository.
 * Returns null for a user without a home folder.
 */
export function privatePath(env: CliContext["env"], ...parts: readonly string[]): string | null {
  const [config, home] = [env["XDG_CONFIG_HOME"], homeFolder(env)];
  const folder = config && isAbsolute(config) ? config : home && join(home, ".config");
  return folder ? join(folder, "skerry", ...parts) : null;
}

/** This folder contains `keys/` and `hub/`, which `skerry init` writes. */
export function fleetFolder(env: CliContext["env"], fleet: string): string | null {
  return privatePath(env, "fleets", fleet);
}
