import { expect, it } from "vitest";
import { revertEffect, revertWarnings } from "../../../hub/common/texts/verb-effect.ts";
import { rollbackPreview } from "../../../hub/rollout/requests/record-revert.ts";
import { fleetAfter } from "./tables/events.ts";

const recreate = [{ kind: "StatefulSet" }];

it.each([
  ["0.8.0", {}, { recreate }, false],
  ["0.8.0", { recreate }, { recreate }, true],
  ["0.8.0", { recreate }, {}, true],
  ["0.9.0", {}, { recreate }, true],
  ["0.9.0", {}, { recreate, pruneAllow: recreate }, false],
  ["0.9.0", {}, { recreate, pruneAllow: [{ kind: "PersistentVolumeClaim" }] }, false],
  ["0.9.0", {}, { recreate, pruneAllow: [{ name: "old" }] }, true],
])("agent %s goes back to %j from %j, and the status promises that: %s", (agent, v1, v2, isPromised) => {
  const { hub } = fleetAfter("a opens, north completes v1, north completes v2");
  const members = [...hub.fleet.values()].map((member) => ({ ...member, site: { ...member.site, agent } }));
  const versions = Object.entries({ v1, v2 }).map(([name, rules]) => ({ ...hub.version(name), objects: [], ...rules }));
  const preview = rollbackPreview(hub.run("north"), hub.facts(), members, versions);
  expect(revertEffect({ ...preview, left: [] })).toContain(
    isPromised ? "1 site would roll back" : "1 site would try to roll back",
  );
  expect(revertWarnings(preview)).toEqual(isPromised ? [] : [expect.stringContaining("the rollback fails at 1 site")]);
});
