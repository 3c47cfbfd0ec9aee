import { execFile, execFileSync } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import type { Hub } from "./stage.ts";
import { createToken } from "./token.ts";

/** What a visitor of the demo needs in a browser and in a second terminal. */
export interface Visitor {
  /** Names the page and the token. */
  invitation: string;
  /** A shell command that puts a `skerry` for this fleet on the path. */
  shellLine: string;
  /** Runs that `skerry`, and returns the command with its output. */
  show(args: readonly string[], cwd?: string): Promise<string>;
}

/** The visitor's `skerry` is a script, so that it changes no setting of their own fleets. */
export function admitVisitor(dir: string, hub: Pick<Hub, "url" | "programs" | "configFile">): Visitor {
  const token = createToken(hub, "ada", "admin");
  const bin = join(dir, "bin");
  mkdirSync(bin);
  writeFileSync(join(dir, "token"), token, { mode: 0o600 });
  writeFileSync(
    join(bin, "skerry"),
    `#!/bin/sh
unset SKERRY_TOKEN
export SKERRY_HUB='${hub.url}' SKERRY_TOKEN_FILE='${join(dir, "token")}' XDG_CONFIG_HOME='${join(dir, "config")}'
exec '${process.execPath}' '${join(hub.programs, "skerry.js")}' "$@"
`,
    { mode: 0o755 },
  );
  return {
    invitation: `\nOpen the page now, and watch the waves move: ${hub.url}/\nTo use its buttons, sign in with this token: ${token}\n`,
    shellLine: `export PATH="${bin}:$PATH"`,
    show: async (args, cwd = dir) => {
      const { stdout } = await promisify(execFile)(join(bin, "skerry"), args, { cwd });
      return `\n$ skerry ${args.join(" ")}\n${stdout}`;
    },
  };
}

/** Without a backup, a warning would be the first thing that a visitor sees. */
export function backUp(dir: string, { programs, configFile }: Pick<Hub, "programs" | "configFile">): void {
  const args = [join(programs, "skerry-hub.js"), "backup", join(dir, "first-backup.db"), "--config", configFile];
  execFileSync(process.execPath, args, { stdio: "pipe" });
}
