/** These are the answers of `skerry revert` as a whole. The rule tables look at single sites. */
import { expect, it } from "vitest";
import { type BundleRevertPreview, previewBundleRevert } from "../../../hub/rollout/requests/preview-bundle-revert.ts";
import { type BundleRevertRequest, revertBundle } from "../../../hub/rollout/requests/revert-bundle.ts";
import { digestOf } from "./samples.ts";
import { fleetAfter } from "./tables/events.ts";

const V2 = "each of abc opens, north completes v1, north completes v2";
const TWO_REGIONS = "a opens, b opens in the south, north completes v1, south completes v1, north completes v2";
const NOTHING_ELSE = { bundle: "pos", left: [], jobs: [] };

function previewAfter(events: string, request: Partial<BundleRevertRequest> = {}): BundleRevertPreview {
  const { hub } = fleetAfter(events);
  const revert = revertBundle({ bundle: "pos", who: "ada", reason: "test", ...request }, hub.facts());
  return previewBundleRevert(revert, hub.facts(), [...hub.fleet.values()]);
}

it("a plain revert names the versions, the run and the sites, and has no remarks", () => {
  expect(previewAfter(V2)).toStrictEqual({
    ...NOTHING_ELSE,
    to: "1.1.0",
    versions: ["1.2.0"],
    runs: [{ id: "north-2", rollout: "north" }],
    groups: [{ from: "1.2.0", to: "1.1.0", sites: ["a", "b", "c"] }],
  });
});

it("names the choices, and promises nothing, if the rollouts would go back to different versions", () => {
  const events = `${TWO_REGIONS}, south completes v2, north completes v3, south completes v4, revert south, north completes v5`;
  expect(previewAfter(events)).toStrictEqual({
    ...NOTHING_ELSE,
    to: null,
    choices: [
      { to: "1.3.0", rollouts: ["north"] },
      { to: "1.2.0", rollouts: ["south"] },
    ],
    versions: [],
    runs: [],
    groups: [],
  });
});

it("lists the sites that change first, and then the larger group", () => {
  const events =
    "each of abcdef opens, north completes v1, north names v2 three-soaking, each of abc commits, a leaves";
  expect(previewAfter(events).groups).toEqual([
    { from: "1.2.0", to: "1.1.0", sites: ["b", "c"] },
    { from: "1.2.0", to: "1.1.0", waitsFor: "connection", sites: ["a"] },
    { from: "1.1.0", to: "1.1.0", sites: ["d", "e", "f"] },
  ]);
});

it("lists the sites that keep their version last, also if their names come first", () => {
  const events = "each of abc opens, north completes v1, north names v2, c commits";
  expect(previewAfter(events).groups.map(({ sites }) => sites)).toEqual([["c"], ["a", "b"]]);
});

it("a site that keeps its version waits for nothing, even if it is offline", () => {
  const events = "a opens, b opens, north completes v1, b leaves, north names v2, a commits";
  expect(previewAfter(events).groups).toContainEqual({ from: "1.1.0", to: "1.1.0", sites: ["b"] });
});

it("a site without a connection rolls back with its next drive", () => {
  const { groups } = previewAfter(`${V2}, c is visited`);
  expect(groups).toContainEqual({ from: "1.2.0", to: "1.1.0", waitsFor: "drive", sites: ["c"] });
});

it("leaves out the sites that run nothing, and those of other rollouts", () => {
  const events = `${TWO_REGIONS}, south completes v2, c has a record`;
  const { groups, left } = previewAfter(events, { rollouts: ["north"], lacksSites: true });
  expect({ groups, left }).toEqual({ groups: [{ from: "1.2.0", to: "1.1.0", sites: ["a"] }], left: [] });
});

it("a site that cannot roll back is in no group", () => {
  const { groups, left } = previewAfter(`${V2}, d opens, sites follow`);
  expect(groups.flatMap(({ sites }) => sites)).toEqual(["a", "b", "c"]);
  expect(left).toEqual([{ site: "d", why: expect.stringContaining("did not run pos before") }]);
});

it("names a site that has a later version from elsewhere", () => {
  expect(previewAfter(`${V2}, v4 has Pods, c installs v4 by USB`).left).toEqual([
    { site: "c", why: expect.stringContaining("from a USB drive") },
  ]);
});

