/** These facts of a run decide which command the hub recommends for reverting it. */
import { expect, it } from "vitest";
import { allowsNoRollback, revertFactsOf } from "../../../hub/rollout/status/revert-facts.ts";
import type { RevertFacts } from "../../../shared/texts/revert-advice.ts";
import { targetOf } from "./samples.ts";
import { fleetAfter } from "./tables/events.ts";

const V2 = "a opens, north completes v1, north completes v2";
const SOUTH = "b opens in the south, south completes v1";

it.each<[string, string, Partial<RevertFacts>]>([
  ["a release in the only rollout", V2, {}],
  ["a release beside another rollout", `${SOUTH}, ${V2}`, { revertsTo: "1.1.0" }],
  ["a first release beside another rollout", `${SOUTH}, a opens, north names v2`, { revertsTo: "1.1.0" }],
  [
    "a release beside a rollout that is further",
    `${SOUTH}, south completes v3, ${V2}, north names v4`,
    { revertsTo: "1.2.0" },
  ],
  ["a first release that nothing precedes", `${SOUTH}, a opens, north names v1`, {}],
  ["new values in the file", `${V2}, north names v2+5`, { keepsContent: true }],
  [
    "new site records",
    `${V2}, a has a new secret, start north --records-only`,
    { recordsOnly: true, keepsContent: true },
  ],
  ["a removal", `v2 removes the bundle, ${V2}`, { removes: true }],
])("%s", (_title, events, facts) => {
  const run = fleetAfter(events).hub.run("north");
  expect(revertFactsOf(run)).toStrictEqual({ rollout: "north", bundle: "pos", back: false, ...facts });
});

it("only noReturn together with a floor at the version itself rules out every rollback", () => {
  const target = targetOf(2);
  expect(allowsNoRollback({ ...target, noReturn: true, floor: target.pair })).toBe(true);
  expect(allowsNoRollback({ ...target, noReturn: true })).toBe(false);
  expect(allowsNoRollback({ ...target, floor: target.pair })).toBe(false);
});
