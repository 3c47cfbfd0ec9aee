import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { newSite } from "../../../hub/fleet/apply-message.ts";
import type { Batch, Person, Store, Writer } from "../../../hub/store/store.ts";
import { findBreak } from "../../../shared/audit/chain.ts";
import type { Journal } from "../../../shared/ports.ts";
import type { ProcessIdentity } from "../../../shared/process/process-identity.ts";
import { FakeMachine } from "../../support/machine.ts";
import { writerOf } from "../../support/writer.ts";
import {
  alerts,
  archived,
  assignment,
  auditEntry,
  crashes,
  event,
  everything,
  joinBatch,
  joinRequest,
  notice,
  progress,
  record,
  run,
  seen,
  session,
  signed,
  site,
  status,
} from "./samples.ts";

/** The contract of the port `store`. `make` returns an empty one. */
export function storeContract(
  name: string,
  make: (journal: Journal, machine: ProcessIdentity) => Store | Promise<Store>,
  { hubs }: { hubs: "on one machine" | "on several machines" } = { hubs: "on one machine" },
): void {
  describe(`store contract: ${name}`, () => {
    let store: Store;
    let writer: Writer;
    let machine: FakeMachine;
    const trace: string[] = [];
    /** `effect place` at which the journal throws, in place of a kill. */
    let killAt: string | undefined;

    beforeEach(async () => {
      killAt = undefined;
      machine = new FakeMachine();
      store = await make((effect, place) => {
        trace.push(`${effect} ${place}`);
        if (killAt === `${effect} ${place}`) throw new Error("killed");
      }, machine);
      writer = await writerOf(store, "a", 10_000);
      trace.splice(0);
    });
    afterEach(() => store.close());

    it("is empty at first, with term 1", async () => {
      expect(await store.load()).toEqual({
        meta: { term: 1, restored: null },
        sites: [],
        runs: [],
        archive: [],
        assignments: [],
        rollouts: [],
        statuses: [],
        crashes: [],
        alerts: { alerts: [], pending: {} },
        roots: [],
        records: [],
        diffs: [],
        joinBatches: [],
        joinRequests: [],
        sessions: [],
      });
      expect(await store.events({ limit: 10 })).toEqual([]);
    });

    it.each([200, 201])("loads all of %i sites, which are more than it reads at once", async (length) => {
      const ids = Array.from({ length }, (_, index) => `s${1000 + index}`);
      const batch = { sites: ids.map((id) => site(id)), assignments: ids.map((id) => assignment(id)) };
      await writer.commit("first", batch);
      expect(await store.load()).toMatchObject(batch);
    });

    it("says from when it has all events of the sites that have lost their first ones", async () => {
      const row = (id: string, number: number, at: number) => ({
        site: id,
        at,
        event: { number, at: "2026-11-02T08:00:00Z", kind: "started" as const },
      });
      const events = [row("s1", 1, 50), row("s2", 7, 20), row("s2", 8, 60), row("s3", 4, 30)];
      await writer.commit("first", { sites: ["s1", "s2", "s3"].map((id) => site(id)), events });
      expect(await Promise.all([undefined, "s1", "s2", ""].map((id) => store.eventsCutAt(id)))).toEqual([
        30,
        null,
        20,
        null,
      ]);
    });

    it("loads what was committed, in a fixed order", async () => {
      await writer.commit("first", {
        sites: [site("s2"), site("s1")],
        runs: [run("late", { startedAt: 3 }), run("same-b", { startedAt: 2 }), run("same-a", { startedAt: 2 })],
        assignments: [assignment("s2"), assignment("s1")],
        rollouts: [seen("pos"), seen("base")],
        statuses: [status("pos"), status("base")],
        crashes: [crashes("pos"), crashes("base")],
        alerts: alerts("s1"),
        records: [record("s2", "two"), record("s1", "one")],
        root: { number: 10, document: signed("root 10") },
      });
      await writer.commit("second", {
        meta: { term: 4, restored: null },
        root: { number: 9, document: signed("root 9") },
      });
      expect(await store.load()).toEqual({
        meta: { term: 4, restored: null },
        sites: [site("s1"), site("s2")],
        runs: [run("late", { startedAt: 3 }), run("same-b", { startedAt: 2 }), run("same-a", { startedAt: 2 })],
        archive: [],
        assignments: [assignment("s1"), assignment("s2")],
        rollouts: [seen("base"), seen("pos")],
        statuses: [status("base"), status("pos")],
        crashes: [crashes("base"), crashes("pos")],
        alerts: alerts("s1"),
        roots: [signed("root 9"), signed("root 10")],
        records: [record("s1", "one"), record("s2", "two")],
        diffs: [],
        joinBatches: [],
        joinRequests: [],
        sessions: [],
      });
    });

    it("stores diffs by their hash, and deletes all diffs of a run", async () => {
      const diff = (object: string) => ({ objects: [{ object, action: "create" as const }], unchanged: 3 });
      const stored = (run: string, hash: string) => ({ run, hash, diff: diff(`${run} ${hash}`) });
      await writer.commit("first", { diffs: [stored("r2", "a"), stored("r1", "b"), stored("r1", "a")] });
      await writer.commit("second", { diffs: [{ run: "r1", hash: "a", diff: diff("anew") }] });
      expect((await store.load()).diffs).toEqual([
        { run: "r1", hash: "a" },
        { run: "r1", hash: "b" },
        { run: "r2", hash: "a" },
      ]);
      expect(await store.diff("r1", "a")).toEqual(diff("anew"));
      expect(await store.diff("r1", "c")).toBeNull();
      await writer.commit("third", { obsoleteDiffs: ["r1", "r9"] });
      expect(await store.diff("r1", "b")).toBeNull();
      expect(await store.diff("r2", "a")).toEqual(diff("r2 a"));
      expect((await store.load()).diffs).toEqual([{ run: "r2", hash: "a" }]);
    });

    it("replaces rows with the same name, and keeps the others", async () => {
      await writer.commit("first", everything);
      const changed: Batch = {
        sites: [site("s1", { boot: "b2", event: 9, report: null })],
        runs: [run("r1", { phase: { kind: "completed", at: 5 } })],
        assignments: [assignment("s1", { frame: new Uint8Array(0), assigned: {} })],
        rollouts: [seen("pos", { sha256: null, version: null, refused: "the file was deleted" })],
        statuses: [status("pos", "success")],
        crashes: [{ bundle: "pos", entries: [] }],
        alerts: alerts("s2"),
        trouble: { at: 10, causes: { s1: { "unhealthy pos": [1, 5] as const } }, silences: {} },
        records: [record("s1", "newer")],
        root: { number: 1, document: signed("other bytes") },
        joinBatches: [joinBatch("stores", { revoked: { at: 5, by: "ada" } })],
        joinRequests: [{ ...joinRequest("j1", "stores"), joined: true }],
        sessions: [session("c1", 9)],
      };
      await writer.commit("second", changed);
      expect(await store.load()).toEqual({
        meta: { term: 3, restored: null },
        sites: changed.sites,
        // A batch without the site keeps its row.
        runs: [run("r1", { phase: { kind: "completed", at: 5 } }, [["s1", progress(0)]])],
        archive: [archived("r0")],
        assignments: changed.assignments,
        rollouts: changed.rollouts,
        statuses: changed.statuses,
        crashes: changed.crashes,
        alerts: changed.alerts,
        trouble: changed.trouble,
        records: changed.records,
        roots: [signed("other bytes")],
        diffs: [{ run: "r1", hash: "h1" }],
        joinBatches: changed.joinBatches,
        joinRequests: changed.joinRequests,
        sessions: changed.sessions,
      });
    });

    it("deletes single join requests, and a join batch with all of its requests", async () => {
      const requests = [
        joinRequest("j4", null),
        joinRequest("j3", "b2"),
        joinRequest("j2", "b1"),
        joinRequest("j1", "b1"),
      ];
      await writer.commit("first", { joinBatches: [joinBatch("b2"), joinBatch("b1")], joinRequests: requests });
      await writer.commit("second", { obsoleteJoinBatches: ["b1"], obsoleteJoinRequests: ["j3", "j9"] });
      const { joinBatches, joinRequests } = await store.load();
      expect([joinBatches, joinRequests]).toEqual([[joinBatch("b2")], [joinRequest("j4", null)]]);
    });

    it("writes the changed sites of a run, keeps the others in order, and writes the plan once", async () => {
      const plan = { seed: "frozen", waves: [], left: [], doubly: [] };
      const first = [["s2", progress(0)] as const, ["s1", progress(0)] as const];
      await writer.commit("first", { runs: [run("r1", { plan }, first), run("r2", {}, first)] });
      const later = [["s0", progress(1)] as const, ["s1", progress(0, "succeeded")] as const];
      await writer.commit("second", { runs: [run("r1", { commit: "c2" }, later)] });
      const sites = [
        ["s2", progress(0)] as const,
        ["s1", progress(0, "succeeded")] as const,
        ["s0", progress(1)] as const,
      ];
      expect((await store.load()).runs).toEqual([run("r1", { commit: "c2", plan }, sites), run("r2", {}, first)]);
    });

    it("loads only the summary of an archived run, and reads its sites on request", async () => {
      const sites = [["s2", progress(0)] as const, ["s1", progress(0)] as const];
      await writer.commit("first", { runs: [run("r9", {}, sites), run("r10"), run("r11")] });
      await writer.commit("second", { archive: [archived("r9"), archived("r10")] });
      expect(await store.load()).toMatchObject({ runs: [run("r11")], archive: [archived("r9"), archived("r10")] });
      expect([await store.run("r9"), await store.run("r1")]).toEqual([run("r9", {}, sites), null]);
      await writer.commit("third", { unarchived: ["r9"] });
      expect(await store.load()).toMatchObject({
        runs: [run("r9", {}, sites), run("r11")],
        archive: [archived("r10")],
      });
    });

    it("is not affected when the caller changes its values afterwards", async () => {
      const mine = { ...assignment("s1"), frame: new Uint8Array([7]) };
      await writer.commit("first", { assignments: [mine] });
      mine.frame[0] = 8;
      mine.site = "changed";
      (await store.load()).assignments[0]?.frame.fill(9);
      expect((await store.load()).assignments).toEqual([assignment("s1", { frame: new Uint8Array([7]) })]);
    });

    describe("events", () => {
      it("are listed in pages, newest first, of all sites or one", async () => {
        await writer.commit("first", {
          events: [1, 2, 3].flatMap((number) =>
            ["s1", "s2"].map((of) => ({ site: of, at: number * 10, event: event(number) })),
          ),
        });
        const all = await store.events({ limit: 10 });
        expect(all.map(({ site: of, at, event: it }) => [of, at, it.number])).toEqual([
          ["s2", 30, 3],
          ["s1", 30, 3],
          ["s2", 20, 2],
          ["s1", 20, 2],
          ["s2", 10, 1],
          ["s1", 10, 1],
        ]);
        expect(all[0]?.event).toEqual(event(3));
        const [, , third = all[0]] = all;
        expect(await store.events({ limit: 2, before: third?.row ?? 0 })).toEqual(all.slice(3, 5));
        const ofSite = all.filter((stored) => stored.site === "s1");
        expect(await store.events({ site: "s1", limit: 10 })).toEqual(ofSite);
        expect(await store.events({ site: "s1", limit: 1, before: ofSite[1]?.row ?? 0 })).toEqual(ofSite.slice(2));
        expect(await store.events({ site: "s3", limit: 10 })).toEqual([]);
      });

      it("are stored once for each site and number, and the first one is kept", async () => {
        await writer.commit("first", { events: [{ site: "s1", at: 10, event: event(5) }] });
        const again = [event(5, "again"), event(4), event(6), event(6, "again")];
        await writer.commit("second", { events: again.map((each) => ({ site: "s1", at: 20, event: each })) });
        await writer.commit("third", { events: [{ site: "s2", at: 30, event: event(5) }] });
        const stored = await store.events({ limit: 10 });
        expect(stored.map(({ site: of, at, event: it }) => [of, at, it])).toEqual([
          ["s2", 30, event(5)],
          ["s1", 20, event(6)],
          ["s1", 20, event(4)],
          ["s1", 10, event(5)],
        ]);
        // Repeated events need no rows, or they would displace old events.
        expect(stored.map(({ row }) => row)).toEqual([4, 3, 2, 1]);
      });

      it("of the hub itself have no site, and get their numbers from the store", async () => {
        await writer.commit("first", { notices: [notice("a"), notice("a")] });
        await writer.commit("second", { notices: [notice("b")], events: [{ site: "s1", at: 1, event: event(1) }] });
        const own = await store.events({ site: "", limit: 10 });
        expect(own.map(({ site: of, at, event: it }) => [of, at, it.number, it.words])).toEqual([
          ["", 2_000, 3, "b"],
          ["", 2_000, 2, "a"],
          ["", 2_000, 1, "a"],
        ]);
        expect(own[0]?.event).toEqual({ ...notice("b").event, number: 3 });
        expect(await store.events({ limit: 10 })).toHaveLength(4);
      });
    });

    it("keeps when each site connected and went away", async () => {
      const change = (site: string, at: number, isOnline: boolean) => ({ site, at, isOnline });
      await writer.commit("first", { connections: [change("s1", 10, true), change("s2", 10, true)] });
      await writer.commit("second", { connections: [change("s1", 20, false), change("s1", 20, true)] });
      await writer.commit("third", { connections: [change("s1", 30, true)] });
      const [first, ...newest] = await store.connections({ site: "s1", limit: 10 });
      expect(first).toEqual({ at: 10, isOnline: true });
      expect(newest).toEqual([
        { at: 20, isOnline: false },
        { at: 30, isOnline: true },
      ]);
      expect(await store.connections({ site: "s1", limit: 2 })).toEqual(newest);
      expect(await store.connections({ site: "s3", limit: 10 })).toEqual([]);
      const sites = ["s1", "s2"].map(newSite);
      await writer.commit("fourth", { sites, connections: [change("s1", 15, false)] });
      expect([...(await store.lastDisconnects())]).toEqual([["s1", 20]]);
    });

    it("keeps each ended fault once, and finds those that overlap a period", async () => {
      const usual = { site: "s1", cause: "offline", since: 1, until: 10, isUsual: true as const };
      const early = { site: "s1", cause: "unhealthy", bundle: "pos", since: 5, until: 20 };
      const late = { site: "s2", cause: "offline", since: 15, until: 30, isLate: true as const };
      await writer.commit("first", { faults: [late, usual] });
      await writer.commit("again", { faults: [late, early] });
      const all = { since: 0, until: 99, limit: 10 };
      expect(await store.faults(all)).toEqual([late, early]);
      expect(await store.faults({ ...all, site: "s1", withUsual: true })).toEqual([early, usual]);
      expect(await store.faults({ ...all, since: 21 })).toEqual([late]);
      expect(await store.faults({ ...all, until: 14 })).toEqual([early]);
      expect(await store.faults({ ...all, limit: 1 })).toEqual([late]);
    });

    describe("a commit", () => {
      it("is named in the journal, and has no effect if it is killed", async () => {
        await writer.commit("first", everything);
        const before = await observe(store);
        const next: Batch = {
          meta: { term: 9, restored: null },
          sites: [site("s9")],
          archive: [archived("r1")],
          runs: [run("r9")],
          assignments: [assignment("s9")],
          rollouts: [seen("r9")],
          statuses: [status("r9")],
          crashes: [crashes("r9")],
          alerts: alerts("s9"),
          trouble: { at: 11, causes: {}, silences: {} },
          diffs: [{ run: "r9", hash: "h9", diff: { objects: [], unchanged: 1 } }],
          records: [record("s9", "r")],
          root: { number: 9, document: signed("r") },
          events: [{ site: "s1", at: 1, event: event(99) }],
          notices: [notice("n")],
          connections: [{ site: "s1", at: 2_000, isOnline: false }],
          faults: [{ site: "s9", cause: "offline", since: 1, until: 2 }],
          joinBatches: [joinBatch("b9")],
          joinRequests: [joinRequest("j9", "b9")],
          sessions: [session("c9")],
          audit: [auditEntry("next")],
        };
        for (const place of ["before", "between"]) {
          killAt = `store.next ${place}`;
          await expect(writer.commit("next", next)).rejects.toThrow("killed");
          expect(await observe(store)).toEqual(before);
        }
        killAt = "store.next after";
        trace.splice(0);
        await expect(writer.commit("next", next)).rejects.toThrow("killed");
        expect(trace).toEqual(["store.next before", "store.next between", "store.next after"]);
        const after = await observe(store);
        for (const key of Object.keys(before) as (keyof typeof before)[]) {
          expect(after[key], key).not.toEqual(before[key]);
        }
      });

      it("without content changes nothing", async () => {
        await writer.commit("first", everything);
        const before = await observe(store);
        await writer.commit("nothing", {});
        expect(await observe(store)).toEqual(before);
      });

      it("can start before the previous one has ended", async () => {
        await Promise.all(
          [1, 2, 3].map((term) => writer.commit("term", { meta: { term, restored: null }, sites: [site(`s${term}`)] })),
        );
        const { meta, sites } = await store.load();
        expect(meta).toEqual({ term: 3, restored: null });
        expect(sites.map(({ id }) => id)).toEqual(["s1", "s2", "s3"]);
      });
    });

    describe("people", () => {
      const ada: Person = { name: "ada", hash: "h1", roles: ["operator"], emails: ["ada@example.com"], createdAt: 5 };

      it("are found by the hash of their token until it is revoked, without a lease, and events record it", async () => {
        await store.createToken({ ...ada, name: "bob", hash: "h2" }, notice("bob came"));
        await store.createToken(ada, notice("ada came"));
        expect(await store.findPerson("h1")).toEqual(ada);
        expect((await store.listPeople()).map(({ name: of }) => of)).toEqual(["ada", "bob"]);
        expect(await store.revokeToken("ada", notice("ada went"))).toBe(true);
        expect(await store.revokeToken("ada", notice("nobody went"))).toBe(false);
        expect(await store.findPerson("h1")).toBeNull();
        await store.createToken({ ...ada, hash: "h3" }, notice("ada came again"));
        const words = (await store.events({ limit: 10 })).map(({ event: { words: of } }) => of);
        expect(words).toEqual(["ada came again", "ada went", "ada came", "bob came"]);
      });

      it("have a last use, which brings no revoked token back", async () => {
        await store.createToken(ada, notice("ada came"));
        await store.markTokenUsed("h1", 1_800_000_000_000);
        expect(await store.listPeople()).toEqual([{ ...ada, usedAt: 1_800_000_000_000 }]);
        await store.revokeToken("ada", notice("ada went"));
        await store.markTokenUsed("h1", 1_800_000_000_001);
        expect(await store.listPeople()).toEqual([]);
      });

      it("have one token each", async () => {
        await store.createToken(ada, notice("ada came"));
        await expect(store.createToken({ ...ada, hash: "h9" }, notice("again"))).rejects.toMatchObject({
          code: "busy",
        });
        expect(await store.listPeople()).toEqual([ada]);
        expect(await store.events({ limit: 10 })).toHaveLength(1);
      });
    });

    it("keeps sessions until they end", async () => {
      await writer.commit("session", { sessions: [session("c1"), session("c2")] });
      await writer.commit("session", { sessions: [session("c1", 9)], endedSessions: ["c2", "c3"] });
      expect((await store.load()).sessions).toEqual([session("c1", 9)]);
    });

    it("adds what people change to one chain, also without a lease, and reads it in pages", async () => {
      const person: Person = { name: "ada", hash: "h1", roles: ["admin"], emails: [], createdAt: 5 };
      await writer.commit("audit", { audit: [auditEntry("a"), auditEntry("b")] });
      await store.createToken(person, notice("ada came"), [auditEntry("c")]);
      await store.revokeToken("ada", notice("ada went"), [auditEntry("d")]);
      await store.revokeToken("ada", notice("ada went"), [auditEntry("e")]);
      const rows = await store.audit({ limit: 3 });
      expect(rows.map(({ number, reason }) => [number, reason])).toEqual([
        [4, "d"],
        [3, "c"],
        [2, "b"],
      ]);
      rows.push(...(await store.audit({ before: 2, limit: 3 })));
      expect(rows).toHaveLength(4);
      expect(findBreak(rows.toReversed())).toBeNull();
    });

    describe("the lease", () => {
      it("has one holder at a time, and after it expired another one with a higher epoch", async () => {
        expect(writer.epoch).toBe(1);
        expect(await store.acquireLease("b", 10_000)).toBeNull();
        machine.time += 9_999;
        expect(await store.acquireLease("b", 10_000)).toBeNull();
        machine.time += 1;
        expect(await store.acquireLease("b", 10_000)).toMatchObject({ epoch: 2 });
        expect(await store.acquireLease("c", 10_000)).toBeNull();
      });

      it("is valid as long as it is renewed", async () => {
        machine.time += 8_000;
        await writer.renew(10_000);
        machine.time += 8_000;
        expect(await store.acquireLease("b", 10_000)).toBeNull();
        await writer.renew(1_000);
        machine.time += 1_000;
        expect(await store.acquireLease("b", 10_000)).not.toBeNull();
      });

      it("can be released, or requested again, by its holder", async () => {
        await writer.release();
        const second = await writerOf(store, "b");
        expect(second.epoch).toBe(2);
        expect(await store.acquireLease("b", 10_000)).toMatchObject({ epoch: 3 });
        await second.release();
        expect(await store.acquireLease("c", 10_000)).toBeNull();
      });

      it.each([
        ["process that ended", (of: FakeMachine) => void of.gone.add("a")],
        ["clock that started again without a reboot", (of: FakeMachine) => (of.time = -5_000)],
      ])("of a %s has ended", async (_what, change) => {
        change(machine);
        expect(await store.acquireLease("b", 10_000)).toMatchObject({ epoch: 2 });
      });

      it(`of another boot ${hubs === "on one machine" ? "has ended" : "may be that of another machine"}`, async () => {
        machine.boot = "boot-2";
        machine.gone.add("a");
        const second = await store.acquireLease("a", 10_000);
        expect(second?.epoch ?? null).toBe(hubs === "on one machine" ? 2 : null);
      });

      it("fences the holder that lost it: its commits and renewals are refused", async () => {
        await writer.commit("first", everything);
        machine.time += 10_000;
        const second = await writerOf(store, "b", 10_000);
        const before = await observe(store);
        const late = {
          sites: [site("s1", { event: 99 })],
          notices: [notice("late")],
          meta: { term: 9, restored: null },
        };
        await expect(writer.commit("late", late)).rejects.toMatchObject({ code: "fenced" });
        await expect(writer.renew(10_000)).rejects.toMatchObject({ code: "fenced" });
        await writer.release();
        expect(await observe(store)).toEqual(before);
        expect(await store.acquireLease("c", 10_000)).toBeNull();
        await second.commit("mine", late);
        expect(await observe(store)).not.toEqual(before);
      });

      it("that expired can still write until another holder takes it", async () => {
        machine.time += 60_000;
        await writer.commit("first", everything);
        await writer.renew(10_000);
        expect(await store.acquireLease("b", 10_000)).toBeNull();
      });

      it("is requested without a write, and named in the journal when it is taken", async () => {
        await store.acquireLease("b", 10_000);
        expect(trace).toEqual([]);
        machine.time += 10_000;
        killAt = "lease.take between";
        await expect(store.acquireLease("b", 10_000)).rejects.toThrow("killed");
        await writer.commit("first", everything);
        killAt = undefined;
        expect(await store.acquireLease("b", 10_000)).toMatchObject({ epoch: 2 });
      });
    });
  });
}

