import { join } from "node:path";
import type { CliContext } from "./context.ts";

/**
 * A path in the folder where `skerry` keeps the secrets of this user, outside of any repository.
 * Null for a user without a home folder.
 */
export function privatePath(env: CliContext["env"], ...parts: readonly string[]): string | null {
  const { XDG_CONFIG_HOME: config, HOME: home } = env;
  const folder = config?.startsWith("/") ? config : home && join(home, ".config");
  return folder ? join(folder, "skerry", ...parts) : null;
}

/** It has `keys/` and `hub/`, as `skerry init` writes them. */
export function fleetFolder(env: CliContext["env"], fleet: string): string | null {
  return privatePath(env, "fleets", fleet);
}
