import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { givenUp, install, update } from "./agent.ts";
import { hub } from "./hub.ts";
import { type Shot, shoot } from "./kill.ts";
import { ordered } from "./ordered.ts";
import { bundleVictims, type Victims } from "./victims.ts";
import { wiped } from "./wiped.ts";

/** The most dangerous moments. `npm run faults` kills the programs at all others, too. */
const SHOTS: readonly (Shot & { because: string })[] = [
  {
    scenario: install,
    point: { effect: "kube.apply", place: "after", nth: 3 },
    because: "an object is applied, its inventory not yet stored",
  },
  {
    scenario: update,
    point: { effect: "kube.delete", place: "after", nth: 1 },
    because: "an object is pruned, its event not yet stored",
  },
  {
    scenario: givenUp,
    point: { effect: "state.give-up", place: "between", nth: 1 },
    because: "a version has failed, the rollback is not yet stored",
  },
  {
    scenario: ordered,
    point: { effect: "kube.apply", place: "after", nth: 6 },
    because: "a Job is created, its uid not yet stored",
  },
  {
    scenario: wiped,
    point: { effect: "keep.take", place: "between", nth: 1 },
    because: "marks are read from the backup, and not yet stored",
  },
  {
    scenario: hub,
    point: { effect: "store.ingest", place: "after", nth: 9 },
    because: "messages are stored, and not yet acknowledged",
  },
  {
    scenario: hub,
    point: { effect: "store.decide", place: "after", nth: 2 },
    because: "an assignment is stored, and not yet published",
  },
];

let victims: Victims;
beforeAll(async () => {
  victims = await bundleVictims();
});
afterAll(() => victims.remove());

describe.concurrent("a killed program loses nothing", () => {
  test.each(SHOTS)("$scenario.program: $because", async (shot) => {
    const [result] = await shoot([shot], victims, 1);
    expect(result).toMatchObject({ killed: 1, lost: [] });
  });
});
