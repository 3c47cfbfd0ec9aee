import { expect, test } from "vitest";
import { fleetView } from "../../../hub/views/fleet/fleet-view.ts";
import { limitedHub } from "../../../hub/views/limited/limited-hub.ts";
import { BY_ADA } from "../views/shop-lab.ts";
import { ALL, CANARIES, CrashLab, IN_WAVES, PAUSING, SHOPS } from "./crash-lab.ts";

/** The canaries have crashed twice with 1.1.0, in the run pos-2. */
async function crashingCanaries(settings: object = IN_WAVES): Promise<CrashLab> {
  const lab = await CrashLab.counting();
  await lab.release("1.1.0", settings);
  await lab.crash(CANARIES);
  return lab;
}

test("a version that crashes after its sites have committed it does not reach the next wave", async () => {
  const lab = await crashingCanaries();
  await lab.hours(8);
  expect(lab.sitesWith("1.1.0")).toEqual(CANARIES);
  expect(lab.view("pos-2")).toMatchObject({
    phase: "paused",
    words: "Paused because pos 1.1.0 crashes too often.",
    verdict: { hasFailed: true, needsPerson: true },
  });
});

test("the advice of a paused run brings the sites back, and ends the entry", async () => {
  const lab = await crashingCanaries();
  await lab.follow(lab.view("pos-2")?.next?.split(". ")[0]);
  expect(lab.sitesWith("1.0.0")).toEqual(ALL);
  expect(lab.view("pos-2")?.phase).toBe("reverted");
  expect(lab.attention()).toEqual([]);
});

test("a file with `crashes: warn` only warns", async () => {
  const lab = await crashingCanaries({ ...IN_WAVES, crashes: "warn" });
  expect(lab.verdicts()).toEqual(["1.1.0 blamed"]);
  await lab.hours(8);
  expect(lab.sitesWith("1.1.0")).toEqual(ALL);
});

test("the pause and the entry outlast a restart of the hub, and the pause outlasts a quiet day", async () => {
  const lab = await crashingCanaries();
  await lab.kill();
  await lab.start();
  await lab.pass(2);
  expect(lab.verdicts()).toEqual(["1.1.0 blamed"]);
  await lab.hours(26);
  expect(lab.verdicts()).toEqual([]);
  expect(lab.attention().map(({ title }) => title)).toEqual(["pos 1.1.0 is paused"]);
  expect(lab.sitesWith("1.1.0")).toEqual(CANARIES);
  expect((await lab.notices()).filter((text) => text.includes("more than before"))).toHaveLength(1);
});

test("resume accepts the crashes so far, and new ones pause the run again", async () => {
  const lab = await crashingCanaries();
  await lab.ask("resume", "pos-2");
  await lab.crash(CANARIES, 1);
  expect([lab.view("pos-2")?.phase, lab.verdicts()]).toEqual(["rolling", []]);
  await lab.crash(CANARIES, 1);
  expect(lab.view("pos-2")?.phase).toBe("paused");
  expect(lab.listed()).toMatchObject([{ crashes: 6, sites: 3 }]);
});

test("resume also accepts the crashes that an offline site reports later", async () => {
  const lab = await CrashLab.counting();
  await lab.release("1.1.0", { crashes: "pause" });
  for (const id of SHOPS) await lab.disconnect(id);
  await lab.crash(ALL);
  await lab.ask("resume", "pos-2");
  for (const id of SHOPS) await lab.reconnect(id);
  expect(lab.verdicts()).toEqual([]);
});

test("the end of a person's pause accepts nothing", async () => {
  const lab = await crashingCanaries();
  await lab.ask("pause", "pos-2");
  await lab.ask("resume", "pos-2");
  expect([lab.view("pos-2")?.phase, lab.verdicts()]).toEqual(["paused", ["1.1.0 blamed"]]);
});

test("promote goes on, and the entry stays", async () => {
  const lab = await crashingCanaries();
  await lab.hub.act({ run: "pos-2", verb: "promote", wave: "canary", ...BY_ADA });
  await lab.pass(8);
  expect([lab.sitesWith("1.1.0"), lab.verdicts()]).toEqual([ALL, ["1.1.0 blamed"]]);
});

test("an edit of another line keeps the pause, and `crashes: warn` ends it", async () => {
  const lab = await crashingCanaries();
  await lab.release("1.1.0", { crashes: "pause" });
  expect([lab.view("pos-3")?.phase, lab.sitesWith("1.1.0")]).toEqual(["paused", CANARIES]);
  await lab.release("1.1.0", { crashes: "warn" });
  expect(lab.sitesWith("1.1.0")).toEqual(ALL);
});