/** The whole content of a store. */
export async function observe(store: Store) {
  return {
    ...(await store.load()),
    events: await store.events({ limit: 100_000 }),
    audit: await store.audit({ limit: 100_000 }),
    connections: await store.connections({ site: "s1", limit: 100_000 }),
    faults: await store.faults({ since: 0, until: Number.MAX_SAFE_INTEGER, withUsual: true, limit: 100_000 }),
  };
}

/** Only for the real stores: the checks of the simulation need all events. */
export function retentionContract(make: () => Store | Promise<Store>): void {
  it("keeps the history of each site by age, and its newest rows however old", async () => {
    const store = await make();
    const writer = await writerOf(store);
    const add = (of: string, firstDay: number, days: number) => {
      const rows = Array.from({ length: 2 * days }, (_, index) => {
        const number = 2 * firstDay + index + 1;
        return { site: of, at: number * 43_200_000, event: event(number), isOnline: true };
      });
      const faults = rows.map(({ at }) => ({ site: of, cause: "offline", since: at - 1, until: at }));
      return writer.commit("twice a day", { events: rows, connections: rows, faults });
    };
    const kept = async (of: string) => {
      const query = { site: of, since: 0, until: Number.MAX_SAFE_INTEGER, limit: 1_000 };
      return [
        (await store.events(query)).length,
        (await store.connections(query)).length,
        (await store.faults(query)).length,
      ];
    };
    await add("s1", 0, 120);
    await add("s2", 0, 120);
    await add("s3", 0, 5);
    await add("s1", 120, 1);
    expect(await kept("s1")).toEqual([2 * 91, 2 * 46, 2 * 91]);
    // As with a clock that jumps ahead.
    await add("s1", 9_000, 1);
    await add("s3", 9_000, 1);
    expect(await kept("s1")).toEqual([100, 20, 5]);
    expect(await kept("s2")).toEqual([240, 240, 240]);
    expect(await kept("s3")).toEqual([12, 12, 5]);
    await store.close();
  });
}
