import { afterEach, beforeEach, expect, test } from "vitest";
import { type DailyFleet, dailyFleet, deploy } from "./daily-fleet.ts";

let fleet: DailyFleet;
beforeEach(async () => {
  fleet = await dailyFleet();
});
afterEach(() => fleet.end());

const revert = () => fleet.skerry("rollout", "revert", "pos", "--reason", "bad", "--who", "bob");
const text = async (...args: string[]) => (await fleet.skerry(...args)).out.join("\n");
const row = async (site: string) => (await text("site", "ls")).split("\n").find((line) => line.startsWith(site));

test("status and revert warn of data that a phase with noReturn has migrated", async () => {
  const { lab } = fleet;
  lab.publish(3, undefined, { phases: [{ name: "migrate", noReturn: true }], floor: [1, 1] });
  deploy(lab, "1.2.0", "3a9b1c2");
  await lab.pass(8);
  expect(lab.site("s-1").version("pos")).toBe("1.2.0");
  const warning = "1 site completed a phase with noReturn: after a revert, old programs run on migrated data";
  expect(await text("rollout", "status", "pos")).toContain(`warning: ${warning}`);
  expect(await revert()).toMatchObject({ code: 0, err: [`warning: ${warning}`] });
  await lab.pass(8);
  expect(lab.site("s-1").version("pos")).toBe("1.1.0");
  expect(await text("rollout", "history", "pos")).toMatch(/09:01 {2}pos-3 reverted by bob /);
});

test("a held site shows its way back, and takes it while the fix waits in its first wave", async () => {
  const { lab } = fleet;
  await fleet.skerry("site", "hold", "s-3", "--reason", "stock-taking", "--who", "bob");
  await revert();
  lab.publish(3);
  deploy(lab, "1.2.0", "3a9b1c2", "  - { name: lab, sites: { ring: lab }, soak: 1h }");
  await lab.pass(8);
  expect(await row("s-3")).toContain("is held, and gets 1.0.0 after that");
  await fleet.skerry("site", "release", "s-3", "--reason", "done", "--who", "bob");
  await lab.pass(8);
  expect([lab.site("s-1").version("pos"), lab.site("s-3").version("pos")]).toEqual(["1.2.0", "1.0.0"]);
  expect(await row("s-3")).toContain("waits for wave rest of pos-3");
});

test("a site that may not go back needs a person, until a fix has reached it", async () => {
  const { lab } = fleet;
  lab.addSite("s-6", { ring: "lab", region: "north" });
  lab.publish(3);
  deploy(lab, "1.2.0", "3a9b1c2", "  - { name: lab, sites: { ring: lab }, soak: 1h }");
  await lab.pass(8);
  expect(await revert()).toMatchObject({
    code: 1,
    err: expect.arrayContaining([expect.stringMatching(/incomplete.*s-6/)]),
  });
  await lab.pass(8);
  const needsYou = /✗ 1 site cannot roll back from pos 1.2.0, which was reverted: s-6/;
  expect(await text("fleet", "status")).toMatch(needsYou);
  expect(await row("s-6")).toMatch(
    /^s-6 +cannot roll back .* from pos [\d.]+: it did not run pos before; release a fix$/,
  );
  lab.publish(4);
  deploy(lab, "1.3.0", "4b8c2d3", "  - { name: south, sites: { region: south }, soak: 1h }");
  await lab.pass(8);
  expect(await text("fleet", "status")).toMatch(needsYou);
  await fleet.skerry("rollout", "promote", "pos", "--wave", "south", "--reason", "now", "--who", "bob");
  await lab.pass(8);
  expect(lab.site("s-6").version("pos")).toBe("1.3.0");
  expect(await text("fleet", "status")).not.toMatch(needsYou);
});

const onSite = (...args: string[]) => fleet.skerry("site", ...args, "--reason", "its printer", "--who", "bob");
const versions = () => ["s-1", "s-3"].map((site) => fleet.lab.site(site).version("pos"));

test("one site goes back, and stays there through an edit, until a retry", async () => {
  const { lab } = fleet;
  const out = ["s-3: pos rolls back from 1.1.0 to 1.0.0 with site record 1"];
  expect(await onSite("revert", "s-3", "pos")).toEqual({ code: 0, out, err: [] });
  await lab.pass(5);
  expect(versions()).toEqual(["1.1.0", "1.0.0"]);
  expect(await row("s-3")).toContain("was reverted from 1.1.0 by a person");
  expect((await onSite("revert", "s-3", "pos")).out.join()).toContain("this revert was done before");
  expect(await lab.store.audit({ limit: 1 })).toMatchObject([{ action: "revert", target: "site s-3" }]);
  deploy(lab, "1.1.0", "3a9b1c2", "  - { name: all, success: 50% }");
  await lab.pass(8);
  // The version has failed at s-2, so the run was paused.
  await fleet.skerry("rollout", "skip", "pos", "--site", "s-2", "--reason", "broken", "--who", "bob");
  expect((await fleet.skerry("rollout", "resume", "pos", "--reason", "go on", "--who", "bob")).code).toBe(0);
  await lab.pass(3);
  expect(versions()).toEqual(["1.1.0", "1.0.0"]);
  expect((await onSite("retry", "s-3")).out).toEqual(["s-3: pos follows its rollout again"]);
  await lab.pass(5);
  expect(versions()).toEqual(["1.1.0", "1.1.0"]);
});

test("one site goes back while the fleet is paused, and takes the next version", async () => {
  const { lab } = fleet;
  await fleet.skerry("fleet", "pause", "--reason", "tills", "--who", "bob");
  await onSite("revert", "s-1", "pos");
  await lab.pass(5);
  expect(versions()).toEqual(["1.0.0", "1.1.0"]);
  await fleet.skerry("fleet", "resume", "--reason", "tills", "--who", "bob");
  lab.publish(3);
  deploy(lab, "1.2.0", "3a9b1c2");
  await lab.pass(8);
  expect(lab.site("s-1").version("pos")).toBe("1.2.0");
});

test.each([
  ["s-5", "pos", "it did not run pos before"],
  ["s-2", "pos", "it does not run the version that it is assigned"],
  ["s-1", "web", "it does not run this bundle"],
])("%s does not go back with %s: %s", async (site, bundle, why) => {
  const { code, err } = await onSite("revert", site, bundle);
  expect([code, err.join()]).toEqual([1, expect.stringContaining(why)]);
});
