import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { postgresStore } from "../../../hub/store/postgres.ts";
import { recordPostgresBackup } from "../../../hub/store/postgres-backups.ts";
import { postgresRoster } from "../../../hub/store/postgres-roster.ts";
import type { Store } from "../../../hub/store/store.ts";
import { type Journal, noJournal } from "../../../shared/ports.ts";
import type { ProcessIdentity } from "../../../shared/process/process-identity.ts";
import { FakeMachine } from "../../support/machine.ts";
import { waitFor } from "../../support/wait.ts";
import { writerOf } from "../../support/writer.ts";
import { NEEDS_POSTGRES, PostgresServer } from "./postgres-server.ts";
import { archived, assignment, everything, notice, progress, run } from "./samples.ts";
import { retentionContract, storeContract } from "./suite.ts";

describe("PostgreSQL", NEEDS_POSTGRES, () => {
  let server: PostgresServer;
  let databases = 0;
  beforeAll(async () => {
    server = await PostgresServer.start(["wal_level=logical"]);
  });
  afterAll(() => server.remove());

  /** The server's clock shows the time of `machine`. */
  async function make(journal: Journal, machine: ProcessIdentity): Promise<Store> {
    const url = await server.database(`contract_${(databases += 1)}`);
    await server.sql(
      `CREATE TABLE clock (ms BIGINT);
       INSERT INTO clock VALUES (0);
       CREATE FUNCTION clock_timestamp() RETURNS timestamptz VOLATILE LANGUAGE sql
         AS 'SELECT to_timestamp(ms / 1000.0) FROM public.clock'`,
      url,
    );
    const store = await postgresStore(
      { url: `${url}?options=-csearch_path%3Dpublic,pg_catalog` },
      { journal, machine },
    );
    const setClock = () => server.sql(`UPDATE clock SET ms = ${machine.now()}`, url);
    return {
      ...store,
      acquireLease: async (holder, ms) => {
        await setClock();
        const writer = await store.acquireLease(holder, ms);
        if (writer === null) return null;
        return {
          epoch: writer.epoch,
          commit: (effect, batch) => writer.commit(effect, batch),
          renew: async (renewedMs) => {
            await setClock();
            await writer.renew(renewedMs);
          },
          release: () => writer.release(),
        };
      },
    };
  }

  storeContract("postgres", make, { hubs: "on several machines" });
  retentionContract(() => make(noJournal, new FakeMachine()));

  it("upgrades a database of 0.2.0, whose runs can then be archived", async () => {
    const url = await server.database("released");
    const open = () => postgresStore({ url }, { journal: noJournal });
    const before = await open();
    const writer = await writerOf(before);
    await writer.commit("first", { runs: [run("r1")] });
    await writer.release();
    await before.close();
    await server.sql(
      `DROP TABLE archive; DROP INDEX events_by_age; ALTER TABLE meta DROP COLUMN requests, DROP COLUMN unconverted;
       UPDATE programs SET schema = 8`,
      url,
    );
    const store = await open();
    expect(await store.load()).toMatchObject({ meta: { storedBefore: "0.6.0" }, runs: [run("r1")], archive: [] });
    await (await writerOf(store)).commit("second", { archive: [archived("r1")] });
    expect(await store.load()).toMatchObject({ runs: [], archive: [archived("r1")] });
    await store.close();
  });

  describe("a commit for many sites that the server is slow to store", () => {
    const ids = Array.from({ length: 1_100 }, (_, index) => `s-${1_000 + index}`);
    const batch = {
      assignments: ids.map((id) => assignment(id)),
      runs: [
        run(
          "r1",
          {},
          ids.toReversed().map((id) => [id, progress(0)]),
        ),
      ],
      notices: [notice("released")],
    };

    /** The server waits at the last site until `finish` is called. */
    async function slowCommit() {
      const url = await server.database(`slow_${(databases += 1)}`);
      const store = await postgresStore({ url }, { journal: noJournal });
      onTestFinished(() => store.close());
      const writer = await writerOf(store);
      await server.sql(
        `CREATE TABLE finished ();
         CREATE FUNCTION wait() RETURNS trigger LANGUAGE plpgsql AS
           'BEGIN WHILE NOT EXISTS (SELECT FROM finished) LOOP PERFORM pg_sleep(0.05); END LOOP; RETURN NEW; END';
         CREATE TRIGGER slow BEFORE INSERT ON assignments FOR EACH ROW
           WHEN (NEW.site = '${ids.at(-1)}') EXECUTE FUNCTION wait()`,
        url,
      );
      const commit = writer.commit("release", batch);
      await waitFor(async () =>
        expect(await server.sql("SELECT FROM pg_stat_activity WHERE wait_event = 'PgSleep'")).toHaveLength(1),
      );
      return {
        store,
        writer,
        finish: () => Promise.all([commit, server.sql("INSERT INTO finished DEFAULT VALUES", url)]),
      };
    }

    it("lets the leader renew its lease meanwhile, and is stored whole and in order", async () => {
      const { store, writer, finish } = await slowCommit();
      await writer.renew(15_000);
      expect(await store.load()).toMatchObject({ assignments: [], runs: [] });
      await finish();
      const { assignments, runs } = await store.load();
      expect([assignments.map(({ set }) => set), runs]).toEqual([batch.assignments.map(({ set }) => set), batch.runs]);
      expect(await store.events({ limit: 10 })).toHaveLength(1);
    });

    it("stores nothing if another hub takes the lease meanwhile", async () => {
      const { store, writer, finish } = await slowCommit();
      await writer.release();
      await writerOf(store);
      await expect(finish()).rejects.toMatchObject({ code: "fenced" });
      expect(await store.load()).toMatchObject({ assignments: [], runs: [] });
      expect(await store.events({ limit: 10 })).toEqual([]);
    });
  });

  const tablesWithoutKey = (url: string) =>
    server.sql(
      `SELECT relname FROM pg_class WHERE relkind = 'r' AND relnamespace = 'public'::regnamespace
         AND (relreplident <> 'd' OR NOT EXISTS (SELECT FROM pg_index WHERE indrelid = pg_class.oid AND indisprimary))`,
      url,
    );

  it("gives every table a primary key, which logical replication needs", async () => {
    const url = await server.database("keys");
    await (await postgresStore({ url }, { journal: noJournal })).close();
    await recordPostgresBackup({ url });
    const roster = await postgresRoster({ url });
    await roster.write("a", "{}");
    await roster.close();
    expect(await tablesWithoutKey(url)).toEqual([]);
  });

  it("adds the keys to a database of 0.6.0 that is already published, and keeps its content", async () => {
    const url = await server.ownedDatabase("published");
    const before = await postgresStore({ url }, { journal: noJournal });
    const writer = await writerOf(before);
    await writer.commit("first", everything);
    await writer.release();
    const content = await before.load();
    await before.close();
    await server.sql(
      `ALTER TABLE run_sites DROP CONSTRAINT run_sites_pkey, ADD UNIQUE (run, site);
       ALTER TABLE origin DROP CONSTRAINT origin_pkey;
       INSERT INTO origin VALUES ('1', '1', 1, '0'); UPDATE origin SET written = xmin;
       CREATE TABLE backups (at BIGINT NOT NULL); INSERT INTO backups VALUES (5), (7), (7);
       UPDATE programs SET schema = 13`,
      url,
    );
    await server.sql("CREATE PUBLICATION upgrade FOR ALL TABLES", server.url("published"));
    await expect(server.sql("UPDATE run_sites SET body = body", url)).rejects.toThrow("replica identity");

    const store = await postgresStore({ url }, { journal: noJournal });
    expect(await tablesWithoutKey(url)).toEqual([]);
    const upgraded = { ...content, meta: { ...content.meta, storedBefore: "0.7.0" } };
    expect([await store.load(), await store.newestBackupAt()]).toEqual([upgraded, 7]);
    // A rewritten row would make the hub take the database for a restored dump, and pause all runs.
    expect(await server.sql("SELECT written = xmin AS same FROM origin", url)).toEqual([{ same: true }]);
    await server.sql("UPDATE run_sites SET body = body; DELETE FROM origin; DELETE FROM backups", url);
    await store.close();
  });
});
