/** What the gates make of downtime: docs/reference/rollout-rules.md#the-comparison */
import { describe, expect, it } from "vitest";
import type { GateInput } from "../../../hub/rollout/gates/gate.ts";
import { reasonsAgainstEnd } from "../../../hub/rollout/gates/gate-list.ts";
import type { Reason } from "../../../hub/rollout/model/reason.ts";
import type { Run } from "../../../hub/rollout/model/run.ts";
import { ago, DAY, gateInput, HOUR, many, NOW, type Sites, type Trouble, updated } from "./gate-input.ts";
import { specOf } from "./samples.ts";
import { SETTINGS } from "./tables/vocabulary.ts";

const CALM = many(30, "other");

/** Asks the gates until they have nothing more to note in the run. */
function judge(input: GateInput): { run: Run; reasons: readonly Reason[] } {
  const result = reasonsAgainstEnd(input);
  return "run" in result ? judge({ ...input, run: result.run }) : { run: input.run, reasons: result };
}

function firstReason(input: GateInput): Reason | undefined {
  return judge(input).reasons[0];
}

it.each([
  ["holds the first wave during the hub's first week", { days: 3, open: 0 }, true],
  ["holds nothing after that week", { days: 8, open: 0 }, false],
  ["holds no later wave once the hub has a day of history", { days: 3, open: 1 }, false],
])("in a run that began without history, lasting trouble at one site %s", (_, { days, open }, isSuspect) => {
  const watched = days * DAY + HOUR;
  const progress = { updatedAt: ago(days * DAY) };
  const sites = {
    broken: { ...updated([["bundle base", days * DAY - HOUR]], progress), watched },
    ...many(2, "lab", { ...updated([], progress), watched }),
    ...many(30, "other", { watched }),
  };
  const { reasons } = judge(gateInput(sites, { open, run: { startedAt: ago(days * DAY) } }));
  expect(reasons.some(({ kind }) => kind === "suspect")).toBe(isSuspect);
});

describe("four of ten updated sites have had an outage, and some of the 30 other sites too", () => {
  const OUTAGE: Trouble[] = [["silence", 150, 90]];

  function judgeWith(others: number, suspicion?: Run["suspicion"]): Run["suspicion"] {
    const sites = {
      ...many(4, "hit", updated(OUTAGE)),
      ...many(6, "healthy", updated()),
      ...many(others, "unlucky", { trouble: OUTAGE }),
      ...many(30 - others, "other"),
    };
    return judge(gateInput(sites, { run: suspicion ? { suspicion } : {} })).run.suspicion;
  }

  function suspectFor(minutes: number, cause: string): Run["suspicion"] {
    return { since: ago(minutes), causes: { [cause]: ago(minutes) }, certain: {} };
  }

  it("a new suspicion notes its cause", () => {
    expect(judgeWith(0)).toEqual(suspectFor(0, "0 silence"));
  });

  // The chance is 1 in 100 with one other site, and 1 in 11 with four.
  it.each([
    ["does not begin with one other site", 1, undefined, false],
    ["ends with one other site if it has lasted half an hour", 1, suspectFor(30, "0 silence"), false],
    ["goes on with one other site if it has lasted two hours", 1, suspectFor(2 * HOUR, "0 silence"), true],
    ["does not take over from a suspicion with another cause", 1, suspectFor(2 * HOUR, "0 restarts"), false],
    ["ends with four other sites, however long it has lasted", 4, suspectFor(2 * HOUR, "0 silence"), false],
  ])("the suspicion %s", (_, others, before, goesOn) => {
    expect(judgeWith(others, before)).toEqual(goesOn ? before : undefined);
  });
});

