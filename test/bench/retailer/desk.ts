import { execFile } from "node:child_process";
import { globSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { parse, stringify } from "yaml";
import type { RunningFleet } from "../../lab/demo/simulated-fleet.ts";
import { runTimed } from "../processor-time.ts";

/** The operator changes and releases this bundle. */
export const BUNDLE = "digital-signage-player";

/** An operator has a fresh clone, and the keys. */
export interface Desk {
  changeLine(logLevel: string, bundle?: string): Promise<void>;
  /** Replaces these settings in the bundle's rollout files, except that for staging. */
  editProduction(settings: object, bundle?: string): void;
  /** Returns the command's processor time. Throws unless it prints what is `expected`. */
  skerry(command: string, expected: RegExp, env?: Record<string, string>): Promise<number>;
}

export async function openDesk(fleet: RunningFleet, login: Record<string, string> = {}): Promise<Desk> {
  const { dir, hub } = fleet;
  const clone = await fleet.clone();
  return {
    changeLine: async (level, bundle = BUNDLE) => {
      const file = join(clone, "bundles", bundle, "manifests/app.yaml");
      // Until its index is newer than the files, Git reads all of them again and again.
      await promisify(execFile)("git", ["status"], { cwd: clone });
      writeFileSync(file, readFileSync(file, "utf8").replace(/(?<=LOG_LEVEL: )\w+/, level));
    },
    editProduction: (settings, bundle = BUNDLE) => {
      for (const rollout of globSync(join(clone, `rollouts/${bundle}-{production,north,south}.yaml`)))
        writeFileSync(rollout, stringify({ ...parse(readFileSync(rollout, "utf8")), ...settings }));
    },
    skerry: async (command, expected, more) => {
      const env = { ...process.env, XDG_CONFIG_HOME: join(dir, "config"), SKERRY_HUB: hub.url, ...login, ...more };
      const args = [process.execPath, join(hub.programs, "skerry.js"), ...command.split(" ")];
      const { ms, output } = await runTimed(args, { cwd: clone, env });
      if (!expected.test(output)) throw new Error(`skerry ${command} printed: ${output}`);
      // A command that gives up on a slow hub does less work, which the reader must know.
      for (const note of output.match(/^(?:warning|not checked): .*/gm) ?? [])
        process.stderr.write(`skerry ${command}: ${note}\n`);
      return Math.round(ms);
    },
  };
}
