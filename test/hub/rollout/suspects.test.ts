/** When a version is suspect: docs/reference/rollout-rules.md#the-comparison */
import { describe, expect, it } from "vitest";
import { type Suspect, suspectsOf } from "../../../hub/rollout/gates/suspects.ts";
import type { Run } from "../../../hub/rollout/model/run.ts";
import {
  ago,
  type Circumstances,
  DAY,
  gateInput,
  HOUR,
  MINUTE,
  many,
  NOW,
  rollingRun,
  type SiteFacts,
  type Sites,
  type Trouble,
  updated,
} from "./gate-input.ts";
import { targetOf } from "./samples.ts";

/** These sites lack the version, and have had no trouble for two weeks. */
const CALM = many(30, "other");

function suspectsAmong(sites: Sites, circumstances?: Circumstances): readonly Suspect[] {
  return suspectsOf(gateInput(sites, circumstances));
}

describe("a suspect version", () => {
  it("needs more than one site, while the wave has sites that still wait", () => {
    const a = updated([["bundle base", HOUR]]);
    expect(suspectsAmong({ a, ...many(2, "waiting", { progress: {} }), ...CALM })).toEqual([]);
    expect(suspectsAmong({ a, ...CALM })).toHaveLength(1);
  });

  it("is excused by an outage that reaches the other sites a minute later", () => {
    const wave = { ...many(2, "harmed", updated([["bundle base", 2]])), healthy: updated() };
    expect(suspectsAmong({ ...wave, ...many(30, "other", { trouble: [["bundle base", 1]] }) })).toEqual([]);
  });

  it("is not found in a first wave whose night is a little longer than usual, as often happens", () => {
    const onDays = (days: number[], minutes: number): Trouble[] =>
      days.map((day) => ["silence", day * DAY + 130, day * DAY + 130 - minutes]);
    const wave = many(3, "closed", updated([...onDays([7, 6, 5, 4, 3, 2, 1], 120), ["silence", 130]]));
    expect(suspectsAmong({ ...wave, ...many(30, "other", { trouble: onDays([6, 4, 2], 30) }) })).toEqual([]);
  });

  it("names the sites of the first wave that still have the trouble, and not an excused site", () => {
    const excused = updated([["bundle base", 170, 10]], { outcome: "failed", isExcusable: true });
    const suspects = suspectsAmong({ excused, ...many(2, "harmed", updated([["bundle base", HOUR]])), ...CALM });
    expect(suspects).toMatchObject([{ sites: [{ site: "harmed1" }, { site: "harmed2" }] }]);
  });
});

/** Three of the four sites in the first wave have the trouble. */
describe("evidence that is certain enough for a pause", () => {
  function waveWith(trouble: Trouble): Sites {
    return { ...many(3, "troubled", updated([trouble])), healthy: updated() };
  }

  it.each<[string, Trouble, boolean]>([
    ["includes the harm to another bundle", ["bundle base", 2 * HOUR], true],
    ["includes the version's own bundle while that is broken", ["bundle pos", 2 * HOUR], true],
    ["does not include that bundle once it has recovered", ["bundle pos", 2 * HOUR, HOUR], false],
    ["never includes silence", ["silence", 2 * HOUR], false],
  ])("%s", (_, trouble, isCertain) => {
    expect(suspectsAmong({ ...waveWith(trouble), ...CALM })).toMatchObject([{ isInherited: false, isCertain }]);
  });

  it.each([
    [10, true],
    [9, false],
  ])("needs a quarter of the fleet without the version, which for %i of 40 sites is %s", (left, isCertain) => {
    const early = many(36 - left, "early", updated([], { wave: 1, updatedAt: ago(HOUR) }));
    const sites = { ...waveWith(["bundle base", 2 * HOUR]), ...early, ...many(left, "other") };
    expect(suspectsAmong(sites, { open: 1 })).toMatchObject([{ wave: 0, isCertain }]);
  });

  it("is lacking if another bundle's unfinished version may be the cause", () => {
    const earlier = many(3, "troubled", updated([], { updatedAt: ago(5 * HOUR) }));
    const base = rollingRun(earlier, { id: "base-1", rollout: "base", target: { ...targetOf(2), bundle: "base" } });
    const sites = { ...waveWith(["bundle base", 2 * HOUR]), ...CALM };
    expect(suspectsAmong(sites, { otherRuns: [base] })).toMatchObject([{ isCertain: false }]);
  });
});

