import { expect, it } from "vitest";
import type { BundleManifest } from "../../../shared/contract/documents/bundle-manifest.ts";
import { withSecrets } from "../../../shared/contract/documents/site-secrets.ts";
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

it.each([
  ["keeps its earlier record for a secret that both versions have", ["PIN"], ["PIN"], "v2"],
  ["keeps it for a secret that the new version does not use", [], [], "v2"],
  ["gets its newest record for a secret that is new in the version", [], ["PIN"], "v2#2"],
])("a site with reverted values %s", (_title, before, after, expected) => {
  const fleet = fleetAfter(REVERTED);
  const { hub } = fleet;
  const manifests = new Map([
    [hub.version("v1").version, { kind: "Bundle/v1", secretVariables: before }],
    [hub.version("v2").version, { kind: "Bundle/v1", secretVariables: after }],
  ]);
  const secrets = { number: 1, bundles: { pos: { values: { PIN: { entry: "0123456789abcdef", sealed: "x" } } } } };
  hub.overrides.bundles = new Map([["pos", manifests]]);
  hub.overrides.records = new Map([["a", { record: { id: "a", labels: {}, values: withSecrets({}, secrets) } }]]);
  fleet.play("north names v2");
  expect(answer(fleet, "a gets")).toBe(expected);
});

it("a site keeps its earlier record if the new version drops a variable that it sets", () => {
  const fleet = fleetAfter(REVERTED);
  const { hub } = fleet;
  const manifests = new Map([
    [hub.version("v1").version, { kind: "Bundle/v1", variables: PUMPS }],
    [hub.version("v2").version, { kind: "Bundle/v1", variables: {} }],
  ]);
  hub.overrides.bundles = new Map([["pos", manifests]]);
  hub.overrides.records = new Map([["a", { record: { id: "a", labels: {}, values: { pos: { PUMPS: 6 } } } }]]);
  fleet.play("north names v2");
  expect(answer(fleet, "a gets")).toBe("v2");
});

it.each([
  ["keeps its earlier record", "a accepts", "v2"],
  ["gets the newest record when a person sets a value again", "a has a new secret", "v2#3"],
  ["gets it with new labels, which only that record has", "a has a new record", "v2#3"],
  ["gets it after the loss of its disk", "a loses its disk", "v2#2"],
])("during the next release, a site with reverted values %s", (_title, event, expected) => {
  const fleet = fleetAfter(`${REVERTED}, the fleet is paused, north names v2, ${event}, the fleet resumes`);
  expect(answer(fleet, "a gets")).toBe(expected);
});

it("a newer record with the same labels and values does not bring the reverted values back", () => {
  const fleet = fleetAfter(`${REVERTED}, the fleet is paused, north names v2, a has a new record`);
  fleet.site("a").store({ sameLabels: { from: 1, to: 3 } });
  fleet.play("the fleet resumes");
  expect(answer(fleet, "a gets")).toBe("v2");
});

it("a site that was redeployed with its newest record keeps that record", () => {
  const fleet = fleetAfter(`${REVERTED}, north completes v2, a is redeployed, a commits, north names v3`);
  expect(answer(fleet, "a gets")).toBe("v3#2");
});

it("a value that was set after the revert travels with the next release", () => {
  expect(answer(fleetAfter(`${REVERTED}, a has a new secret, north names v2`), "a gets")).toBe("v2#3");
});

it("an aborted rotation does not travel with the next release", () => {
  const rotation = "b has a new secret, start north --records-only, abort north";
  const fleet = fleetAfter(
    `a opens, b opens, north completes v1 canary, a has a new secret, ${rotation}, north names v2`,
  );
  expect(answer(fleet, "b gets")).toBe("v2");
});

it("a plan keeps no records if nothing was reverted", () => {
  const { hub } = fleetAfter("a opens, north completes v1, a has a new secret, north names v2");
  expect(hub.run("north").plan).not.toHaveProperty("kept");
});
