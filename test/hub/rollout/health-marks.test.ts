/** What the gates know of a site: docs/reference/rollout-rules.md#the-comparison */
import { describe, expect, it } from "vitest";
import { PENDING, type SiteProgress, type SiteVerdict } from "../../../hub/rollout/model/site-progress.ts";
import { assignedAs } from "../../../hub/rollout/progress/follow-assignment.ts";
import { withHealthMarks } from "../../../hub/rollout/progress/health-marks.ts";
import type { ReportItem } from "../../../shared/contract/messages/report.ts";
import { COMMITTED, NOTIFIED, reporting, SICK, situation, V1 } from "./site-situation.ts";

/** This time is before all events. */
const EARLIER = 1;

/** Plays the events, changes what the run and the report say of the site, and applies the verdict. */
function marksAfter(
  events: string,
  verdict: SiteVerdict,
  progress: Partial<SiteProgress> = {},
  item: Partial<ReportItem> = {},
): SiteProgress {
  const { before, site, context } = situation(events);
  return withHealthMarks({ ...before, ...progress }, verdict, reporting(site, item), context);
}

describe("a site", () => {
  it.each(["timedOut", "offline"] as const)("is broken if the version is unhealthy and the site is %s", (outcome) => {
    expect(marksAfter(COMMITTED, assignedAs(outcome), {}, SICK).isBroken).toBe(true);
  });

  it.each<[string, SiteVerdict, Partial<SiteProgress>, Partial<ReportItem>]>([
    ["it is unhealthy with another version", assignedAs("timedOut"), {}, { ...SICK, digest: V1 }],
    ["it is ineligible", { outcome: "ineligible", code: "record" }, { isBroken: true }, SICK],
    ["it has recovered", assignedAs("succeeded"), { isBroken: true }, {}],
    ["it has refused the version", assignedAs("failed", "digest"), { isBroken: true }, { ...SICK, digest: V1 }],
    ["it has rolled back", assignedAs("reverted", "unhealthy"), { isBroken: true }, { ...SICK, digest: V1 }],
  ])("is not broken if %s", (_, verdict, progress, item) => {
    expect(marksAfter(COMMITTED, verdict, progress, item)).not.toHaveProperty("isBroken");
  });

  it("has failed, and is not broken, if it could not even begin its rollback", () => {
    const marks = marksAfter(`${NOTIFIED}, a fails`, assignedAs("failed", "unhealthy"), {}, { state: "failed" });
    expect(marks).not.toHaveProperty("isBroken");
  });

  it("has still lost its claim when it no longer reports that", () => {
    expect(marksAfter(COMMITTED, assignedAs("succeeded"), { hasLostClaim: true }).hasLostClaim).toBe(true);
  });

  it("has losses only until a person accepts them", () => {
    const events = `${NOTIFIED}, a has lost web, a commits`;
    expect(marksAfter(events, assignedAs("succeeded")).hasLosses).toBe(true);
    expect(marksAfter(`${events}, resume north`, assignedAs("succeeded"))).not.toHaveProperty("hasLosses");
  });

  it.each<[string, Partial<SiteProgress>, boolean]>([
    ["gets a second try after a stuck rollback", { outcome: "failed", isBroken: true }, true],
    ["gets no second try after a plain failure", { outcome: "failed" }, false],
    ["gets no second try after it gave up the version by itself", { outcome: "verifying", isBroken: true }, false],
  ])("that is healthy again %s", (_, progress, isSecondTry) => {
    const marks = marksAfter(`${NOTIFIED}, a fails`, assignedAs("reverted", "unhealthy"), progress);
    expect("isSecondTry" in marks).toBe(isSecondTry);
  });
});

describe("the time from which a site's trouble counts", () => {
  it("is forgotten if the site loses its assignment before it has begun", () => {
    expect(marksAfter(`${NOTIFIED}, a accepts`, PENDING, { updatedAt: EARLIER })).not.toHaveProperty("updatedAt");
  });

  it("is not set if the site refuses the version", () => {
    expect(marksAfter(NOTIFIED, assignedAs("failed", "digest"))).not.toHaveProperty("updatedAt");
  });

  it.each<[string, string, SiteVerdict, Partial<SiteProgress>, Partial<ReportItem>]>([
    ["waits for a retry", `${NOTIFIED}, a fails`, PENDING, { retriedAt: EARLIER }, {}],
    ["runs the version without an assignment", COMMITTED, PENDING, {}, {}],
    ["tries the version again", `${NOTIFIED}, a fails`, assignedAs("applying"), {}, {}],
    ["runs the version, and is about to apply a new record", COMMITTED, assignedAs("applying"), {}, { record: 0 }],
  ])("stays if the site %s", (_, events, verdict, progress, item) => {
    expect(marksAfter(events, verdict, { ...progress, updatedAt: EARLIER }, item).updatedAt).toBe(EARLIER);
  });

  it.each<[string, SiteProgress["outcome"], boolean]>([
    ["that of the assignment if a hub before 0.11.0 saw the site begin", "verifying", true],
    ["that of the report if the site had not begun before", "notified", false],
  ])("is %s", (_, outcome, isOfAssignment) => {
    const { before, site, context } = situation(`${NOTIFIED}, a verifies`);
    const { updatedAt: _noted, ...stored } = { ...before, outcome, assignedAt: EARLIER };
    const { updatedAt } = withHealthMarks(stored, assignedAs("verifying"), site, context);
    expect(updatedAt).toBe(isOfAssignment ? EARLIER : site.member.site.report?.at);
  });
});
