import { execFileSync } from "node:child_process";
import { chownSync, mkdtempSync, rmSync, statfsSync, writeFileSync } from "node:fs";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Client } from "pg";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { postgresStore } from "../../../hub/store/postgres.ts";
import type { Store, Writer } from "../../../hub/store/store.ts";
import { type Journal, noJournal } from "../../../shared/ports.ts";
import { NEEDS_POSTGRES, PostgresServer, serverUser } from "../../contract/store/postgres-server.ts";
import { auditEntry, event, notice, site } from "../../contract/store/samples.ts";
import { waitFor } from "../../support/wait.ts";
import { writerOf } from "../../support/writer.ts";

/** Whatever happens to the server, the hub loses nothing that it acknowledged, and goes on. */
describe("PostgreSQL that goes away", NEEDS_POSTGRES, () => {
  let server: PostgresServer;
  let databases = 0;
  beforeAll(async () => {
    server = await PostgresServer.start(["max_connections=8", "superuser_reserved_connections=1"]);
  });
  afterAll(() => server.remove());

  async function open(url: string, journal: Journal = noJournal): Promise<{ store: Store; writer: Writer }> {
    const store = await postgresStore({ url }, { journal });
    onTestFinished(() => store.close());
    return { store, writer: await writerOf(store) };
  }

  function newDatabase(): Promise<string> {
    return server.database(`away_${(databases += 1)}`);
  }

  async function words(store: Store): Promise<(string | undefined)[]> {
    return (await store.events({ limit: 1_000 })).map((stored) => stored.event.words).toReversed();
  }

  test("killed: each acknowledged commit is there, and the one under way is stored once", async () => {
    const { store, writer } = await open(await newDatabase());
    const acknowledged: string[] = [];
    const expected: string[] = [];
    for (let round = 0; round < 3; round += 1) {
      const state = { isAway: false };
      const killed = new Promise<void>((resolve) => {
        setTimeout(() => void server.kill().then(resolve), 50 * (round + 1));
      }).then(async () => {
        state.isAway = true;
        expect(acknowledged).toEqual(expected.slice(0, acknowledged.length));
        await server.begin();
      });
      for (let n = 0; !state.isAway || n < 20; n += 1) {
        const text = `${round} ${n}`;
        expected.push(text);
        await writer.commit("notice", { notices: [notice(text)] });
        acknowledged.push(text);
      }
      await killed;
    }
    expect(await words(store)).toEqual(expected.slice(-1_000));
  });

  test("connection cut when the commit was stored and its answer was under way: it is stored once", async () => {
    const link = await relay(server.port);
    const url = (await newDatabase()).replace(`:${server.port}`, `:${link.port}`);
    const { store, writer } = await open(url, (effect, place) => {
      if (effect === "store.cut" && place === "between" && link.cuts() === 0) link.cutAtNextAnswer();
    });
    await writer.commit("first", { notices: [notice("first")] });
    await writer.commit("cut", { notices: [notice("cut")] });
    await writer.commit("last", { notices: [notice("last")] });
    expect(link.cuts()).toBe(1);
    expect(await words(store)).toEqual(["first", "cut", "last"]);
  });

  test("away for long: people get an answer, and a hub whose last commit was stored reads its state again", async () => {
    const link = await relay(server.port);
    const url = (await newDatabase()).replace(`:${server.port}`, `:${link.port}`);
    const { store, writer } = await open(url, (effect, place) => {
      if (effect !== "store.cut" || place !== "between") return;
      link.cutAtNextAnswer();
      link.refuse(true);
    });
    await expect(writer.commit("cut", { notices: [notice("cut")], audit: [auditEntry("cut")] })).rejects.toMatchObject({
      code: "unreachable",
      fix: expect.stringContaining("the change may be stored"),
    });
    await expect(writer.renew(60_000)).rejects.toMatchObject({ code: "unreachable" });
    link.refuse(false);
    await expect(writer.commit("next", { notices: [notice("next")] })).rejects.toMatchObject({ code: "fenced" });
    const again = await writerOf(store);
    await again.commit("next", { notices: [notice("next")] });
    expect(await words(store)).toEqual(["cut", "next"]);
  });

  test("too many connections: the error has PostgreSQL's words, and the next commit is stored", async () => {
    const url = await newDatabase();
    const others = await Promise.all(
      [1, 2, 3, 4, 5, 6, 7].map(async () => {
        const client = new Client({ connectionString: server.url("postgres") });
        await client.connect();
        return client;
      }),
    );
    const end = () => Promise.all(others.splice(0).map((client) => client.end()));
    onTestFinished(async () => void (await end()));
    // The user of this server is a superuser, for whom one more connection is reserved.
    const last = new Client({ connectionString: server.url("postgres") });
    await last.connect();
    others.push(last);
    await expect(postgresStore({ url }, { journal: noJournal })).rejects.toMatchObject({
      code: "unreachable",
      message: "PostgreSQL: sorry, too many clients already",
    });
    await end();
    const { writer } = await waitFor(() => open(url));
    await writer.commit("first", { sites: [site("s1")] });
  });

  test("read-only, as a standby server: nothing is stored, and after a change of roles the hub goes on", async () => {
    const url = await newDatabase();
    const { store, writer } = await open(url);
    await server.sql("ALTER SYSTEM SET default_transaction_read_only = on");
    await server.sql("SELECT pg_reload_conf()");
    await waitFor(async () => {
      const [row] = await server.sql("SHOW default_transaction_read_only");
      expect(row).toEqual({ default_transaction_read_only: "on" });
    });
    const late = writer.commit("late", { notices: [notice("late")] });
    await expect(writer.renew(60_000)).rejects.toMatchObject({
      message: "PostgreSQL: cannot execute UPDATE in a read-only transaction",
      fix: "use the address of the primary server",
    });
    await server.sql("ALTER SYSTEM RESET default_transaction_read_only");
    await server.sql("SELECT pg_reload_conf()");
    await late;
    expect(await words(store)).toEqual(["late"]);
    await waitFor(() => server.sql("CREATE TABLE is_writable ()"));
  });

  test("full disk: the commit is refused with PostgreSQL's words, and stored once there is room", async () => {
    const disk = mkdtempSync(join(tmpdir(), "skerry-disk-"));
    execFileSync("/usr/bin/mount", ["-t", "tmpfs", "-o", "size=24m", "tmpfs", disk]);
    onTestFinished(async () => {
      execFileSync("/usr/bin/umount", ["--lazy", disk]);
      rmSync(disk, { recursive: true });
    });
    const { uid = 0, gid = 0 } = serverUser();
    chownSync(disk, uid, gid);
    await server.sql(`CREATE TABLESPACE small LOCATION '${disk}'`);
    await server.sql("CREATE DATABASE full_disk TABLESPACE small");
    const { store, writer } = await open(server.url("full_disk"));
    // PostgreSQL needs some room for a new connection.
    const { bavail, bsize } = statfsSync(disk);
    writeFileSync(join(disk, "filler"), Buffer.alloc(bavail * bsize - 1_500_000));
    const events = Array.from({ length: 3_000 }, (_, n) => ({
      site: "s1",
      at: 1,
      event: event(n + 1, "x".repeat(1_000)),
    }));
    await expect(writer.commit("big", { events })).rejects.toMatchObject({
      code: "storage",
      message: expect.stringContaining("No space left on device"),
      fix: "free some space on the disk of PostgreSQL",
    });
    expect(await store.events({ limit: 1 })).toEqual([]);
    rmSync(join(disk, "filler"));
    await writer.commit("big", { events });
    expect(await store.events({ limit: 5_000 })).toHaveLength(3_000);
    await store.close();
    await server.sql("DROP DATABASE full_disk WITH (FORCE)");
    await server.sql("DROP TABLESPACE small");
  });
});

/** A network between hub and server that loses an answer, or everything. */
async function relay(target: number) {
  let isCutting = false;
  let isRefusing = false;
  let cuts = 0;
  const sockets = new Set<Socket>();
  const listener = createServer((hub) => {
    if (isRefusing) return void hub.resetAndDestroy();
    const server = connect(target, "127.0.0.1");
    for (const socket of [hub, server]) {
      sockets.add(socket);
      socket.on("error", () => {});
      socket.on("close", () => (hub.destroy(), server.destroy()));
    }
    hub.on("data", (chunk) => server.write(chunk));
    server.on("data", (chunk) => {
      if (!isCutting) return void hub.write(chunk);
      isCutting = false;
      cuts += 1;
      hub.resetAndDestroy();
    });
  });
  await new Promise<void>((resolve) => listener.listen(0, "127.0.0.1", resolve));
  onTestFinished(() => {
    for (const socket of sockets) socket.destroy();
    listener.close();
  });
  return {
    port: (listener.address() as AddressInfo).port,
    cuts: () => cuts,
    cutAtNextAnswer: () => {
      isCutting = true;
    },
    refuse: (isOn: boolean) => {
      isRefusing = isOn;
    },
  };
}
