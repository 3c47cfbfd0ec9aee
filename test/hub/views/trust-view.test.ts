import { describe, expect, it } from "vitest";
import type { FleetMember } from "../../../hub/fleet/site.ts";
import type { Run } from "../../../hub/rollout/model/run.ts";
import { fleetView } from "../../../hub/views/fleet/fleet-view.ts";
import { fleetView as schema } from "../../../shared/contract/api/fleet.ts";
import type { Report } from "../../../shared/contract/messages/report.ts";
import { digestOf } from "../rollout/samples.ts";
import { inPhase, NOW, runOf, seen, siteOf, snapshotOf } from "./sample.ts";

function viewOf(member: FleetMember, runs: readonly Run[] = []) {
  const view = fleetView(snapshotOf({ members: [member], runs: runs.map((run) => seen(run)) }));
  expect(schema.safeParse(view).error?.issues ?? []).toEqual([]);
  const [site] = view.sites;
  if (site === undefined) throw new Error("the site is gone");
  return site;
}

describe("the view of a site", () => {
  const viewWith = (change: Partial<Report>, more: Partial<FleetMember> = {}) => {
    const member = siteOf("s-1");
    Object.assign(member.site.report?.body ?? {}, change);
    return viewOf({ ...member, ...more });
  };

  it("has the reported flags, and the epoch of the delegation in the newest root", () => {
    const [bundle] = viewOf(siteOf("s-1", { flags: ["key-left", "epoch"] })).bundles;
    expect(bundle).toMatchObject({ flags: ["key-left", "epoch"], epoch: 1 });
    const members = [siteOf("s-1", { flags: ["epoch"] })];
    const before = fleetView(snapshotOf({ members, root: null }));
    expect([before.root, before.sites[0]?.bundles[0]?.epoch]).toEqual([0, null]);
    expect(viewOf(siteOf("s-1")).bundles[0]?.flags).toEqual([]);
    expect(viewOf(siteOf("s-1", { flags: ["key-left"] })).state).toBe("healthy");
  });

  it("has its head, and since when its sources may withhold news", () => {
    expect(viewWith({})).toMatchObject({ head: null, withheld: null, synced: true });
    expect(viewWith({ head: 7 })).toMatchObject({ head: 7, withheld: null });
    const withheld = "2026-11-01T08:00:00Z";
    expect(viewWith({ head: 7, withheld, synced: false })).toMatchObject({ head: 7, withheld, synced: false });
  });

  it("has the code of each refused version, and the explanation of the site", () => {
    const [a, b] = ["ab".repeat(16), "cd".repeat(16)];
    const member = siteOf(
      "s-1",
      {},
      { site: { refusals: [{ bundle: "pos", digest: b, words: "1 of 2 signatures" }] } },
    );
    const body = member.site.report?.body;
    if (body !== undefined) {
      body.refused = [
        { bundle: "pos", digest: a, code: "privilege" },
        { bundle: "pos", digest: b, code: "threshold" },
      ];
    }
    expect(viewOf(member).bundles[0]?.refused).toEqual([
      { digest: a, version: null, code: "privilege", words: null },
      { digest: b, version: null, code: "threshold", words: "1 of 2 signatures" },
    ]);
  });

  it.each([
    ["stuck", { state: "stuck" }, {}],
    ["away", {}, { presence: "offline" }],
    ["never heard", {}, { heardAt: 0, report: null }],
  ] as const)("retired it is no failure, though it is %s", (_words, item, site) => {
    const member = siteOf("s-1", item, { site });
    const view = viewOf({ ...member, barred: "its site record retires it", retired: true });
    expect([view.state, view.barred]).toEqual(["retired", null]);
  });

  it("has the reason why it gets no new assignments", () => {
    expect(viewWith({}, { barred: "its site record is not valid under root 4" })).toMatchObject({
      state: "healthy",
      barred: "its site record is not valid under root 4",
    });
  });

  it("names the run that it is ahead of, until that run ends", () => {
    const ahead = runOf({ "s-1": [0, "ahead"] });
    const newer = siteOf("s-1", {
      digest: digestOf(3).slice(0, 32),
      marks: [
        [1, 3],
        [1, 1],
      ],
    });
    expect(viewOf(newer, [ahead]).bundles[0]?.ahead).toEqual({ version: "1.2.0", run: "pos-2" });
    const over = { ...ahead, ...inPhase({ kind: "superseded", by: "pos-3", at: NOW }) };
    expect(viewOf(newer, [over]).bundles[0]?.ahead).toBeNull();
    expect(viewOf(newer, [runOf({ "s-1": [0, "succeeded"] })]).bundles[0]?.ahead).toBeNull();
  });

  it("is not ahead where another rollout has given it an older version", () => {
    const older = siteOf("s-1", {
      digest: digestOf(1).slice(0, 32),
      marks: [
        [1, 1],
        [1, 1],
      ],
    });
    expect(viewOf(older, [runOf({ "s-1": [0, "ahead"] })]).bundles[0]?.ahead).toBeNull();
  });
});
