import { existsSync, rmSync } from "node:fs";
import { join } from "node:path";
import Sqlite from "better-sqlite3";
import { afterEach, beforeEach, expect, onTestFinished, test } from "vitest";
import { allParts, findDamage } from "../../hub/features/mirror/find-damage.ts";
import { EMPTY_INVENTORY, type Inventory, readInventory } from "../../hub/features/standby/inventory.ts";
import { StandbyMirror } from "../../hub/features/standby/standby-mirror.ts";
import { postgresStore } from "../../hub/store/postgres.ts";
import { TABLES } from "../../hub/store/tables.ts";
import { allRuns } from "../../hub/views/snapshot.ts";
import { formatTimestamp } from "../../shared/contract/documents/schema-types.ts";
import { sha256Hex } from "../../shared/crypto/sha256.ts";
import { imagePath } from "../../shared/images/image-layout.ts";
import { directorySource } from "../../shared/source/directory.ts";
import { NEEDS_POSTGRES, PostgresServer } from "../contract/store/postgres-server.ts";
import { signedRoot } from "../support/fleet.ts";
import { quiet } from "../support/quiet-log.ts";
import { DAY_MS, imageOfVersion, MirrorLab } from "./mirror/mirror-lab.ts";

const by = { who: "ada", reason: "test" };
const RULES = "quorum: 50%\nsite: { offlineAfter: 10s }\n";
let lab: MirrorLab;

beforeEach(() => {
  lab = new MirrorLab();
  lab.retentionMs = 3 * DAY_MS;
  for (const site of ["s-1", "s-2"]) lab.addSite(site, {});
});

afterEach(() => lab.end());

const range = (first: number, last: number) => Array.from({ length: last - first + 1 }, (_, index) => first + index);
const runs = () => allRuns(lab.hub.read()).map(({ id }) => Number(id.slice("pos-".length)));
const hasImage = (version: number) =>
  [...imageOfVersion(version).blobs.keys()].every((digest) => existsSync(join(lab.folder, imagePath.blob(digest))));

async function releaseDaily(first: number, last: number): Promise<void> {
  for (const number of range(first, last)) {
    lab.release(number, { rules: RULES });
    await lab.play(2, 10_000);
    await lab.play(1, DAY_MS);
  }
}

/** Every tenth release is reverted, and the bundle's branch restarts as often. */
async function expectLevelSize(rowsOf: (table: string) => Promise<number>): Promise<void> {
  lab.retentionMs = 30 * DAY_MS;
  await lab.start();
  const sizes: Record<string, number>[] = [];
  for (const number of range(1, 50)) {
    lab.release(number, { restartsBranch: number % 10 === 1 });
    await lab.play(2);
    if (number % 10 === 5) await lab.hub.act({ run: `pos-${number}`, verb: "revert", ...by });
    const at = formatTimestamp(lab.clock.now());
    await lab
      .site("s-1")
      .event(...range(10 * number - 9, 10 * number).map((each) => ({ number: each, at, kind: "drift" as const })));
    await lab.play(2, DAY_MS);
    if (number % 10 !== 0) continue;
    const size: Record<string, number> = { files: lab.countFiles() };
    for (const table of Object.keys(TABLES)) if (table !== "audit") size[table] = await rowsOf(table);
    sizes.push(size);
  }
  expect(lab.assigned()).toEqual(["50.0.0", "50.0.0"]);
  expect(sizes.slice(3)).toEqual([sizes[2], sizes[2]]);
  // 15 releases fit into the retention.
  expect([runs(), await lab.mirrored()]).toEqual([range(36, 50), range(36, 50)]);
  const audit = await lab.store.audit({ limit: 1_000 });
  expect(audit.filter(({ action }) => action === "revert")).toHaveLength(5);
  for (const part of await allParts(lab.folder)) expect(await findDamage(lab.folder, part)).toEqual([]);
  expect(range(1, 50).filter(hasImage)).toEqual(range(36, 50));
}

test("with SQLite, the mirror and each table but the audit log stop growing @long", () =>
  expectLevelSize(async (table) => {
    const database = new Sqlite(join(lab.dir, "hub.db"), { readonly: true });
    const rows = database.prepare(`SELECT count(*) FROM ${table}`).pluck().get();
    database.close();
    return Number(rows);
  }));

test("with PostgreSQL, the mirror and each table but the audit log stop growing @long", NEEDS_POSTGRES, async () => {
  const server = await PostgresServer.start();
  onTestFinished(() => server.remove());
  const url = await server.database("retention");
  lab.openStore = (journal) => postgresStore({ url }, { journal });
  await expectLevelSize(async (table) => (await server.sql(`SELECT 1 FROM ${table}`, url)).length);
});

test("nothing is deleted until a retention is set, and then all versions for rollbacks stay", async () => {
  lab.retentionMs = undefined;
  await lab.start();
  await releaseDaily(1, 2);
  lab.site("s-2").dark = true;
  await releaseDaily(3, 14);
  await lab.play(2, 1_000 * DAY_MS);
  expect([runs(), await lab.mirrored()]).toEqual([range(1, 14), range(1, 14)]);

  // s-2 is offline with the first two versions, and s-1 can go back by eight versions.
  const needed = [1, 2, ...range(6, 14)];
  lab.retentionMs = DAY_MS;
  for (let start = 0; start < 2; start += 1) {
    await lab.kill();
    await lab.start();
    await lab.play(1);
    expect([runs(), await lab.mirrored(), range(1, 14).filter(hasImage)]).toEqual([needed, needed, needed]);
  }
  lab.name(8, RULES);
  await lab.play(3, 60_000);
  expect(lab.site("s-1").version("pos")).toBe("8.0.0");
});

