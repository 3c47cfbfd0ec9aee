import { expect, it } from "vitest";
import { eventCounts, eventPage } from "../../../hub/views/pages/event-page.ts";
import { eventList } from "../../../shared/contract/api/fleet.ts";
import { formatTimestamp } from "../../../shared/contract/documents/schema-types.ts";
import { NOW, siteOf } from "../views/sample.ts";
import { ScriptedHub } from "./hub.ts";
import { serveApi } from "./serve.ts";

const MINUTE = 60_000;

/** One event a minute: of the hub by ada, then of a site. */
function hubWith(count: number): ScriptedHub {
  const hub = new ScriptedHub();
  for (let row = 1; row <= count; row += 1) {
    const isOwn = row % 2 === 1;
    const event = { number: row, at: "2026-11-02T07:00:00Z", kind: "run", ...(isOwn && { who: "ada" }) } as const;
    hub.stored.push({ row, site: isOwn ? "" : "s-1", at: NOW + (row - count) * MINUTE, event });
  }
  return hub;
}

it.each<[string, number[], number | null]>([
  ["since=2026-11-02T07:58:00Z", [6, 5, 4], null],
  ["since=2026-11-02T07:58:00Z&limit=2", [6, 5], 5],
  ["since=2026-11-02T07:58:00Z&limit=2&before=5", [4], null],
  ["who=ada", [5, 3, 1], null],
  ["who=ada&limit=2", [5, 3], 3],
  ["who=grace", [], null],
  ["site=", [5, 3, 1], null],
])("finds events by %s", async (query, rows, next) => {
  const { read } = await serveApi(hubWith(6));
  const list = await read(eventList, `/api/v1/events?${query}`);
  expect([list.events.map(({ row }) => row), list.next]).toEqual([rows, next]);
});

it("finds what a person did long ago", async () => {
  const hub = hubWith(3001);
  for (const { event } of hub.stored.slice(1)) delete event.who;
  const { read } = await serveApi(hub);
  expect((await read(eventList, "/api/v1/events?who=ada&limit=1")).events[0]?.row).toBe(1);
});

it("skips the events after `until` without reading them", async () => {
  const hub = hubWith(5000);
  const { events } = hub;
  let rowsRead = 0;
  hub.events = async (query) => {
    const rows = await events.call(hub, query);
    rowsRead += rows.length;
    return rows;
  };
  const until = formatTimestamp(NOW - 4990 * MINUTE);
  const list = await (await serveApi(hub)).read(eventList, `/api/v1/events?until=${until}&limit=3`);
  expect([list.events.map(({ row }) => row), list.next]).toEqual([[9, 8, 7], 7]);
  expect(rowsRead).toBeLessThan(30);
});

it("counts and finds the events of the whole period that the page names", async () => {
  const hub = hubWith(3000);
  for (const row of [2, 1500, 3000]) Object.assign(hub.stored[row - 1]?.event ?? {}, { kind: "reverted" });
  const since = formatTimestamp(NOW - 7 * 1440 * MINUTE);
  for (const filter of [{ kind: "reverted" }, { find: "rolled back" }]) {
    const { events } = await eventPage(hub, { since, ...filter });
    const { counts, countedSince } = await eventCounts(hub, { since, ...filter });
    expect([events.map(({ row }) => row), counts.reverted, countedSince]).toEqual([[3000, 1500, 2], 3, undefined]);
  }
});

it("counts all events without a filter too, and lists each of them once", async () => {
  const hub = hubWith(2500);
  expect(await eventCounts(hub, {})).toEqual({ counts: { run: 2500 } });
  const first = await eventPage(hub, {});
  const second = await eventPage(hub, { before: String(first.next) });
  expect([...first.events, ...second.events].map(({ row }) => row)).toEqual(
    Array.from({ length: 200 }, (_, index) => 2500 - index),
  );
  expect((await eventPage(hub, { before: "101" })).next).toBeNull();
});

it.each([
  [{ find: "Kiel 1" }, [4, 2, 1]],
  [{ find: "s-12" }, [3]],
  [{ site: "s-1" }, [4, 2, 1]],
  [{ site: "s-12" }, [3]],
  [{ find: 'kiel "hold by ada"' }, [3, 1]],
  [{ find: "new instructions" }, [4]],
])("finds by %o the events whose rows show that", async (filter, rows) => {
  const hub = hubWith(5);
  hub.show({
    members: [1, 12].map((each) => ({ ...siteOf(`s-${each}`), description: { displayName: `Kiel ${each}` } })),
  });
  Object.assign(hub.stored[0]?.event ?? {}, { words: "s-1: hold by ada: stocktaking" });
  Object.assign(hub.stored[2]?.event ?? {}, { words: "s-12: hold by ada: stocktaking" });
  Object.assign(hub.stored[3]?.event ?? {}, { kind: "assigned", words: "1.7" });
  expect((await eventPage(hub, filter)).events.map(({ row }) => row)).toEqual(rows);
  expect(Object.values((await eventCounts(hub, filter)).counts).reduce((sum, count) => sum + count)).toBe(rows.length);
});
