/** A USB drive brings a site the record that it would have if it were connected. */
import { expect, it } from "vitest";
import { passedRecord } from "../../../hub/rollout/facts/passed-record.ts";
import { fleetAfter } from "./tables/events.ts";

/** `a` is connected, and `b` is a ship. They get each new secret together. */
const START = "a opens, b opens, north completes v1, b is visited";
const ROTATE = "each of ab has a new secret";
const complete = (version: string): string => `north completes ${version} half-present`;
const REVERT = "revert north, sites follow";

it.each([
  ["a secret that no run has brought", ROTATE],
  ["a secret that a release has brought", `${ROTATE}, ${complete("v2")}`],
  ["a second secret after that release", `${ROTATE}, ${complete("v2")}, ${ROTATE}`],
  ["a secret that was reverted with its release", `${ROTATE}, ${complete("v2")}, ${REVERT}`],
  ["a release after that revert", `${ROTATE}, ${complete("v2")}, ${REVERT}, ${complete("v3")}`],
  [
    "that release beside another rollout",
    `c opens in the south, south completes v1, ${ROTATE}, ${complete("v2")}, ${REVERT}, ${complete("v3")}`,
  ],
  [
    "two releases with a secret each, which are reverted one after the other",
    `${ROTATE}, ${complete("v2")}, ${REVERT}, ${ROTATE}, ${complete("v3")}, ${REVERT}`,
  ],
])("after %s", (_title, events) => {
  const fleet = fleetAfter(`${START}, ${events}`);
  const { hub } = fleet;
  expect(passedRecord(hub.member("b"), "north", hub.facts())).toBe(fleet.site("a").disk.state?.running.record);
});

it("there is none before the rollout has completed", () => {
  const { hub } = fleetAfter("a opens, north names v1");
  expect(passedRecord(hub.member("a"), "north", hub.facts())).toBeUndefined();
});
