import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { createJoinFiles, readJoinBatch } from "../../../cli/join/join-files.ts";

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "skerry-joins-"));
});
afterEach(() => rmSync(folder, { recursive: true }));

const CSV = "site,bundles\ns-1,pos\ns-2,pos base\n";
const batch = {
  csv: CSV,
  from: "stores.csv",
  each: false,
  fleet: "shops",
  batch: "stores-7",
  root: { digest: "ab".repeat(32) },
  hub: { url: "https://hub.example.com", ca: "-----BEGIN CERTIFICATE-----\nAA==\n-----END CERTIFICATE-----\n" },
  until: "2027-01-01T00:00:00Z",
  agent: { sources: [{ mirror: "hub" }] },
};

test("one file for all sites, which only its owner can read and Git ignores", async () => {
  const { files, path } = await createJoinFiles(folder, batch);
  expect(path).toBe("joins/stores-7.yaml");
  expect(files).toEqual([expect.objectContaining({ batch: "stores-7", bundles: ["pos", "base"], hub: batch.hub })]);
  expect(statSync(join(folder, path)).mode & 0o077).toBe(0);
  expect(readFileSync(join(folder, "joins/.gitignore"), "utf8")).toBe("*\n");
});

test("the same call again completes a batch, and keeps the secrets that exist", async () => {
  const first = await createJoinFiles(folder, { ...batch, each: true });
  expect(first.files.map(({ site, bundles }) => [site, bundles])).toEqual([
    ["s-1", ["pos"]],
    ["s-2", ["pos", "base"]],
  ]);
  rmSync(join(folder, "joins/stores-7/s-2.yaml"));
  const again = await createJoinFiles(folder, { ...batch, each: true, until: "2027-01-01T00:05:00Z" });
  expect(again.files[0]).toEqual(first.files[0]);
  expect(again.files[1]?.secret).not.toBe(first.files[1]?.secret);
  expect(await readJoinBatch(folder, "stores-7")).toEqual(again);
});

test("a batch is not mixed with another one of the same name", async () => {
  await createJoinFiles(folder, batch);
  const refusal = "there is a batch stores-7 with another list or other join files";
  await expect(createJoinFiles(folder, { ...batch, csv: `${CSV}s-3,pos\n` })).rejects.toThrow(refusal);
  await expect(createJoinFiles(folder, { ...batch, each: true })).rejects.toThrow(refusal);
});

test("a list that was corrected in `joins/` counts", async () => {
  await createJoinFiles(folder, batch);
  writeFileSync(join(folder, "joins/stores-7.csv"), `${CSV}s-3,pos\n`);
  expect((await readJoinBatch(folder, "stores-7")).sites).toHaveLength(3);
  await expect(readJoinBatch(folder, "stores-8")).rejects.toThrow("this checkout has no batch stores-8");
});
