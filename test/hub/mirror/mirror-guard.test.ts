import { globSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { MirrorGuard } from "../../../hub/features/mirror/mirror-guard.ts";
import { RepositoryMirror, withMirror } from "../../../hub/features/mirror/repository-mirror.ts";
import { RepositoryReader } from "../../../hub/repository/repository-reader.ts";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import { noJournal } from "../../../shared/ports.ts";
import { FakeClock } from "../../support/clock.ts";
import { filesOfBundle, signedBundle, signedFiles, signedRoot } from "../../support/fleet.ts";
import { quiet } from "../../support/quiet-log.ts";
import { fleetMemory } from "../repository/memory.ts";

const ROOT = signedRoot();
const OLD = "bundles/pos/1.0.0";
const DAMAGES: Readonly<Record<string, (file: string) => void>> = {
  zeros: (file) => writeFileSync(file, Buffer.alloc(readFileSync(file).length)),
  cut: (file) => writeFileSync(file, readFileSync(file).subarray(0, -5)),
  lost: (file) => rmSync(file),
};

test.each([
  ["zeros", "index.zst", "index.zst"],
  ["zeros", "root/1.zst", "root/1.zst"],
  ["cut", "bundles/pos.zst", "bundles/pos.zst"],
  ["zeros", `${OLD}/bundle.zst`, `${OLD}/bundle.zst`],
  ["lost", `${OLD}/bundle.zst`, `${OLD}/bundle.zst`],
  ["cut", `${OLD}/all.zst`, `${OLD}/bundle.zst`],
  ["lost", `${OLD}/all.zst`, `${OLD}/all.zst`],
  ["zeros", "bundles/pos/1.1.0/*", "bundles/pos/1.1.0/bundle.zst"],
  ["zeros", "blobs/*", `${OLD}/bundle.zst`],
])("%s: %s is mended after a request for %s", async (damage, pattern, requested) => {
  const folder = mkdtempSync(join(tmpdir(), "skerry-mirror-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const { source, commit } = fleetMemory();
  commit("trust", signedFiles("root/1.json", ROOT), "root 1");
  commit("bundles/pos", filesOfBundle(signedBundle({ seq: 1, version: "1.0.0" })), "1.0.0");
  commit("bundles/pos", filesOfBundle(signedBundle({ seq: 2, version: "1.1.0" })), "1.1.0");
  const [clock, events] = [new FakeClock(0), [] as string[]];
  const mirror = new RepositoryMirror({ folder, source, log: quiet });
  const guard = new MirrorGuard({ folder, clock, log: quiet, report: async (words) => void events.push(words) });
  const stored = { roots: [], records: new Map() };
  const reader = new RepositoryReader({ source, journal: noJournal, digest: sha256Hex(ROOT.body), ...stored });
  const requestAndPoll = async () => {
    clock.advance(60_000);
    await guard.onRequest(requested);
    await withMirror(reader, mirror, guard).poll(async () => {});
  };
  const content = () =>
    Object.fromEntries(
      globSync("**/*.zst", { cwd: folder }).map((path) => [path, sha256Hex(readFileSync(join(folder, path)))]),
    );
  await requestAndPoll();
  await requestAndPoll();
  const before = content();
  expect(events).toEqual([]);

  for (const file of globSync(join(folder, pattern))) DAMAGES[damage]?.(file);
  await requestAndPoll();
  await requestAndPoll();
  await mirror.stop();
  expect([content(), events]).toEqual([before, [expect.stringContaining("the hub writes it again")]]);
});

test("more damaged records than one poll checks are all found, as their sites ask again", async () => {
  const folder = mkdtempSync(join(tmpdir(), "skerry-mirror-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  mkdirSync(join(folder, "sites"));
  for (let index = 0; index < 250; index += 1) writeFileSync(join(folder, `sites/s-${index}.zst`), "damaged");
  const damaged = (): string[] => readdirSync(join(folder, "sites"));
  const clock = new FakeClock(0);
  const guard = new MirrorGuard({ folder, clock, log: quiet, report: async () => {} });
  for (const left of [150, 50, 0]) {
    for (const name of damaged()) await guard.onRequest(`sites/${name}`);
    expect([await guard.removeDamaged(), damaged().length]).toEqual([true, left]);
    clock.advance(60_000);
  }
});
