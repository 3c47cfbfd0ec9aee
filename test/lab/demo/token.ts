import { execFileSync } from "node:child_process";
import { join } from "node:path";
import type { Hub } from "./stage.ts";

/** Creates a person with these roles, and returns the token. */
export function createToken(
  { programs, configFile }: Pick<Hub, "programs" | "configFile">,
  name: string,
  roles: string,
  ...limits: string[]
): string {
  const args = ["token", "create", "--config", configFile, "--name", name, "--role", roles, ...limits];
  const program = join(programs, "skerry-hub.js");
  return execFileSync(process.execPath, [program, ...args], { encoding: "utf8", stdio: "pipe" }).trim();
}
