import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it } from "vitest";
import { postgresStore } from "../../../hub/store/postgres.ts";
import { sqliteStore } from "../../../hub/store/sqlite.ts";
import type { Batch } from "../../../hub/store/store.ts";
import { noJournal } from "../../../shared/ports.ts";
import { memoryStore } from "../../sim/hub/memory-store.ts";
import { fc } from "../../support/property.ts";
import { writerOf } from "../../support/writer.ts";
import { NEEDS_POSTGRES, PostgresServer } from "./postgres-server.ts";
import { assignment, event, notice, progress, record, run, seen, signed, site } from "./samples.ts";
import { observe } from "./suite.ts";

// Only a few names, so that batches change the same rows.
const id = fc.constantFrom("s1", "s2", "s3");
const small = fc.integer({ min: 1, max: 5 });
const text = fc.string({ unit: "grapheme", maxLength: 5 });

function few<T>(of: fc.Arbitrary<T>): fc.Arbitrary<T[]> {
  return fc.array(of, { maxLength: 3 });
}

const batch: fc.Arbitrary<Batch> = fc.record(
  {
    meta: fc.record(
      {
        term: small,
        restored: fc.option(fc.constant("from a copy")),
        freezes: fc.constant([{ who: "ada", reason: "holidays", from: 5, until: null }]),
        paused: fc.constant({ at: 5, by: [{ who: "ada", reason: "tills are down" }] }),
        requests: fc.constant([{ who: "ada", what: "resume", at: 5 }]),
      },
      { requiredKeys: ["term", "restored"] },
    ),
    sites: few(fc.tuple(id, small).map(([of, last]) => site(of, { event: last }))),
    events: few(fc.tuple(id, small, text)).map((rows) =>
      rows.map(([of, number, words]) => ({ site: of, at: number, event: event(number, words) })),
    ),
    // The plan of a run never changes.
    runs: few(
      fc.tuple(small, text, few(fc.tuple(id, small))).map(([n, words, rows]) =>
        run(
          `r${n}`,
          { startedAt: n % 3, commit: words },
          rows.map(([of, wave]) => [of, progress(wave)]),
        ),
      ),
    ),
    assignments: few(fc.tuple(id, small).map(([of, byte]) => assignment(of, { frame: Uint8Array.of(byte) }))),
    rollouts: few(fc.tuple(id, fc.option(text)).map(([name, refused]) => seen(name, { refused }))),
    root: fc.tuple(small, text).map(([number, words]) => ({ number, document: signed(words) })),
    records: few(fc.tuple(id, text).map(([of, words]) => record(of, words))),
    notices: few(text.map(notice)),
  },
  { requiredKeys: [] },
);

it("the stores in memory and on disk behave the same for any sequence of commits", async () => {
  const folder = mkdtempSync(join(tmpdir(), "skerry-data-"));
  let files = 0;
  try {
    await fc.assert(
      fc.property(fc.array(batch, { maxLength: 12 }), async (batches) => {
        const file = join(folder, `${(files += 1)}.db`);
        const memory = memoryStore();
        let disk = sqliteStore({ file, journal: noJournal });
        const writers = [await writerOf(disk), await writerOf(memory)];
        try {
          for (const each of batches) {
            for (const writer of writers) await writer.commit("batch", each);
            const page = { limit: 3, before: 6 };
            expect(await disk.events(page)).toEqual(await memory.events(page));
          }
          expect(await observe(disk)).toEqual(await observe(memory));
          await disk.close();
          disk = sqliteStore({ file, journal: noJournal });
          expect(await observe(disk)).toEqual(await observe(memory));
        } finally {
          await disk.close();
        }
      }),
      { numRuns: 40 },
    );
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
});

it("PostgreSQL behaves as the store in memory for any sequence of commits", NEEDS_POSTGRES, async () => {
  const server = await PostgresServer.start();
  let databases = 0;
  try {
    await fc.assert(
      fc.property(fc.array(batch, { maxLength: 12 }), async (batches) => {
        const url = await server.database(`any_${(databases += 1)}`);
        const memory = memoryStore();
        const store = await postgresStore({ url }, { journal: noJournal });
        try {
          const writers = [await writerOf(store), await writerOf(memory)];
          for (const each of batches) for (const writer of writers) await writer.commit("batch", each);
          expect(await observe(store)).toEqual(await observe(memory));
        } finally {
          await store.close();
        }
      }),
      { numRuns: 40 },
    );
  } finally {
    await server.remove();
  }
});
