import Sqlite from "better-sqlite3";
import { describe, expect, it } from "vitest";
import { newSite } from "../../../hub/fleet/apply-message.ts";
import type { Site } from "../../../hub/fleet/site.ts";
import { oldestFirst } from "../../../hub/rollout/model/archived-run.ts";
import { allOf, type Reason, WHOLE_RUN } from "../../../hub/rollout/model/reason.ts";
import { runFromStore, type StoredRun } from "../../../hub/rollout/model/stored-run.ts";
import { revertFactsOf } from "../../../hub/rollout/status/revert-facts.ts";
import type { ApiReason } from "../../../hub/store/migrations/api-reasons.ts";
import { type FlatRun, runFromFlat } from "../../../hub/store/migrations/flat-runs.ts";
import { withBlockCodes } from "../../../hub/store/migrations/old-sites.ts";
import { missingHints } from "../../../hub/store/migrations/revert-hints.ts";
import { sqliteStore } from "../../../hub/store/sqlite.ts";
import type { Store } from "../../../hub/store/store.ts";
import { type Journal, noJournal } from "../../../shared/ports.ts";
import { revertCommand } from "../../../shared/texts/revert-advice.ts";
import { storedDatabase } from "../../lab/released/stored-database.ts";
import { RELEASES } from "../../lab/released/stored-fleet.ts";
import { fleetAfter } from "../rollout/tables/events.ts";

function inFile<T>(file: string, work: (database: Sqlite.Database) => T): T {
  const database = new Sqlite(file);
  try {
    return work(database);
  } finally {
    database.close();
  }
}

const column = (file: string, sql: string): unknown[] =>
  inFile(file, (database) => database.prepare(sql).pluck().all());

async function inStore<T>(file: string, work: (store: Store) => Promise<T>, journal: Journal = noJournal): Promise<T> {
  const store = sqliteStore({ file, journal });
  try {
    return await work(store);
  } finally {
    await store.close();
  }
}

const ROWS_OF_RUNS = "SELECT body FROM runs UNION ALL SELECT body FROM archive UNION ALL SELECT body FROM run_sites";

