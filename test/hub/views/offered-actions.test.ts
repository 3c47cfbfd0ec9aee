import { expect, test } from "vitest";
import type { BundleVersion } from "../../../hub/repository/repository-state.ts";
import { bundleDetails } from "../../../hub/views/bundles/bundle-details.ts";
import { limitedHub } from "../../../hub/views/limited/limited-hub.ts";
import { sitesByVerb } from "../../../hub/views/pages/site-verbs.ts";
import { siteDetails } from "../../../hub/views/sites/site-details.ts";
import { siteRows } from "../../../hub/views/sites/site-list.ts";
import type { HubPort } from "../../../hub/views/snapshot.ts";
import type { ReportedState } from "../../../shared/contract/messages/report.ts";
import type { Grant } from "../../../shared/grants/grant.ts";
import { SITE_VERBS } from "../../../shared/run-verbs.ts";
import { dailyFleet } from "../../cli/daily-fleet.ts";
import { BY_ADA, ShopLab, SOAKING } from "./shop-lab.ts";

const HALF = { waves: [{ name: "all", success: "50%" }], failure: { over: "50%" } };
const LAB_TEAM: Grant[] = [{ roles: ["viewer"] }, { roles: ["operator"], sites: { ring: "lab" } }];

/** Returns what the hub tells a person with these grants about pos at a site. */
function detailsAt(hub: HubPort, id: string, grants?: Grant[]) {
  const snapshot = hub.read();
  const member = snapshot.members.find((each) => each.id === id);
  if (member === undefined) throw new Error(`there is no site ${id}`);
  const { bundles, now } = snapshot;
  const preview = hub.previewSite(id, ["pos"]);
  const facts = { member, events: [], versions: new Map(), bundles, runs: [], changes: [], now, preview, grants };
  const details = siteDetails(siteRows(snapshot, new Map())(member), facts);
  return { verbs: details.verbs, ...details.bundles[0] };
}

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

test("a site is offered only the operations that it can take now, and that the person may send", async () => {
  const lab = await ShopLab.open();
  lab.publish(5, undefined, { repair: { sites: {}, restart: true, suspendAtMost: "4h" } });
  await lab.release("1.4.0");
  const offered = (id: string, grants?: Grant[]) => detailsAt(lab.hub, id, grants).operations;
  const all = ["logs", "restart", "suspend", "run", "result"];
  expect(offered("s-2")).toEqual(all);
  expect(offered("s-2", [{ roles: ["viewer"] }])).toEqual([]);
  expect([offered("s-1", LAB_TEAM), offered("s-2", LAB_TEAM)]).toEqual([all, []]);
  expect(offered("s-2", [{ roles: ["operator"], bundles: ["menu"] }])).toEqual([]);

  lab.site("s-2").suspended = [{ by: "site", note: "", seconds: 600 }];
  lab.site("s-3").suspended = [{ bundle: "pos", by: "hub", note: "", seconds: 600 }];
  await lab.disconnect("s-4");
  await lab.pass(2);
  expect(offered("s-2")).not.toContain("resume");
  expect(offered("s-3")).toContain("resume");
  expect(offered("s-4")).toEqual([]);
  const request = { do: "restart", workload: "till" } as const;
  const outcome = await lab.hub.operate({
    site: "s-4",
    request,
    ...BY_ADA,
    origin: { by: "token", address: null, claimedAddress: null },
  });
  expect(outcome).toEqual({ refused: expect.stringContaining("offline") });
});

test("a retry at an offline site is shown as queued, and is not offered again until the site has tried", async () => {
  const lab = await ShopLab.running();
  lab.site("s-2").sick.add("1.1.0");
  await lab.release("1.1.0", HALF);
  await lab.disconnect("s-2");
  expect(detailsAt(lab.hub, "s-2")).toMatchObject({ verbs: expect.arrayContaining(["retry"]), queued: undefined });
  await lab.hub.actOnSite({ verb: "retry", site: "s-2", ...BY_ADA });
  await lab.pass(8);
  expect(detailsAt(lab.hub, "s-2")).toMatchObject({ verbs: ["hold"], queued: { verb: "retry", ...BY_ADA } });
  await lab.reconnect("s-2");
  expect(detailsAt(lab.hub, "s-2")).toMatchObject({ verbs: expect.arrayContaining(["retry"]), queued: undefined });
});

test("a limited role is offered no verb for a site that the hub would refuse to it", async () => {
  const lab = await ShopLab.running();
  lab.site("s-2").sick.add("1.1.0");
  await lab.release("1.1.0", HALF);
  const expectOffers = async (grants: Grant[], site: string, expected: string[]) => {
    const hub = limitedHub(lab.hub, grants);
    expect(detailsAt(hub, site).verbs).toEqual(expected);
    for (const verb of SITE_VERBS.filter((each) => !expected.includes(each)))
      await expect(hub.actOnSite({ verb, site, ...BY_ADA }), verb).rejects.toThrow();
  };
  const shopTeam: Grant[] = [{ roles: ["operator"], sites: { ring: "shop" } }];
  await expectOffers(shopTeam, "s-2", ["sync", "retry", "redeploy", "hold"]);
  await expectOffers(LAB_TEAM, "s-2", []);
  await expectOffers([{ roles: ["operator"], bundles: ["pos"] }], "s-3", ["sync"]);
  expect(detailsAt(limitedHub(lab.hub, shopTeam), "s-3").revertsTo).toBe("1.0.0");
  expect(detailsAt(limitedHub(lab.hub, LAB_TEAM), "s-3").revertsTo).toBeUndefined();
  await lab.hub.actOnFleet({ verb: "pause", ...BY_ADA });
  await expectOffers(shopTeam, "s-2", ["sync", "hold"]);
});

test("each verb for several sites is offered for those that can take it", async () => {
  const lab = await ShopLab.running();
  await lab.hub.actOnSite({ verb: "hold", site: "s-2", ...BY_ADA });
  await lab.disconnect("s-3");
  await lab.pass(1);
  expect(sitesByVerb(lab.hub, ["s-1", "s-2", "s-3", "gone"])).toEqual({
    sync: ["s-1", "s-2"],
    hold: ["s-1", "s-3"],
    release: ["s-2"],
  });
});

test("a revert is offered only to versions that it would change something for, and to roles that may", async () => {
  const lab = await ShopLab.running();
  const targets = (hub: HubPort = lab.hub) => bundleDetails("pos", hub.read(), new Map())?.revertTargets;
  expect(targets()).toEqual([]);
  await lab.release("1.1.0");
  await lab.release("1.2.0");
  expect(targets()).toEqual(["1.1.0", "1.0.0"]);
  expect(lab.hub.previewRevert({ bundle: "pos", to: "1.2.0" }).runs).toEqual([]);
  await lab.release("1.3.0", SOAKING);
  expect(targets()).toEqual(["1.2.0", "1.1.0", "1.0.0"]);
  await lab.hub.revert({ bundle: "pos", to: "1.1.0", ...BY_ADA });
  await lab.pass(8);
  expect(targets()).toEqual(["1.0.0"]);
  expect(lab.hub.previewRevert({ bundle: "pos", to: "1.0.0" }).runs).toHaveLength(1);

  expect(targets(limitedHub(lab.hub, [{ roles: ["operator"], bundles: ["pos"] }]))).toEqual(["1.0.0"]);
  const team = limitedHub(lab.hub, LAB_TEAM);
  expect(targets(team)).toEqual([]);
  expect(() => team.previewRevert({ bundle: "pos" })).toThrow("needs a role for all sites");
});
