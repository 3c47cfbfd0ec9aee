import { expect, it } from "vitest";
import { fleetChange } from "../../../hub/views/fleet/fleet-change.ts";
import { fleetView } from "../../../hub/views/fleet/fleet-view.ts";
import { SiteViews } from "../../../hub/views/sites/site-views.ts";
import type { Snapshot } from "../../../hub/views/snapshot.ts";
import { fleetChange as schema } from "../../../shared/contract/api/change.ts";
import type { FleetView } from "../../../shared/contract/api/fleet.ts";
import type { SiteOutcome } from "../../../shared/contract/documents/rollout.ts";
import { fc } from "../../support/property.ts";
import { applyChange } from "./apply-change.ts";
import { NOW, runOf, seen, siteOf, snapshotOf } from "./sample.ts";

const OUTCOMES: readonly SiteOutcome[] = ["pending", "notified", "applying", "succeeded", "failed", "offline"];
const HOUR = 3_600_000;

const site = fc.record({
  id: fc.integer({ min: 0, max: 9 }),
  healthy: fc.integer({ min: 0, max: 12 }),
  silentMs: fc.constantFrom(1_000, 200_000, 14 * HOUR, 16 * HOUR),
});
const run = fc.record({
  id: fc.constantFrom("pos-2", "till-1"),
  outcomes: fc.array(fc.tuple(fc.integer({ min: 0, max: 1 }), fc.constantFrom(...OUTCOMES)), { maxLength: 6 }),
});
const fleet = fc
  .record({
    sites: fc.uniqueArray(site, { selector: ({ id }) => id }),
    runs: fc.uniqueArray(run, { selector: ({ id }) => id }),
    passedMs: fc.integer({ min: 0, max: 60_000 }),
  })
  .map(({ sites, runs, passedMs }): Snapshot => {
    const members = sites.map(({ id, healthy, silentMs }) => {
      const objects = { total: 12, healthy, drifted: 0 };
      return siteOf(`s-${id}`, { objects }, { now: NOW - silentMs, assigned: 2 });
    });
    return snapshotOf({
      now: NOW + passedMs,
      members,
      runs: runs.map(({ id, outcomes }) => {
        const bySite = outcomes.map(([wave, outcome], index) => [`s-${index}`, [wave, outcome]] as const);
        return seen(runOf(Object.fromEntries(bySite), { id }));
      }),
    });
  });

const connection = fc.constantFrom(undefined, null, { proxy: null }, { proxy: "CN=Filter" });
const view = fc
  .tuple(fleet, connection)
  .map(([snapshot, of]) => fleetView(snapshot, { connections: new Map(of === undefined ? [] : [["s-1", of]]) }));

/** Without what the page reads from its own clock. */
function shown(view: FleetView) {
  return { ...view, now: null, sites: view.sites.map((site) => ({ ...site, reportAgeSeconds: null })) };
}

it("a page that applies the changes has the view of the hub", async () => {
  await fc.assert(
    fc.property(fc.array(view, { minLength: 2, maxLength: 4 }), ([first, ...others]) => {
      if (first === undefined) return;
      let page = first;
      let before = first;
      for (const view of others) {
        const change = fleetChange(before, view);
        if (change !== null) {
          const sent = JSON.parse(JSON.stringify(change));
          expect(schema.safeParse(sent).error?.issues ?? []).toEqual([]);
          page = applyChange(page, sent);
        }
        before = view;
        expect(shown(page)).toEqual(shown(view));
      }
    }),
  );
});

it("sends only the fields that changed, and only the sites of a wave that moved on", () => {
  const [one, two] = [siteOf("s-1"), siteOf("s-2")];
  const viewWith = (members: Snapshot["members"], outcome: SiteOutcome) =>
    fleetView(snapshotOf({ members, runs: [seen(runOf({ "s-1": [0, "succeeded"], "s-2": [0, outcome] }))] }));
  const before = viewWith([one, two], "pending");
  const after = viewWith([one, { ...two, site: { ...two.site, heardAt: NOW } }], "pending");
  expect(fleetChange(before, after)?.sites).toEqual([
    { id: "s-2", lastHeard: "2026-11-02T08:00:00Z", reportAgeSeconds: 1 },
  ]);
  const moved = fleetChange(before, viewWith([one, two], "applying"))?.runs?.[0];
  expect(moved).toMatchObject({
    waves: [
      { places: [1], sites: [{ site: "s-2", outcome: "applying" }] },
      { places: [], sites: [] },
    ],
  });
});

it("nothing is sent if only the clock has changed; the age of a missing report is sent each hour", () => {
  const viewAt = (hours: number, silentHours: number) =>
    fleetView(snapshotOf({ now: NOW + hours * HOUR, members: [siteOf("s-1", {}, { now: NOW - silentHours * HOUR })] }));
  expect(fleetChange(viewAt(0, 1), viewAt(1, 1))).toBeNull();
  expect(fleetChange(viewAt(0, 20), viewAt(0.9, 20))).toBeNull();
  expect(fleetChange(viewAt(0, 20), viewAt(1, 20))?.sites).toEqual([{ id: "s-1", reportAgeSeconds: 75_601 }]);
});

it("kept views of sites are those that would be made again", async () => {
  await fc.assert(
    fc.property(fc.array(fleet, { minLength: 2, maxLength: 4 }), (snapshots) => {
      const kept = new SiteViews();
      let members: Snapshot["members"] = [];
      for (const snapshot of snapshots) {
        // Most sites stay the same object from one snapshot to the next.
        const known = new Map(members.map((member) => [member.id, member]));
        members = snapshot.members.map((member) => known.get(member.id) ?? member);
        const mixed = { ...snapshot, members };
        const view = fleetView(mixed, { viewOf: (member, context) => kept.viewOf(member, context) });
        const fresh = fleetView(mixed);
        // Up to 10 s, a site that falls silent may still be shown as it was.
        if (snapshot.now === snapshots[0]?.now) expect(shown(view)).toEqual(shown(fresh));
        else
          expect(view.sites.map(({ id, bundles }) => [id, bundles])).toEqual(
            fresh.sites.map(({ id, bundles }) => [id, bundles]),
          );
      }
    }),
  );
});

it("a page drops a field that the hub's view no longer has", () => {
  const after = fleetView(snapshotOf({ members: [siteOf("s-1", {}, { now: NOW, assigned: 2 })] }));
  const before = { ...after, images: {}, sites: after.sites.map((each) => ({ ...each, displayName: "Harbour" })) };
  expect(applyChange(before, schema.parse(fleetChange(before, after)))).toEqual(after);
});
