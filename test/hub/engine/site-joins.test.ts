import { expect, it } from "vitest";
import type { SiteJoinsOptions } from "../../../hub/engine/site-joins.ts";
import type { AcceptedRecord } from "../../../hub/repository/repository-state.ts";
import type { Batch } from "../../../hub/store/store.ts";
import { formatTimestamp } from "../../../shared/contract/documents/schema-types.ts";
import type { SiteRecord } from "../../../shared/contract/documents/site-record.ts";
import type { JoinStatement } from "../../../shared/contract/messages/join.ts";
import { joinRequestFor, joinToken, joinTokenHash } from "../../../shared/crypto/join-secret.ts";
import { ed25519FromSeed } from "../../../shared/crypto/ssh-private-key.ts";
import { AppError } from "../../../shared/errors.ts";
import { verifySiteRecord } from "../../../shared/verify/site-record.ts";
import { memoryStore } from "../../sim/hub/memory-store.ts";
import { FakeClock } from "../../support/clock.ts";
import { line, NOW, signedRoot, signedSite, trustedRoot } from "../../support/fleet.ts";
import { writerOf } from "../../support/writer.ts";
import { siteJoins } from "../http/joins.ts";

const DAY = 86_400_000;
const ROOT = { root: trustedRoot(), document: signedRoot() };
const secretOf = (number: number) => Buffer.alloc(32, number).toString("base64url");
const keyOf = (number: number) => ed25519FromSeed(new Uint8Array(32).fill(number));
const reportKey = (number: number) => line(keyOf(number));
/** By the line of the public one. */
const privateKeys = new Map(Array.from({ length: 120 }, (_, number) => [reportKey(number), keyOf(number)]));
const boxOf = (number: number) => `age1${String(number).padStart(58, "q")}`;

function statementOf(machine: number, more: Partial<JoinStatement> = {}): JoinStatement {
  const keys = { reportKey: reportKey(machine), box: boxOf(machine) };
  const { digest } = ROOT.root;
  return {
    fleet: "shops",
    batch: "stores-7",
    root: digest,
    ...keys,
    agent: "0.2.0",
    hostname: `box-${machine}`,
    ...more,
  };
}

/** The hub's joins with a real store, which counts its commits and can fail. */
async function lab(more: Partial<SiteJoinsOptions> = {}) {
  const store = memoryStore();
  const writer = await writerOf(store);
  const clock = new FakeClock(NOW);
  const commits: Batch[] = [];
  const faults = { store: false };
  const records = new Map<string, AcceptedRecord>();
  const start = async () => {
    return siteJoins({
      stored: await store.load(),
      state: { rootsForSites: [ROOT], recordOfKey: (key) => records.get(key) },
      writer: {
        commit: async (effect, batch) => {
          if (faults.store) throw new AppError("storage", "the disk is full");
          await writer.commit(effect, batch);
          commits.push(batch);
        },
      },
      clock,
      ...more,
    });
  };
  const joins = await start();
  const create = (name: string, secrets: readonly { secret: string; limit: number; site?: string }[], days = 30) =>
    joins.create(
      {
        name,
        until: formatTimestamp(clock.now() + days * DAY),
        tokens: secrets.map(({ secret, ...token }) => ({ hash: joinTokenHash(joinToken(secret)), ...token })),
      },
      "ada",
    );
  const ask = async (statement: JoinStatement, secret: string | null = secretOf(1), of = joins) => {
    const key = privateKeys.get(statement.reportKey) ?? keyOf(0);
    const request = joinRequestFor(statement, key, secret ?? undefined);
    const token = secret === null ? null : joinToken(secret);
    const result = await of.ask({ token, request, address: "192.0.2.7" });
    return result.state === "refused" ? result.code : result.state;
  };
  const sign = (machine: number, changes: Partial<SiteRecord> = {}) => {
    const record = { id: "s-1", reportKeys: [reportKey(machine)], box: boxOf(machine), ...changes };
    const document = signedSite(record);
    const accepted = verifySiteRecord(document, record.id, ROOT.root);
    records.set(reportKey(machine), { record: accepted, document, root: 1, rejected: null });
  };
  const waiting = () =>
    joins.list().requests.map(({ request }) => (JSON.parse(request.statement) as JoinStatement).hostname);
  return { joins, start, create, ask, sign, waiting, clock, commits, faults, store };
}

