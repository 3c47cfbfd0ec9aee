import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { mainSizeWarnings } from "../../../cli/checkout/main-size.ts";
import { commitFiles, createRepository, type Files } from "../../lab/git/repository.ts";

const MiB = 1024 * 1024;

function repositoryWith(files: Files, compression = 1): string {
  const folder = mkdtempSync(join(tmpdir(), "skerry-main-size-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const repository = createRepository(folder, "fleet.git");
  execFileSync("git", ["-C", repository, "config", "core.compression", String(compression)]);
  // Without this, Git spends most of the test's time on a search for deltas.
  execFileSync("git", ["-C", repository, "config", "core.bigFileThreshold", "1m"]);
  commitFiles(repository, "main", files, "files");
  return repository;
}

const THREE_FILES: Files = Object.fromEntries(
  [1, 2, 3].map((index) => [`firmware/${index}.bin`, Buffer.alloc(22 * MiB, index)]),
);

test("files that are too large together get the limit and the cure, until a commit deletes them", async () => {
  const repository = repositoryWith(THREE_FILES, 0);
  expect(await mainSizeWarnings(repository)).toEqual([
    expect.stringMatching(/64 MiB.*delete large files with a new commit.*firmware\/1.bin \(22 MiB\)/),
  ]);
  commitFiles(repository, "main", { "README.md": "" }, "delete");
  expect(await mainSizeWarnings(repository)).toEqual([]);
});

test("the sum counts after compression, and a single file before it", async () => {
  expect(await mainSizeWarnings(repositoryWith(THREE_FILES))).toEqual([]);
  expect(await mainSizeWarnings(repositoryWith({ "one.bin": Buffer.alloc(33 * MiB) }))).toHaveLength(1);
});