test("an expired version comes back from Git when a file names it, and waits for its image", async () => {
  await lab.start();
  await releaseDaily(1, 12);
  expect(await lab.mirrored()).not.toContain(1);
  lab.name(1);
  await lab.play(3);
  expect(await lab.mirrored()).toContain(1);
  expect(lab.run("pos-13").blockers).toMatchObject([{ kind: "mirror" }]);
  lab.upload(imageOfVersion(1));
  await lab.play(3);
  expect(lab.assigned()).toEqual(["1.0.0", "1.0.0"]);
});

test("a reverted version stays stopped after the retention", async () => {
  await lab.start();
  await releaseDaily(1, 2);
  await lab.hub.act({ run: "pos-2", verb: "revert", ...by });
  await releaseDaily(3, 14);
  expect(runs()).toEqual([2, ...range(6, 14)]);
  lab.name(2);
  await lab.play(2);
  expect(lab.hub.read().rollouts[0]?.refused).toContain("a file that names it again starts no run");
});

test("runs that repeat one version do not pile up", async () => {
  await lab.start();
  await releaseDaily(1, 1);
  for (const number of range(1, 8)) {
    await lab.hub.act({ run: `pos-${number}`, verb: "start", ...by });
    await lab.play(2);
    await lab.play(1, 4 * DAY_MS);
  }
  expect(runs()).toEqual([1, 8, 9]);
});

test("a rollout with `after` still gets a version that staging completed before the retention", async () => {
  lab.addSite("s-1", { ring: "staging" }, [], 2);
  lab.addSite("s-2", { ring: "shop" }, [], 2);
  const name = (staging: number, shops: number) =>
    lab.repository.commit(
      "main",
      {
        "rollouts/staging.yaml": `{ kind: Rollout/v1, bundle: pos, version: ${staging}.0.0, sites: { ring: staging }, waves: [] }`,
        "rollouts/pos.yaml": `{ kind: Rollout/v1, bundle: pos, version: ${shops}.0.0, sites: { ring: shop }, waves: [], after: [{ rollout: staging }] }`,
      },
      "deploy",
    );
  for (const site of lab.sites.values()) site.holds.record = 2;
  await lab.start();
  for (const number of range(1, 13)) {
    lab.release(number);
    name(number, 1);
    await lab.play(3);
    await lab.play(1, DAY_MS);
  }
  name(13, 2);
  await lab.play(3);
  expect(lab.assigned()).toEqual(["13.0.0", "2.0.0"]);
});

test("a restored hub deletes nothing until a person resumes, and finishes a deletion that was cut off", async () => {
  lab.retentionMs = 100 * DAY_MS;
  await lab.start();
  await releaseDaily(1, 12);
  await lab.kill();
  await lab.copyStore()(true);
  rmSync(join(lab.folder, "bundles/pos/1.0.0/bundle.zst"));
  await lab.start();
  await lab.play(2, 100 * DAY_MS);
  expect([runs(), await lab.mirrored()]).toEqual([range(1, 12), range(1, 12)]);
  await lab.hub.act({ run: "pos-12", verb: "resume", ...by });
  await lab.play(2);
  expect([runs(), await lab.mirrored()]).toEqual([range(4, 12), range(4, 12)]);
});

test("a hub that starts on an empty database keeps the images of sites that have not come back yet", async () => {
  lab.retentionMs = undefined;
  await lab.start();
  await releaseDaily(1, 12);
  await lab.kill();
  lab.loseStore();
  for (const site of lab.sites.values()) site.dark = true;
  lab.retentionMs = 3 * DAY_MS;
  await lab.start();
  await lab.play(2, DAY_MS);
  expect([await lab.mirrored(), range(1, 12).filter(hasImage)]).toEqual([range(1, 12), range(1, 12)]);
  await lab.play(2, DAY_MS);
  expect(await lab.mirrored()).toEqual(range(10, 12));
});

test("a standby deletes what its leader has deleted, but not what a new leader has yet to get", async () => {
  const { clock, retentionMs, repository } = lab;
  const folder = join(lab.dir, "standby");
  const leader = { open: async () => directorySource(lab.folder), close: async () => {} };
  const rootDigest = sha256Hex(signedRoot().body);
  const standby = new StandbyMirror({
    folder,
    git: repository.source,
    leader,
    rootDigest,
    pollMs: 0,
    retentionMs,
    clock,
    log: quiet,
  });
  const follow = (id: string, holds: Inventory) => new Promise<void>((done) => standby.follow({ id, holds }, done));
  await lab.start();
  for (const day of range(1, 15)) {
    await (day <= 12 ? releaseDaily(day, day) : lab.play(1, DAY_MS));
    await follow("first", await readInventory(lab.folder));
  }
  clock.advance(DAY_MS);
  await follow("second", EMPTY_INVENTORY);
  await standby.stop();
  expect(await lab.mirrored()).toEqual(range(4, 12));
  expect(await readInventory(folder)).toEqual(await readInventory(lab.folder));
});