describe("the reason for which a suspect run waits", () => {
  it("lists the sites by name, and has the exact length of an outage that has ended", () => {
    const sites = { a: updated([["bundle base", 60, 40]]), b: updated([["bundle base", 60, 30]]), c: updated() };
    expect(firstReason(gateInput({ ...sites, ...CALM }))).toMatchObject({
      kind: "suspect",
      trouble: "harm",
      bundle: "base",
      seconds: 20 * 60,
      sites: { first: [{ site: "a" }, { site: "b" }] },
    });
  });

  it("names no other bundle if the version's own one is broken", () => {
    const reason = firstReason(gateInput({ ...many(3, "canary", updated([["bundle pos", 10]])), ...CALM }));
    expect(reason).toMatchObject({ kind: "suspect", trouble: "broken" });
    expect(reason).not.toHaveProperty("bundle");
  });

  it("does not say what is usual if the hub has no history", () => {
    const canaries = many(3, "canary", { ...updated([["bundle base", 10]]), watched: 4 * HOUR });
    const reason = firstReason(gateInput({ ...canaries, ...many(3, "other", { watched: 4 * HOUR }) }));
    expect(reason).toMatchObject({ kind: "suspect" });
    expect(reason).not.toHaveProperty("usualOneIn");
  });

  it("is about the wave whose downtime is least likely", () => {
    const lab = { ...many(2, "lab", updated([["silence", HOUR]])), healthy: updated() };
    const early = many(5, "early", updated([["silence", HOUR]], { wave: 1 }));
    expect(firstReason(gateInput({ ...lab, ...early, ...CALM }, { open: 1 }))).toMatchObject({ wave: "early", of: 5 });
  });
});

describe("a run that inherits downtime", () => {
  const exposedAt = ago(20 * HOUR);
  const HEIRS = many(4, "heir", { runs: 3, progress: { exposedAt }, trouble: [["bundle base", 19 * HOUR]] });
  /** These sites had an outage after their update to the run's own version. */
  const RECOVERED = many(3, "recovered", updated([["bundle base", 10 * HOUR, 10]], { updatedAt: ago(11 * HOUR) }));
  const ROLLING_BACK = updated([], { outcome: "failed", isBroken: true, isRollingBack: true });

  it.each<[string, Sites, true | undefined]>([
    ["may still be the fix if nothing else speaks against it", {}, true],
    ["no longer counts as a fix after downtime of its own", RECOVERED, undefined],
    ["does not count as a fix while a site rolls it back", { a: ROLLING_BACK }, undefined],
  ])("%s", (_, sites, isInherited) => {
    const { run } = judge(gateInput({ ...HEIRS, ...sites, ...CALM }));
    expect(run.suspicion?.since).toBe(NOW);
    expect(run.suspicion?.isInherited).toBe(isInherited);
  });

  it("names its own outage first, and does not pause because the inherited one still lasts", () => {
    const suspicion = {
      since: ago(10 * HOUR),
      causes: { "0 bundle base": ago(10 * HOUR) },
      certain: { "0 bundle base": ago(8 * HOUR) },
    };
    const { run, reasons } = judge(gateInput({ ...HEIRS, ...RECOVERED, ...CALM }, { run: { suspicion } }));
    expect(run.suspicion).toEqual(suspicion);
    expect(reasons[0]).toMatchObject({ kind: "suspect", sites: { count: 3 } });
    expect(reasons[0]).not.toHaveProperty("isInherited");
  });
});

it("a run does not wait for the rollbacks of sites that were unhealthy before their update", () => {
  const failing = updated([], { outcome: "failed", isBroken: true, isRollingBack: true, isExcusable: true });
  const { run, reasons } = judge(gateInput({ ...many(2, "failing", failing), ...many(4, "healthy", updated()) }));
  expect(reasons).toMatchObject([{ kind: "too-few-healthy" }]);
  expect(run.suspicion).toBeUndefined();
});

