import { expect, test } from "vitest";
import { FleetMoment } from "../../../hub/views/pages/fleet-moment.ts";
import { siteTable } from "../../../hub/views/pages/site-table.ts";
import { NOW, runOf, seen, siteOf, snapshotOf } from "./sample.ts";

const SICK = { objects: { total: 12, healthy: 11, drifted: 0 } };
const MARK = { cause: "unhealthy", bundle: "pos", who: "ada", reason: "seen", at: NOW - 1000, until: NOW + 60_000 };

function shops(): FleetMoment {
  const members = [
    siteOf("well"),
    siteOf("looping", { ...SICK, waitingOn: "Deployment shop/till keeps crashing: CrashLoopBackOff" }),
    siteOf("marked", { ...SICK, waitingOn: "no space left on device" }, { site: { known: [MARK] } }),
    siteOf("away", {}, { site: { presence: "offline" } }),
    siteOf("silent", {}, { site: { presence: "unknown", report: null } }),
    siteOf("stuck", { state: "stuck" }),
    siteOf("moving", {}, { assigned: 2 }),
  ];
  const snapshot = snapshotOf({ members, runs: [seen(runOf({ moving: [0, "notified"] }))] });
  return new FleetMoment({
    hub: { read: () => snapshot },
    joins: { summary: () => null },
    connections: () => new Map(),
  });
}

const found = (query: Parameters<typeof siteTable>[1]): string[] =>
  siteTable(shops(), { ...query, sort: "site" }).rows.map(({ id }) => id);

test.each([
  ["crashing", ["looping"]],
  ["not healthy", ["looping", "marked", "stuck"]],
  ["healthy", ["well"]],
  ["known", ["marked"]],
  ['"space left on"', ["marked"]],
  ['"left space"', []],
])("the search %s finds the sites %j", (find, ids) => {
  expect(found({ find })).toEqual(ids);
});

test("each row is found by its explanation, by each word of it, and by its versions", () => {
  for (const { id, why, versions } of siteTable(shops(), {}).rows) {
    const words = why.split(" ").filter((word) => word !== "healthy");
    const shown = [why, `"${why}"`, ...words, ...versions.flatMap(({ wanted }) => wanted ?? [])];
    for (const find of shown) expect(found({ find }), find).toContain(id);
  }
});

test("a group of states selects its sites, and a word that is no state selects none", () => {
  expect(found({ is: "failed" })).toEqual(["stuck"]);
  expect(found({ is: "broken" })).toEqual([]);
});
