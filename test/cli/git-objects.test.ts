import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { expect, onTestFinished, test } from "vitest";
import { branchStartMessage, type VersionEntry } from "../../cli/git/bundle-history.ts";
import { documentChanges, writtenContents } from "../../cli/git/document-history.ts";
import { inGitSession } from "../../cli/git/git-session.ts";
import { filesAt, findBlobs, objectId } from "../../cli/git/repository.ts";
import { writeCommit, writeEditedTree, writeTree } from "../../cli/git/write-commit.ts";
import { commitFiles, createRepository } from "../lab/git/repository.ts";

function repository() {
  const base = mkdtempSync(`${tmpdir()}/skerry-objects-`);
  onTestFinished(() => rmSync(base, { recursive: true }));
  const folder = createRepository(base, "fleet.git");
  return { folder, git: (...args: string[]) => execFileSync("git", ["-C", folder, ...args], { encoding: "utf8" }) };
}

test("trees with unusual names are written, edited and listed as Git lists them", async () => {
  const { folder, git } = repository();
  git("config", "core.ignoreCase", "true");
  const paths = ['"q" \\', "A", "a.txt", "a/b/c", "a/line\nbreak", "ab/ü"];
  const list = (tree: string, path = ".") =>
    git("ls-tree", "-rz", "--name-only", tree, "--", path).split("\0").slice(0, -1);
  await inGitSession(async () => {
    const tree = await writeTree(
      folder,
      paths.map((path) => ({ path, bytes: path })),
    );
    expect(list(tree)).toEqual(paths);
    for (const path of [".", "./", "a", "a/", "a/./b/", "a/b/../", "a.txt", "a.txt/", "none/"])
      expect(
        (await filesAt(folder, tree, path)).map((file) => file.path),
        path,
      ).toEqual(list(tree, path));
    const found = await findBlobs(folder, [`${tree}:x\n${tree}:A`, `${tree}:a`, `${tree}:ab/ü`]);
    expect(found).toEqual([null, null, Buffer.from("ab/ü")]);
    const edits = new Map([["A/new", "x"], ...paths.slice(0, -1).map((path) => [path, null] as const)]);
    expect(list(await writeEditedTree(folder, tree, edits))).toEqual(["A/new", "ab/ü"]);
    expect(await writeTree(folder, [], tree)).toBe(tree);
    expect(list(await writeTree(folder, []))).toEqual([]);
  });
  expect(git("for-each-ref")).toBe("");
});

test("a command sees its own commits, also after a repack and after a read that ended Git", async () => {
  const { folder, git } = repository();
  await inGitSession(async () => {
    expect(await objectId(folder, "main")).toBeNull();
    for (const text of ["one", "two".repeat(100_000)]) {
      commitFiles(folder, "main", { text }, "change");
      git("gc", "--quiet");
      expect(String(await findBlobs(folder, ["main:text"]))).toBe(text);
    }
    await expect(findBlobs(folder, ["main:../text"])).rejects.toThrow("git cat-file failed: fatal");
    expect(await objectId(folder, "main")).toBe(git("rev-parse", "main").trim());
  });
});

test("a branch can restart after ten years of daily releases", async () => {
  const { folder, git } = repository();
  const versions = Array.from(
    { length: 3_650 },
    (_, n): VersionEntry => ({ version: `1.0.${n}`, pair: [1, n], digest: "a".repeat(64) }),
  );
  const message = branchStartMessage("2.0.0", versions);
  const first = { tree: await writeTree(folder, []), parent: null, message, at: "1700000000 +0000" };
  const commit = await writeCommit({ folder, origin: "", commit: "", committedAt: 0 }, first);
  expect(git("log", "--format=%B", commit).trim()).toBe(message);
});

test("a history of more records than one read holds is read completely, newest first", async () => {
  const { folder } = repository();
  const paths = Array.from({ length: 700 }, (_, n) => `sites/s-${1000 + n}.json`);
  for (const age of ["old", "new"])
    commitFiles(folder, "main", Object.fromEntries(paths.map((path) => [path, age + path])), age);
  const bodies: string[] = [];
  for await (const [, body] of writtenContents(folder, await documentChanges(folder, ["main"], ["sites/"])))
    bodies.push(String(body));
  expect(bodies).toEqual(["new", "old"].flatMap((age) => paths.map((path) => age + path)));
});
