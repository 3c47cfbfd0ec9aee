import { expect, test } from "vitest";
import { fleetChange } from "../../../hub/views/fleet/fleet-change.ts";
import { fleetView } from "../../../hub/views/fleet/fleet-view.ts";
import { limitSnapshot } from "../../../hub/views/limited/limit-snapshot.ts";
import { SiteViews } from "../../../hub/views/sites/site-views.ts";
import { fleetView as fleetSchema } from "../../../shared/contract/api/fleet.ts";
import type { BehindReason } from "../../../shared/texts/behind-reasons.ts";
import { siteOf, snapshotOf, standingOf } from "./sample.ts";
import { BY_ADA, ShopLab, SOAKING } from "./shop-lab.ts";
import { attentionOf } from "./shown.ts";

/** The given sites are offline, and have missed the stable version 1.1.0. */
async function missedBy(...sites: string[]): Promise<ShopLab> {
  const lab = await ShopLab.running();
  for (const id of sites) await lab.disconnect(id);
  await lab.release("1.1.0");
  expect(lab.view("pos-2")?.phase).toBe("completed");
  return lab;
}

test("an offline site is behind until it has caught up, and needs nobody", async () => {
  const lab = await missedBy("s-4");
  expect(fleetSchema.parse(lab.fleet()).rollouts).toMatchObject([
    { stable: { version: "1.1.0" }, candidate: null, behind: 1 },
  ]);
  expect(lab.row("s-4")?.behind).toMatchObject([{ message: "runs pos 1.0.0 instead of 1.1.0, because it is offline" }]);
  expect([lab.metric("sites_behind"), lab.attention()]).toEqual([1, []]);
  await lab.reconnect("s-4");
  expect([lab.metric("sites_behind"), lab.row("s-4")?.behind]).toEqual([0, []]);
});

test("a site that waits for an aborted candidate needs a person, and the advice lets it catch up", async () => {
  const lab = await missedBy("s-4");
  await lab.release("1.2.0", SOAKING);
  await lab.reconnect("s-4");
  expect(lab.fleet().rollouts).toMatchObject([
    { stable: { version: "1.1.0" }, candidate: { version: "1.2.0" }, behind: 1 },
  ]);
  expect([lab.metric('rollout_sites_behind{rollout="pos",reason="candidate"}'), lab.attention()]).toEqual([1, []]);
  await lab.ask("abort", "pos-3");
  const message = "runs pos 1.0.0 instead of 1.1.0, because it waits for the candidate 1.2.0, which is stopped";
  expect(lab.attention()).toMatchObject([{ title: "1 site is behind in rollout pos", reason: `s-4: ${message}` }]);
  expect(lab.row("s-4")?.bundles).toMatchObject([{ why: message }]);
  await lab.follow(lab.attention()[0]?.next);
  expect([lab.site("s-4").version("pos"), lab.attention()]).toEqual(["1.1.0", []]);
});

test("a site whose step was archived gets it from the store, and then the stable version", async () => {
  const lab = await missedBy("s-4");
  for (const seq of [5, 6, 7]) lab.publish(seq, undefined, { from: [1, 2] });
  for (const version of ["1.4.0", "1.5.0", "1.6.0"]) await lab.release(version);
  expect(lab.row("s-4")?.behind).toMatchObject([
    { message: "runs pos 1.0.0 instead of 1.6.0, because it is offline: it needs 1.1.0 before 1.6.0" },
  ]);
  await lab.reconnect("s-4");
  expect([lab.site("s-4").version("pos"), lab.attention()]).toEqual(["1.6.0", []]);
  expect(lab.hub.read().archive.map(({ id }) => id)).toContain("pos-2");
});

test("a site without a way to the stable version needs a person, and the status names the missing step", async () => {
  const lab = await ShopLab.running();
  await lab.disconnect("s-4");
  await lab.release("1.1.0", { waves: [{ name: "all", soak: "1h" }] });
  lab.publish(5, undefined, { from: [1, 2] });
  await lab.release("1.4.0");
  await lab.reconnect("s-4");
  expect([lab.site("s-4").version("pos"), lab.view("pos-3")?.phase]).toEqual(["1.0.0", "completed"]);
  expect(lab.attention()).toMatchObject([
    { reason: expect.stringContaining("1.4.0 needs 1.1.0 first, which has not completed in this rollout") },
  ]);
});

test("a site that catches up names the time at which its window opens", async () => {
  const lab = await missedBy("s-4");
  await lab.release("1.2.0", { windows: [{ cron: "0 3 1 1 *", zone: "Europe/Berlin", for: "1h" }] });
  await lab.ask("revert", "pos-3");
  await lab.reconnect("s-4");
  const opensAt = "2027-01-01T02:00:00Z";
  expect(lab.row("s-4")).toMatchObject({
    behind: [{ reason: "window", opensAt, needsPerson: false }],
    bundles: [{ why: expect.stringContaining("opens at 2027-01-01 02:00 UTC") }],
  });
});

