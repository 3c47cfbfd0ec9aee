import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { expect, test } from "vitest";
import { GitRepository } from "../../../shared/source/git-repository.ts";
import { GitServer } from "../../../shared/source/git-server.ts";
import { commitFiles } from "../../lab/git/repository.ts";
import type { GitServerOptions } from "../../lab/git/server.ts";
import { gitLab, headOf } from "./git-lab.ts";

const PATH = "rollouts/pos.yaml";

/** Cannot be compressed. */
function noise(seed: number, outputLength: number): Uint8Array {
  return createHash("shake256", { outputLength }).update(String(seed)).digest();
}

/** The reader accepts 64 KB in one answer. Each call opens the cache anew, as a new child does. */
async function smallReader(server: Partial<GitServerOptions> = {}, branch = "main") {
  const lab = await gitLab(server);
  const url = `${lab.server.url}/fleet.git`;
  const options = { url, dir: lab.dir, idleTimeoutMs: 60_000, maxResponseBytes: 64_000 };
  const remote = new GitServer(options);
  const git = () => new GitRepository(options, (request) => remote.download(request, new AbortController().signal));
  const head = async () => ({ branch, commit: (await remote.heads([branch])).get(branch) ?? "" });
  const push = (version: number, bytes = 10_000, seed = version) =>
    commitFiles(lab.repository, branch, { [PATH]: `version ${version}`, "sites/large": noise(seed, bytes) }, "deploy");
  const read = async () => {
    const at = await head();
    const { files } = await git().files({ ...at, folder: "rollouts", skip: 0, maxBytes: 100 });
    const [change] = await git().changed({ ...at, paths: [PATH] });
    return { text: Buffer.from(files[0]?.bytes ?? []).toString(), hasAuthor: change?.[1].commit === at.commit };
  };
  const bytesToRead = async (version: number) => {
    const before = lab.server.served.bytes;
    expect((await read()).text).toBe(`version ${version}`);
    return lab.server.served.bytes - before;
  };
  const atServer = (...args: string[]) => execFileSync("git", ["-C", lab.repository, ...args]);
  return { git, head, push, read, bytesToRead, atServer };
}

test.each([
  { old: false, allowFilter: false },
  { old: true, allowFilter: false },
  { old: false, allowFilter: true },
])("main is read although its history is too large, without a filter for folders: %j", async ({ old, allowFilter }) => {
  const { push, read, atServer } = await smallReader({ old });
  atServer("config", "uploadpack.allowFilter", String(allowFilter));
  atServer("config", "uploadpackfilter.tree.allow", "false");
  for (let version = 1; version <= 7; version += 1) push(version);
  // The last one returns to content that the short history lacks.
  for (const version of [8, 9, 1]) {
    push(version);
    expect(await read()).toEqual({ text: `version ${version}`, hasAuthor: true });
  }
  push(10, 70_000);
  await expect(read()).rejects.toMatchObject({ code: "too-large", fix: expect.stringContaining("delete large files") });
  push(11);
  expect(await read()).toEqual({ text: "version 11", hasAuthor: false });
});

test.each([false, true])(
  "with partial clones, main may have any size and keeps its authors (bitmaps: %s)",
  async (hasBitmaps) => {
    const { git, head, push, read, bytesToRead, atServer } = await smallReader();
    atServer("config", "uploadpack.allowFilter", "true");
    push(1, 70_000);
    push(2, 70_000);
    const release = await head();
    for (const seed of [3, 4, 5, 6]) push(2, 70_000, seed);
    if (hasBitmaps) atServer("repack", "-adbq");
    expect((await read()).text).toBe("version 2");
    expect(await git().changed({ ...(await head()), paths: [PATH] })).toMatchObject([
      [PATH, { commit: release.commit }],
    ]);
    // These pushes make more packs than the cache keeps.
    for (let version = 7; version < (hasBitmaps ? 8 : 25); version += 1) {
      push(version, 70_000);
      expect(await bytesToRead(version)).toBeLessThan(15_000);
    }
    atServer("config", "uploadpack.allowFilter", "false");
    push(1);
    expect((await read()).text).toBe("version 1");
  },
);

test.each([
  { branch: "sites-a", old: false },
  { branch: "sites-a", old: true },
  { branch: "trust", old: false },
])("the history of documents is not fetched, and a change costs only its own size: %j", async ({ branch, old }) => {
  const { push, bytesToRead, atServer } = await smallReader({ old }, branch);
  for (let version = 1; version <= 8; version += 1) push(version);
  expect(await bytesToRead(8)).toBeLessThan(12_000);
  push(9, 10_000, 8);
  expect(await bytesToRead(9)).toBeLessThan(2_000);
  // A site that was offline has missed more than fits into one answer.
  for (let version = 10; version <= 17; version += 1) push(version);
  await bytesToRead(17);
  // The Git server is restored to a commit that the short history lacks.
  atServer("update-ref", `refs/heads/${branch}`, `${branch}~3`);
  await bytesToRead(14);
});

test("the files of 33,400 sites do not keep the hub from reading the rollout files", async () => {
  const lab = await gitLab();
  const git = (input: string, ...args: string[]) =>
    execFileSync("git", ["-C", lab.repository, ...args], { input, encoding: "utf8" }).trim();
  commitFiles(lab.repository, "main", { [PATH]: "version 1" }, "deploy");
  const blob = git("", "rev-parse", `main:${PATH}`);
  const sites = git(Array.from({ length: 3 * 33_400 }, (_, n) => `100644 blob ${blob}\ts-${n}\n`).join(""), "mktree");
  const commit = "commit refs/heads/main\ncommitter Lab <lab@example.com> 1700000000 +0000\ndata 0\n";
  git(`${commit}from refs/heads/main^0\nM 040000 ${sites} sites\n`, "fast-import", "--quiet");
  const source = lab.source();
  const head = await headOf(source, "main");
  expect(await source.files(head, "rollouts")).toMatchObject([{ path: PATH }]);
  expect((await source.lastCommits(head, [PATH])).get(PATH)?.commit).toBe(git("", "rev-parse", "main^"));
  expect(await source.versions(head)).toHaveLength(2);
});
