import { describe, expect, it } from "vitest";
import { commitsOf } from "../../../hub/fleet/commits.ts";
import type { Assigned } from "../../../hub/fleet/site.ts";
import { runOfStep, whyNoStep } from "../../../hub/rollout/desired/catch-up.ts";
import { afterCommit, asServedByDrive, entryOf, movesOf } from "../../../hub/rollout/desired/drive-outcome.ts";
import { recordForDrive } from "../../../hub/rollout/desired/record-for-drive.ts";
import { unmetRequirementAt } from "../../../hub/rollout/desired/requirements.ts";
import { rollbackPlan, usableRecord } from "../../../hub/rollout/desired/revert-destination.ts";
import { presentRevision } from "../../../hub/rollout/desired/staying.ts";
import { rolloutWithStep, stepsOfFleet, waitForStep } from "../../../hub/rollout/desired/steps.ts";
import { waitForOwner } from "../../../hub/rollout/desired/wait-for-owner.ts";
import { isGuardedTakeover, takeoverWait } from "../../../hub/rollout/desired/wait-for-takeover.ts";
import type { RunFacts } from "../../../hub/rollout/facts/bundle-facts.ts";
import { itemOf } from "../../../hub/rollout/facts/evidence.ts";
import { shortenDigest } from "../../../shared/contract/documents/schema-types.ts";
import type { ReportItem } from "../../../shared/contract/messages/report.ts";
import { digestOf, reportOf, targetOf, withReport } from "./samples.ts";
import { ON_V1, reporting, situation } from "./site-situation.ts";
import { lookUp, nameOf, OTHER_BUNDLES } from "./tables/vocabulary.ts";

const VISITED = `${ON_V1}, a is visited`;
const NEW_MACHINE = "b opens, north completes v1, a is visited";

describe("a site that is served by drive", () => {
  function served(events: string) {
    const { member, facts } = situation(events);
    return asServedByDrive(member, facts);
  }

  it("has the floor of its first version, and keeps its other bundles", () => {
    const { member, facts, run } = situation(
      "b opens, v2 has the floor v2, north completes v2, a runs base, a is visited",
    );
    const { site } = afterCommit(member, entryOf({ target: run.target, record: 1, run: run.id }), facts);
    expect(itemOf(site, "pos")?.marks).toEqual([run.target.pair, [1, 2]]);
    expect(itemOf(site, "base")).toBeDefined();
  });

  it("has no floor from a version that the hub does not know", () => {
    const { member, facts, run } = situation(NEW_MACHINE);
    const { site } = afterCommit(member, entryOf({ target: targetOf(5), record: 1, run: run.id }), facts);
    expect(itemOf(site, "pos")).not.toHaveProperty("marks");
  });

  it("goes to the version of its wave in one move", () => {
    const { member, facts } = situation(`${VISITED}, north names v2`);
    expect(movesOf(member, facts).map(({ revision }) => nameOf(revision.target))).toEqual(["v2"]);
  });

  it.each([
    ["its assignment while it is connected", `${ON_V1}, north names v2`, "north-2"],
    ["the run that gave it the version over a connection", `${VISITED}, start north`, "north-1"],
    ["the run of the version that it reports", `${VISITED}, north names v2, a is sent a drive`, "north-1"],
    [
      "the run of the record that it reports",
      `${VISITED}, a has a new secret, start north, a is sent a drive`,
      "north-1",
    ],
  ])("is judged by %s", (_, events, run) => {
    expect(served(events).assigned["pos"]?.run).toBe(run);
  });

  it("keeps the rollouts from which it took its earlier versions", () => {
    const events = `${ON_V1}, a moves south, south completes v2, a is visited`;
    expect(Object.values(served(events).assigned["pos"]?.origins ?? {})).toContain("north");
  });

  it("cannot roll back to a higher version that is still in the post", () => {
    const { site } = served(`${VISITED}, north completes v2, a is sent a drive`);
    expect(commitsOf(site, "pos").map(nameOf)).toEqual(["v1"]);
  });

  it("has nothing to roll back to if it reports that it has never committed a version", () => {
    const { site } = served(`${NEW_MACHINE}, a is sent a drive, north names v2, a begins its drive`);
    expect(commitsOf(site, "pos")).toEqual([]);
  });

  it("counts as empty if its drives only had a version that has not completed", () => {
    expect(itemOf(served(`${NEW_MACHINE}, north names v2, a is sent a drive`).site, "pos")).toBeUndefined();
  });

  it("does not count the target of its rollback as a version of the reverted run", () => {
    const { fleet } = situation(`${VISITED}, north names v2, a adopts its drive, revert north`);
    expect(fleet.site("a").drive()).toMatchObject({ back: true, entries: [] });
  });

  it.each([1, 3])("rolls back with record 2, which has passed the waves, instead of record %i", (record) => {
    const { member, facts } = situation(
      `${VISITED}, 5m pass, a has a new secret, north completes v2, 5m pass, a has a new secret`,
    );
    expect(recordForDrive(member, { rollout: "north", record, lastMove: undefined, back: true }, facts).record).toBe(2);
  });

  it("waits for no rollout if none selects it", () => {
    expect(situation(`${ON_V1}, a moves west, a is visited`).desired.waits).toBeNull();
  });
});

