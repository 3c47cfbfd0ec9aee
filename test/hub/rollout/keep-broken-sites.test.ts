import { expect, it } from "vitest";
import { pendingProgress, type SiteProgress } from "../../../hub/rollout/model/site-progress.ts";
import { withBrokenSitesKept } from "../../../hub/rollout/requests/keep-broken-sites.ts";
import { memberOf, runOf, specOf } from "./samples.ts";

function runWithCanary(canary: string, sites: string) {
  const members = [...sites].map((id) => memberOf(id, { id }));
  return runOf(members, { spec: specOf({ waves: [{ name: "lab", sites: { id: canary } }] }) });
}

it.each<[rule: string, sites: string, marks: Partial<SiteProgress>, waves: string[]]>([
  ["keeps a broken site in its wave", "abc", { isBroken: true }, ["ab", "c"]],
  ["moves a healthy site", "abc", {}, ["b", "ac"]],
  ["moves a site that a promotion has waived", "abc", { isBroken: true, isWaived: true }, ["b", "ac"]],
  ["moves a site that was unhealthy before", "abc", { isBroken: true, isExcusable: true }, ["b", "ac"]],
  ["leaves no wave without sites", "ab", { isBroken: true }, ["b", "a"]],
])("an edit that chooses another canary %s", (_, sites, marks, waves) => {
  const before = runWithCanary("a", sites);
  const continued = { ...before, sites: before.sites.with([["a", { ...pendingProgress(0, 0), ...marks }]]) };
  const plan = withBrokenSitesKept(runWithCanary("b", sites).plan, continued);
  expect(plan.waves.map((wave) => wave.sites.toSorted().join(""))).toEqual(waves);
});
