import { expect, test, vi } from "vitest";
import { ShopLab, SOAKING } from "../views/shop-lab.ts";

// The build defines this time before any module loads, so this test needs a process of its own.
vi.hoisted(() => vi.stubGlobal("SKERRY_BUILT_AT", "2026-01-01T00:00:00Z"));

test("a hub that starts in 1970 keeps its stored times, and no site moves when its clock is set", async () => {
  const lab = await ShopLab.running();
  await lab.release("1.1.0", SOAKING);
  await lab.kill();
  const now = lab.clock.now();
  lab.clock.step(-now);
  await lab.start();
  lab.clock.step(now);
  await lab.pass(5);
  expect(["s-1", "s-2"].map((id) => lab.site(id).version("pos"))).toEqual(["1.1.0", "1.0.0"]);
  expect(await lab.notices()).not.toContainEqual(expect.stringContaining("the clock of the hub went back"));
});