it("answers a repeated request without a write, and stores once a day when the machine was last seen", async () => {
  const { create, ask, clock, commits, joins, start } = await lab();
  await create("stores-7", [{ secret: secretOf(1), limit: 800 }]);
  expect(await ask(statementOf(1))).toBe("waiting");
  const before = commits.length;
  for (let minute = 0; minute < 24 * 60; minute += 1) {
    expect(await ask(statementOf(1))).toBe("waiting");
    clock.advance(60_000);
  }
  expect(commits.length).toBe(before);
  const seen = formatTimestamp(clock.now());
  expect(await ask(statementOf(1))).toBe("waiting");
  expect(commits.length).toBe(before + 1);
  expect(joins.list().requests).toMatchObject([{ firstSeen: formatTimestamp(NOW), lastSeen: seen }]);
  expect((await start()).list()).toEqual(joins.list());
});

it("refuses what cannot join with the file, and says why", async () => {
  const { create, ask, clock, joins, waiting } = await lab();
  await create("stores-7", [
    { secret: secretOf(1), limit: 2 },
    { secret: secretOf(2), limit: 1, site: "s-2" },
  ]);
  expect(await ask(statementOf(1, { fleet: "ships" }))).toBe("other-fleet");
  expect(await ask(statementOf(1, { root: "0".repeat(64) }))).toBe("unknown-root");
  expect(await ask(statementOf(1), secretOf(3))).toBe("unknown-token");
  expect([await ask(statementOf(1), secretOf(2)), await ask(statementOf(1, { site: "s-1" }), secretOf(2))]).toEqual([
    "other-site",
    "other-site",
  ]);
  const withoutMac = { token: joinToken(secretOf(1)), request: joinRequestFor(statementOf(1), keyOf(1)), address: "" };
  await expect(joins.ask(withoutMac)).rejects.toMatchObject({ code: "schema" });
  expect(waiting()).toEqual([]);
  expect(await ask(statementOf(1))).toBe("waiting");
  clock.advance(30 * DAY);
  expect(await ask(statementOf(2))).toBe("expired");
  expect(await ask(statementOf(1)), "it asked in time").toBe("waiting");
  await joins.revoke("stores-7", "ada");
  expect([await ask(statementOf(1)), await ask(statementOf(2))]).toEqual(["revoked", "revoked"]);
  expect(waiting()).toEqual([]);
});

it("lets as many machines use a join file as its limit says, also if they ask at once", async () => {
  const { create, ask, joins, store } = await lab();
  await create("stores-7", [{ secret: secretOf(1), limit: 2 }]);
  const answers = await Promise.all([1, 2, 3, 1, 2, 3].map((machine) => ask(statementOf(machine))));
  expect(answers).toEqual(["waiting", "waiting", "limit-reached", "waiting", "waiting", "limit-reached"]);
  expect(joins.list().batches).toMatchObject([{ limit: 2, asked: 2, waiting: 2 }]);
  const events = await store.events({ limit: 10 });
  expect(events.map(({ event }) => event.words)).toEqual([
    "machine box-3 at 192.0.2.7 may not join with batch stores-7: 2 machines have used this join file, and that is its limit",
    expect.stringContaining("ada created"),
  ]);
});

it("shows two machines that ask for one site, and the last four statements of one machine", async () => {
  const { create, ask, clock, joins, waiting, start } = await lab();
  await create("stores-7", [{ secret: secretOf(1), limit: 2 }]);
  await ask(statementOf(1, { site: "s-1" }));
  for (const version of [1, 2, 3, 4, 5]) {
    clock.advance(1_000);
    await ask(statementOf(2, { site: "s-1", hostname: `v${version}` }));
  }
  expect(waiting()).toEqual(["box-1", "v2", "v3", "v4", "v5"]);
  expect(joins.list().batches).toMatchObject([{ asked: 2, waiting: 2 }]);
  expect((await start()).list()).toEqual(joins.list());
});