describe.each(RELEASES)("the database of %s", (release) => {
  it("keeps each run and each of its sites, and has no row in an old form", async () => {
    const file = storedDatabase(release);
    const ids = column(file, "SELECT id FROM runs ORDER BY rowid") as string[];
    const outcomes = column(file, "SELECT run || ' ' || site || ' ' || (body ->> 'outcome') FROM run_sites");
    const runs = await inStore(file, (store) => Promise.all(ids.map(async (id) => (await store.run(id)) as StoredRun)));
    expect(ids.length).toBeGreaterThan(0);
    expect(runs.map(({ run }) => run.id)).toEqual(ids);
    for (const { run } of runs) {
      const kind = { kind: expect.any(String) };
      expect(run).toMatchObject({ stage: kind, purpose: kind, lateSites: {}, spec: {}, plan: {} });
    }
    const found = runs.flatMap(({ run, sites }) => sites.map(([site, { outcome }]) => `${run.id} ${site} ${outcome}`));
    expect(found.toSorted()).toEqual(outcomes.toSorted());
    const oldForms =
      /"(?:back|returnTo|known|catchUp|words)":|"given":\[\d|"rollbackTo":\d|"kind":"(?:cannotPass|nobody)"/;
    expect(column(file, ROWS_OF_RUNS).filter((body) => oldForms.test(String(body)))).toEqual([]);
    expect(column(file, `SELECT site FROM assignments WHERE assigned LIKE '%"kind":"return"%'`)).toEqual([]);
  });
});

it.each<[stored: object, waitsFor: string | undefined]>([
  [{ outcome: "deferred", code: null }, "window"],
  [{ outcome: "deferred", code: "policy", why: "its takeover needs an approval" }, "takeover"],
  [{ outcome: "deferred", code: "claimed", why: "another bundle has one of its objects" }, "conflict"],
  [{ outcome: "deferred", code: "claimed" }, "other-bundle"],
  [{ outcome: "deferred", code: "not-found", why: 'the check says "code":null' }, "untested"],
  [{ outcome: "ineligible", code: "rollback" }, "pinned"],
  [{ outcome: "ineligible", code: "rollback", notReady: true }, undefined],
  [{ outcome: "failed", code: "requires" }, undefined],
])("a site that 0.13.0 has stored as %j waits for %s", async (stored, waitsFor) => {
  const file = storedDatabase("0.13.0");
  const [id] = column(file, "SELECT run FROM run_sites LIMIT 1") as string[];
  const progress = { wave: 0, since: 5, assignedAt: null, dueAt: null, ...stored };
  inFile(file, (database) => database.prepare("UPDATE run_sites SET body = ?").run(JSON.stringify(progress)));
  const run = await inStore(file, (store) => store.run(id as string));
  expect(run?.sites[0]?.[1]).toEqual({ ...progress, waitsFor });
});

describe("a migration", () => {
  it("changes nothing if it fails at its end, and succeeds the next time", async () => {
    const [file, undisturbed] = [storedDatabase("0.4.0"), storedDatabase("0.4.0")];
    const before = column(file, ROWS_OF_RUNS);
    const failing: Journal = (effect, place) => {
      if (effect === "database.migrate" && place === "between") throw new Error("the power failed");
    };
    await expect(inStore(file, (store) => store.load(), failing)).rejects.toThrow("the power failed");
    expect(column(file, ROWS_OF_RUNS)).toEqual(before);
    expect(await inStore(file, (store) => store.load())).toEqual(await inStore(undisturbed, (store) => store.load()));
  });

  it("passes the damaged row of an archived run, which only that run needs", async () => {
    const file = storedDatabase("0.3.0");
    inFile(file, (database) => database.exec("UPDATE runs SET body = '{' WHERE id = 'pos-1'"));
    await inStore(file, async (store) => {
      expect((await store.load()).archive.map(({ id }) => id)).toContain("pos-1");
      await expect(store.run("pos-1")).rejects.toThrow("the database is damaged");
    });
  });

  it("converts more rows than fit on one page", async () => {
    const file = storedDatabase("0.11.0");
    const copies = `WITH RECURSIVE numbers (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM numbers WHERE n < 250)
      INSERT INTO runs SELECT 'copy-' || n, started_at, json_set(body, '$.id', 'copy-' || n, '$.rollout', 'copy'), plan
      FROM numbers, runs WHERE id = 'pos-2'`;
    inFile(file, (database) => database.exec(copies));
    const { runs } = await inStore(file, (store) => store.load());
    const purposes = runs.filter(({ run }) => run.rollout === "copy").map(({ run }) => run.purpose);
    expect(purposes).toEqual(Array.from({ length: 250 }, () => ({ kind: "release" })));
  });
});

describe("the advice to revert a run of an older hub", () => {
  it.each([
    ["0.5.0", "loyalty-2", "`skerry rollout revert loyalty --reason TEXT`"],
    ["0.11.0", "pos-3", "`skerry revert pos --reason TEXT`"],
    ["0.11.0", "menu-south-2", "`skerry revert menu --to 1.0.0 --reason TEXT`"],
  ])("for %s and %s is %s", async (release, id, advice) => {
    const run = runFromStore((await inStore(storedDatabase(release), (store) => store.run(id))) as StoredRun);
    expect(revertCommand(revertFactsOf(run))).toBe(advice);
  });

  it.each([
    "north completes v2",
    "north names v1 guarded",
    "north completes v2, north names v1",
    "north completes v2, revert north, a commits, start north",
    "north names v2, abort north, north completes v3",
    "a has a new secret, start north --records-only",
    "north completes v2, north is renamed east",
    "c opens in the south, south completes v1, north completes v2, south names v2, north names v3",
  ])("is that of today's hub after `%s`", (events) => {
    const { hub } = fleetAfter(`a opens, north completes v1, ${events}`);
    const runs = oldestFirst([...hub.archive.values(), ...hub.runs.values()]);
    const hints = missingHints(runs.map(({ keepsContent: _keeps, revertsTo: _to, ...run }) => run));
    for (const { id, keepsContent, revertsTo } of hub.runs.values())
      expect({ id, ...hints.get(id) }).toEqual({ id, keepsContent, revertsTo });
  });
});

describe("the pause of an older hub", () => {
  const failed = [{ site: "a", outcome: "reverted", code: "unhealthy" } as const];
  const sites = allOf(failed);
  const cannotPass = { kind: "cannotPass", wave: "lab", failed, counted: 3, needed: 3 } as const;
  const nobody = { kind: "nobody", wave: "lab", sites: 0 } as const;
  const siteA = { sites: { count: 1, first: [{ site: "a" }] } };
  const paused = (because: ApiReason, pauses: NonNullable<FlatRun["pauses"]>) => {
    const flat = { startedAt: 0, stage: {}, phase: { kind: "paused", because, since: 5 } as const, pauses };
    return runFromFlat(flat);
  };

  it.each<[ApiReason, object]>([
    [
      { kind: "failures", wave: "lab", failed, ended: 5, over: "2%" },
      { kind: "failures", wave: "lab", sites, ended: 5, over: "2%" },
    ],
    [cannotPass, { kind: "cannot-pass", wave: "lab", sites, counted: 3, needed: 3 }],
    [
      { ...cannotPass, broken: true },
      { kind: "stayed-broken", sites },
    ],
    [
      { ...cannotPass, harm: { bundle: "dns" } },
      { kind: "harmed", bundle: "dns", sites },
    ],
    [
      { kind: "notReady", failed, counted: 3, needed: 2 },
      { kind: "not-ready", sites, counted: 3, needed: 2 },
    ],
    [
      { ...nobody, sites: 2 },
      { kind: "no-sites", leftOut: 2 },
    ],
    [
      { ...nobody, sites: 1, unhealthyBefore: ["a"] },
      { kind: "unhealthy-before", leftOut: 1, ...siteA },
    ],
    [
      { ...nobody, lostClaims: ["a"] },
      { kind: "lost-claims", ...siteA },
    ],
    [{ ...nobody, stopsPods: true }, { kind: "no-pods" }],
    [
      { kind: "silent", sites: ["a"], of: 4, atMost: "5%" },
      { kind: "too-many-offline", of: 4, atMost: "5%", ...siteA },
    ],
  ])("%j keeps its cause and its figures", (because, verdict) => {
    expect(paused(because, [{ kind: "gate", because }])).toMatchObject({
      phase: { because: verdict, since: 5 },
      pauses: [{ kind: "gate", verdict }],
    });
  });

  it("is that of the gate if the row called it the pause of a person named `hub`", () => {
    const verdict: Reason = { kind: "restarted", wave: "lab", sites, counted: 1, times: 3 };
    const pauses = [{ kind: "gate", verdict } as const];
    expect(paused({ kind: "person", who: "hub", reason: "restarts" }, pauses).phase).toMatchObject({
      because: verdict,
    });
    const byAda = { kind: "person", who: "ada", reason: "checking" } as const;
    expect(paused(byAda, pauses).phase).toMatchObject({ because: { ...byAda, ...WHOLE_RUN } });
  });
});

it.each([
  ["rushed: not before 2026-12-18T03:00:00Z", [{ bundle: "pos", reason: "rushed", until: "2026-12-18T03:00:00Z" }]],
  ["constructor", undefined],
])("a stored report that waits on `%s` gets the block %j", (waitingOn, blocked) => {
  const report = { body: { items: [{ bundle: "pos", waitingOn }] }, at: 0 };
  const found = withBlockCodes({ ...newSite("s-1"), report } as unknown as Site).report?.body.blocked;
  expect(found).toEqual(blocked?.map((entry) => expect.objectContaining(entry)));
});
