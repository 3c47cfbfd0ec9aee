import { expect, test } from "vitest";
import type { StoredEvent } from "../../../hub/store/store.ts";
import { bundleHistory } from "../../../hub/views/bundles/bundle-history.ts";
import { VersionLog } from "../../../hub/views/bundles/version-log.ts";
import { formatTimestamp, shortenDigest } from "../../../shared/contract/documents/schema-types.ts";
import type { EventKind } from "../../../shared/contract/messages/event.ts";
import { digestOf, targetOf } from "../rollout/samples.ts";
import { NOW, runOf, siteOf } from "./sample.ts";

const START = NOW - 3_600_000;
const minute = (count: number) => START + count * 60_000;
const short = (version: number) => shortenDigest(digestOf(version));
const RUNS = [1, 2].map((version) => runOf({}, { id: `pos-${version}`, target: targetOf(version), startedAt: START }));

/** The event log of a hub, and the chart of two sites that both run 1.1.0 in the end. */
function hubWithEvents() {
  const rows: StoredEvent[] = [];
  let rowsRead = 0;
  const log = new VersionLog({
    events: async ({ before = Number.POSITIVE_INFINITY, limit }) => {
      const page = rows
        .filter(({ row }) => row < before)
        .toReversed()
        .slice(0, limit);
      rowsRead += page.length;
      return page;
    },
  });
  const members = ["s-1", "s-2"].map((id) => siteOf(id, { digest: short(1), since: formatTimestamp(minute(1)) }));
  return {
    add: (site: string, kind: EventKind, version: number, at: number, storedAt = at) => {
      const event = { number: rows.length + 1, at: formatTimestamp(at), kind, bundle: "pos", digest: short(version) };
      rows.push({ row: rows.length + 1, site, at: storedAt, event });
    },
    log,
    rowsRead: () => rowsRead,
    /** Each line has the minute, and the sites on 1.1.0 and on 1.2.0. */
    chart: async (visible = members) => {
      const { times, versions } = bundleHistory(RUNS, visible, await log.changesOf("pos"), () => []);
      return times.map((time, index) => [
        (Date.parse(time) - START) / 60_000,
        ...versions.map(({ sites }) => sites[index]),
      ]);
    },
    members,
  };
}

test("the chart shows when a version ran that was later reverted, or that never became healthy", async () => {
  const hub = hubWithEvents();
  for (const site of ["s-1", "s-2"]) hub.add(site, "applying", 1, minute(1));
  hub.add("s-1", "applying", 2, minute(10));
  hub.add("s-1", "committed", 2, minute(11));
  hub.add("s-2", "applying", 2, minute(12));
  hub.add("s-2", "failed", 2, minute(14));
  hub.add("s-2", "reverted", 1, minute(15));
  hub.add("s-1", "applying", 1, minute(26));
  expect(await hub.chart()).toEqual([
    [1, 2, 0],
    [10, 1, 1],
    [12, 0, 2],
    [15, 1, 1],
    [26, 2, 0],
  ]);
  expect(await hub.chart(hub.members.slice(1))).toEqual([
    [1, 1, 0],
    [12, 0, 1],
    [15, 1, 0],
  ]);
});

test("a site that was offline keeps its own times, and one with a wrong clock gets those of the hub", async () => {
  const hub = hubWithEvents();
  hub.add("s-1", "applying", 1, minute(2), minute(40));
  hub.add("s-2", "applying", 1, 0, minute(5));
  expect(await hub.chart()).toEqual([
    [2, 1, 0],
    [5, 2, 0],
  ]);
});

test("a site without events counts since its report says, and old events are read only once", async () => {
  const hub = hubWithEvents();
  for (let count = 0; count < 3_500; count += 1) hub.add("s-1", "drift", 1, minute(3));
  expect(await hub.chart()).toEqual([[1, 2, 0]]);
  hub.add("s-1", "applying", 2, minute(20));
  hub.add("s-1", "reverted", 1, minute(21));
  expect((await hub.chart()).map(([, , bad]) => bad)).toEqual([0, 1, 0]);
  expect(hub.rowsRead()).toBeLessThan(2 * 3_500);
});

test("the first chart after a start reads only the newest events, and later ones complete it", async () => {
  const hub = hubWithEvents();
  hub.add("s-1", "applying", 2, minute(2));
  hub.add("s-1", "reverted", 1, minute(3));
  for (let count = 0; count < 25_000; count += 1) hub.add("s-2", "drift", 1, minute(4));
  expect(await hub.chart()).toEqual([[1, 2, 0]]);
  expect([hub.rowsRead(), hub.log.readSince]).toEqual([10_000, minute(4)]);
  await hub.chart();
  expect((await hub.chart()).map(([, , bad]) => bad)).toEqual([0, 1, 0]);
  expect(hub.log.readSince).toBeNull();
});
