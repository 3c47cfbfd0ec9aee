import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

/** By default, each commit, fetch and push waits for the disk and starts a process for clean-up. */
const GIT_CONFIG = `[core]
fsync = none
[maintenance]
auto = false
[receive]
autogc = false
`;

/**
 * Makes a folder for files that many tests copy, such as a signed fleet. It is deleted after the
 * last test.
 */
export function setup(): () => void {
  const folder = mkdtempSync(join(tmpdir(), "skerry-templates-"));
  process.env["SKERRY_TEST_TEMPLATES"] = folder;
  process.env["GIT_TEMPLATE_DIR"] = writeGitTemplate(join(folder, "git"));
  return () => rmSync(folder, { recursive: true });
}

/** Git copies this folder into each new repository, in place of its own with a dozen sample hooks. */
function writeGitTemplate(folder: string): string {
  for (const name of ["hooks", "info"]) mkdirSync(join(folder, name), { recursive: true });
  writeFileSync(join(folder, "config"), GIT_CONFIG);
  return folder;
}
