import { describe, expect, it } from "vitest";
import type { SiteProgress, SiteVerdict } from "../../../hub/rollout/model/site-progress.ts";
import { withVerdict } from "../../../hub/rollout/progress/deadline.ts";
import { assignedAs } from "../../../hub/rollout/progress/follow-assignment.ts";
import { readiness } from "../../../hub/rollout/progress/readiness.ts";
import { siteEvent } from "../../../hub/rollout/progress/site-event.ts";
import { nextSiteCheck } from "../../../hub/rollout/progress/site-next-check.ts";
import { troubleBefore } from "../../../hub/rollout/progress/unhealthy-before.ts";
import { shortenDigest } from "../../../shared/contract/documents/schema-types.ts";
import type { ReportItem } from "../../../shared/contract/messages/report.ts";
import { digestOf } from "./samples.ts";
import { COMMITTED, NOTIFIED, ON_V1, reporting, SCALE, SICK, situation, TILL, TIMEOUTS, V1 } from "./site-situation.ts";

const UNKNOWN = shortenDigest(digestOf(5));

describe("the trouble that can excuse a site", () => {
  function troubleAfter(
    events: string,
    progress: Partial<SiteProgress>,
    item: Partial<ReportItem>,
    verdict = assignedAs("notified"),
  ) {
    const { before, site, context } = situation(events);
    return troubleBefore({ ...before, ...progress }, verdict, reporting(site, item), context);
  }

  it("is not noted before the site gets the version", () => {
    expect(troubleAfter(NOTIFIED, {}, SICK, { outcome: "pending", code: null })).toBeUndefined();
  });

  it.each<[string, Partial<SiteProgress>]>([
    ["waits for a retry", { retriedAt: 1 }],
    ["has broken in this run", { isBroken: true }],
  ])("cannot begin at a site that %s", (_, progress) => {
    expect(troubleAfter(NOTIFIED, progress, SICK)).toBeUndefined();
  });

  it("is remembered while the site finishes another update", () => {
    expect(troubleAfter(NOTIFIED, { unhealthyBefore: TILL }, { state: "applying" })).toEqual(TILL);
  });

  it("is remembered while a retry waits for its assignment", () => {
    expect(troubleAfter(`${NOTIFIED} nightly`, { unhealthyBefore: TILL, retriedAt: 1 }, SICK)).toEqual(TILL);
  });

  it("needs an unhealthy object", () => {
    expect(troubleAfter(NOTIFIED, {}, { ...SICK, objects: { total: 3, healthy: 3, drifted: 0 } })).toBeUndefined();
  });

  it("may come from the stable version if the run only repeats that version", () => {
    expect(troubleAfter(`${ON_V1}, start north`, { assignedAt: null }, SICK)).toEqual(SCALE);
  });

  it("no longer counts as spread once the further objects have recovered", () => {
    expect(troubleAfter(COMMITTED, { unhealthyBefore: { ...SCALE, hasSpread: true } }, SICK)).toEqual(SCALE);
  });

  it("counts as spread if the report does not count the objects", () => {
    const { before, site, context } = situation(COMMITTED);
    const { objects: _, ...item } = site.item as ReportItem;
    const trouble = troubleBefore(
      { ...before, unhealthyBefore: TILL },
      assignedAs("verifying"),
      { ...site, item },
      context,
    );
    expect(trouble?.hasSpread).toBe(true);
  });

  it("is not taken from the run of another version", () => {
    const { fleet, hub } = situation(NOTIFIED);
    const a = fleet.site("a");
    a.accept({ items: [{ ...(a.state.item as ReportItem), ...SICK }] });
    hub.settle();
    expect(hub.run("north").sites.get("a")?.unhealthyBefore).toEqual(SCALE);
    for (const event of ["sites follow", "a installs v3 by USB", "north names v3"]) fleet.play(event);
    expect(hub.run("north").sites.get("a")?.unhealthyBefore).toBeUndefined();
  });
});

describe("the deadline of a silent site in an earlier wave", () => {
  const SILENCE = 600_000;
  it.each<[string, Partial<SiteProgress>, number]>([
    ["starts now if the site had succeeded", {}, 0],
    ["starts at its last report if it waited for another bundle", { outcome: "deferred", code: "claimed" }, SILENCE],
    ["starts at its last report if it had failed", { outcome: "failed", code: "not-found" }, SILENCE],
  ])("%s", (_, progress, elapsed) => {
    const { before, site, context } = situation(`${NOTIFIED} canary, a commits`);
    const now = context.now + SILENCE;
    const { dueAt } = withVerdict({ ...before, ...progress }, assignedAs("verifying"), site, { ...context, now });
    expect(dueAt).toBe(now + TIMEOUTS.deadline - elapsed);
  });
});

