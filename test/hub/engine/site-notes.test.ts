import { afterEach, beforeEach, expect, test } from "vitest";
import { fleetMetrics } from "../../../hub/features/metrics/fleet-metrics.ts";
import { limitMember } from "../../../hub/people/limit-member.ts";
import { fleetView } from "../../../hub/views/fleet/fleet-view.ts";
import { HubLab, hubWithSites, rollout } from "./hub-lab.ts";

/** What a run does and says about sites that are suspended, away or not there yet. */

const SUSPENSION = { by: "hub", note: "a printer", seconds: 7200, until: "2026-11-02T10:00:00Z" } as const;
let lab: HubLab;

beforeEach(async () => {
  lab = await hubWithSites([]);
});

afterEach(() => lab.end());

const view = () => fleetView(lab.hub.read());

async function deployTo(prepare: () => void): Promise<void> {
  lab.addSite("s-1", { ring: "lab" });
  lab.addSite("s-2", { ring: "shop" });
  await lab.pass(3);
  prepare();
  await lab.pass(1);
  lab.deploy(rollout("1.0.0"));
  await lab.pass(20);
}

test("the suspension of one bundle does not make another one wait", async () => {
  await deployTo(() => (lab.site("s-2").suspended = [{ ...SUSPENSION, bundle: "signs" }]));
  expect(lab.site("s-2").version("pos")).toBe("1.0.0");
  expect(view().sites[1]).toMatchObject({ held: null, suspended: [{ bundle: "signs" }] });
  expect(view().runs[0]?.suspended).toBeUndefined();
  expect(fleetMetrics(lab.hub.read())).toMatch(/sites_held 0\n[^]*sites_suspended 1\n/);
});

test.each([{ bundle: "pos" }, {}])("a site with the suspension %o gets the version after its end", async (what) => {
  await deployTo(() => (lab.site("s-2").suspended = [{ ...SUSPENSION, ...what }]));
  expect(lab.site("s-2").set).toBeNull();
  expect(view().runs[0]).toMatchObject({
    words: expect.stringContaining("s-2 (suspended)"),
    suspended: [{ site: "s-2", until: SUSPENSION.until }],
  });
  lab.site("s-2").suspended = [];
  await lab.pass(5);
  expect([lab.site("s-2").version("pos"), view().sites[1]?.suspended]).toEqual(["1.0.0", undefined]);
});

test("a role for some bundles sees the suspensions of these, and those of all", async () => {
  const suspended = [{ ...SUSPENSION, bundle: "signs" }, { ...SUSPENSION, bundle: "pos" }, SUSPENSION];
  await deployTo(() => (lab.site("s-2").suspended = suspended));
  const member = lab.hub.read().members.find(({ id }) => id === "s-2");
  const limited = member && limitMember(member, [{ roles: ["viewer"], bundles: ["pos"] }]);
  expect(limited?.site.report?.body.suspended).toEqual(suspended.slice(1));
});

test("a wave says that a site is not connected, until it counts as offline", async () => {
  await deployTo(() => {
    void lab.site("s-1").say("presence", { boot: lab.site("s-1").boot, online: false });
    lab.site("s-1").dark = true;
  });
  expect(view().runs[0]?.words).toContain("waits for s-1 (not connected, soon counted as offline)");
  await lab.pass(15);
  expect(view().runs[0]?.words).toContain("s-1 is offline");
});

test("a rollout in a fleet without a site says so, and starts with the first one", async () => {
  lab.deploy(rollout("1.0.0"));
  await lab.pass(6);
  expect(view().rollouts[0]?.refused).toMatch(/the fleet has no site yet.*skerry site accept/);
  lab.addSite("s-1", { ring: "lab" });
  await lab.pass(10);
  expect(lab.site("s-1").version("pos")).toBe("1.0.0");
});
