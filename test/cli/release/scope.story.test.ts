import { expect, test } from "vitest";
import { ADA, addSites, releaseFleet } from "./release-fleet.ts";

test("a first release says how many sites its scope leaves out", async () => {
  const fleet = await releaseFleet();
  await addSites(fleet, { "s-1": "ring: lab", "s-2": "ring: shop" });
  const out = await fleet.ok("release", "pos", ...ADA);
  expect(out).toContain("the scope includes 1 of 2 sites: a rollout leaves out the others");
});
