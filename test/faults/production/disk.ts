import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { appendFileSync, mkdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import type { Undo } from "../../lab/demo/undo.ts";

export function mountDisk(folder: string, megabytes: number, undo: Undo): void {
  mkdirSync(folder, { recursive: true });
  execFileSync("mount", ["-t", "tmpfs", "-o", `size=${megabytes}m`, "skerry", folder]);
  undo.add(() => void execFileSync("umount", ["--lazy", folder]));
}

/** Fills a disk of `mountDisk`. The result frees the space again. */
export function fillDisk(folder: string): () => void {
  const file = join(folder, "fill");
  assert.throws(() => appendFileSync(file, Buffer.alloc(512 * 1024 * 1024)), { code: "ENOSPC" });
  return () => rmSync(file);
}