describe("a rollback", () => {
  const ROLLING_BACK = `${ON_V1}, north completes v2, revert north`;

  it("that was aborted needs no action at a site that had only accepted the version", () => {
    const { fleet, site, hub } = situation(`${ON_V1}, north names v2, b commits, a accepts`);
    for (const event of ["revert north", "abort north"]) fleet.play(event);
    expect(rollbackPlan(site, hub.facts())).toBeNull();
  });

  it("does not wait for a held, empty machine whose good version the hub does not know", () => {
    const events = "a installs an unknown v1 by USB, north completes v2, a is held, a loses its disk, revert north";
    expect(situation(events).desired.rollbackPlan).toBeNull();
  });

  it("to the committed version passes a floor, unless an irreversible phase is complete", () => {
    const { fleet, site, facts } = situation(`${ON_V1}, north names v2, a begins, revert north`);
    const [a, { pair }] = [fleet.site("a"), targetOf(2)];
    const item: ReportItem = { ...(site.item as ReportItem), marks: [pair, pair] };
    a.report({ items: [item] });
    expect(rollbackPlan(a.state, facts)?.kind).toBe("rollback");
    a.report({ items: [{ ...item, flags: ["no-return"] }] });
    expect(rollbackPlan(a.state, facts)?.kind).toBe("stays");
  });

  it("to another version has the record of that version", () => {
    const { site, run } = situation(
      `${ON_V1}, a has a new secret, north completes v2, north completes v3, revert north`,
    );
    expect(usableRecord(1, run.id, targetOf(1), site)).toBe(1);
  });

  it("uses the newest record only if the site has refused the record of this rollback", () => {
    const { site, run } = situation(`${ROLLING_BACK}, a has a new record`);
    const body = site.member.site.report?.body ?? reportOf({}, undefined);
    const { introduced } = site.sent as Assigned;
    const member = withReport(
      site.member,
      { ...body, assignment: [...introduced], blocked: [{ bundle: "pos", reason: "record" }] },
      0,
    );
    expect(usableRecord(1, run.id, targetOf(1), { ...site, member })).toBe(2);
    expect(usableRecord(1, "north-3", targetOf(1), { ...site, member })).toBe(1);
  });

  it("of new records is possible at a site that still waits for the new record", () => {
    const { fleet, hub, site } = situation(`${ON_V1}, a has a new secret, start north, a is blocked by record`);
    fleet.play("revert north");
    const member = { ...site.member, record: 3 };
    expect(rollbackPlan({ ...site, member }, hub.facts())).toMatchObject({ kind: "rollback", record: 1 });
  });

  it("does not let the site start the reverted version again", () => {
    const { site, facts } = situation(`${ON_V1}, north names v2, a begins, revert north`);
    expect(presentRevision(site, undefined, facts)?.mayStart).toBe(false);
  });

  it("that was withdrawn may finish, but not start again", () => {
    const { site, facts } = situation(`${ROLLING_BACK}, a begins`);
    const sent: Assigned = { ...(site.sent as Assigned), ended: [1, 9] };
    expect(presentRevision({ ...site, sent }, undefined, facts)?.mayStart).toBe(false);
  });
});

