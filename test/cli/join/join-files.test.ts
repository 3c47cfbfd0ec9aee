import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, onTestFinished, test } from "vitest";
import { createJoinFiles, readJoinBatch } from "../../../cli/join/join-files.ts";
import { readRootChain } from "../../../cli/sign/root-chain.ts";
import { fleetFixture, ROOT_YAML, SITE_YAML } from "../fleet-fixture.ts";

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

const LIST = "site,bundles,host,Floor,tz\ns-1,pos,till-1,2,UTC\n";
const ROW = { site: "s-1", bundles: ["pos"], groups: [] };
const OF_TODAY = { ...ROW, hostname: "till-1", labels: { floor: "2", zone: "UTC" } };

test("a batch names the columns that it renames, and keeps their meaning when the fleet gets new labels", async () => {
  const fleet = await fleetFixture();
  onTestFinished(() => fleet.remove());
  expect((await createJoinFiles(fleet.folder, { ...batch, csv: LIST })).notes).toEqual([
    "host is read as hostname",
    "Floor is read as the label floor",
    "tz is read as the label zone",
  ]);
  await fleet.write("../site.yaml", SITE_YAML.replace("ring: lab", "host: a, Floor: b"));
  expect((await fleet.skerry("site", "sign", "../site.yaml", "--key", "../ada")).code).toBe(0);
  expect((await readJoinBatch(fleet.folder, "stores-7")).sites).toEqual([OF_TODAY]);
});

test.each([
  ["0.2.0", "", LIST, { ...ROW, labels: { host: "till-1", Floor: "2", tz: "UTC" } }],
  ["0.2.0", "", "site,bundles,group\ns-1,pos,malls\n", { ...ROW, labels: { group: "malls" } }],
  ["0.3.0", "", LIST.replace("site", "Site ID"), OF_TODAY],
  ["0.3.0", "rights: follow\n", LIST, OF_TODAY],
])("a batch of %s keeps its meaning: %j %j", async (release, rights, list, expected) => {
  const fleet = await fleetFixture(ROOT_YAML + rights);
  onTestFinished(() => fleet.remove());
  const { digest } = (await readRootChain(fleet.folder)).newest;
  await createJoinFiles(fleet.folder, { ...batch, root: { digest } });
  rmSync(join(fleet.folder, "joins/stores-7.labels"));
  await fleet.write("joins/stores-7.csv", list);
  const { sites, notes } = await readJoinBatch(fleet.folder, "stores-7");
  expect([sites, notes.join().includes("as in 0.2.0")]).toEqual([[expected], release === "0.2.0"]);
});
