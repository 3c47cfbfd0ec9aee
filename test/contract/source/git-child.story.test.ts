/**
 * The parts of a Git source that other sources do not have: its child process, its cache and its
 * connection.
 */
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { mkdtemp, readdir, rm, writeFile } from "node:fs/promises";
import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Readable } from "node:stream";
import { afterEach, beforeEach, expect, test } from "vitest";
import { formatError } from "../../../shared/errors.ts";
import { type GitSourceOptions, gitSource } from "../../../shared/source/git.ts";
import { commitFiles, createRepository } from "../../lab/git/repository.ts";
import { type GitServer, startGitServer } from "../../lab/git/server.ts";
import { GIT_CHILD } from "../../support/git-child.ts";
import { PATIENCE_MS } from "../../support/wait.ts";

let root: string;
let repository: string;
let server: GitServer;
let others: Server[];
let sources: ReturnType<typeof gitSource>[];

beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), "skerry-git-"));
  repository = createRepository(root, "fleet.git");
  commitFiles(repository, "main", { "README.md": "a fleet" }, "first");
  server = await startGitServer({ root });
  [others, sources] = [[], []];
});
afterEach(async () => {
  await Promise.all(sources.map((source) => source.close()));
  for (const other of others) other.close().closeAllConnections();
  await server.stop();
  await rm(root, { recursive: true });
});

const open = (options: Partial<GitSourceOptions> = {}) => {
  const source = gitSource({
    url: `${server.url}/fleet.git`,
    dir: join(root, "objects"),
    child: GIT_CHILD,
    ...options,
  });
  sources.push(source);
  return source;
};
const head = async (source: ReturnType<typeof gitSource>, branch: string) => (await source.heads()).get(branch) ?? "";
/** A server that always answers with one status, with endless zeros, or not at all. */
const stranger = async (answer: { status: number; location?: string } | "endless" | "silent") => {
  const other = createServer((_, response) => {
    if (answer === "silent") return;
    if (answer === "endless") Readable.from(zeros()).pipe(response);
    else response.writeHead(answer.status, answer.location ? { location: answer.location } : {}).end();
  });
  others.push(other);
  await new Promise<void>((resolve) => other.listen(0, "127.0.0.1", resolve));
  return `http://127.0.0.1:${(other.address() as AddressInfo).port}`;
};
function* zeros() {
  for (;;) yield new Uint8Array(1024 * 1024);
}

test("a second fetch only transfers new objects", async () => {
  const big = Buffer.from(Array.from({ length: 200_000 }, (_, index) => (index * 7919 * index) % 251));
  commitFiles(repository, "bundles/pos", { "bundle.json": "v1", "files/a": big }, "1");
  const source = open();
  await source.versions(await head(source, "bundles/pos"));
  const before = server.served.bytes;
  commitFiles(repository, "bundles/pos", { "bundle.json": "v2", "files/a": big }, "2");
  expect(await source.versions(await head(source, "bundles/pos"))).toHaveLength(2);
  expect(server.served.bytes - before).toBeLessThan(5_000);
});

test("an oversized object stops the child process only, and the next call works", async () => {
  commitFiles(repository, "trust", { "root/1.json": "one" }, "root");
  const commit = `blob=$(head -c 300000000 /dev/zero | git hash-object -w --stdin)
    tree=$(printf '100644 blob %s\\tbundle.json\\n' "$blob" | git mktree)
    git update-ref refs/heads/bundles/pos "$(git -c user.name=a -c user.email=b commit-tree -m bomb "$tree")"`;
  execFileSync("sh", ["-ec", commit], { cwd: repository });
  const source = open({ memoryMb: 128, idleTimeoutMs: PATIENCE_MS });
  const heads = await source.heads();
  const before = process.memoryUsage.rss();
  await expect(source.versions(heads.get("bundles/pos") ?? "")).rejects.toMatchObject({ code: "too-large" });
  expect(process.memoryUsage.rss() - before).toBeLessThan(64 * 1024 * 1024);
  expect(await source.roots(heads.get("trust") ?? "", 0)).toHaveLength(1);
});

test("an endless response is `too-large`", async () => {
  const url = await stranger("endless");
  await expect(open({ url }).heads()).rejects.toThrow("more than 4194304 bytes");
});