it("a first version has no target, and a site that kept an older one stays as it is", () => {
  const preview = previewAfter(
    "a opens, b opens, v1 has Pods, b installs v1 by USB, north names v2 soaking, a commits",
  );
  expect(preview).toMatchObject({ to: null, versions: ["1.2.0"] });
  expect(preview.groups).toEqual([{ from: "1.1.0", to: "1.1.0", sites: ["b"] }]);
});

it("lists all versions after the target, but no reverted version before it", () => {
  const events = `${V2}, revert north, sites follow, north completes v3, north completes v4, north completes v5`;
  const preview = previewAfter(events, { to: "1.3.0" });
  expect(preview.versions).toEqual(["1.4.0", "1.5.0"]);
  expect(preview).not.toHaveProperty("revertedBefore");
});

it.each([
  ["that an earlier revert has taken from all sites", "revert north, sites follow, north completes v3", ["1.2.0"]],
  ["but not one that a site still runs", "c leaves, revert north, sites follow, north completes v3", undefined],
  [
    "but none if the request is a repetition",
    "revert north, sites follow, north completes v3, revert north",
    undefined,
  ],
  [
    "but not the version of an aborted rollback",
    "c leaves, revert north, sites follow, abort north, c is deleted",
    undefined,
  ],
])("sets a version apart %s", (_title, events, expected) => {
  expect(previewAfter(`${V2}, ${events}`).revertedBefore).toEqual(expected);
});

it("does not set a version apart that this revert skips, although no site runs it", () => {
  const events = `${V2}, north completes v3`;
  expect(previewAfter(events, { to: "1.1.0" })).not.toHaveProperty("revertedBefore");
});

it("counts the sites that have passed a phase with noReturn", () => {
  expect(previewAfter(`v2 has noReturn, ${V2}`).migrated).toBe(3);
});

it.each([
  ["updates to it after its rollback", "", "1.2.0"],
  ["stays behind if that version has failed there", ", b fails", undefined],
])("a site that had missed the target %s", (_title, more, later) => {
  const missed = `a opens, b opens, north completes v1, b leaves, north completes v2, b returns${more}`;
  const { groups } = previewAfter(`${missed}, north names v3 soaking, a commits`);
  expect(groups.find(({ sites }) => sites.includes("b"))?.later).toBe(later);
});

it("promises no update to a site that the target's scope leaves out", () => {
  const events = "a opens, b opens, north completes v1, v2 has only a in its scope, north completes v2";
  const { groups } = previewAfter(`${events}, north names v3 soaking, a commits`);
  expect(groups).toContainEqual({ from: "1.1.0", to: "1.1.0", sites: ["b"] });
});

it.each([
  ["a opens", {}, "the hub has no rollout of pos"],
  [V2, { to: "9.9.9" }, "pos has no version 9.9.9"],
  [`a runs old-base, ${V2}`, { to: "1.0.0" }, "pos has no version 1.0.0"],
])("refuses what the hub does not know (%#)", (events, request, message) => {
  expect(() => previewAfter(events, request)).toThrow(message);
});

it("does not take a removal for the version to go back to", () => {
  expect(previewAfter(`v2 removes the bundle, ${V2}, north completes v3`).to).toBe("1.1.0");
});

it("warns of what the rollback may fail to undo, deletes, and takes from another bundle", () => {
  const { hub } = fleetAfter("a opens, a runs base, north completes v1, north completes v2");
  const recreate = [{ kind: "StatefulSet" }];
  const config = "ConfigMap shop/prices";
  const versions = [
    { ...hub.version("v1"), objects: [], offers: [] },
    { ...hub.version("v2"), objects: ["deployment-spooler"], offers: [config], recreate, pruneAllow: recreate },
    { bundle: "base", digest: digestOf(99), objects: ["deployment-spooler"] },
    { bundle: "base", digest: digestOf(101), objects: [], needs: [config] },
  ];
  const revert = revertBundle({ bundle: "pos", who: "ada", reason: "test" }, hub.facts());
  expect(previewBundleRevert(revert, hub.facts(), [...hub.fleet.values()], versions)).toMatchObject({
    mayFail: 1,
    deletes: [{ object: "deployment/spooler", movedFrom: "base", sites: 1 }],
    needed: [{ what: config, neededBy: "base", sites: 1 }],
  });
});

it("a site that has rolled back already waits for nothing, even if it is offline", () => {
  const { groups } = previewAfter(`${V2}, skerry revert, sites follow, c leaves`);
  expect(groups).toEqual([{ from: "1.1.0", to: "1.1.0", sites: ["a", "b", "c"] }]);
});