describe("a step", () => {
  const MISSED = `${ON_V1}, a leaves, north completes v2, v3 is from v2, north completes v3`;
  const NO_STEP = `${ON_V1}, v3 is from v2, north names v3`;

  it("is not needed by a site that is installing the version already", () => {
    const { run, site, facts } = situation(`${NO_STEP}, a begins an unknown v3`);
    expect(waitForStep(run, site, facts)).toBeNull();
  });

  it("is needed by a site whose unknown version was published too early", () => {
    const { run, site, facts } = situation(
      "b opens, north completes v2, v3 is from v2, north completes v3, a installs an unknown v1 by USB",
    );
    expect(waitForStep(run, site, facts)).toMatchObject({ reason: "step", step: "north-1" });
  });

  it("is never a version of another bundle", () => {
    const { run, site, hub } = situation(NO_STEP);
    hub.publish({ ...targetOf(2), bundle: "base", digest: digestOf(102) });
    expect(waitForStep(run, site, hub.facts())?.why).toContain("which the fleet repository does not have");
  });

  it.each([
    ["no version has `from`", `${ON_V1}, north names v2`, "north-1"],
    ["the run has not completed", NO_STEP, "north-2"],
  ])("does not come from a run if %s", (_, events, id) => {
    const { run, facts } = situation(events, id);
    expect(rolloutWithStep(run, facts)).toBeUndefined();
  });

  it.each([
    ["is kept for a site that is offline", MISSED, ["north-2"]],
    ["is not kept for a site that the file no longer selects", `${MISSED} only-b`, []],
    ["cannot be kept if it is missing", NO_STEP, []],
  ])("%s", (_, events, runs) => {
    const { facts } = situation(events);
    expect([...stepsOfFleet(facts.hub, facts.now)].map(({ id }) => id)).toEqual(runs);
  });

  it("waits until the hub has loaded its run", () => {
    const { site, facts, desired } = situation(`${MISSED}, a returns, a begins`);
    expect(runOfStep({ reason: "step", step: "north-1" }, desired.owner as RunFacts, site, facts)).toBeUndefined();
  });

  it("that has failed is not repeated, but a site that installs it again may finish", () => {
    const { site, facts } = situation(`${MISSED}, a returns, a fails`);
    const step = facts.runs.get("north-2") as RunFacts;
    const { failed: _, ...item } = site.item as ReportItem;
    expect(whyNoStep(step, { ...site, item })).toEqual({ reason: "gave-up" });
    expect(whyNoStep(step, reporting(site, { digest: shortenDigest(digestOf(2)), state: "applying" }))).toBeNull();
  });

  it("ends a pin, like the version that it leads to", () => {
    const events = `${ON_V1}, north completes v2, a is pinned, a commits, a leaves, north completes v3`;
    const { desired } = situation(`${events}, v4 is from v3, north names v4, a returns`);
    expect(nameOf(desired.revision?.target)).toBe("v3");
  });
});

describe("a version that another bundle rules out", () => {
  const TILL = lookUp(OTHER_BUNDLES, "till");

  it("waits while that bundle is only assigned", () => {
    const { hub, member, site } = situation(ON_V1);
    hub.publish(TILL);
    const assigned = { till: { ...(site.sent as Assigned), run: "till-1", digest: TILL.digest } };
    expect(unmetRequirementAt({ ...member, assigned }, targetOf(1), hub.facts().hub)?.neededBy).toBe("till");
  });

  it("waits until that bundle has committed a version without the requirement", () => {
    const { member, facts } = situation(`${ON_V1}, a runs till`);
    const report = reportOf({ bundle: "till", digest: shortenDigest(digestOf(103)), state: "applying" }, undefined);
    expect(unmetRequirementAt(withReport(member, report, 0), targetOf(1), facts.hub)?.neededBy).toBe("till");
  });
});

describe("a dry run", () => {
  const GUARDED = "a opens, north names v1 guarded";

  it("for a takeover is not needed where the bundle is being installed already", () => {
    const { run, site, facts } = situation(`${GUARDED}, a begins an unknown v2`);
    expect(isGuardedTakeover(run, site, facts)).toBe(false);
  });

  it("is not repeated for the retry of a takeover", () => {
    const { run, before, site, facts } = situation(GUARDED);
    expect(takeoverWait(run, { ...before, retriedAt: 1 }, site, facts)).toBeNull();
  });

  it("that has failed allows no takeover", () => {
    const { fleet, run, before, facts } = situation(GUARDED);
    const a = fleet.site("a");
    a.accept({ prepared: [{ ...a.wanted(), diff: "0".repeat(16), harmless: true, code: "kube" }] });
    expect(takeoverWait(run, before, a.state, facts)?.reason).toBe("not-ready");
  });

  it("must be of the version that the owner has approved, and comes after the steps", () => {
    const { fleet, run } = situation(`${ON_V1}, a has an owner, north names v2 prepared, a is approved`);
    const a = fleet.site("a");
    a.accept({ prepared: [{ ...a.wanted(), digest: shortenDigest(digestOf(3)) }] });
    const revision = { target: run.target, record: 1, run: run.id, mayStart: true, mayGoDown: false, retry: undefined };
    expect(waitForOwner(revision, a.state, true)).toEqual({ reason: "not-ready" });
    expect(waitForOwner(revision, { ...a.state, asStep: true }, true)).toBeNull();
  });
});
