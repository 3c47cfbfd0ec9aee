/** Packs that `git` writes, and packs that it would never write. */
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { expect, test } from "vitest";
import { AppError } from "../../../shared/errors.ts";
import { indexPack, parseIndex } from "../../../shared/source/git-pack-index.ts";
import { PackReader, RecentObjects } from "../../../shared/source/git-pack-reader.ts";
import { idOf, type Packed, packOf } from "../../lab/git/liar.ts";
import { commitFiles, createRepository } from "../../lab/git/repository.ts";
import { fc } from "../../support/property.ts";
import { temporaryFile } from "../../support/temporary-file.ts";

const limits = { objectBytes: 1_000_000, totalBytes: 10_000_000, objects: 1_000 };
const indexed = (pack: Buffer) => indexPack(pack, limits, { recent: new RecentObjects(20_000), stored: () => null });
const contents = ({ pack, index }: ReturnType<typeof indexPack>) => {
  const { offsets } = parseIndex(index);
  const reader = new PackReader(pack, offsets, new RecentObjects(20_000));
  return new Map([...offsets].map(([id, offset]) => [id, reader.read(offset)]));
};

/** A long file with a change in each of 60 commits, so that most objects are deltas to deltas. */
function packedByGit(...options: string[]): { pack: Buffer; index: Buffer; repository: string } {
  const file = temporaryFile("fleet.pack");
  const repository = createRepository(dirname(file), "fleet.git");
  const lines = Array.from({ length: 300 }, (_, line) => createHash("sha256").update(`${line}`).digest("hex"));
  for (let version = 0; version < 60; version += 1) {
    lines[version * 5] = `version ${version}`;
    commitFiles(repository, "main", { "a/list": lines.join("\n"), "a/empty": "" }, `${version}`);
  }
  const git = (args: string[]) => execFileSync("git", ["-C", repository, ...args], { input: "", stdio: "pipe" });
  writeFileSync(file, git(["pack-objects", "--all", "--no-reuse-delta", "--depth=50", "--stdout", ...options]));
  git(["index-pack", file]);
  return { pack: readFileSync(file), index: readFileSync(file.replace(/pack$/, "idx")), repository };
}

test.each([[[]], [["--delta-base-offset"]]])(
  "the index and all objects are those of git, with deltas %j",
  (options) => {
    const { pack, index, repository } = packedByGit(...options);
    const own = indexed(pack);
    expect(own.index.equals(index)).toBe(true);
    const objects = contents(own);
    expect(objects.size).toBeGreaterThan(180);
    for (const [id, { type, content }] of objects) expect(idOf({ type, content } as Packed)).toBe(id);
    const list = execFileSync("git", ["-C", repository, "rev-parse", "main:a/list"]).toString().trim();
    expect(objects.get(list)?.content.toString()).toContain("version 59");
  },
);

test("a changed byte is an AppError, or gives other ids", async () => {
  const { pack } = packedByGit("--delta-base-offset");
  const valid = contents(indexed(pack));
  const change = fc.tuple(fc.integer({ min: 12, max: pack.length - 21 }), fc.integer({ min: 1, max: 255 }));
  await fc.assert(
    fc.property(change, ([at, bits]) => {
      const body = Buffer.from(pack.subarray(0, -20));
      body[at]! ^= bits;
      const changed = Buffer.concat([body, createHash("sha1").update(body).digest()]);
      try {
        for (const [id, { content }] of contents(indexed(changed))) {
          if (valid.has(id)) expect(content.equals(valid.get(id)!.content)).toBe(true);
        }
      } catch (error) {
        expect(error).toBeInstanceOf(AppError);
      }
    }),
    { numRuns: 300 },
  );
});

/** A delta that copies its base and adds a byte. */
function longer(base: Packed): { delta: Packed; result: Packed } {
  const size = base.content.length;
  const content = Buffer.from([size, size + 1, 0x90, size, 1, 65]);
  const result: Packed = { type: "blob", content: Buffer.concat([base.content, Buffer.from("A")]) };
  return { delta: { type: "delta", content, base: idOf(base) }, result };
}

test("objects that are there twice, on each of 40 levels of deltas, cost no more than once", () => {
  const first: Packed = { type: "blob", content: Buffer.from("first") };
  const objects = [first, first];
  let last = first;
  for (let level = 0; level < 40; level += 1) {
    const { delta, result } = longer(last);
    objects.push(delta, delta);
    last = result;
  }
  expect(
    contents(indexed(packOf(objects.toReversed())))
      .get(idOf(last))
      ?.content.toString(),
  ).toBe(`first${"A".repeat(40)}`);
});

test.each([
  ["for a base of another size", [4, 6, 0x90, 5, 1, 65]],
  ["that copies more than the base has", [5, 6, 0x90, 6]],
  ["that inserts more than it has", [5, 6, 0x90, 5, 9, 65]],
  ["that gives more than it announces", [5, 6, 0x90, 5, 2, 65, 65]],
  ["that gives less than it announces", [5, 7, 0x90, 5, 1, 65]],
  ["with a size that does not end", [5, 255]],
])("a delta %s is `malformed`", (_what, content) => {
  const first: Packed = { type: "blob", content: Buffer.from("first") };
  const pack = packOf([first, { type: "delta", content: Buffer.from(content), base: idOf(first) }]);
  expect(() => indexed(pack)).toThrow(expect.objectContaining({ code: "malformed" }));
});

test("an index that is cut off or changed is `malformed`", () => {
  const { index } = indexed(packOf([{ type: "blob", content: Buffer.from("first") }]));
  for (let end = 0; end < index.length; end += 7) {
    expect(() => parseIndex(index.subarray(0, end))).toThrow(expect.objectContaining({ code: "malformed" }));
  }
  index[1040]! ^= 1;
  expect(() => parseIndex(index)).toThrow(expect.objectContaining({ code: "malformed" }));
});
