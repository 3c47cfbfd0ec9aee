import { expect, test } from "vitest";
import { FleetMoment } from "../../../hub/views/pages/fleet-moment.ts";
import { pageEvents, pageView } from "../../../hub/views/pages/page-view.ts";
import { sitesCsv, siteTable } from "../../../hub/views/pages/site-table.ts";
import { applyPatch, patchBetween } from "../../../shared/contract/api/page-patch.ts";
import { fc } from "../../support/property.ts";
import { NOW, runOf, seen, siteOf, snapshotOf } from "./sample.ts";

/** Every tenth shop is offline, and the shop with the number `broken` is unhealthy. */
function shops(count: number, { broken = 3, now = NOW } = {}): FleetMoment {
  const members = Array.from({ length: count }, (_, index) => {
    const objects = { total: 12, healthy: index === broken ? 11 : 12, drifted: 0 };
    const site = index % 10 === 9 ? ({ presence: "offline" } as const) : {};
    const member = siteOf(`s-${index}`, { objects }, { labels: { region: index % 2 === 0 ? "north" : "south" }, site });
    return { ...member, description: { displayName: `Kiel ${count - index}` } };
  });
  const runs = [seen(runOf(Object.fromEntries(members.map(({ id }) => [id, [0, "notified"] as const]))))];
  const snapshot = snapshotOf({ now, members, runs });
  return new FleetMoment({
    hub: { read: () => snapshot },
    joins: { summary: () => null },
    connections: () => new Map(),
  });
}

const overTheWire = <T>(value: T): T => JSON.parse(JSON.stringify({ value })).value;

test("the pages of the list have each site once, in the order of their names", () => {
  const fleet = shops(120);
  const names = ["0", "50", "100"].flatMap((from) =>
    siteTable(fleet, { sort: "site", from }).rows.map(({ name }) => name),
  );
  expect(names).toEqual(Array.from({ length: 120 }, (_, index) => `Kiel ${index + 1}`));
  expect(["900", "-5", "x"].map((from) => siteTable(fleet, { from }).from)).toEqual([100, 0, 0]);
});

test("the worst site comes first, and the counts and the CSV cover all pages", () => {
  const fleet = shops(200);
  expect(siteTable(fleet, {}).rows[0]).toMatchObject({ id: "s-3", state: "unhealthy" });
  const query = { find: "region=south", is: "healthy" };
  expect(siteTable(fleet, query)).toMatchObject({
    total: 79,
    of: 200,
    states: [
      { state: "unhealthy", count: 1 },
      { state: "offline", count: 20 },
      { state: "healthy", count: 79 },
    ],
  });
  expect(sitesCsv(fleet, query).trim().split("\r\n")).toHaveLength(1 + 79);
});

test("the number in a name is not taken for a part of a version or of an id", () => {
  expect(siteTable(shops(9), { find: "kiel 1" }).rows.map(({ name }) => name)).toEqual(["Kiel 1"]);
});

test("no page grows with the fleet, and each has the names of its sites", () => {
  const [small, large] = [shops(300), shops(3_000)];
  for (const [part, name] of Object.entries({
    sites: "",
    applications: "",
    bundle: "pos",
    rollout: "pos",
    site: "s-3",
  })) {
    const view = pageView(large, { part, name });
    expect(view).toHaveProperty(part, expect.anything());
    expect(view.names["s-3"]).toBe("Kiel 2997");
    expect(JSON.stringify(view).length, part).toBeLessThan(
      1.2 * JSON.stringify(pageView(small, { part, name })).length,
    );
  }
  expect(pageView(large, { part: "rollout", name: "pos" }).rollout?.run?.notDone.total).toBe(3_000);
});

test("open pages get no patch while only time passes, and then only what has changed for each", () => {
  const next = pageEvents([{ part: "map" }, { part: "site", name: "s-7" }], (error) =>
    expect.unreachable(String(error)),
  );
  expect(next(shops(300)).data.updates).toMatchObject([{ view: { map: {} } }, { view: { site: { id: "s-7" } } }]);
  expect(next(shops(300, { now: NOW + 5_000 })).data.updates).toEqual([{}, {}]);
  const [map, site] = next(shops(300, { now: NOW + 6_000, broken: 4 })).data.updates;
  expect(map).toHaveProperty("patch.map", { "s-3": { state: ["healthy"] }, "s-4": { state: ["unhealthy"] } });
  expect(Object.keys((site as { patch: object }).patch).toSorted()).toEqual(["names", "status"]);
});

test("a page that fails does not take the updates from the other pages of its browser", () => {
  const errors: unknown[] = [];
  const next = pageEvents([{ part: "sites" }, { part: "map" }], (error) => errors.push(error));
  const moment = Object.defineProperty(shops(3), "sites", { get: () => expect.unreachable("a bug") });
  expect(next(moment).data.updates).toMatchObject([null, { view: { map: {} } }]);
  expect(errors).toHaveLength(1);
  expect(next(shops(3)).data.updates).toMatchObject([{ view: { sites: { total: 3 } } }, {}]);
});

test("a page that applies a patch has the value of the hub", async () => {
  const value = fc.object({
    key: fc.constantFrom("a", "0", "constructor", "__proto__"),
    values: [fc.constantFrom(null, 0, "", "x")],
    maxDepth: 3,
    maxKeys: 3,
  });
  await fc.assert(
    fc.property(value, value, (before, after) => {
      const patched = applyPatch(overTheWire(before), overTheWire(patchBetween(before, after)));
      expect(patched).toEqual(overTheWire(after));
    }),
  );
});
