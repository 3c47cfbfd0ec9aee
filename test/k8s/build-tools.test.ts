import { mkdtemp, rm } from "node:fs/promises";
import os from "node:os";
import path from "node:path";
import { expect, test, vi } from "vitest";
import { findBuildTools } from "./build-tools.ts";

test("gives the reason where the cache is empty and micromamba is missing", async () => {
  const folder = await mkdtemp(path.join(os.tmpdir(), "skerry-tools-"));
  vi.stubEnv("PATH", folder);
  const progress = vi.spyOn(process.stderr, "write").mockReturnValue(true);
  try {
    const found = await findBuildTools({ SKERRY_CACHE: folder });
    expect(found).toEqual({ cannotRun: expect.stringContaining("needs micromamba") });
  } finally {
    progress.mockRestore();
    vi.unstubAllEnvs();
    await rm(folder, { recursive: true });
  }
});
