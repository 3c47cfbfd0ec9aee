import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { GitProcess } from "../../../shared/source/git-process.ts";

const HEAD = { branch: "main", commit: "1".repeat(40) };

/** Starts a child that runs `script`. */
function gitProcess(script: string): { git: GitProcess; dir: string; answered: string } {
  const room = mkdtempSync(join(tmpdir(), "skerry-child-"));
  const dir = join(room, "objects");
  mkdirSync(dir);
  writeFileSync(join(dir, "pack"), "");
  const answered = join(room, "answered");
  const child = join(room, "child.mjs");
  writeFileSync(child, script.replace("ANSWERED", answered));
  const remote = { url: "http://git.invalid", dir, idleTimeoutMs: 1_000, maxResponseBytes: 1_000 };
  const transport = () => ({ heads: async () => new Map(), download: async () => {}, disconnect: () => {} });
  const git = new GitProcess({ remote, transport, child, memoryMb: 128, idleMs: 1_000, deadlineMs: 60_000 });
  onTestFinished(async () => {
    await git.close();
    rmSync(room, { recursive: true });
  });
  return { git, dir, answered };
}

test("the cache is deleted after the child exceeded its memory, since it may be the cause", async () => {
  const { git, dir } = gitProcess(
    "const held = []; process.on('message', () => setInterval(() => held.push(Buffer.alloc(4e6, 1)), 40));",
  );
  await expect(git.call("log", HEAD)).rejects.toMatchObject({ code: "too-large" });
  expect(existsSync(dir)).toBe(false);
});

test("can be closed while a result arrives", async () => {
  const { git, answered } = gitProcess(
    "import { writeFileSync } from 'node:fs'; process.on('message', () => process.send({ result: [] }, () => writeFileSync('ANSWERED', '')));",
  );
  const result = git.call("log", HEAD);
  await new Promise((resolve) => setImmediate(resolve));
  // The result is in the pipe, but this process has not read it yet.
  const step = new Int32Array(new SharedArrayBuffer(4));
  while (!existsSync(answered)) Atomics.wait(step, 0, 0, 10);
  await git.close();
  await expect(result).resolves.toEqual([]);
  await expect(git.call("log", HEAD)).rejects.toMatchObject({ code: "unreachable" });
});

test("after the history of main has taken too much memory, the same call fetches less of it", async () => {
  const { git } = gitProcess(`const depths = [undefined, 50, 3, 1];
    let depth;
    process.on("message", ({ downloadFailure }) => {
      if (downloadFailure !== null) process.send({ download: { wanted: { have: null, depth: depth = depths.shift() } } });
      else if (depth <= 3) process.send({ result: depth });
      else globalThis.held = Buffer.alloc(100e6, 1);
    });`);
  expect(await git.call("log", { ...HEAD, branch: "main" })).toBe(3);
});
