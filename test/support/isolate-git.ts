import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

/** Without the two files, Git would still read `ignore` and `attributes` in `~/.config/git`. */
const CONFIG = `[user]
name = Lab
email = lab@example.com
[core]
excludesFile =
attributesFile =
[safe]
directory = *
`;

/** These variables say where Git is installed, and which servers it trusts. */
const KEPT = /^GIT_(?:EXEC_PATH|SSL_CA)/;

/** A test that gives `skerry` an environment of its own adds these variables. */
export const ISOLATED_ENV = {
  GIT_CONFIG_NOSYSTEM: "1",
  GIT_ATTR_NOSYSTEM: "1",
  // The output of `skerry` must not depend on the speed of this machine.
  SKERRY_NO_PROGRESS: "1",
} as const;

/**
 * Hides this machine's Git configuration from all processes that start later. Signed commits,
 * hooks, ignored files or other line endings would otherwise change what the tests and the demo do.
 */
export function isolateGit(): void {
  const folder = mkdtempSync(join(tmpdir(), "skerry-gitconfig-"));
  process.once("exit", () => rmSync(folder, { recursive: true, force: true }));
  writeFileSync(join(folder, "config"), CONFIG);
  for (const name of Object.keys(process.env))
    if (name.startsWith("GIT_") && !KEPT.test(name)) delete process.env[name];
  Object.assign(process.env, {
    GIT_CONFIG_GLOBAL: join(folder, "config"),
    ...ISOLATED_ENV,
  });
}
