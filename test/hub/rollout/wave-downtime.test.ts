/** What counts as downtime, and whose it is: docs/reference/rollout-rules.md#the-comparison */

import { describe, expect, it } from "vitest";
import { exposedSites, type TroubledSite, troubledSites } from "../../../hub/rollout/gates/wave-downtime.ts";
import type { Run } from "../../../hub/rollout/model/run.ts";
import { ago, DAY, gateInput, HOUR, MINUTE, rollingRun, type SiteFacts, type Trouble, updated } from "./gate-input.ts";
import { byFile } from "./outlook.ts";
import { targetOf } from "./samples.ts";

function downtimeOf(site: SiteFacts, { otherRuns = [] as Run[], isInherited = false } = {}): TroubledSite[] {
  const input = gateInput({ a: site }, { otherRuns });
  return troubledSites(exposedSites(0, isInherited, input), input).flatMap(({ troubled }) => troubled);
}

describe("the downtime of a site", () => {
  it.each<[string, SiteFacts]>([
    ["a silence that has ended within offlineAfter", updated([["silence", 20, 15.5]])],
    ["a silence that has not reached offlineAfter yet", updated([["silence", 4.5]])],
    ["a silence that ended more than a soak ago", updated([["silence", 6 * HOUR, 5 * HOUR]], { updatedAt: ago(DAY) })],
  ])("leaves out %s, also at a site without history", (_, site) => {
    expect(downtimeOf(site)).toEqual([]);
    expect(downtimeOf({ ...site, watched: DAY })).toEqual([]);
  });

  it("includes a silence of exactly offlineAfter", () => {
    expect(downtimeOf(updated([["silence", 20, 15]]))).toMatchObject([{ kind: "silence", downtime: 5 * MINUTE }]);
  });

  it("adds up the outages since the update, and dates them by the longest", () => {
    const site = updated([
      ["bundle base", 400, 200],
      ["bundle base", 150, 140],
      ["bundle base", 120, 90],
      ["bundle base", 60, 55],
    ]);
    expect(downtimeOf(site)).toMatchObject([{ downtime: 45 * MINUTE, onset: ago(120), endsAt: ago(55) }]);
  });

  it("is only silence if the site's reports stay away, although it once had an unhealthy bundle", () => {
    const site = updated([["bundle base", 10 * DAY, 9 * DAY]], { outcome: "offline", silentSince: ago(HOUR) });
    expect(downtimeOf(site)).toMatchObject([{ kind: "silence", onset: ago(HOUR), lasts: true }]);
  });

  it("is not measured once the site has been deleted", () => {
    const input = gateInput({ a: updated(), b: updated() });
    const fleet = new Map([...input.fleet].filter(([id]) => id !== "a"));
    expect(exposedSites(0, false, { ...input, fleet })).toMatchObject([{ site: "b" }]);
  });
});

describe("an outage that began with an unfinished version, and has ended", () => {
  const outage: Trouble = ["bundle base", 120, 90];
  const times = { exposedAt: ago(3 * HOUR), updatedAt: ago(HOUR) };

  it.each<[string, SiteFacts]>([
    ["has committed the next version", updated([outage], times)],
    ["has committed the next version, and is offline", updated([outage], { ...times, outcome: "offline" })],
  ])("is not inherited if the site %s", (_, site) => {
    expect(downtimeOf(site, { isInherited: true })).toEqual([]);
  });

  it.each<[string, SiteFacts]>([
    [
      "still verifies the next version",
      { ...updated([outage], { ...times, outcome: "verifying" }), bundles: { pos: "verifying", base: "committed" } },
    ],
    ["has given the next version up", { ...updated([outage], { ...times, outcome: "failed" }), runs: 3 }],
  ])("is inherited if the site %s", (_, site) => {
    expect(downtimeOf(site, { isInherited: true })).toMatchObject([{ downtime: 30 * MINUTE }]);
  });
});

/** The site got the version of `pos` 180 minutes ago, and its trouble began 60 minutes ago. */
describe("the version of another bundle", () => {
  const HARMED = updated([["bundle base", 60]]);
  const RESTARTED = updated([["restarts", 60, 60]]);

  /** Returns an unfinished run that updated the site so many minutes ago, or not yet. */
  function runOfBundle(bundle: string, minutes: number | "not yet", more: Partial<Run> = {}): Run {
    const a = minutes === "not yet" ? { progress: {} } : updated([], { updatedAt: ago(minutes) });
    return rollingRun({ a }, { id: `${bundle}-1`, rollout: bundle, target: { ...targetOf(2), bundle }, ...more });
  }

  function rolledBack(minutes: number): Partial<Run> {
    const [because, at] = [byFile(""), ago(minutes)];
    return { revert: { because, covers: "rollout", jobs: [], at, term: 1, finishedAt: at } };
  }

  const COMPLETED: Partial<Run> = { stage: { kind: "completed", at: ago(100) } };

  it.each<[string, Run]>([
    ["if it came later", runOfBundle("base", 120)],
    ["if it came later, and was rolled back after the trouble began", runOfBundle("base", 120, rolledBack(30))],
  ])("takes the whole blame for its own bundle %s", (_, run) => {
    expect(downtimeOf(HARMED, { otherRuns: [run] })).toEqual([]);
  });

  it.each<[string, SiteFacts, Run]>([
    ["for its own bundle if it came earlier", HARMED, runOfBundle("base", 240)],
    [
      "for its own bundle if its rollback is stuck",
      { ...HARMED, bundles: { pos: "committed", base: "stuck" } },
      runOfBundle("base", 120),
    ],
    ["for a third bundle if it came later", HARMED, runOfBundle("till", 120)],
    ["for a restart if it came later", RESTARTED, runOfBundle("base", 120)],
  ])("shares the blame %s", (_, site, run) => {
    expect(downtimeOf(site, { otherRuns: [run] })).toMatchObject([{ onset: ago(60), hasOtherSuspect: true }]);
  });

  it.each<[string, SiteFacts, Run]>([
    ["if its run has completed", HARMED, runOfBundle("base", 120, COMPLETED)],
    ["if it has not reached the site", HARMED, runOfBundle("base", "not yet")],
    ["if it was rolled back before the trouble began", HARMED, runOfBundle("base", 120, rolledBack(90))],
    ["for a restart if it came earlier", RESTARTED, runOfBundle("base", 240)],
    ["for a restart before it came", RESTARTED, runOfBundle("base", 30)],
  ])("takes no blame %s", (_, site, run) => {
    expect(downtimeOf(site, { otherRuns: [run] })).toMatchObject([{ onset: ago(60), hasOtherSuspect: false }]);
  });

  it("does not take over an outage of its bundle that began before it came", () => {
    expect(downtimeOf(HARMED, { otherRuns: [runOfBundle("base", 30)] })).toMatchObject([{ onset: ago(60) }]);
  });
});
