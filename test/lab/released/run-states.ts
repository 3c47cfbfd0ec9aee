import type { Json } from "../../../shared/kubernetes/kube-object.ts";

/** The tables of earlier releases lack some of the events below. */
export const RELEASES_WITH_STATES = ["0.10.0", "0.11.0"];

const FLEET = "each of abcdef opens, north completes v1";
const WITH_BASE = "each of abcdef runs base, each of abcdef sees base healthy, north completes v1, 2h pass";
const PAST_THE_LAB = `${FLEET}, north names v2 three-waves, a commits`;
const TWO_REGIONS = "each of ab opens, c opens in the south, north completes v1, south completes v1";

/**
 * These events, in the words of the tables in `test/golden/rules`, bring the rollout `north` into each
 * state that a script can see.
 */
export const RUN_STATES: Readonly<Record<string, string>> = {
  preparing: `${FLEET}, north names v2 prepared, a is ready`,
  updating: `${FLEET}, north names v2, a commits`,
  "waiting for a conflict": `${FLEET}, north names v2 canary, a has a conflict`,
  "waiting for a broken wave": `${PAST_THE_LAB}, a falls ill`,
  "waiting for a broken wave while the next one updates": `${PAST_THE_LAB}, b verifies, a falls ill, 5m pass`,
  "waiting for a silent wave": `${PAST_THE_LAB}, 10m pass, b verifies, 21m pass, b commits`,
  "waiting for another bundle": `${WITH_BASE}, north names v2 three-soaking, sites follow, each of abc sees base unhealthy, 10m pass`,
  soaking: `${FLEET}, north names v2 three-soaking, sites follow`,
  "waiting for a quorum": `${FLEET}, a is held, north names v2 canary`,
  "waiting after a restart of the hub": `${FLEET}, north names v2, the hub restarts`,
  "completed for drives": "a opens, north completes v1, a is visited, north names v2",
  "waiting for drives": "each of ab opens, north completes v1, each of ab is visited, north names v2 canary",
  "waiting for an approval": `${FLEET}, north names v2 emergency`,
  "waiting for the approval of a takeover": "a opens, north names v1 guarded, a would change 1 value",
  "waiting for another rollout": `${TWO_REGIONS}, north names v2 after-south`,
  "paused for failures": `${FLEET}, north names v2 canary, a fails`,
  "paused because it cannot pass": `${FLEET}, north names v2 revertAll-of-five, a fails`,
  "paused for a broken wave": `${FLEET}, north names v2 three-waves, a commits, b verifies, a falls ill, 2h pass, a falls ill`,
  "paused for a site that is not ready": `${FLEET}, north names v2 prepared, a is not ready`,
  "paused for a lost claim": `${FLEET}, north names v2 canary, a verifies, a loses a claim with v2, a commits`,
  "paused for a version without Pods": `v1 has Pods, v2 has no Pods, ${FLEET}, north names v2 canary, a commits`,
  "paused for offline sites": `${FLEET}, north names v2 none-offline, a leaves, 1h pass`,
  "paused for crashes": `${FLEET}, north names v2 pausing-for-crashes, a commits, the hub blames v2 for crashes`,
  "paused for failures elsewhere": `${TWO_REGIONS}, north names v2 canary, south names v2, c fails`,
  "paused by a person and by the fleet": `${FLEET}, north names v2, a verifies, pause north, the fleet is paused`,
  queued: "each of ab opens, north completes v1, kiosk names v2 only-a, north names v3",
  reverting: `${FLEET}, north names v2, a commits, revert north`,
  reverted: `${FLEET}, north names v2, a commits, revert north, sites follow`,
  completed: `${FLEET}, a is held, north completes v2`,
  "completed in a paused fleet": `${FLEET}, a is held, north completes v2, the fleet is paused`,
  "completed with a stopped version": `${TWO_REGIONS}, north completes v2, south completes v2, revert south`,
  aborted: `${FLEET}, north names v2, abort north`,
};

/** Has the part of the tables' fleet that is the same in the tests of each release. */
type Play = (events: string) => {
  hub: {
    run(rollout: string): { id: string };
    decision: { states: readonly { run: { id: string }; status: unknown }[] } | undefined;
  };
};

/** Returns the field `because` of the run in each state. */
export function statusesOf(fleetAfter: Play): Record<string, Json> {
  const statusAfter = (events: string): Json => {
    const { hub } = fleetAfter(events);
    return hub.decision?.states.find(({ run }) => run.id === hub.run("north").id)?.status as Json;
  };
  return Object.fromEntries(Object.entries(RUN_STATES).map(([state, events]) => [state, statusAfter(events)]));
}
