/** After `skerry revert`, a site keeps its new values only if the old version accepts them. */
import { expect, it } from "vitest";
import type { BundleManifest } from "../../../shared/contract/documents/bundle-manifest.ts";
import { fleetAfter, type TableFleet } from "./tables/events.ts";
import { answer } from "./tables/questions.ts";

type Variables = NonNullable<BundleManifest["variables"]>;

const V2 = "a opens, north completes v1, north completes v2";
const OWN_VALUES = `${V2}, a has a new secret, a is redeployed, a commits`;
const VALUES_OF_V2 = "a opens, north completes v1, a has a new secret, north completes v2";
const ACCEPTS: Variables = { PUMPS: { type: "integer" } };
const REFUSES: Variables = { PUMPS: { type: "integer", enum: [2, 4] } };

/** The site's newest record has six pumps, and v1 declares these variables. */
function reverted(events: string, variables: Variables): TableFleet {
  const fleet = fleetAfter(events);
  const { hub } = fleet;
  hub.overrides.bundles = new Map([["pos", new Map([["1.1.0", { kind: "Bundle/v1", variables }]])]]);
  hub.overrides.records = new Map([["a", { record: { id: "a", labels: {}, values: { pos: { PUMPS: 6 } } } }]]);
  fleet.play("skerry revert");
  return fleet;
}

function refusalOf({ hub }: TableFleet): string | undefined {
  return hub.revertPreview?.groups[0]?.refusal;
}

it.each([
  ["keeps the values that the old version accepts", OWN_VALUES, ACCEPTS, "v1#2", undefined],
  ["gets its older values if the old version refuses the new ones", OWN_VALUES, REFUSES, "v1", /PUMPS/],
  [
    "keeps what it runs if only a later record is refused",
    `${OWN_VALUES}, a has a new secret`,
    REFUSES,
    "v1#2",
    undefined,
  ],
  ["loses the values that came with the version anyway", VALUES_OF_V2, REFUSES, "v1", undefined],
])("a site %s", (_title, events, variables, gets, refusal) => {
  const fleet = reverted(events, variables);
  expect(answer(fleet, "a gets")).toBe(gets);
  expect(refusalOf(fleet)).toEqual(refusal && expect.stringMatching(refusal));
});

it.each([
  ["its newest record, if the old version accepts it", ACCEPTS, "v1#3"],
  ["no record that the old version refuses", REFUSES, "v1"],
])("a site that refuses both of its records gets %s", (_title, variables, gets) => {
  const fleet = reverted(`${OWN_VALUES}, a has a new secret`, variables);
  fleet.play("a is blocked by content");
  expect(answer(fleet, "a gets")).toBe("v1");
  fleet.play("a is blocked by content");
  expect(answer(fleet, "a gets")).toBe(gets);
});
