import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

export const TREE: string = join(import.meta.dirname, "../..");

/** Lends a checkout of another commit with its packages installed. It needs the npm registry. */
export async function withCheckout<T>(commit: string, work: (folder: string) => Promise<T>): Promise<T> {
  const folder = mkdtempSync(join(tmpdir(), "skerry-checkout-"));
  try {
    execFileSync("git", ["clone", "--quiet", "--no-checkout", TREE, folder]);
    execFileSync("git", ["checkout", "--quiet", commit], { cwd: folder });
    execFileSync("npm", ["ci", "--no-audit", "--no-fund"], { cwd: folder });
    return await work(folder);
  } finally {
    rmSync(folder, { recursive: true });
  }
}
