/**
 * Plays the shops against the hub's real watch of trouble, store, status and alerts. The shops'
 * reports go straight into the hub's snapshot, and no release runs. The hub restarts each week.
 */
import { setImmediate } from "node:timers/promises";
import type { FleetMember } from "../../../hub/fleet/site.ts";
import { rememberOutages } from "../../../hub/fleet/trouble-record.ts";
import { TroubleWatch } from "../../../hub/process/trouble-watch.ts";
import { sqliteStore } from "../../../hub/store/sqlite.ts";
import type { Snapshot } from "../../../hub/views/snapshot.ts";
import type { ReportItem } from "../../../shared/contract/messages/report.ts";
import { noJournal } from "../../../shared/ports.ts";
import { siteOf, snapshotOf } from "../../hub/views/sample.ts";
import { quiet } from "../../support/quiet-log.ts";
import { writerOf } from "../../support/writer.ts";
import { type Limits, Oracle } from "./oracle.ts";
import { Pager } from "./pager.ts";
import { BUNDLES, DAY, type Fleet, HOUR, isSilence, type Trouble } from "./shops.ts";

const MONDAY = Date.parse("2026-11-02T00:00:00Z");
const MINUTE_MS = 60_000;
/** To save time, the hub looks each minute only while an incident begins. */
const STEP = 5;

/** Returns one oracle for each setting of the limits. */
export async function playMonth(fleet: Fleet, days: number, settings: readonly Limits[]): Promise<Oracle[]> {
  const { shops, backends, carriers } = fleet;
  const members = shops.map(({ id }) => siteOf(id, {}, { now: MONDAY }));
  const changes = Map.groupBy(
    shops.flatMap(({ troubles }, index) =>
      troubles.flatMap(({ from, until }) => [from, until].map((at) => ({ at, index }))),
    ),
    ({ at }) => at,
  );
  const pagers = settings.map((limits) => ({ pager: new Pager(limits), oracle: new Oracle(fleet, limits) }));
  const store = sqliteStore({ file: ":memory:", journal: noJournal });
  const writer = await writerOf(store, "hub", 86_400_000);
  let [now, look] = [MONDAY, (): void => {}];
  const clock = {
    now: () => now,
    monotonic: () => now,
    after: (_: number, run: () => void) => ((look = run), () => {}),
  };
  const empty = snapshotOf();
  const read = (): Snapshot => ({ ...empty, now, members, trouble: watch.current });
  const start = async (): Promise<TroubleWatch> => {
    const { trouble: stored } = await store.load();
    const limits = { offlineMs: HOUR * MINUTE_MS, stuckMs: 2 * HOUR * MINUTE_MS };
    const started = new TroubleWatch({
      ...limits,
      stored,
      members,
      read,
      store,
      writer,
      clock,
      log: quiet,
    });
    await started.load();
    started.start();
    return started;
  };
  let watch = await start();

  for (let minute = 0; minute < days * DAY; minute += 1) {
    now = MONDAY + minute * MINUTE_MS;
    const changed = new Set(changes.get(minute)?.map(({ index }) => index));
    for (let index = minute % (6 * HOUR); index < shops.length; index += 6 * HOUR) changed.add(index);
    for (const index of minute === 0 ? shops.keys() : changed) {
      const troubles = shops[index]?.troubles.filter(({ from, until }) => from <= minute && minute < until) ?? [];
      members[index] = withReport(members[index] as FleetMember, troubles, now);
      for (const { oracle } of pagers) oracle.notice(index, troubles, minute);
    }
    const isBusy = [...backends, ...carriers].some(({ from }) => minute >= from && minute < from + 25);
    if (minute % STEP !== 0 && !isBusy) continue;
    look();
    await setImmediate();
    if (minute % (7 * DAY) === 2 * DAY + 3 * HOUR) watch = await start();
    for (const { pager, oracle } of pagers) {
      const { sent, open } = pager.look(read());
      for (const alert of sent) oracle.receive(alert, minute);
      oracle.check(open, minute);
    }
  }
  await store.close();
  for (const { oracle } of pagers) oracle.checkBounds();
  return pagers.map(({ oracle }) => oracle);
}

function withReport(member: FleetMember, troubles: readonly Trouble[], now: number): FleetMember {
  const { site } = member;
  if (troubles.some(isSilence))
    return site.presence === "offline" ? member : { ...member, site: { ...site, presence: "offline", offlineAt: now } };
  if (site.report === null) throw new Error("the sample site has no report");
  const items = BUNDLES.map((bundle) => {
    const objects = { total: 1, healthy: troubles.some(({ what }) => what === bundle) ? 0 : 1, drifted: 0 };
    return { ...(site.report?.body.items[0] as ReportItem), bundle, objects };
  });
  const body = { ...site.report.body, items };
  const report = { body, at: now };
  return { ...member, site: { ...rememberOutages(site, body, now), presence: "online", heardAt: now, report } };
}