test("a failure while catching up is told once, is alerted, and is hidden from other roles", async () => {
  const lab = await missedBy("s-3", "s-4");
  await lab.release("1.2.0", { ...SOAKING, failure: { over: "0%" } });
  await lab.ask("revert", "pos-3");
  lab.site("s-3").sick.add("1.1.0");
  for (const id of ["s-3", "s-4"]) await lab.reconnect(id);
  const reason = expect.stringMatching(/The stable version failed at s-3\..* s-4 stays behind\./);
  expect(lab.attention()).toMatchObject([{ title: "Catching up to pos 1.1.0 is paused in rollout pos", reason }]);
  expect(lab.alerts().paused.get("pos-2")?.words).toEqual(reason);
  expect(lab.metric('rollout_warning{rollout="pos",code="catch-up-paused"}')).toBe(1);

  const ofLab = fleetView(limitSnapshot(lab.hub.read(), [{ roles: ["viewer"], sites: { ring: "lab" } }]));
  expect(ofLab.rollouts).toMatchObject([{ behind: 0, warnings: [{ code: "catch-up-paused" }] }]);
  expect(JSON.stringify(ofLab)).not.toMatch(/\bs-[234]/);
  expect(limitSnapshot(lab.hub.read(), [{ roles: ["viewer"], bundles: ["till"] }]).standings).toEqual([]);

  await lab.follow(lab.attention()[0]?.next);
  expect([lab.site("s-4").version("pos"), lab.alerts().paused.size]).toEqual(["1.1.0", 0]);
  expect(lab.attention()).toMatchObject([{ reason: expect.stringMatching(/^s-3: has rolled back/) }]);
  expect([...lab.alerts().stuck.keys()]).toEqual(["s-3"]);
});

test("the advice for a site that joined a rollout with `late: ignore` gives it the version", async () => {
  const lab = await ShopLab.open();
  await lab.release("1.0.0", { late: "ignore" });
  lab.addSite("s-5", { ring: "shop" });
  await lab.pass(15);
  expect(lab.attention()).toMatchObject([{ reason: expect.stringMatching(/^s-5: lacks the bundle pos 1\.0\.0/) }]);
  await lab.follow(lab.attention()[0]?.next);
  expect([lab.site("s-5").version("pos"), lab.attention()]).toEqual(["1.0.0", []]);
});

test("a site outside the scope of a version is not behind, and does not lack the bundle", async () => {
  const lab = await ShopLab.open();
  lab.publish(5, undefined, { scope: [{ sites: { ring: "shop" } }] });
  await lab.release("1.4.0");
  expect([lab.row("s-1"), lab.row("s-2")]).toMatchObject([{ state: "empty", behind: [] }, { state: "healthy" }]);
});

test.each<BehindReason>([
  "no-rollback",
  "aborted",
  "no-stable",
  "step-failed",
  "no-step",
  "held",
  "takeover",
  "restore",
  "upgrade",
  "failed",
  "pinned",
  "skipped",
  "late",
  "ahead",
  "ineligible",
])("a healthy site that is behind for the reason %s is listed with a next step", (reason) => {
  const fleet = fleetView(snapshotOf({ members: [siteOf("s-1")], standings: [standingOf({ "s-1": reason })] }));
  expect(attentionOf(fleet)).toMatchObject([{ reason: expect.stringMatching(/^s-1: /), next: expect.any(String) }]);
});

test("the stream says when a site's reason changes or ends, even if the site sends nothing", () => {
  const [snapshot, cache] = [snapshotOf({ members: [siteOf("s-1"), siteOf("s-2")] }), new SiteViews()];
  const viewWith = (behind: Record<string, BehindReason>) =>
    fleetView({ ...snapshot, standings: [standingOf(behind)] }, { viewOf: cache.viewOf.bind(cache) });
  const [waiting, stopped, done] = [viewWith({ "s-1": "candidate" }), viewWith({ "s-1": "aborted" }), viewWith({})];
  expect(fleetChange(waiting, stopped)?.sites).toMatchObject([{ id: "s-1", behind: [{ reason: "aborted" }] }]);
  expect(fleetChange(stopped, done)?.sites).toMatchObject([{ id: "s-1", behind: [] }]);
  expect(done.sites[1]).toBe(waiting.sites[1]);
});

test("releases that come faster than their soak need a person until one reaches the last wave", async () => {
  const lab = await ShopLab.running();
  for (const version of ["1.1.0", "1.2.0"]) await lab.release(version, SOAKING);
  expect(lab.attention()).toEqual([]);
  await lab.release("1.3.0", SOAKING);
  expect(lab.attention()).toMatchObject([{ title: "Releases come faster than the soak of rollout pos" }]);
  await lab.hub.act({ run: "pos-4", verb: "promote", wave: "lab", ...BY_ADA });
  expect(lab.attention()).toEqual([]);
});

test("fixes for reverted versions do not count as releases that come too fast", async () => {
  const lab = await ShopLab.running();
  for (const version of ["1.1.0", "1.2.0"]) await lab.release(version, SOAKING);
  await lab.ask("revert", "pos-3");
  await lab.release("1.3.0", SOAKING);
  expect(lab.attention()).toEqual([]);
});