it("without a join file, lets 100 machines wait, each for an hour after its last request, and stores nothing", async () => {
  const { ask, clock, waiting, sign, commits, store } = await lab();
  for (let machine = 1; machine <= 100; machine += 1) await ask(statementOf(machine), null);
  expect(await ask(statementOf(101), null)).toBe("too-many");
  clock.advance(3_000_000);
  expect(await ask(statementOf(7), null)).toBe("waiting");
  clock.advance(600_000);
  expect(waiting()).toEqual(["box-7"]);
  expect(await ask(statementOf(101), null)).toBe("waiting");
  expect(commits).toEqual([]);
  sign(7);
  expect(await ask(statementOf(7), null)).toBe("accepted");
  const [joined] = await store.events({ limit: 1 });
  expect(joined?.event.words).toBe("s-1 joined without a join file: machine box-7");
  expect((await store.load()).joinRequests).toEqual([]);
});

it("accepts a machine with its signed record, whatever became of its join file", async () => {
  const { create, ask, sign, joins, commits, faults } = await lab();
  await create("stores-7", [{ secret: secretOf(1), limit: 1 }]);
  await ask(statementOf(1));
  sign(1);
  await joins.revoke("stores-7", "ada");
  faults.store = true;
  expect(await ask(statementOf(1)), "the answer does not depend on the disk").toBe("accepted");
  faults.store = false;
  expect(await Promise.all([ask(statementOf(1)), ask(statementOf(1))])).toEqual(["accepted", "accepted"]);
  const joined = commits.flatMap(({ notices = [] }) => notices).filter(({ event }) => event.words?.includes("joined"));
  expect(joined).toHaveLength(1);
  expect(await ask(statementOf(1), secretOf(9)), "a file of another hub").toBe("accepted");
  expect(await ask(statementOf(1), null)).toBe("accepted");

  expect(await ask(statementOf(1, { root: "0".repeat(64) }))).toBe("unknown-root");
  expect(await ask(statementOf(1, { box: boxOf(2) }))).toBe("other-keys");
  sign(1, { retired: true, number: 2 });
  expect(await ask(statementOf(1))).toBe("retired");
});

it("admits nobody while the disk is full, and continues after it", async () => {
  const { create, ask, waiting, faults } = await lab();
  await create("stores-7", [{ secret: secretOf(1), limit: 1 }]);
  faults.store = true;
  await expect(ask(statementOf(1))).rejects.toMatchObject({ code: "storage" });
  await expect(create("stores-8", [{ secret: secretOf(2), limit: 1 }])).rejects.toMatchObject({ code: "storage" });
  expect(waiting()).toEqual([]);
  faults.store = false;
  expect([await ask(statementOf(2)), await ask(statementOf(1))]).toEqual(["waiting", "limit-reached"]);
});

it("refuses a secret that two join files share, and deletes a batch 90 days after its end", async () => {
  const { create, clock, joins, ask, store } = await lab();
  await create("stores-7", [{ secret: secretOf(1), limit: 1 }], 1);
  await ask(statementOf(1));
  const shared = [{ secret: secretOf(2), limit: 1 }];
  await expect(create("stores-8", [...shared, ...shared])).rejects.toMatchObject({ code: "usage" });
  await expect(create("stores-8", [{ secret: secretOf(1), limit: 1 }])).rejects.toMatchObject({ code: "usage" });
  clock.advance(92 * DAY);
  await create("stores-8", shared);
  expect(joins.list()).toMatchObject({ batches: [{ name: "stores-8" }], requests: [] });
  expect((await store.load()).joinRequests).toEqual([]);
  expect(await ask(statementOf(3))).toBe("unknown-token");
});

it("counts the machines that still wait, and says when the newest of them first asked", async () => {
  const { create, ask, sign, clock, joins } = await lab();
  await create("stores-7", [{ secret: secretOf(1), limit: 800 }]);
  for (const machine of [1, 2, 3, 1]) {
    await ask(statementOf(machine));
    clock.advance(DAY);
  }
  sign(3);
  expect(joins.summary()).toEqual({ waiting: 2, newest: NOW + DAY });
});
