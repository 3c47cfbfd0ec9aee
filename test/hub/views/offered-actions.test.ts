import { expect, test } from "vitest";
import type { BundleVersion } from "../../../hub/repository/repository-state.ts";
import { siteDetails } from "../../../hub/views/sites/site-details.ts";
import { siteRows } from "../../../hub/views/sites/site-list.ts";
import type { ReportedState } from "../../../shared/contract/messages/report.ts";
import { dailyFleet } from "../../cli/daily-fleet.ts";

test("the hub says why the actions of a bundle cannot start at a site", async ({ onTestFinished }) => {
  const fleet = await dailyFleet();
  onTestFinished(() => fleet.end());
  const snapshot = fleet.lab.hub.read();
  const actions = { diagnose: { sites: {}, timeout: "1m" } };
  const versions = [...(snapshot.bundles.get("pos") ?? [])].map(
    ([name, version]) => [name, { ...version, actions } as unknown as BundleVersion] as const,
  );
  const refusalAt = (id: string, state?: ReportedState) => {
    const member = structuredClone(snapshot.members.find((each) => each.id === id));
    if (member === undefined) throw new Error(`there is no site ${id}`);
    if (state !== undefined) for (const item of member.site.report?.body.items ?? []) item.state = state;
    const bundles = new Map([["pos", new Map(versions)]]);
    const facts = { member, events: [], versions: new Map(), bundles, runs: [], changes: [], now: snapshot.now };
    const preview = { verbs: [], revertsTo: new Map() };
    const [pos] = siteDetails(siteRows(snapshot, new Map())(member), { ...facts, preview }).bundles;
    expect(pos?.actions).toHaveLength(1);
    return pos?.actionsRefused;
  };
  // s-2 has rolled back to its committed version.
  expect([refusalAt("s-1"), refusalAt("s-2")]).toEqual([undefined, undefined]);
  expect(refusalAt("s-1", "verifying")).toMatch(/is under way.*the actions of other bundles still run/);
  expect(refusalAt("s-1", "stuck")).toMatch(/has not committed pos 1\.1\.0.*the actions of other bundles still run/);
  expect(refusalAt("s-4")).toContain("the site is offline");
});
