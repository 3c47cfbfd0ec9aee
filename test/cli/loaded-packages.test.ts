import { spawnSync } from "node:child_process";
import { dirname, join } from "node:path";
import { expect, test } from "vitest";
import { temporaryFile } from "../support/temporary-file.ts";

const MAIN = join(import.meta.dirname, "../../cli/main.ts");
const PRINT_MODULES = `data:text/javascript,import { registerHooks } from "node:module";
  registerHooks({ load(url, context, next) { console.log(url); return next(url, context); } });`;

/** The command loads its code and then fails, because it finds neither a hub nor a repository. */
function packagesOf(command: string): string[] {
  const home = dirname(temporaryFile("empty"));
  const { stdout } = spawnSync(process.execPath, ["--import", PRINT_MODULES, MAIN, ...command.split(" ")], {
    cwd: home,
    env: { HOME: home, PATH: process.env["PATH"] },
    encoding: "utf8",
  });
  return [...new Set(stdout.match(/(?<=\/node_modules\/)[^/]+/g))].toSorted();
}

/** They read the options, the saved login and the hub's release and answer, and align a table. */
const NEEDED = ["@exodus", "commander", "fast-string-truncated-width", "fast-string-width", "semver", "zod"];

// People wait for these commands when something goes wrong, and each package delays their start.
test.each(["rollout pause pos --reason errors", "fleet pause --reason errors", "fleet status", "site ls"])(
  "`skerry %s` loads only the packages that it needs",
  (command) => {
    expect(packagesOf(command)).toEqual(NEEDED);
  },
);
