/**
 * The script `prepare` of npm builds the programs in a checkout, also in the temporary one of
 * `npm install git+URL`. It runs before any package is installed, and on systems without `sh`.
 */
import { spawnSync } from "node:child_process";
import { existsSync, lstatSync, readdirSync, realpathSync, renameSync, unlinkSync } from "node:fs";
import { join } from "node:path";

const { env } = process;

// npm prepares that checkout by a second `npm install`, which inherits `--global`. It moves the
// folder of the package away, and leaves a link to the checkout, which is deleted at the end.
const modules = join(env["npm_config_global_prefix"] ?? "", process.platform === "win32" ? "" : "lib", "node_modules");
const folder = join(modules, "skerry");
const isLink = existsSync(folder) && lstatSync(folder).isSymbolicLink();
if (env["_PACOTE_NO_PREPARE_"] && isLink && realpathSync(folder) === realpathSync(".")) {
  const moved = readdirSync(modules).find((name) => /^\.skerry-.{8}$/.test(name));
  unlinkSync(folder);
  if (moved !== undefined) renameSync(join(modules, moved), folder);
}

// `npm ci` runs this script again.
const args = existsSync("node_modules/esbuild")
  ? ["build.ts"]
  : [env["npm_execpath"] ?? "", "ci", "--no-audit", "--no-fund"];
const { status } = spawnSync(process.execPath, args, { stdio: "inherit", env: { ...env, npm_config_global: "false" } });
process.exitCode = status ?? 1;
