import { expect, it } from "vitest";
import { fleetAfter } from "./tables/events.ts";

/** What the hub sends to a site at which somebody runs `skerry try`. */

const EMERGENCY = "north names v3 emergency, approve north, approve north as bob";

it.each([
  ["trial", "north names v3", false],
  ["trial", EMERGENCY, true],
  ["trial", "revert north", true],
  ["trial", "north names v1", true],
  ["trial", "a is pinned", true],
  ["trial", "a is held, revert north", false],
  ["hub", EMERGENCY, false],
  ["hub", "revert north", false],
] as const)("a site that is suspended by %s, after `%s`, gets another version: %s", (by, events, getsVersion) => {
  const fleet = fleetAfter("a opens, north completes v1, north completes v2");
  const site = fleet.site("a");
  site.suspended = [{ bundle: "pos", by, note: "ada", seconds: 300 }];
  site.accept();
  for (const event of events.split(", ")) fleet.play(event);
  expect(site.offered() !== undefined).toBe(getsVersion);
});
