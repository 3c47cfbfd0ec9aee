import { describe, expect, it } from "vitest";
import type { Assigned, FleetMember } from "../../../hub/fleet/site.ts";
import type { Phase, Run } from "../../../hub/rollout/run.ts";
import { type Reassignment, reassignForNewRecord, reassignOnRequest } from "../../../hub/rollout/sites/reassign.ts";
import type { Report, ReportItem } from "../../../shared/messages/report.ts";
import { memberOf, reportOf, runOf, targetOf, withReport } from "./samples.ts";

const COMPLETED: Phase = { kind: "completed", at: 0 };
const PAUSED: Phase = {
  kind: "paused",
  because: { kind: "person", who: "ada", reason: "stock-taking" },
  resume: { wave: 0 },
  since: 0,
};

function runsWith(phase: Phase): ReadonlyMap<string, Run> {
  return new Map([["pos-1", { ...runOf([memberOf("s-1")], { target: targetOf(1) }), phase }]]);
}

function onRequest(member: FleetMember, verb: "retry" | "redeploy", phase: Phase): Reassignment {
  const runs = runsWith(phase);
  const paused = phase.kind === "paused" ? [...runs.values()] : [];
  return reassignOnRequest(member, verb, runs, { isFleetPaused: false, runs: paused });
}

const assignment: Assigned = {
  run: "pos-1",
  digest: targetOf(1).digest,
  values: "",
  record: 1,
  introduced: [1, 1],
  at: 0,
};

interface SiteState {
  /** Null: the site runs nothing. */
  item?: Partial<ReportItem> | null;
  report?: Partial<Report>;
  assigned?: Partial<Assigned>;
  member?: Partial<FleetMember>;
}

/** By default the site has record 2, was assigned a version with record 1, and runs nothing. */
function siteWith({ item = null, report = {}, assigned = {}, member = {} }: SiteState = {}): FleetMember {
  const body = { ...reportOf(item ?? {}, [1, 1]), record: 2, ...(item === null && { items: [] }), ...report };
  return {
    ...withReport(memberOf("s-1"), body, 0),
    record: 2,
    assigned: { pos: { ...assignment, ...assigned } },
    ...member,
  };
}

describe("a site that runs nothing and has a newer record than its assignment", () => {
  const effectKinds = (member: FleetMember, phase: Phase = COMPLETED) =>
    reassignForNewRecord([member], runsWith(phase), []).map(({ kind }) => kind);

  it("gets the same version again, with a notice", () => {
    expect(effectKinds(siteWith())).toEqual(["again", "notice"]);
  });

  it.each<[string, SiteState, Phase?]>([
    ["it runs the bundle", { item: { record: 1 } }],
    ["the bundle failed there", { item: { record: 1, state: "failed" } }],
    ["its record is the one of the assignment", { report: { record: 1 } }],
    ["the hub has not read its record yet", { report: { record: 3 } }],
    ["it is held", { report: { held: "sale" } }],
    ["the run was stopped before the site settled", { assigned: { ended: [1, 2] } }],
    ["the run is paused", {}, PAUSED],
    ["its record does not allow the bundle", { member: { bundles: ["web"] } }],
    ["it is retired", { member: { barred: "its site record says that it is retired", retired: true } }],
    ["the version is below its floor", { member: { floors: { pos: [1, 9] } } }],
    ["the run is unknown", { assigned: { run: "pos-0" } }],
  ])("gets nothing if %s", (_, state, phase) => {
    expect(effectKinds(siteWith(state), phase)).toEqual([]);
  });

  it("gets nothing if its run has an effect for the bundle in the same turn", () => {
    const withdrawal = { kind: "withdraw", run: "pos-1", site: "s-1", bundle: "pos" } as const;
    expect(reassignForNewRecord([siteWith()], runsWith(COMPLETED), [withdrawal])).toEqual([]);
  });

  it("gets the version only once, even if two boxes report as the same site in turn", () => {
    const empty = siteWith({ assigned: { record: 2 } });
    const other = siteWith({ assigned: { record: 2 }, item: { record: 1 } });
    expect([empty, other, empty].flatMap((member) => effectKinds(member))).toEqual([]);
  });
});

describe("a person's verb", () => {
  const RUN_IS_PAUSED = "pos-1 is paused: `skerry rollout retry pos` tries its failed sites again, and ends the pause";
  const failed = { digest: targetOf(1).digest.slice(0, 32), code: "unhealthy" } as const;

  it.each<["retry" | "redeploy", SiteState, Phase]>([
    ["redeploy", { item: { record: 1 } }, COMPLETED],
    ["redeploy", {}, { kind: "aborted", who: "ada", reason: "no", at: 0 }],
    ["retry", { item: { record: 1, state: "failed" } }, COMPLETED],
    ["retry", { item: { record: 1, state: "failed" }, assigned: { isReturn: true, record: 2 } }, PAUSED],
    ["retry", { item: { record: 1, failed } }, COMPLETED],
  ])("%s assigns the version again: %j", (verb, state, phase) => {
    const effect = {
      kind: "again",
      run: "pos-1",
      site: "s-1",
      bundle: "pos",
      ...(verb === "retry" && { retry: true }),
    };
    expect(onRequest(siteWith(state), verb, phase)).toEqual({
      effects: [effect],
      refused: [],
    });
  });

  it.each<["retry" | "redeploy", SiteState, Phase, string]>([
    ["retry", { item: {} }, COMPLETED, "nothing to retry at s-1: no assigned version failed"],
    ["redeploy", { member: { assigned: {} } }, COMPLETED, "nothing is assigned to s-1"],
    [
      "redeploy",
      { item: { record: 2 } },
      COMPLETED,
      "nothing to redeploy at s-1: all bundles run as assigned, with site record 2",
    ],
    ["redeploy", { assigned: { ended: [1, 2] } }, COMPLETED, "pos-1, which assigned pos to s-1, was stopped"],
    ["redeploy", { item: { record: 1 } }, PAUSED, RUN_IS_PAUSED],
    ["retry", { item: { state: "failed" } }, PAUSED, RUN_IS_PAUSED],
    ["redeploy", { report: { held: "sale" } }, COMPLETED, "s-1 is held: sale"],
    ["redeploy", { report: { record: 3 } }, COMPLETED, "s-1 has site record 3, which this hub has not read yet"],
    [
      "retry",
      { item: { state: "failed" } },
      { kind: "superseded", by: "pos-2", at: 0 },
      "pos-1, which assigned pos to s-1, is superseded",
    ],
  ])("%s is refused with a reason: %j", (verb, state, phase, reason) => {
    expect(onRequest(siteWith(state), verb, phase)).toEqual({
      effects: [],
      refused: [reason],
    });
  });

  it("names the bundles that it does not assign again", () => {
    const web: Assigned = { ...assignment, run: "web-1" };
    const member = siteWith({ member: { assigned: { pos: assignment, web } } });
    expect(onRequest(member, "redeploy", COMPLETED)).toMatchObject({
      effects: [{ bundle: "pos" }],
      refused: ["the run that assigned web to s-1 is unknown"],
    });
  });
});
