import { expect, test } from "vitest";
import { ShopLab, SOAKING } from "../views/shop-lab.ts";

test("a lane that was left in the file does not hurry the next version", async () => {
  const lab = await ShopLab.running();
  const lane = { ...SOAKING, lane: "emergency", laneVersion: "1.1.0" };
  await lab.release("1.1.0", lane);
  expect(lab.view("pos-2")).toMatchObject({ isEmergency: true, heldBy: [{ reason: "approval" }] });
  await lab.release("1.2.0", lane);
  expect(lab.view("pos-3")).toMatchObject({ heldBy: [{ reason: "soaking" }] });
  expect(lab.view("pos-3")?.isEmergency).toBeUndefined();

  await lab.ask("abort", "pos-3");
  await lab.ask("start", "pos-3");
  expect(lab.view("pos-4")).toMatchObject({ heldBy: [{ reason: "soaking" }] });
});

test("a file with `laneVersion` but no lane is refused", async () => {
  const lab = await ShopLab.running();
  await lab.release("1.1.0", { laneVersion: "1.1.0" });
  expect(lab.fleet().rollouts[0]?.refused).toContain("the file has no lane");
});

test("the fast lane holds for its version too, and the run names it", async () => {
  const lab = await ShopLab.running();
  const lane = { waves: "auto", lane: "fast", laneVersion: "1.1.0" };
  await lab.release("1.1.0", lane);
  expect(lab.view("pos-2")).toMatchObject({ isFast: true, waves: [{ soakSeconds: 900 }, { soakSeconds: 0 }] });
  await lab.release("1.2.0", lane);
  expect(lab.view("pos-3")).toMatchObject({ waves: [{ soakSeconds: 3600 }, { soakSeconds: 0 }] });
  expect(lab.view("pos-3")?.isFast).toBeUndefined();
});
