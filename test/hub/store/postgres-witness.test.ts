import { dirname } from "node:path";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { commandEntry } from "../../../hub/admin/command-entry.ts";
import { openHubStore } from "../../../hub/process/open-store.ts";
import type { Batch, Store } from "../../../hub/store/store.ts";
import { noJournal } from "../../../shared/ports.ts";
import { NEEDS_POSTGRES, PostgresServer } from "../../contract/store/postgres-server.ts";
import { site } from "../../contract/store/samples.ts";
import { quiet } from "../../support/quiet-log.ts";
import { temporaryFile } from "../../support/temporary-file.ts";
import { waitFor } from "../../support/wait.ts";
import { writerOf } from "../../support/writer.ts";

const PAUSED = { term: 2, restored: expect.stringContaining("the database has lost changes") };

function command(action: string): Batch {
  return { audit: [commandEntry(0, { action, target: "fleet", before: null, after: null })] };
}

describe("a failover to a replica", NEEDS_POSTGRES, () => {
  let server: PostgresServer;
  let databases = 0;
  beforeAll(async () => {
    server = await PostgresServer.start(["fsync=off"]);
  });
  afterAll(() => server.remove());

  /** A hub that leads, and a replica that gets nothing from now on. */
  async function fleet() {
    databases += 1;
    const name = `primary_${databases}`;
    const postgres = await server.database(name);
    const open = async (dataDir = dirname(temporaryFile("data"))): Promise<Store> => {
      const opened = await openHubStore({ dataDir, store: { postgres } }, noJournal, quiet);
      onTestFinished(() => opened.close());
      return opened;
    };
    const dataDir = dirname(temporaryFile("data"));
    const store = await open(dataDir);
    const writer = await writerOf(store, "a", 3_600_000);
    await writer.commit("first", command("first"));
    await server.sql(`SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = '${name}'`);
    await server.sql(`CREATE DATABASE replica TEMPLATE ${name}`);
    const failOver = async () => {
      await server.sql(`DROP DATABASE ${name} WITH (FORCE)`);
      await server.sql(`ALTER DATABASE replica RENAME TO ${name}`);
      await server.sql("UPDATE lease SET until = 0", postgres);
      await waitFor(() => store.listPeople());
    };
    return {
      postgres,
      store,
      writer,
      open,
      restart: () => open(dataDir),
      failOver,
      meta: async () => (await store.load()).meta,
    };
  }

  test("pauses nothing if the replica has everything", async () => {
    const { writer, open, restart, failOver, meta } = await fleet();
    await failOver();
    await writer.renew(0);
    await (await writerOf(await open(), "b", 0)).commit("other", command("other"));
    await writerOf(await restart(), "a");
    expect(await meta()).toEqual({ term: 1, restored: null });
  });

  test("pauses after any lost commit, and only once", async () => {
    const { store, writer, restart, failOver } = await fleet();
    await writer.commit("ingest", { sites: [site("s1")] });
    await failOver();
    await expect(writer.commit("next", command("next"))).rejects.toMatchObject({ code: "fenced" });
    await store.close();
    const again = await restart();
    const next = await writerOf(again, "a");
    expect((await again.load()).meta).toEqual(PAUSED);
    await next.commit("resume", { ...command("resume"), meta: { term: 2, restored: null } });
    await next.renew(1_000);
    expect((await again.load()).meta).toEqual({ term: 2, restored: null });
  });

  test("pauses if the hub was killed after a command", async () => {
    const { writer, restart, failOver, meta } = await fleet();
    await writer.commit("pause", command("pause"));
    await failOver();
    await writerOf(await restart(), "a");
    expect(await meta()).toEqual(PAUSED);
  });

  test("pauses if a standby hub takes over", async () => {
    const { postgres, writer, open, failOver, meta } = await fleet();
    await writer.commit("pause", command("pause"));
    const standby = await open();
    await standby.acquireLease("b", 1_000);
    await failOver();
    // The standby waits for the duration of the lease.
    await server.sql("UPDATE lease SET ms = 1", postgres);
    await waitFor(() => writerOf(standby, "b"));
    expect(await meta()).toEqual(PAUSED);
  });

  test("stops a hub that took over and knew nothing of the loss", async () => {
    const { postgres, writer, open, failOver, meta } = await fleet();
    await writer.commit("pause", command("pause"));
    await failOver();
    // Without this row, nothing shows the other hub that the database is a copy.
    await server.sql("DELETE FROM origin", postgres);
    const other = await writerOf(await open(), "b");
    for (const action of ["one", "two"]) await other.commit(action, command(action));
    await expect(writer.renew(1_000)).rejects.toMatchObject({ code: "fenced" });
    await expect(other.commit("three", command("three"))).rejects.toMatchObject({ code: "fenced" });
    expect(await meta()).toEqual(PAUSED);
  });
});