it("a site gives up its slot with its assignment, even if its outcome stays the same", () => {
  const { before, site, context } = situation(NOTIFIED);
  const held = withVerdict(before, assignedAs("held"), site, context);
  expect(withVerdict(held, { outcome: "held", code: null }, site, context).assignedAt).toBeNull();
});

it("an ineligible site counts as not ready once it reports the same problem itself", () => {
  const { before, site, context } = situation(NOTIFIED);
  const verdict: SiteVerdict = { outcome: "ineligible", code: "floor" };
  const ineligible = withVerdict(before, verdict, site, context);
  expect(withVerdict(ineligible, { ...verdict, notReady: true }, site, context).notReady).toBe(true);
});

it("a site that was updated by drive is asked to prepare when it connects", () => {
  const { fleet, before, context } = situation(`${ON_V1}, a is visited, north names v2 prepared`);
  fleet.play("a returns");
  expect(readiness(before, fleet.site("a").state, context).outcome).toBe("preparing");
});

describe("the hub notices without a message that a site is offline", () => {
  it("if the site has timed out before it accepted", () => {
    const { before, member, desired, context } = situation(NOTIFIED);
    const next = nextSiteCheck({ ...before, outcome: "timedOut", dueAt: context.now }, member, desired, context);
    expect(next).toBe(context.now + TIMEOUTS.offlineAfter);
  });

  it("if its rollback waits for a slot", () => {
    const events = `${ON_V1}, north completes v2 one-by-one, a leaves, revert north`;
    const { before, member, desired, context } = situation(events);
    expect(nextSiteCheck(before, member, desired, context)).toBeLessThanOrEqual(context.now + TIMEOUTS.offlineAfter);
  });
});

describe("a run", () => {
  const LATE = `${ON_V1}, a leaves, north completes v2, north names v3, revert north, a returns, a begins`;

  it("follows a late site that finishes its version while a candidate waits", () => {
    const { before, site, desired, context } = situation(`${LATE}, north names v4 nightly`, "north-2");
    expect(siteEvent(before, site, { ...desired, reason: "finishing", catchUp: null }, context).name).toBe(
      "finishesLate",
    );
  });

  it.each([
    ["is installing", LATE],
    ["has given up", `${LATE}, a fails`],
  ])("stops following a late site that %s its version when a newer run admits the site", (_, events) => {
    const { before, site, desired, context } = situation(events, "north-2");
    expect(siteEvent(before, site, { ...desired, reason: "admitted", catchUp: null }, context).name).toBe("noCatchUp");
  });

  it.each([
    ["catches up from the target of its rollback", "catching-up", V1, "wentOn"],
    ["catches up from another version", "catching-up", UNKNOWN, "rollbackTakenOver"],
    ["is admitted by a newer run", "admitted", V1, "rollbackTakenOver"],
  ] as const)("that was reverted knows whether it has rolled back a site that %s", (_, reason, digest, name) => {
    const { before, site, desired, context } = situation(`${COMMITTED}, revert north`);
    const next = { ...desired, reason, revision: null, rollbackPlan: null };
    expect(siteEvent(before, reporting(site, { digest }), next, context).name).toBe(name);
  });

  it("stops counting a site as soon as a person has rolled it back", () => {
    const { before, site, desired, context } = situation(COMMITTED);
    expect(siteEvent(before, site, { ...desired, waits: { reason: "pinned" } }, context).name).toBe("barred");
  });

  it("keeps a slot for an update with old values, but not for an update from elsewhere", () => {
    const { before, site, desired, context } = situation(`${NOTIFIED}, a begins, pause north, a has a new secret`);
    expect(siteEvent(before, site, desired, context).name).toBe("hasOldValues");
    expect(siteEvent(before, reporting(site, { digest: UNKNOWN }), desired, context).name).toBe("blocked");
  });
});

describe("the standing of a rollout", () => {
  it("mentions no steps, other stable versions, deleted file or local stop if there are none", () => {
    const [standing] = situation(ON_V1).hub.standings();
    for (const key of ["steps", "otherStables", "serves", "isStoppedElsewhere"])
      expect(standing).not.toHaveProperty(key);
  });

  it("names the runs that sites need as steps", () => {
    const { hub } = situation(`${ON_V1}, a leaves, north completes v2, v3 is from v2, north completes v3, a returns`);
    expect(hub.standings()[0]?.steps).toEqual(["north-2"]);
  });

  it("shows the stable version whose catching up is paused, if it has several", () => {
    const { hub } = situation(
      `${ON_V1}, c opens in the south, d opens in the west, west completes v2,
      in one commit north loses its file and west loses its file and east names v3 everywhere nightly,
      e opens, e fails`.replaceAll(/\s+/g, " "),
      "east",
    );
    expect(hub.standings().find(({ rollout }) => rollout === "east")?.stable).toMatchObject({
      run: "north-1",
      pausedBy: { kind: "gate" },
    });
  });
});
