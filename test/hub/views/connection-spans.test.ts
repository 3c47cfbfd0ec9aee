import { expect, it } from "vitest";
import { connectionSpans } from "../../../hub/views/sites/connection-spans.ts";
import type { Connection } from "../../../shared/contract/api/fleet.ts";
import { NOW } from "./sample.ts";

const DAY = 86_400_000;
const time = (daysAgo: number) => new Date(NOW - daysAgo * DAY).toISOString().replace(".000", "");

function spans(changes: readonly (readonly [daysAgo: number, isOnline: boolean])[], connection: Connection, heard = 0) {
  const stored = changes.map(([daysAgo, online]) => ({ at: NOW - daysAgo * DAY, isOnline: online }));
  return connectionSpans(stored, { connection, heardAt: NOW - heard * DAY, now: NOW });
}

it("shows the last 30 days, and merges repeated changes", () => {
  const changes = [
    [50, false],
    [40, true],
    [9, true],
    [2, false],
    [1, true],
  ] as const;
  expect(spans(changes, "online")).toEqual([
    { state: "online", from: time(30), until: time(2) },
    { state: "offline", from: time(2), until: time(1) },
    { state: "online", from: time(1), until: null },
  ]);
});

it("a site that went away while the hub was stopped is offline since its last message", () => {
  expect(spans([[5, true]], "offline", 3)).toEqual([
    { state: "online", from: time(5), until: time(3) },
    { state: "offline", from: time(3), until: null },
  ]);
});

it("a hub that has just started keeps what it knew", () => {
  expect(spans([[5, true]], "unknown")).toEqual([{ state: "online", from: time(5), until: null }]);
});

it("a site that never connected has none", () => {
  expect(spans([], "never")).toEqual([]);
});
