import { expect, onTestFinished, test } from "vitest";
import { wrongClockOf } from "../../../hub/fleet/wrong-clock.ts";
import { operator } from "../../cli/daily-fleet.ts";
import { BY_ADA, ShopLab } from "../views/shop-lab.ts";

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;
/** The lab's day begins at 08:00 UTC, so this window opens seven hours later. */
const AT_NIGHT = { windows: [{ cron: "0 15 * * *", for: "4h", zone: "UTC" }] };

const times = (count: number, minutes: number) => Array.from({ length: count }, () => minutes);

test.each([
  ["three sites that agree", [480, 481, 478], true],
  ["a clock that is behind", times(3, -16), true],
  ["nine of ten sites", [...times(9, 60), 0], true],
  ["only two sites", times(2, 480), false],
  ["eight of nine sites", [...times(8, 60), 0], false],
  ["a difference of 15 minutes", times(5, 15), false],
  ["sites that disagree with each other", [60, 120, 180], false],
])("the suspicion of the hub's clock with %s", (_, minutes, isSuspected) => {
  expect(wrongClockOf(minutes.map((each) => each * MINUTE)) !== null).toBe(isSuspected);
});

/** Only the hub's clock jumps. No time passes, and no site has reported since. */
function jump(lab: ShopLab, ms: number): void {
  lab.clock.step(ms);
  for (const site of lab.sites.values()) site.clockAheadMs -= ms;
}

const versionsOf = (lab: ShopLab) => [...new Set([...lab.sites.values()].map(({ set }) => set?.items[0]?.version))];
const causesOf = (lab: ShopLab) => (lab.fleet().findings ?? []).map(({ cause }) => cause);

async function waitingForTheNight(): Promise<ShopLab> {
  const lab = await ShopLab.running();
  await lab.release("1.1.0", AT_NIGHT);
  return lab;
}

test("a jump of the hub's clock opens no window until a person overrules the hub", async () => {
  const lab = await waitingForTheNight();
  const { skerry, end } = await operator(lab);
  onTestFinished(end);
  const overrule = () => skerry("fleet", "resume", "--trust-hub-clock", "--reason", "it is right", "--who", "ada");
  expect((await overrule()).err).toEqual([expect.stringContaining("the hub does not suspect its clock")]);

  jump(lab, 8 * HOUR);
  lab.clock.advance(MINUTE);
  await lab.settle();
  await lab.pass(5);
  expect(versionsOf(lab)).toEqual(["1.0.0"]);
  expect((await skerry("fleet", "status")).out.join(" ")).toMatch(/hub's clock .* 8 h ahead of 4 of the 4 /);
  expect(lab.view("pos-2")?.forecast).toMatchObject({ end: null, waitsFor: { kind: "person" } });

  expect((await overrule()).code).toBe(0);
  await lab.pass(5);
  expect(versionsOf(lab)).toEqual(["1.1.0"]);
  expect(causesOf(lab)).not.toContain("hub-clock");
  expect(await lab.notices()).toContain("the hub's clock was declared right by ada (by the hub's token): it is right");

  jump(lab, 3 * HOUR);
  expect(causesOf(lab)).toContain("hub-clock");
});

test("the suspicion outlasts the sites' connections, and ends when the clock is corrected", async () => {
  const lab = await waitingForTheNight();
  jump(lab, 8 * HOUR);
  await lab.pass(2);
  for (const id of ["s-1", "s-2"]) await lab.disconnect(id);
  await lab.pass(70);
  expect([versionsOf(lab), causesOf(lab).includes("hub-clock")]).toEqual([["1.0.0"], true]);
  jump(lab, -8 * HOUR);
  await lab.pass(2);
  expect([versionsOf(lab), causesOf(lab).includes("hub-clock")]).toEqual([["1.0.0"], false]);
  lab.clock.advance(7 * HOUR);
  await lab.pass(5);
  expect(lab.site("s-3").set?.items[0]?.version).toBe("1.1.0");
});

test("a hub that starts with a wrong clock opens no window between the hellos and the reports", async () => {
  const lab = await waitingForTheNight();
  await lab.kill();
  jump(lab, 8 * HOUR);
  await lab.start();
  for (const site of lab.sites.values()) await site.hello();
  await lab.settle();
  await lab.pass(5);
  expect([versionsOf(lab), causesOf(lab).includes("hub-clock")]).toEqual([["1.0.0"], true]);
});

test("reverts and emergency runs go on", async () => {
  const lab = await ShopLab.running();
  await lab.release("1.1.0", { windows: [{ cron: "0 * * * *", for: "1h", zone: "UTC" }] });
  jump(lab, 8 * HOUR);
  await lab.ask("revert", "pos-2");
  expect(versionsOf(lab)).toEqual(["1.0.0"]);
  await lab.release("1.2.0", { ...AT_NIGHT, lane: "emergency" });
  for (const who of ["bob", "cem"]) await lab.hub.act({ run: "pos-3", verb: "approve", ...BY_ADA, who });
  await lab.pass(5);
  expect([versionsOf(lab), causesOf(lab).includes("hub-clock")]).toEqual([["1.2.0"], true]);
});

test("the suspicion stays if the hub cannot store that a person has overruled it", async () => {
  const lab = await waitingForTheNight();
  jump(lab, 8 * HOUR);
  lab.faults.store = true;
  await expect(lab.hub.actOnFleet({ verb: "resume", trustsHubClock: true, ...BY_ADA })).rejects.toMatchObject({
    code: "storage",
  });
  lab.faults.store = false;
  await lab.pass(5);
  expect([versionsOf(lab), causesOf(lab).includes("hub-clock")]).toEqual([["1.0.0"], true]);
});