test("an idle child process is stopped, and starts again with the next call", async () => {
  const source = open({ idleMs: 1 });
  const main = await head(source, "main");
  await source.versions(main);
  await new Promise((resolve) => setTimeout(resolve, 50));
  expect(await source.versions(main)).toHaveLength(1);
});

test("a poll starts no child process, and a pack is never read without one", async () => {
  const [child, started] = [join(root, "child.mjs"), join(root, "started")];
  await writeFile(
    child,
    `process.getBuiltinModule("fs").writeFileSync(${JSON.stringify(started)}, ""); process.exit(1);`,
  );
  const source = open({ child });
  const main = await head(source, "main");
  expect([main, existsSync(started)]).toEqual([expect.stringMatching(/^main@[0-9a-f]{40}$/), false]);
  await expect(source.versions(main)).rejects.toThrow("exit code 1");
  expect(existsSync(started)).toBe(true);
});

test("closing ends a poll that gets no answer", async () => {
  const source = open({ url: await stranger("silent") });
  const failed = source.heads().catch(formatError);
  await once(others[0] as Server, "request");
  await source.close();
  expect(await failed).toContain("this program is stopping");
});

test("a damaged cache is fetched again", async () => {
  commitFiles(repository, "trust", { "root/1.json": "one" }, "root");
  const source = open();
  const trust = await head(source, "trust");
  await source.roots(trust, 0);
  await source.close();
  const packs = join(root, "objects/trust/objects/pack");
  for (const name of await readdir(packs)) await writeFile(join(packs, name), "not a pack");
  expect(await open().roots(trust, 0)).toHaveLength(1);
});

test("credentials are sent to their host, and never shown", async () => {
  const source = open({ url: `${server.url.replace("//", "//ada:s%40cret@")}/none.git` });
  expect(source.address).toBe(`${server.url}/none.git`);
  const error: unknown = await source.heads().catch((error: unknown) => error);
  expect(error).toMatchObject({ code: "not-found", where: source.address });
  expect(formatError(error)).not.toMatch(/cret/);
});

test("redirects are not followed", async () => {
  const url = await stranger({ status: 302, location: `${server.url}/fleet.git/info/refs?service=git-upload-pack` });
  await expect(open({ url }).heads()).rejects.toMatchObject({ code: "unreachable" });
});

test("a refused token, a silent server and an endless call are `unreachable`", async () => {
  const refusing = await stranger({ status: 401 });
  const denied = { message: expect.stringContaining("access denied"), subcode: "access-denied" };
  await expect(open({ url: refusing }).heads()).rejects.toMatchObject(denied);
  const silent = await stranger("silent");
  await expect(open({ url: silent, idleTimeoutMs: 50 }).heads()).rejects.toThrow("sends nothing for 0.05 s");
  await expect(open({ url: silent, deadlineMs: 1 }).heads()).rejects.toMatchObject({ code: "unreachable" });
});

test("the files of the fleet repository, by folder", async () => {
  commitFiles(repository, "main", { "rollouts/b.yaml": "b", "rollouts/a.yaml": "a", rolloutsx: "c" }, "rollouts");
  const source = open();
  const files = await source.files(await head(source, "main"), "rollouts");
  expect(files.map(({ path, bytes }) => [path, Buffer.from(bytes).toString()])).toEqual([
    ["rollouts/a.yaml", "a"],
    ["rollouts/b.yaml", "b"],
  ]);
});

test("more files than one answer of the child process has, each once and in order", async () => {
  const names = Array.from({ length: 20 }, (_, n) => `rollouts/${String(n).padStart(2, "0")}`);
  commitFiles(repository, "main", Object.fromEntries(names.map((name) => [name, name.padEnd(1_000_000)])), "large");
  const source = open();
  const files = await source.files(await head(source, "main"), "rollouts");
  expect(files.map(({ bytes }) => Buffer.from(bytes).toString().trimEnd())).toEqual(names);
  expect(files.map(({ path }) => path)).toEqual(names);
  expect(await source.files(await head(source, "main"), "none")).toEqual([]);
  commitFiles(repository, "main", { "rollouts/a": "", "rollouts/b": "b".repeat(1024 * 1024 + 1) }, "too large");
  const refused = source.files(await head(source, "main"), "rollouts");
  await expect(refused).rejects.toMatchObject({ code: "too-large", where: "rollouts/b" });
});
