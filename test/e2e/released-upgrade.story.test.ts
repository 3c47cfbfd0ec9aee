import { join } from "node:path";
import { setImmediate } from "node:timers/promises";
import { afterEach, expect, test } from "vitest";
import { Engine } from "../../hub/engine/engine.ts";
import { EngineState } from "../../hub/engine/engine-state.ts";
import { finishUpgrade } from "../../hub/first-start/finish-upgrade.ts";
import { RecordProofs } from "../../hub/repository/record-proof.ts";
import { verifyStoredDocuments } from "../../hub/repository/verify-stored-documents.ts";
import { sqliteStore } from "../../hub/store/sqlite.ts";
import type { Batch, SiteAssignment } from "../../hub/store/store.ts";
import { noJournal } from "../../shared/ports.ts";
import { Undo } from "../lab/demo/undo.ts";
import { FLEETS } from "../lab/released/fleets/list.ts";
import { OPENED_AT, openStoredFleet, RELEASES, type Release } from "../lab/released/stored-fleet.ts";
import { FakeClock } from "../support/clock.ts";
import { keys } from "../support/fleet.ts";
import { quiet } from "../support/quiet-log.ts";
import { writerOf } from "../support/writer.ts";

/**
 * The present engine opens the database of each release, and the test reads every assignment that
 * it signs. No agent answers, so no further wave opens. `released-fleets` follows the
 * same fleets into the clusters.
 */

const DAY_MS = 86_400_000;

const undo = new Undo();
afterEach(() => undo.all());

/** Each key names content, values and site record that a site may start. */
function startable(assignments: readonly SiteAssignment[]): [key: string, text: string][] {
  return assignments.flatMap(({ site, set, assigned }) =>
    set.items
      .filter(({ mode, ended }) => mode === "run" && !ended)
      .map(({ bundle, version, digest, record }): [string, string] => [
        keyOf(site, { digest, values: assigned[bundle]?.values ?? "", record }),
        `${site} ${bundle} ${version}`,
      ]),
  );
}

function keyOf(site: string, { digest, values, record }: { digest: string; values: string; record: number }): string {
  return `${site} ${digest.slice(0, 12)} ${values} ${record}`;
}

/** `changes` gains each assignment that the site neither ran nor had got from the old hub. */
async function upgrade(release: Release): Promise<{ hub: Engine; clock: FakeClock; changes: Set<string> }> {
  const fleet = await openStoredFleet(release, undo);
  const store = sqliteStore({ file: join(fleet.dir, "hub/hub.db"), journal: noJournal });
  undo.add(() => store.close());
  const stored = await store.load();
  const known = new Set([
    ...startable(stored.assignments).map(([key]) => key),
    ...stored.sites.flatMap(({ id, report }) => report?.body.items.map((item) => keyOf(id, item)) ?? []),
  ]);
  const changes = new Set<string>();
  const lease = await writerOf(store);
  const commit = (effect: string, batch: Batch) => {
    for (const [key, text] of startable(batch.assignments ?? [])) if (!known.has(key)) changes.add(text);
    return lease.commit(effect, batch);
  };
  const digest = /[0-9a-f]{64}/.exec(fleet.read("hub.yaml"))?.[0] ?? "";
  const recordProofs = new RecordProofs(keys.assign, digest);
  const { roots, records } = await verifyStoredDocuments(stored, digest, { recordProofs, log: quiet });
  const clock = new FakeClock(Date.parse(OPENED_AT[release]));
  const common = { store, writer: { commit }, clock, log: quiet };
  const hub = new Engine({
    ...common,
    fleet: roots[0]?.root.document.fleet ?? "",
    state: new EngineState(await finishUpgrade(stored, { ...common, records }), roots, records),
    repository: { poll: async () => null },
    readFiles: () => Promise.reject(new Error("these versions have no files")),
    assignKey: keys.assign,
    lifetimeMs: 30 * DAY_MS,
    pollMs: DAY_MS,
    random: () => 0.5,
    journal: noJournal,
  });
  hub.start({ url: "mqtt://memory", publish: async () => {}, close: async () => {} });
  undo.add(() => hub.stop());
  return { hub, clock, changes };
}

test.each(RELEASES)("the upgrade from %s moves no site by itself", async (release) => {
  const { unsent = [], waiting = [] } = FLEETS[release];
  const { hub, clock, changes } = await upgrade(release);
  // The hub first waits a minute for its sites. After two weeks, each freeze has ended.
  for (const ms of [0, 61_000, 61_000, 14 * DAY_MS, 61_000]) {
    clock.advance(ms);
    await setImmediate();
    // A command runs after all decisions that are due.
    await hub.actOnSite({ verb: "sync", site: "s-1", who: "ada", reason: String(clock.now()) });
  }
  expect([...changes].toSorted()).toEqual(unsent);

  const resumed = hub.actOnFleet({ verb: "resume", who: "ada", reason: "checked" });
  const listed = await resumed.then(
    ({ allowed = [] }) => allowed.map(({ site, bundle, to }) => `${site} ${bundle} ${to}`).toSorted(),
    (error: Error) => error.message,
  );
  expect(listed).toEqual(waiting.length === 0 ? "the fleet is not paused" : waiting);
  expect([...changes].toSorted()).toEqual([...unsent, ...waiting].toSorted());
});