test("a version that crashes in one rollout does not begin in another", async () => {
  const lab = await CrashLab.counting();
  const site = { offlineAfter: "3h", reportEvery: "2h" };
  const pos = { version: "1.1.0", sites: { ring: "canary" }, site };
  await lab.push({ pos });
  await lab.crash(CANARIES);
  await lab.push({ pos, shops: { ...pos, sites: { ring: "shop" }, crashes: "pause" } });
  expect([lab.view("shops-1")?.phase, lab.sitesWith("1.1.0")]).toEqual(["paused", CANARIES]);
});

test("crashes do not pause an emergency run", async () => {
  const lab = await CrashLab.counting();
  await lab.release("1.1.0", { ...PAUSING, lane: "emergency" });
  lab.site("s-6").verifies = true;
  for (const who of ["bea", "cem"]) await lab.hub.act({ run: "pos-2", verb: "approve", who, reason: "urgent" });
  await lab.pass(8);
  await lab.crash(CANARIES);
  expect([lab.view("pos-2")?.phase, lab.verdicts()]).toEqual(["rolling", ["1.1.0 blamed"]]);
});

test("crashes do not pause a return to a version that crashes", async () => {
  const lab = await CrashLab.counting();
  await lab.release("1.1.0");
  await lab.release("1.2.0");
  lab.site("s-6").verifies = true;
  await lab.release("1.1.0", PAUSING);
  await lab.crash(ALL, 3);
  expect(lab.verdicts()).toContain("1.1.0 blamed");
  expect(lab.view("pos-4")).toMatchObject({ back: true, phase: "rolling" });
});

test("the hub does not revert a completed version, whatever the file says about failures", async () => {
  const lab = await CrashLab.counting();
  // oxlint-disable-next-line unicorn/no-thenable -- the file's own key
  await lab.release("1.1.0", { crashes: "pause", failure: { then: "revertAll" } });
  await lab.crash(ALL, 4);
  expect([lab.view("pos-2")?.phase, lab.sitesWith("1.1.0")]).toEqual(["completed", ALL]);
  await lab.follow(lab.listed()[0]?.next.split(". ")[0]);
  expect(lab.sitesWith("1.0.0")).toEqual(ALL);
});

test.each(["resume", "a quiet day"])(
  "a late site does not catch up to a version that crashes, until %s",
  async (end) => {
    const lab = await CrashLab.counting();
    await lab.hub.actOnSite({ site: "s-6", verb: "hold", ...BY_ADA });
    await lab.release("1.1.0", { crashes: "pause" });
    await lab.crash(CANARIES);
    await lab.hub.actOnSite({ site: "s-6", verb: "release", ...BY_ADA });
    lab.addCountingSite("s-7", { ring: "shop" });
    await lab.pass(15);
    expect(["s-6", "s-7"].map((id) => lab.site(id).version("pos"))).toEqual(["1.0.0", "1.1.0"]);
    expect(lab.attention()).toMatchObject([{ reason: expect.stringContaining("No late site catches up to it.") }]);
    await (end === "resume" ? lab.ask("resume", "pos-2") : lab.hours(26));
    expect([lab.sitesWith("1.1.0"), lab.verdicts()]).toEqual([ALL, []]);
  },
);

test("a limited role sees only its own sites' crashes, and accepts none for other sites", async () => {
  const lab = await CrashLab.counting();
  const site = { offlineAfter: "3h", reportEvery: "2h" };
  const waves = [{ name: "first", take: 1, soak: "6h" }];
  await lab.push({
    pos: { version: "1.1.0", sites: { ring: "canary" }, site },
    shops: { version: "1.1.0", sites: { ring: "shop" }, site, waves, crashes: "pause" },
  });
  await lab.crash(CANARIES);
  const shops = limitedHub(lab.hub, [{ roles: ["operator"], sites: { ring: "shop" } }]);
  const { crashes } = fleetView(shops.read());
  expect(crashes).toMatchObject([{ crashes: 0, of: 1, rollouts: ["shops"], pausedRuns: ["shops-1"], partial: true }]);
  expect(JSON.stringify(crashes)).not.toMatch(/\bs-[123]/);
  await shops.act({ run: "shops-1", verb: "resume", ...BY_ADA });
  await lab.crash(CANARIES, 1);
  expect([lab.view("shops-1")?.phase, lab.verdicts()]).toEqual(["rolling", ["1.1.0 blamed"]]);
});
