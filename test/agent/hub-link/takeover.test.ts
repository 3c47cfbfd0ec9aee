import { expect, test } from "vitest";
import { seeded } from "../../support/clock.ts";
import { playOutage } from "./outage.ts";

test.each([1, 2])("with %i addresses, sites are back within 15 s after an outage of up to two minutes", (hubs) => {
  const random = seeded(1);
  for (let ms = 0; ms <= 120_000; ms += 250) expect(playOutage({ hubs, ms }, random).lateMs).toBeLessThan(15_000);
});

test("the second hour of an outage costs one attempt in half a minute", () => {
  const attempts = (hours: number) => playOutage({ hubs: 1, ms: hours * 3_600_000 }, () => 0.5).attempts;
  expect(attempts(2) - attempts(1)).toBeLessThanOrEqual(121);
});

test("a hub that lets sites wait in its queue gets no additional attempts", () => {
  const outage = { hubs: 1, ms: 120_000, failsAfterMs: 11_000 };
  expect(playOutage(outage, () => 0.9)).toEqual(playOutage({ ...outage, isPlain: true }, () => 0.9));
});
