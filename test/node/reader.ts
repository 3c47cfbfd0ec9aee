/** This file runs the commands of a guide as its reader would, with the programs on the PATH. */
import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect } from "vitest";
import { CHECKOUT } from "./agent-image.ts";
import { bashArguments } from "./first-shop.ts";
import { CONTROL } from "./machine.ts";
import { putFile } from "./registry.ts";
import type { Shop } from "./shop.ts";

interface Programs {
  /** Maps further commands to the arguments of `control.sh` that run them. */
  more?: Record<string, string>;
  /** `skerry` finds its tools in these folders. */
  path?: string | undefined;
}

/** The operator is in the WAN, and the person who installs the agent is at the node. */
export function installPrograms(
  { node: { folder } }: Shop,
  { more = {}, path = process.env["PATH"] }: Programs = {},
): void {
  const program = (name: string) => `${process.execPath} ${CHECKOUT}/dist/${name}.js`;
  const programs = {
    git: "wan git",
    skerry: `wan env PATH=${path} NODE_EXTRA_CA_CERTS=${folder}/ca.crt SSL_CERT_FILE=${folder}/ca.crt ${program("skerry")}`,
    "skerry-hub": `wan ${program("skerry-hub")}`,
    "skerry-agent": `node ${program("skerry-agent")}`,
    kubectl: "node kubectl",
    ...more,
  };
  for (const [name, command] of Object.entries(programs)) {
    putFile(join(folder, "bin", name), `#!/bin/sh\nexec ${CONTROL} ${folder} ${command} "$@"\n`);
  }
}

/** Returns all output of a script that has worked. */
export async function typeCommands(
  { node: { folder }, agentImage }: Shop,
  commands: string,
  git = "",
): Promise<string> {
  const own = commands
    .replace("skerry-agent install", `$& --image ${agentImage} --within 10m`)
    .replace("~/hub.log", "~/log/hub.log");
  const env = { HOME: folder, PATH: `${folder}/bin:${process.env["PATH"]}` };
  const args = bashArguments(`exec &> ~/log/guide.log\n${own}`, { git, hub: "198.18.1.1" });
  const isDone = await promisify(execFile)("bash", args, { cwd: folder, env }).then(Boolean, () => false);
  const output = readFileSync(join(folder, "log/guide.log"), "utf8");
  expect(isDone, output).toBe(true);
  return output;
}