/** Version 2 started ten hours ago, version 3 six hours ago, and version 4 two hours ago. */
describe("inherited downtime", () => {
  function unfinished(version: number, hours: number): Run {
    const [id, superseded] = [`pos-${version}`, { by: "pos-9", at: ago(2 * HOUR) }];
    return rollingRun({}, { id, target: targetOf(version), startedAt: ago(hours * HOUR), superseded });
  }

  const RUNS: Circumstances = {
    otherRuns: [unfinished(2, 10), unfinished(3, 6)],
    run: { startedAt: ago(2 * HOUR), harmCountsFrom: ago(10 * HOUR) },
  };
  const exposedAt = ago(9 * HOUR);
  const INHERITED = [{ wave: 0, isInherited: true, isCertain: false }];

  /** These canaries have had both unfinished versions, and have not begun the next one. */
  function harmedSince(hours: number): Sites {
    return many(3, "canary", { runs: 3, progress: { exposedAt }, trouble: [["bundle base", hours * HOUR]] });
  }

  function laterSite(runs: number): SiteFacts {
    return { runs, progress: { wave: 1, exposedAt } };
  }

  it.each<[string, number, SiteFacts]>([
    ["has had no unfinished version", 5, { progress: { wave: 1 } }],
    ["never got the version after which the trouble began", 5, laterSite(2)],
    ["no longer reports any version", 5, { ...laterSite(3), bundles: { base: "committed" } }],
  ])("closes a later wave that %s, but never pauses the run", (_, hours, later) => {
    expect(suspectsAmong({ ...harmedSince(hours), later, ...CALM }, RUNS)).toMatchObject(INHERITED);
  });

  it.each<[string, number, SiteFacts]>([
    ["has the version after which the trouble began", 5, laterSite(3)],
    ["has that version, and has only missed a newer one", 8, laterSite(2)],
    ["has that version, although the trouble began only during this run", 1, laterSite(3)],
  ])("does not keep a fix from a later wave that %s", (_, hours, later) => {
    expect(suspectsAmong({ ...harmedSince(hours), later, ...CALM }, RUNS)).toEqual([]);
  });

  it("holds the run after an edit of the file that kept the rollout's first version", () => {
    const edited = { ...RUNS, otherRuns: [unfinished(4, 10)] };
    expect(suspectsAmong({ ...harmedSince(5), ...CALM }, edited)).toMatchObject(INHERITED);
  });

  it("is no excuse for trouble that began after the sites got the new version", () => {
    const canaries = many(3, "canary", updated([["bundle base", 30]], { exposedAt, updatedAt: ago(HOUR) }));
    expect(suspectsAmong({ ...canaries, later: laterSite(3), ...CALM }, RUNS)).toMatchObject([{ isInherited: false }]);
  });
});

describe("a fleet of 200 sites", () => {
  /** Compares the fleet at `NOW`, and returns a function that compares it so much later. */
  function watch(first: Sites): (minutes: number, sites: Sites) => readonly Suspect[] {
    const input = gateInput(first);
    expect(suspectsOf(input)).toEqual([]);
    return (minutes, sites) =>
      suspectsOf({ ...gateInput(sites, { now: NOW + minutes * MINUTE }), counts: input.counts });
  }

  function fleetOf(size: number, trouble: readonly Trouble[]): Sites {
    return { ...many(4, "canary", updated(trouble)), ...many(size - 4, "other") };
  }

  it("is compared once a minute, and its suspect version stays suspect", () => {
    const [after, harmed] = [watch(fleetOf(200, [])), fleetOf(200, [["bundle base", 0]])];
    expect([0.5, 1, 2].map((minutes) => after(minutes, harmed).length)).toEqual([0, 1, 1]);
  });

  it("is the smallest that is not compared at once", () => {
    expect(watch(fleetOf(199, []))(0.5, fleetOf(199, [["bundle base", 0]]))).toHaveLength(1);
  });

  describe("after a general outage that only two canaries still have", () => {
    const canaries = { ...many(2, "harmed", updated([["bundle base", 10]])), healthy: updated() };
    const recovered: Trouble = ["bundle base", 10, 0];
    const during = {
      ...canaries,
      third: updated([recovered]),
      ...many(196, "other", { trouble: [["bundle base", 10]] }),
    };
    const afterwards = { ...during, ...many(196, "other", { trouble: [recovered] }) };

    it("is looked at again after 20 minutes", () => {
      const after = watch(during);
      expect([19, 20].map((minutes) => after(minutes, afterwards).length)).toEqual([0, 1]);
    });

    it("is looked at sooner if the trouble returns at a third canary", () => {
      const third = updated([recovered, ["bundle base", -5]]);
      expect(watch(during)(10, { ...afterwards, third })).toHaveLength(1);
    });
  });
});
