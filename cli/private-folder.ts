import { join } from "node:path";
import type { CliContext } from "./context.ts";

/**
 * Returns a path in the folder where `skerry` keeps this user's secrets, outside any repository.
 * Returns null for a user without a home folder.
 */
export function privatePath(env: CliContext["env"], ...parts: readonly string[]): string | null {
  const { XDG_CONFIG_HOME: config, HOME: home } = env;
  const folder = config?.startsWith("/") ? config : home && join(home, ".config");
  return folder ? join(folder, "skerry", ...parts) : null;
}

/** This folder contains `keys/` and `hub/`, which `skerry init` writes. */
export function fleetFolder(env: CliContext["env"], fleet: string): string | null {
  return privatePath(env, "fleets", fleet);
}
