/** No further site gets a version while it is suspect, unless the version may be its fix. */
import { expect, it } from "vitest";
import { fleetAfter } from "./tables/events.ts";
import { answer } from "./tables/questions.ts";

const FLEET =
  "each of abcdef runs base, each of abcdef sees base healthy, north completes v1, 2h pass, the hub has history";
const HARM = "each of ab sees base unhealthy, 1h pass";
const HELD_SITE = `${FLEET}, c is held, north names v2 four-soaking, each of abd commits`;

it.each([
  ["gets the version while nothing speaks against it", `${HELD_SITE}, c is released`, "v2"],
  ["waits while the version is suspect", `${HELD_SITE}, ${HARM}, c is released`, "nothing"],
  ["waits even if it has trouble of its own", `${HELD_SITE}, ${HARM}, c falls ill, c is released`, "nothing"],
])("a site of the open wave %s", (_title, events, gets) => {
  expect(answer(fleetAfter(events), "c gets")).toBe(gets);
});

it("a site that is updating keeps its assignment when the version turns suspect", () => {
  const fleet = fleetAfter(`${HELD_SITE}, c is released, c begins, each of ab sees base unhealthy, 6m pass`);
  expect(answer(fleet, "north is held by")).toMatch(/^suspect/);
  expect(answer(fleet, "c is assigned")).toBe("v2");
});
