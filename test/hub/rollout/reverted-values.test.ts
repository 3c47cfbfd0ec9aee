import { expect, it } from "vitest";
import type { BundleManifest } from "../../../shared/contract/documents/bundle-manifest.ts";
import { fleetAfter } from "./tables/events.ts";
import { answer } from "./tables/questions.ts";

type Variables = NonNullable<BundleManifest["variables"]>;

const REVERTED =
  "a opens, north completes v1, a has a new secret, start north --records-only, sites follow, revert north, sites follow";
const PUMPS: Variables = { PUMPS: { type: "integer", default: 4 } };

it.each<[string, Variables, Variables, string]>([
  ["keeps its earlier record if the variables stay as they are", PUMPS, PUMPS, "v2"],
  ["keeps it if only a default changes", PUMPS, { PUMPS: { type: "integer", default: 5 } }, "v2"],
  ["keeps it for a new variable that it does not set", PUMPS, { ...PUMPS, LANES: { type: "integer" } }, "v2"],
  ["gets its newest record for a new variable that it sets", {}, PUMPS, "v2#2"],
  ["gets it if such a variable has another type", PUMPS, { PUMPS: { type: "string" } }, "v2#2"],
])("a site with reverted values %s", (_title, before, after, expected) => {
  const fleet = fleetAfter(REVERTED);
  const { hub } = fleet;
  const manifests = new Map([
    [hub.version("v1").version, { kind: "Bundle/v1", variables: before }],
    [hub.version("v2").version, { kind: "Bundle/v1", variables: after }],
  ]);
  hub.overrides.bundles = new Map([["pos", manifests]]);
  hub.overrides.records = new Map([["a", { record: { id: "a", labels: {}, values: { pos: { PUMPS: 6 } } } }]]);
  fleet.play("north names v2");
  expect(answer(fleet, "a gets")).toBe(expected);
});