describe("a broken site in a run that asks for an automatic revert", () => {
  const spec = specOf(SETTINGS["revertAll"]);

  /** One site of the second wave has been broken for so many hours, and the soak takes four. */
  function verdictsAfter(hours: number, more: Sites = {}): Reason[] {
    const progress = { wave: 1, updatedAt: ago(6 * HOUR) };
    const broken = updated([["bundle pos", hours * HOUR]], { ...progress, outcome: "timedOut", isBroken: true });
    const sites = { lab: updated(), broken, ...many(3, "healthy", updated([], progress)), ...more, ...CALM };
    const { reasons } = judge(gateInput(sites, { open: 2, run: { spec } }));
    return reasons.filter(({ kind }) => kind === "stayed-broken");
  }

  it("fails its wave after a whole soak, also if that is not the first wave", () => {
    expect(verdictsAfter(5)).toMatchObject([{ wave: "early", sites: { first: [{ site: "broken" }] } }]);
  });

  it("gets the whole soak, although another site of the wave has failed", () => {
    expect(verdictsAfter(3, { failed: updated([], { wave: 1, outcome: "reverted" }) })).toEqual([]);
  });

  it("is not blamed if the sites with only an earlier, unfinished version are broken too", () => {
    const heirs = many(12, "heir", {
      runs: 3,
      progress: { wave: 2, exposedAt: ago(20 * HOUR) },
      trouble: [["bundle pos", 5 * HOUR]],
    });
    expect(verdictsAfter(5, heirs)).toEqual([]);
  });

  it("only holds a rollback run", () => {
    const purpose = { kind: "return" as const, provenFrom: null, jobs: [], confirmedIn: null };
    const broken = updated([["bundle pos", 5 * HOUR]], {
      updatedAt: ago(6 * HOUR),
      outcome: "timedOut",
      isBroken: true,
    });
    const { reasons } = judge(gateInput({ broken, healthy: updated(), ...CALM }, { run: { spec, purpose } }));
    expect(reasons).toMatchObject([{ kind: "too-few-healthy" }]);
  });
});

describe("when a suspicion ends", () => {
  const PLANNED = specOf({ waves: "auto" });

  function suspectFor(hours: number, more: object = {}): NonNullable<Run["suspicion"]> {
    return { since: ago(hours * HOUR), causes: {}, certain: {}, ...more };
  }

  it.each<[string, Partial<Run>, number | undefined]>([
    ["soaks again after more than 26 hours", { spec: PLANNED, suspicion: suspectFor(27) }, NOW],
    ["does not after a shorter suspicion", { spec: PLANNED, suspicion: suspectFor(25) }, undefined],
    ["soaks again after each later one", { spec: PLANNED, suspicion: suspectFor(1), clearedAt: ago(DAY) }, NOW],
    ["keeps that soak without a new suspicion", { spec: PLANNED, clearedAt: ago(DAY) }, ago(DAY)],
    [
      "does not for an earlier version's trouble",
      { spec: PLANNED, suspicion: suspectFor(27, { isInherited: true }) },
      undefined,
    ],
    ["does not if the file has written it", { suspicion: suspectFor(27) }, undefined],
  ])("the open wave %s", (_, run, clearedAt) => {
    const judged = judge(gateInput({ ...many(5, "lab", updated()), ...CALM }, { run })).run;
    expect([judged.suspicion, judged.clearedAt]).toEqual([undefined, clearedAt]);
  });

  it("the second soak does not begin while the version is still suspect", () => {
    const sites = { ...many(5, "lab", updated([["bundle base", 150]])), ...CALM };
    const { run } = judge(gateInput(sites, { run: { spec: PLANNED, suspicion: suspectFor(27) } }));
    expect([run.suspicion?.since, run.clearedAt]).toEqual([ago(27 * HOUR), undefined]);
  });
});

describe("a last wave that needs half of its sites, of which a tenth are still updating,", () => {
  function reasonsOf(open: number, spec: Run["spec"]): string[] {
    const sites = {
      ...many(18, "done", updated([], { wave: open })),
      ...many(2, "slow", updated([], { wave: open, outcome: "applying" })),
    };
    const { plan } = gateInput(sites, { open }).run;
    const waves = plan.waves.map((wave) => ({ ...wave, soakSeconds: 0, success: "50%" }));
    return judge(gateInput(sites, { open, run: { spec, plan: { ...plan, waves } } })).reasons.map(({ kind }) => kind);
  }

  it("does not complete the run if the hub has planned it", () => {
    expect(reasonsOf(2, specOf({ waves: "auto" }))).toEqual(["updating"]);
  });

  it("passes if the file has written it, or if another wave follows", () => {
    expect(reasonsOf(2, specOf())).toEqual([]);
    expect(reasonsOf(1, specOf({ waves: "auto" }))).toEqual([]);
  });
});
