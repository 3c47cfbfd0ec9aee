import { expect, it } from "vitest";
import { type Run, withLateSites } from "../../../hub/rollout/model/run.ts";
import { noticesOf } from "../../../hub/rollout/status/notices.ts";
import { fleetAfter } from "./tables/events.ts";

const STABLE = "a opens, b opens, north completes v1";

/** Returns north's run before and after the last event. */
function change(events: string, last: string): [Run, Run] {
  const fleet = fleetAfter(`${STABLE}, ${events}`);
  const before = fleet.hub.run("north");
  fleet.play(last);
  return [before, fleet.hub.run(before.id)];
}

it("a pause by a person names that person, and a pause for crashes names nobody", () => {
  const events = "north names v2 pausing-for-crashes";
  expect(noticesOf(...change(events, "pause north as bob"))).toMatchObject([{ who: "bob" }]);
  const [notice] = noticesOf(...change(events, "the hub blames v2 for crashes"));
  expect(notice?.message).toContain("crashes too often");
  expect(notice).not.toHaveProperty("who");
});

it("a pause of the catching up says if crashes are its cause", () => {
  const run = fleetAfter(STABLE).hub.run("north");
  const pause = { kind: "crashes", message: "pos 1.1.0 crashes too often" } as const;
  expect(noticesOf(run, withLateSites(run, { pause }))).toMatchObject([
    { message: "north-1: no further site catches up to 1.1.0, because it crashes too often" },
  ]);
});

it("the end of a rollout is announced once", () => {
  const [before, ended] = change("c opens", "north is renamed east");
  expect(noticesOf(before, ended)).toMatchObject([
    { message: "rollout north has ended, because its file was deleted" },
  ]);
  expect(noticesOf(ended, { ...ended })).toEqual([]);
});
