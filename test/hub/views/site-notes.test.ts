import { expect, test } from "vitest";
import { ShopLab, SOAKING } from "./shop-lab.ts";

test("a run does not say that an offline site is verifying, also after a restart of the hub", async () => {
  const lab = await ShopLab.running();
  lab.site("s-1").verifies = true;
  await lab.release("1.1.0", { ...SOAKING, site: { deadline: "1h", offlineAfter: "5m", reportEvery: "5s" } });
  await lab.disconnect("s-1");
  await lab.kill();
  lab.clock.advance(600_000);
  await lab.start();
  await lab.pass(2);
  expect(lab.row("s-1")?.state).toBe("offline");
  expect(lab.view("pos-2")?.waves[0]?.sites).toMatchObject([{ site: "s-1", note: "disconnected" }]);
});

test("a completed run does not call a site behind that has its version and stays unhealthy", async () => {
  const lab = await ShopLab.running();
  lab.site("s-2").sick.add("1.0.0");
  await lab.pass(70);
  expect(lab.view("pos-1")?.waves[0]?.counts).toMatchObject({ timedOut: 1 });
  expect(lab.view("pos-1")).toMatchObject({
    words: "Completed: 4 of 4 sites are updated.",
    unhealthy: [{ bundle: "pos", first: ["s-2"] }],
  });
});
