import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { RepositoryMirror } from "../../../hub/features/mirror/repository-mirror.ts";
import { RepositoryReader } from "../../../hub/repository/repository-reader.ts";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import { MirrorFolder } from "../../../shared/mirror/mirror-folder.ts";
import { noJournal } from "../../../shared/ports.ts";
import { mirrorPath, readVersionList, unpackSignedDocument } from "../../../shared/source/mirror-layout.ts";
import { recordBranch } from "../../../shared/source/source.ts";
import { filesOfBundle, signedBundle, signedFiles, signedRoot, signedSite } from "../../support/fleet.ts";
import { quiet } from "../../support/quiet-log.ts";
import { waitFor } from "../../support/wait.ts";
import { fleetMemory } from "../repository/memory.ts";

const ROOT = signedRoot();
const [OLD, NEW] = [signedBundle({ seq: 1, version: "1.0.0" }), signedBundle({ seq: 2, version: "1.1.0" })];

test.each(["index.zst", "bundles/pos.zst", "bundles/pos/1.0.0/bundle.zst", "blobs"])(
  "after the disk damaged %s, the mirror becomes complete again",
  async (damaged) => {
    const folder = mkdtempSync(join(tmpdir(), "skerry-mirror-"));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const { source, commit } = fleetMemory();
    const stored = { roots: [], records: new Map() };
    const reader = new RepositoryReader({ source, journal: noJournal, digest: sha256Hex(ROOT.body), ...stored });
    const start = () => new RepositoryMirror({ folder, source, log: quiet });
    commit("trust", signedFiles("root/1.json", ROOT), "root 1");
    commit("bundles/pos", filesOfBundle(OLD), "1.0.0");
    const before = start();
    await before.update(await reader.poll());
    await before.stop();

    const path = join(folder, damaged);
    const files = statSync(path).isFile() ? [path] : readdirSync(path).map((name) => join(path, name));
    for (const file of files) writeFileSync(file, "damaged");
    commit("bundles/pos", filesOfBundle(NEW), "1.1.0");
    const mirror = start();
    await mirror.update(await reader.poll());
    await mirror.update(await reader.poll());
    await mirror.stop();
    const mirrored = new MirrorFolder(folder, noJournal);
    for (const [version, { document }] of Object.entries({ "1.0.0": OLD, "1.1.0": NEW })) {
      const packed = await mirrored.read(mirrorPath.manifest("pos", version));
      expect(packed && unpackSignedDocument(packed)).toEqual(document);
    }
  },
);

test("a start writes the site records that are new, changed, lost or damaged, and no others", async () => {
  const folder = mkdtempSync(join(tmpdir(), "skerry-mirror-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const { source, commit } = fleetMemory();
  const stored = { roots: [], records: new Map() };
  const reader = new RepositoryReader({ source, journal: noJournal, digest: sha256Hex(ROOT.body), ...stored });
  const publish = (id: string, number: number) =>
    commit(recordBranch(sha256Hex(id)), signedFiles(`sites/${id}.json`, signedSite({ id, number })), id);
  const runUntilMirrored = async (numbers: Record<string, number>) => {
    const mirror = new RepositoryMirror({ folder, source, log: quiet });
    await mirror.update(await reader.poll());
    for (const [id, number] of Object.entries(numbers)) {
      const file = join(folder, `sites/${id}.zst`);
      await waitFor(() => expect(unpackSignedDocument(readFileSync(file))).toEqual(signedSite({ id, number })));
    }
    await mirror.stop();
  };
  commit("trust", signedFiles("root/1.json", ROOT), "root 1");
  for (const id of ["same", "changed", "lost", "damaged"]) publish(id, 1);
  await runUntilMirrored({ same: 1, changed: 1, lost: 1, damaged: 1 });

  publish("changed", 2);
  publish("new", 1);
  rmSync(join(folder, "sites/lost.zst"));
  writeFileSync(join(folder, "sites/damaged.zst"), "torn");
  // A write and a new index would both begin by reading the file in this way.
  const read = vi.spyOn(MirrorFolder.prototype, "read");
  onTestFinished(() => read.mockRestore());
  await runUntilMirrored({ same: 1, changed: 2, lost: 1, damaged: 1, new: 1 });
  expect(read).not.toHaveBeenCalledWith("sites/same.zst");
});

test("a mirror takes more records than one batch, and more versions than its list can hold", async () => {
  const folder = mkdtempSync(join(tmpdir(), "skerry-mirror-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const { source, commit } = fleetMemory();
  const stored = { roots: [], records: new Map() };
  const reader = new RepositoryReader({ source, journal: noJournal, digest: sha256Hex(ROOT.body), ...stored });
  const mirror = new RepositoryMirror({ folder, source, log: quiet });
  const list = mirrorPath.versions("pos");
  const listed = () => readVersionList(readFileSync(join(folder, list)), list);
  const publish = async (...numbers: number[]) => {
    for (const seq of numbers)
      commit("bundles/pos", filesOfBundle(signedBundle({ seq, version: `1.0.${seq}` })), `1.0.${seq}`);
    await mirror.update(await reader.poll());
  };
  const ids = Array.from({ length: 2_000 }, (_, n) => `s-${n}`).filter((id) => sha256Hex(id).startsWith("0"));
  expect(ids.length).toBeGreaterThan(100);
  commit("trust", signedFiles("root/1.json", ROOT), "root 1");
  commit(
    "sites-0",
    Object.assign({}, ...ids.map((id) => signedFiles(`sites/${id}.json`, signedSite({ id })))),
    "sites",
  );
  await publish(20_001, 20_002, 20_003);
  await waitFor(() =>
    expect(readdirSync(join(folder, "sites"))).toEqual(expect.arrayContaining(ids.map((id) => `${id}.zst`))),
  );

  const entry = (age: number) => ({ digest: "a".repeat(64), pair: [1, 20_000 - age], version: `1.0.${20_000 - age}` });
  const room = Math.floor(2 ** 20 / (JSON.stringify(entry(0)).length + 1));
  const past = Array.from({ length: room - 3 }, (_, age) => entry(age));
  await new MirrorFolder(folder, noJournal).writeList(list, [...listed(), ...past]);
  await publish(20_004);
  await mirror.stop();
  expect([mirror.failure(), listed()[0]?.version, listed().length]).toEqual([null, "1.0.20004", room]);
});
