/** These are the sentences and the advice that depend on the figures of a reason, or on its run. */

import { describe, expect, it } from "vitest";
import type { Reason, ReasonKind } from "../../../hub/rollout/model/reason.ts";
import type { Phase, Run } from "../../../hub/rollout/model/run.ts";
import { NO_DETAILS } from "../../../hub/rollout/status/reason-row.ts";
import { judgeRun, reasonSentences, rowOf } from "../../../hub/rollout/status/reasons.ts";
import { describeBaseline, describeTrouble } from "../../../hub/rollout/status/trouble-texts.ts";
import { ALL_COUNTED, memberOf, runOf, sampleOf, specOf, targetOf } from "./samples.ts";

const RUN = runOf([memberOf("a")]);
const SUSPECT: Run = { ...RUN, suspicion: { since: 0, causes: {}, certain: {} } };
const LOSS = { kind: "pods", object: "v1 Service shop/web", what: "", site: "a" };

function reason(kind: ReasonKind, figures: object = {}): Reason {
  return { kind, wave: "lab", sites: sampleOf("failed", "b"), ...figures } as Reason;
}

function adviceFor(first: Reason, run: Run = RUN, ...others: Reason[]): string | null | undefined {
  return rowOf(first).remedy?.(first, run, [first, ...others]);
}

function sentencesOf(first: Reason): string[] {
  return reasonSentences(first, NO_DETAILS).map((each) => (typeof each === "object" ? each?.text : each) || "");
}

describe("the advice after failures", () => {
  const failures = reason("failures", { ended: 1, over: "0%" });

  it("offers a revert", () => {
    expect(adviceFor(failures)).toMatch(/^Release a fix, or run `skerry revert pos /);
  });

  it("offers none if the bundle rules out every rollback", () => {
    const target = { ...targetOf(2), noReturn: true, floor: targetOf(2).pair } as const;
    expect(adviceFor(failures, { ...RUN, target })).toBe(
      "Release a fix, because the bundle allows no rollback from 1.2.0",
    );
  });

  it("asks for no fix of a removal", () => {
    const target = { ...targetOf(2), removes: true } as const;
    expect(adviceFor(failures, { ...RUN, target })).toMatch(/^Repair these sites .* bring the bundle back/);
  });
});

describe("the advice after a pause by the comparison", () => {
  const broken = reason("stayed-broken", { counted: 3, needed: 3 });

  it("does not blame a version that is no longer suspect", () => {
    expect(adviceFor(broken)).toMatch(/^The version is no longer suspect\./);
  });

  it("blames a version that is still suspect", () => {
    expect(adviceFor(broken, SUSPECT)).toMatch(/^Release a fix/);
  });

  it("does not clear the version while the sites of a new hub reconnect", () => {
    expect(adviceFor(broken, RUN, reason("reconnecting"))).toMatch(/^Release a fix/);
  });
});

it("a stopped rollback is not told to revert", () => {
  const stopped = reason("stopped", { rollout: "south", message: "" });
  const rollback: Run = { ...RUN, purpose: { kind: "return", provenFrom: 0, jobs: [], confirmedIn: null } };
  expect(adviceFor(stopped)).toMatch(/^To revert it here too/);
  expect(adviceFor(stopped, rollback)).toMatch(/^Release a fix\./);
});

it("only a wave that the hub has planned says how to end its soak sooner", () => {
  const planned = { ...RUN, spec: specOf({ waves: "auto" }) };
  expect(adviceFor(reason("soaking"), planned)).toContain("skerry rollout promote pos");
  expect(adviceFor(reason("soaking"))).toBeNull();
  expect(adviceFor(reason("soaking", { wave: null }), planned)).toBeNull();
});

it("a loss is named while it lasts, and needs no revert once it has ended", () => {
  const [lasting, ended] = [reason("losses", { losses: [LOSS] }), reason("losses", { losses: [], hasEnded: true })];
  expect(sentencesOf(lasting)[0]).toContain("shop/web");
  expect(adviceFor(lasting)).toContain("skerry revert");
  expect(sentencesOf(ended)[0]).toContain("which has ended since");
  expect(adviceFor(ended)).not.toContain("skerry revert");
});

it("a loss that the role may not see is not named", () => {
  expect(sentencesOf(reason("losses", { losses: [] }))[0]).toContain("something no longer works");
});

it("a wave for USB drives counts the visits only if it knows them", () => {
  const count = (figures: object): number => sentencesOf(reason("drives", { absent: ALL_COUNTED, ...figures })).length;
  expect(count({})).toBe(2);
  expect(count({ visits: { updated: 1, of: 2 } })).toBe(3);
});

it("a limited role gets no counts of the healthy sites", () => {
  const figures = { healthy: 1, of: 3, needed: 3, absent: ALL_COUNTED };
  expect(sentencesOf(reason("too-few-healthy", figures))[0]).toContain("1 of 3 sites");
  expect(sentencesOf(reason("too-few-healthy", { ...figures, partial: true }))[0]).not.toMatch(/\d/);
});

it("a rollback is mentioned even if the role sees none of its sites", () => {
  const hidden = reason("rolling-back", { sites: sampleOf("reverted") });
  expect(sentencesOf(hidden)[0]).toBe("Sites are rolling back from the version");
});

it("a limited role's sentence does not reveal that only one site has the trouble", () => {
  const trouble = { wave: "lab", sites: sampleOf("failed", "b"), trouble: "silence", of: 3 } as const;
  expect(describeTrouble(trouble, "1.2.0")).toContain("has been offline since its update");
  expect(describeTrouble({ ...trouble, partial: true }, "1.2.0")).toContain("have been offline since their update");
});

it("only a suspicion with figures says that the hub has too little history", () => {
  const others = { unhealthy: 0, of: 9 };
  expect(describeBaseline({ kind: "suspect", others })).toContain("too little history");
  expect(describeBaseline({ kind: "harmed", others })).toBe("That happened to 0 of 9 other sites");
  expect(describeBaseline({ kind: "suspect" })).toBeNull();
});

it.each(["reverting", "reverted", "aborted"])("a run that is %s has failed", (kind) => {
  expect(judgeRun({ run: { phase: { kind } as Phase }, heldBy: [] })).toEqual({ hasFailed: true, needsPerson: false });
});
