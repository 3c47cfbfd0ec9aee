import { spawn } from "node:child_process";
import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { moveStore, type StorePlace } from "../../../hub/store/move-store.ts";
import { postgresStore } from "../../../hub/store/postgres.ts";
import { sqliteStore } from "../../../hub/store/sqlite.ts";
import type { Store } from "../../../hub/store/store.ts";
import { type Journal, noJournal } from "../../../shared/ports.ts";
import { NEEDS_POSTGRES, PostgresServer } from "../../contract/store/postgres-server.ts";
import { event, everything, notice, progress, run, site } from "../../contract/store/samples.ts";
import { observe } from "../../contract/store/suite.ts";
import { temporaryFile } from "../../support/temporary-file.ts";
import { writerOf } from "../../support/writer.ts";

const ADA = { name: "ada", hash: "h1", roles: ["operator"], emails: [], createdAt: 5 } as const;

describe("moving a fleet between SQLite and PostgreSQL", NEEDS_POSTGRES, () => {
  let server: PostgresServer;
  let databases = 0;
  beforeAll(async () => {
    server = await PostgresServer.start();
  });
  afterAll(() => server.remove());

  async function postgres(): Promise<StorePlace & { postgres: { url: string } }> {
    const name = `move_${(databases += 1)}`;
    return { name, postgres: { url: await server.database(name) } };
  }

  function file(): StorePlace & { file: string } {
    const path = temporaryFile("hub.db");
    return { name: path, file: path };
  }

  async function openAt(place: StorePlace): Promise<Store> {
    if ("file" in place) return sqliteStore({ file: place.file, journal: noJournal });
    return postgresStore(place.postgres, { journal: noJournal });
  }

  async function contentOf(place: StorePlace) {
    const store = await openAt(place);
    try {
      return { ...(await observe(store)), people: await store.listPeople(), audit: await store.audit({ limit: 100 }) };
    } finally {
      await store.close();
    }
  }

  /** One of everything, and more rows than one page, with gaps in the numbers of events. */
  async function fill(place: StorePlace): Promise<void> {
    const store = await openAt(place);
    const writer = await writerOf(store, "a hub that ended", 1);
    await writer.commit("everything", everything);
    await store.createToken(ADA, notice("ada came"));
    const names = Array.from({ length: 250 }, (_, n) => `s-${(n * 7) % 250}`);
    await writer.commit("many", {
      sites: names.map((name) => site(name)),
      runs: [
        run(
          "r2",
          { startedAt: 9 },
          names.map((name) => [name, progress(1)] as const),
        ),
        run("r0", { startedAt: 9 }),
      ],
      events: names.map((name) => ({ site: name, at: 5, event: event(1) })),
    });
    await writer.release();
    await store.close();
  }

  test("there and back, everything is the same, and the store that was left lets no hub lead", async () => {
    const [first, second, third] = [file(), await postgres(), file()];
    await fill(first);
    const before = await contentOf(first);
    const counts = await moveStore(first, second, noJournal);
    expect(counts).toMatchObject({ sites: 251, runs: 3, events: before.events.length, people: 1 });
    expect(await contentOf(second)).toEqual(before);
    await moveStore(second, third, noJournal);
    expect(await contentOf(third)).toEqual(before);
    for (const left of [first, second]) {
      const store = await openAt(left);
      const refusal = { code: "config", message: expect.stringMatching(/^this fleet was moved to /) };
      await expect(store.acquireLease("b", 1)).rejects.toMatchObject(refusal);
      await expect(store.revokeToken("ada", notice("late"))).rejects.toMatchObject(refusal);
      await store.close();
    }
    const now = await openAt(third);
    // Higher than that of each hub before.
    expect((await now.acquireLease("b", 1))?.epoch).toBeGreaterThan(3);
    expect((await now.events({ limit: 1 }))[0]?.row).toBe(before.events[0]?.row);
    await now.close();
  });

  test("a hub that runs on the source is fenced, and goes on there if the move fails", async () => {
    const [from, to] = [file(), await postgres()];
    await fill(from);
    const store = await openAt(from);
    const writer = await writerOf(store);
    const failing: Journal = (effect, place) => {
      if (effect === "store.copy" && place === "before") throw new Error("no room");
    };
    await expect(moveStore(from, to, failing)).rejects.toThrow("no room");
    await expect(writer.commit("late", { sites: [site("late")] })).rejects.toMatchObject({ code: "fenced" });
    await (await writerOf(store)).commit("next", { sites: [site("next")] });
    await store.close();
  });

  test("a target with a fleet is refused, and the source is untouched", async () => {
    const [from, to, other] = [file(), await postgres(), file()];
    await fill(from);
    await fill(to);
    await fill(other);
    for (const target of [to, other]) {
      await expect(moveStore(from, target, noJournal)).rejects.toMatchObject({ code: "busy", where: target.name });
    }
    const store = await openAt(from);
    expect(await store.acquireLease("b", 1)).not.toBeNull();
    await store.close();
  });

  test.each(["between", "after"])("killed at %s, it can be run again", async (place) => {
    const [from, to] = [file(), await postgres()];
    await fill(from);
    const before = await contentOf(from);
    const module = join(import.meta.dirname, "../../../hub/store/move-store.ts");
    const script = `import { moveStore } from ${JSON.stringify(module)};
      await moveStore(${JSON.stringify(from)}, ${JSON.stringify(to)}, (effect, place) => {
        if (effect === "lease.move" && place === ${JSON.stringify(place)}) process.kill(process.pid, "SIGKILL");
      });`;
    const killed = spawn(process.execPath, ["--input-type=module", "-e", script], { stdio: "inherit" });
    expect(await new Promise((resolve) => killed.once("close", (_code, signal) => resolve(signal)))).toBe("SIGKILL");
    await moveStore(from, to, noJournal);
    expect(await contentOf(to)).toEqual(before);
    expect(existsSync(join(dirname(from.file), "hub.db"))).toBe(true);
  });
});
