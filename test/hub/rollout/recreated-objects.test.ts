import { expect, it } from "vitest";
import { rollbackWarnings } from "../../../cli/checks/rollback-warnings.ts";
import { rollbackPreview } from "../../../hub/rollout/requests/record-revert.ts";
import { revertSite } from "../../../hub/rollout/requests/site-requests.ts";
import { revertEffect, revertWarnings } from "../../../shared/texts/verb-effect.ts";
import { fleetAfter } from "./tables/events.ts";

const recreate = [{ kind: "StatefulSet" }];

it.each([
  [{}, { recreate }, true],
  [{}, { recreate, pruneAllow: recreate }, false],
  [{}, { recreate, pruneAllow: [{ kind: "PersistentVolumeClaim" }] }, false],
  [{}, { recreate, pruneAllow: [{ name: "old" }] }, true],
])("a site goes back to %j from %j, and the status promises that: %s", (v1, v2, isPromised) => {
  const fleet = fleetAfter("a opens, north completes v1, north completes v2");
  const { hub } = fleet;
  const versions = Object.entries({ v1, v2 }).map(([name, rules]) => ({ ...hub.version(name), objects: [], ...rules }));
  const preview = rollbackPreview(hub.run("north"), hub.facts(), hub.fleet.values(), versions);
  expect(revertEffect({ ...preview, left: [] })).toContain(
    isPromised ? "1 site would roll back" : "1 site would try to roll back",
  );
  expect(revertWarnings(preview)).toEqual(isPromised ? [] : [expect.stringContaining("the rollback fails at 1 site")]);
  expect(revertSite(fleet.site("a").state, hub.facts(), versions)).toMatchObject({
    message: expect.stringMatching(isPromised ? /^pos rolls back [^;]*$/ : /^pos tries to roll back .* fails at a,/),
  });
  fleet.play("north names v1");
  expect(rollbackPreview(hub.run("north"), hub.facts(), hub.fleet.values(), versions).mayFail).toBe(preview.mayFail);
});

it.each([
  ["v1", undefined],
  ["v3", 1],
  ["v4", undefined],
])("a rule of %s makes the way from v3 back to v2 uncertain at %s sites", (name, sites) => {
  const fleet = fleetAfter(
    "a opens, b opens, c opens in the south, south completes v2, south completes v3, north completes v1, north completes v2, north names v3 soaking, a commits",
  );
  const { hub } = fleet;
  const versions = [{ ...hub.version(name), objects: [], recreate, pruneAllow: recreate }];
  const mayFail = () => rollbackPreview(hub.run("north"), hub.facts(), hub.fleet.values(), versions).mayFail;
  expect(mayFail()).toBe(sites);
  fleet.play("north names v2");
  expect(mayFail()).toBe(sites);
});

it.each([
  ["1.1.0", "1.0.0", []],
  ["1.2.0", "1.0.0", []],
  ["1.2.0", "1.1.0", []],
  ["1.3.0", "1.1.0", ["the sites that run 1.3.0"]],
])("a file that steps back from %s to %s gets a warning about %j", (from, to, sites) => {
  const published = [{}, { recreate }, {}, { recreate, prune: { share: "0%", allow: recreate } }].map(
    (rules, index) => ({
      manifest: { version: `1.${index}.0`, prune: { share: "0%" }, ...rules },
    }),
  );
  expect(rollbackWarnings(published, from, to)).toEqual(sites.map((each) => expect.stringContaining(each)));
});
