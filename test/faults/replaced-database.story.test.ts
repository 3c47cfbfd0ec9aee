import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { commandEntry } from "../../hub/admin/command-entry.ts";
import { postgresStore } from "../../hub/store/postgres.ts";
import { PostgresWitness } from "../../hub/store/postgres-witness.ts";
import type { Store } from "../../hub/store/store.ts";
import { noJournal } from "../../shared/ports.ts";
import { NEEDS_POSTGRES, PostgresServer } from "../contract/store/postgres-server.ts";
import { quiet } from "../support/quiet-log.ts";
import { temporaryFile } from "../support/temporary-file.ts";
import { waitFor } from "../support/wait.ts";
import { writerOf } from "../support/writer.ts";

/** The lease has always expired when another hub asks for it. The hubs' own clock stands still. */
const LEASE_MS = 1;
const PAUSE = { audit: [commandEntry(0, { action: "pause", target: "fleet", before: null, after: null })] };
const NOT_PAUSED = { term: 1, restored: null };

describe("a database that is restarted or replaced", NEEDS_POSTGRES, () => {
  let server: PostgresServer;
  let fleets = 0;
  let now = 0;
  beforeAll(async () => {
    server = await PostgresServer.start(["fsync=off"]);
  });
  afterAll(() => server.remove());

  async function crash(): Promise<void> {
    await server.kill();
    await server.begin();
  }

  /** The first attempts may use connections to the earlier server. */
  const askForLease = (hub: Store) => waitFor(() => hub.acquireLease("next", LEASE_MS));

  async function expectNoPause(hub: Store): Promise<void> {
    expect(await askForLease(hub)).not.toBeNull();
    expect((await hub.load()).meta).toEqual(NOT_PAUSED);
  }

  async function twoHubs() {
    fleets += 1;
    const url = await server.ownedDatabase(`fleet_${fleets}`);
    onTestFinished(async () => void (await server.sql(`DROP DATABASE fleet_${fleets} WITH (FORCE)`)));
    const start = async (file = temporaryFile("position.json")): Promise<Store> => {
      const witness = new PostgresWitness(file, quiet, { monotonic: () => now });
      const store = await postgresStore({ url }, { journal: noJournal, witness });
      onTestFinished(() => store.close());
      return store;
    };
    const file = temporaryFile("position.json");
    const leader = await writerOf(await start(file), "leader", 3_600_000);
    // The leader is on another machine, so nobody knows whether its process still runs.
    await server.sql("UPDATE lease SET boot = 'elsewhere'", url);
    const standby = await start();
    expect(await askForLease(standby)).toBeNull();
    await leader.renew(LEASE_MS);
    return { url, leader, standby, start, restartLeader: () => start(file) };
  }

  test.for([
    ["replica", "running"],
    ["replica", "new"],
    ["folder", "frozen"],
    ["folder", "new"],
    ["dump", "running"],
    ["dump", "new"],
  ] as const)("a %s without the last pause makes a %s standby pause, and say since when", async ([kind, state]) => {
    const beganAt = Date.now();
    const { url, leader, standby, start } = await twoHubs();
    const replace = kind === "dump" ? server.dump(url) : server.copy(kind);
    const pausedAt = Date.now();
    await leader.commit("pause", PAUSE);
    await replace();
    if (state === "frozen") now += 4_000;
    const hub = state === "new" ? await start() : standby;
    expect(await askForLease(hub)).toBeNull();
    now += 2 * LEASE_MS;
    const writer = await writerOf(hub, "next", LEASE_MS);
    const [, since = ""] =
      /a pause or a revert since (\S+) may have been lost/.exec((await hub.load()).meta.restored ?? "") ?? [];
    expect(Date.parse(since)).toBeGreaterThan(beganAt - 1_000);
    expect(Date.parse(since)).toBeLessThanOrEqual(pausedAt);

    const resumed = { term: 2, restored: null };
    await writer.commit("resume", { meta: resumed });
    await waitFor(async () => writerOf(await start(), "third"));
    expect((await hub.load()).meta).toEqual(resumed);
  });

  test("a standby that finds a loss pauses at once, but does not lead next to the running leader", async () => {
    const { url, leader, standby } = await twoHubs();
    // The replica is so far behind that its lease has expired.
    await server.sql("UPDATE lease SET until = 1, ms = 3600000", url);
    const promote = server.copy("replica");
    await leader.renew(3_600_000);
    await leader.commit("pause", PAUSE);
    expect(await askForLease(standby)).toBeNull();
    await promote();
    expect(await askForLease(standby)).toBeNull();
    expect((await standby.load()).meta.restored).toContain("the database has lost changes");
    await expect(leader.commit("pause", PAUSE)).rejects.toMatchObject({ code: "fenced" });
  });

  test("a leader that stops does not hand over a copy as complete", async () => {
    const { leader, start } = await twoHubs();
    const replace = server.copy("folder");
    await leader.commit("pause", PAUSE);
    await replace();
    await waitFor(() => leader.release());
    expect((await (await start()).load()).meta.restored).toContain("the database has lost changes");
  });

  test("a standby waits for the leader, which confirms a complete replica", async () => {
    const { leader, standby } = await twoHubs();
    await leader.commit("pause", PAUSE);
    await server.copy("replica")();
    expect(await askForLease(standby)).toBeNull();
    await waitFor(() => leader.renew(0));
    await expectNoPause(standby);
  });

  test("a standby that saw the crash takes over, however long the database was down", async () => {
    const { standby } = await twoHubs();
    await server.kill();
    await expect(standby.acquireLease("next", LEASE_MS)).rejects.toMatchObject({ code: "unreachable" });
    now += 3_600_000;
    await server.begin();
    await expectNoPause(standby);
  });

  test("after a power cut of all machines, the last leader continues", async () => {
    const { start, restartLeader } = await twoHubs();
    await crash();
    expect(await askForLease(await start())).toBeNull();
    await expectNoPause(await restartLeader());
  });

  test("any hub continues after a restart for which the leader was stopped", async () => {
    const { leader, start } = await twoHubs();
    await leader.release();
    await crash();
    await expectNoPause(await start());
  });

  test("a database whose tables were rewritten by VACUUM is still the same", async () => {
    const { url, start } = await twoHubs();
    await server.sql("VACUUM (FULL, FREEZE)", url);
    await expectNoPause(await start());
  });
});
