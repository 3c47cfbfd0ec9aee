import { describe, expect, it } from "vitest";
import { buildReport } from "../../../agent/hub-link/report.ts";
import { waitingReason } from "../../../agent/hub-link/waiting-on.ts";
import { decide } from "../../../agent/target/decide.ts";
import type { DesiredState } from "../../../agent/target/desired-state.ts";
import { applyMessage, newSite } from "../../../hub/fleet/apply-message.ts";
import { obstacleOf } from "../../../hub/fleet/blocked.ts";
import type { Site } from "../../../hub/fleet/site.ts";
import type { Report } from "../../../shared/contract/messages/report.ts";
import {
  assignmentOf,
  attemptOf,
  BOOT,
  holdOf,
  marksOf,
  NOW,
  onDisk,
  SINCE,
  type SiteWords,
  siteAt,
  version,
} from "../../agent/target/sample.ts";

/** The report that follows from the agent's own decision. `words` null: the bundle does not run. */
function reportOf(words: SiteWords | null, desired: DesiredState, number = 1): Report {
  const bundleState = words && holdOf(words);
  const marks = words && marksOf(words);
  const decision = decide({ ...siteAt(), desired, bundleState, versionMarks: marks, progress: attemptOf({}) });
  const health = { summary: { total: 1, healthy: 1, verdict: { health: "healthy" } }, healthyForMs: 1000 } as const;
  const rest = { ...health, marks, flags: [], drifted: 0, waitingOn: waitingReason(null, decision) };
  const report = buildReport({
    boot: BOOT,
    assignment: [1, 4],
    root: 1,
    record: 1,
    head: null,
    staleSince: null,
    now: NOW,
    synced: true,
    holdReason: null,
    bundles: bundleState === null ? [] : [{ bundleState, ...rest }],
    refused: [],
    prepared: [],
    decisions: [{ bundle: "pos", desired, decision }],
  });
  return { ...report, number };
}

const after = (body: Report, site = newSite("s-1")) => applyMessage(site, { kind: "report", body }, NOW);
const obstacle = (site: Site, name = "v2") => obstacleOf(site, "pos", { ...version(name), introduced: [1, 4] });

const RUNS = { runs: "committed v1" };
const PACED = assignmentOf("v2", onDisk("v2", "paced"));
const disk = (more: Parameters<typeof onDisk>[2]) => assignmentOf("v2", onDisk("v2", "ready", more));

describe("from a report, the hub knows", () => {
  it.each([
    ["a signed delay", PACED, { kind: "waits", reason: "rushed", code: "rushed", until: SINCE }],
    ["a missing bundle", disk({ lacks: "needs db" }), { kind: "waits", code: "requires", message: "needs db" }],
    ["a version that is too old to upgrade", disk({ from: "v2" }), { kind: "refuses", reason: "from" }],
    ["an object of another bundle", disk({ claimed: "firm" }), { kind: "refuses", code: "claimed" }],
    ["a wrong value", assignmentOf("v2", onDisk("v2", "unfit")), { kind: "refuses", reason: "content" }],
    ["a missing download", assignmentOf("v2", null), { kind: "passes", reason: "not-on-disk" }],
  ])("%s", (_, desired, expected) => {
    expect(obstacle(after(reportOf(RUNS, desired)))).toMatchObject(expected);
  });

  it("that the version failed there before another one did", () => {
    const report = reportOf({ runs: "reverted v1", failed: ["v2", "v3"] }, assignmentOf("v2"));
    expect(obstacle(after(report))).toMatchObject({ kind: "refuses", reason: "failed-before" });
    expect(report.items[0]?.failed).toMatchObject({ digest: version("v2").digest.slice(0, 32), code: "unhealthy" });
  });

  it("nothing about an assignment that the site has not acknowledged", () => {
    const site = after(reportOf(RUNS, PACED));
    expect(obstacleOf(site, "pos", { ...version("v2"), introduced: [1, 5] })).toBeNull();
  });

  it("that the reason has ended", () => {
    const site = after(reportOf(RUNS, PACED));
    expect(obstacle(after(reportOf({ runs: "applying v2", committed: "v1" }, PACED, 2), site))).toBeNull();
  });
});

it("a refusal that nothing ends is also in the list `refused`, and a wait is not", () => {
  const refused = (desired: DesiredState) => reportOf(RUNS, desired).refused?.map(({ code }) => code);
  expect(refused(assignmentOf("v2", onDisk("v2", "elsewhere")))).toEqual(["scope"]);
  expect([refused(PACED), refused(disk({ claimed: "passing" }))]).toEqual([undefined, undefined]);
});

it("a site says that it waits also before its first version", () => {
  expect(obstacle(after(reportOf(null, PACED)))).toMatchObject({ kind: "waits", reason: "rushed" });
  expect(obstacle(after(reportOf(null, PACED)), "v3")).toBeNull();
});
