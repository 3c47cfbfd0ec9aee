import { describe, expect, it } from "vitest";
import type { FleetMember } from "../../../hub/fleet/site.ts";
import type { Run } from "../../../hub/rollout/model/run.ts";
import { versionNames } from "../../../hub/views/bundles/known-versions.ts";
import { eventView, fleetView, rolloutList } from "../../../hub/views/fleet/fleet-view.ts";
import { fleetView as schema } from "../../../shared/contract/api/fleet.ts";
import { groupOfSite } from "../../../shared/findings/state-groups.ts";
import { allowedVerbs, type RunPhase } from "../../../shared/run-verbs.ts";
import { byFile, held, updating } from "../rollout/outlook.ts";
import { digestOf, memberOf } from "../rollout/samples.ts";
import { NOW, runOf, seen, siteOf, snapshotOf } from "./sample.ts";

const HOUR = 3_600_000;

function viewOf(member: FleetMember, runs: readonly Run[] = []) {
  const view = fleetView(snapshotOf({ members: [member], runs: runs.map((run) => seen(run)) }));
  expect(schema.safeParse(view).error?.issues ?? []).toEqual([]);
  const [site] = view.sites;
  if (site === undefined) throw new Error("the site is gone");
  return site;
}

const run2 = runOf({ "s-1": [0, "succeeded"] });
const failedOn2 = { digest: digestOf(2).slice(0, 32), code: "unhealthy" } as const;

/** No wave needs an approval, no site failed, and a rollback has left no site. */
function offered(phase: RunPhase) {
  const idle = new Set(["approve", "retry", ...(phase.startsWith("revert") ? ["revert"] : [])]);
  if (phase === "paused") idle.add("start");
  return allowedVerbs(phase).filter((verb) => !idle.has(verb));
}

describe("connection", () => {
  it.each([
    ["never heard", { heardAt: 0, report: null, presence: "online" }, "never"],
    ["heard, and there", {}, "online"],
    ["heard, and the bus says away", { presence: "offline" }, "offline"],
    ["heard, and the bus has not said", { presence: "unknown" }, "unknown"],
    ["silent for 13 hours at rest", { heardAt: NOW - 13 * HOUR }, "online"],
    ["silent for longer", { heardAt: NOW - 13 * HOUR - 1 }, "offline"],
  ] as const)("%s: %s", (_words, site, connection) => {
    expect(viewOf(siteOf("s-1", {}, { site })).connection).toBe(connection);
  });

  it("in an open wave, a site is offline after three missing reports once it accepted the assignment", () => {
    const quiet = (silentMs: number) => siteOf("s-1", {}, { site: { heardAt: NOW - silentMs } });
    expect(viewOf(quiet(180_000), [run2]).connection).toBe("online");
    expect(viewOf(quiet(180_001), [run2]).connection).toBe("offline");
    expect(viewOf(quiet(180_001), [runOf({ "s-1": [0, "notified"] })]).connection).toBe("online");
    expect(viewOf(quiet(180_001), [runOf({ "s-1": [1, "succeeded"] })]).connection).toBe("online");
    const completed = runOf({ "s-1": [0, "succeeded"] }, { phase: { kind: "completed", at: NOW } });
    expect(viewOf(quiet(180_001), [completed]).connection).toBe("online");
  });

  it("a site that a run found offline is shown offline until its next message, or the end of the run", () => {
    const unanswered = { "s-1": [0, "offline"] } as const;
    const silent = siteOf("s-1", {}, { site: { heardAt: NOW - 100_000 } });
    expect(viewOf(silent, [runOf(unanswered)]).connection).toBe("offline");
    expect(viewOf(siteOf("s-1"), [runOf(unanswered)]).connection).toBe("online");
    const aborted = runOf(unanswered, { phase: { kind: "aborted", who: "ann", reason: "no", at: NOW } });
    expect(viewOf(silent, [aborted]).connection).toBe("online");
  });
});

describe("the group of a state", () => {
  const reported = (ms: number) => {
    const { site } = siteOf("s-1");
    return { report: site.report === null ? null : { ...site.report, at: NOW - ms } };
  };

  it.each([
    ["healthy", siteOf("s-1", {})],
    ["healthy", siteOf("s-1", { digest: digestOf(2).slice(0, 32) }, { assigned: 2 })],
    ["healthy", siteOf("s-1", { failed: failedOn2 })],
    ["healthy", siteOf("s-1", { state: "reverted", failed: failedOn2 }, { assigned: 1 })],
    ["unhealthy", siteOf("s-1", { objects: { total: 12, healthy: 11, drifted: 0 } })],
    ["moving", siteOf("s-1", {}, { assigned: 2 })],
    ["moving", siteOf("s-1", { state: "verifying" })],
    ["moving", siteOf("s-1", { state: "reverting" })],
    ["failed", siteOf("s-1", { state: "stuck" })],
    ["failed", siteOf("s-1", { state: "reverted", failed: failedOn2 }, { assigned: 2 })],
    ["failed", siteOf("s-1", { state: "failed" }, { site: { presence: "offline" } })],
    ["offline", siteOf("s-1", {}, { site: { presence: "offline" } })],
    ["unknown", siteOf("s-1", {}, { site: { report: null } })],
    ["unknown", siteOf("s-1", {}, { site: { heardAt: 0, report: null } })],
    ["healthy", siteOf("s-1", {}, { site: reported(13 * HOUR) })],
    ["unknown", siteOf("s-1", {}, { site: reported(13 * HOUR + 1) })],
  ])("%s", (group, member) => {
    expect(groupOfSite(viewOf(member))).toBe(group);
  });

  it("without objects, a bundle is healthy after one healthy second", () => {
    const withoutObjects = (healthyFor: number) => {
      const member = siteOf("s-1", { healthyFor });
      for (const item of member.site.report?.body.items ?? []) delete item.objects;
      return groupOfSite(viewOf(member));
    };
    expect([withoutObjects(0), withoutObjects(1)]).toEqual(["unhealthy", "healthy"]);
  });

  it("a site without bundles is empty", () => {
    const member = siteOf("s-1");
    member.site.report?.body.items.splice(0);
    expect(groupOfSite(viewOf(member))).toBe("empty");
  });

  it("an assigned bundle that is refused and never ran is a failure with its code", () => {
    const kiosk = {
      run: "kiosk-1",
      digest: "ab".repeat(32),
      values: "",
      record: 1,
      introduced: [1, 1],
      at: 0,
    } as const;
    const member = { ...siteOf("s-1"), assigned: { kiosk } };
    const body = member.site.report?.body;
    if (body !== undefined) body.refused = [{ bundle: "kiosk", digest: "ab".repeat(16), code: "threshold" }];
    const site = viewOf(member);
    expect(site.state).toBe("refused");
    expect(site.bundles.map(({ bundle, state, refused }) => [bundle, state, refused.map(({ code }) => code)])).toEqual([
      ["kiosk", "none", ["threshold"]],
      ["pos", "committed", []],
    ]);
  });
});

describe("a site", () => {
  it("has the versions of its bundles, and the assigned ones", () => {
    const member = siteOf("s-1", {}, { assigned: 2 });
    const [bundle] = viewOf(member, [run2]).bundles;
    expect(bundle).toMatchObject({
      bundle: "pos",
      version: null,
      digest: digestOf(1).slice(0, 32),
      wanted: { version: "1.2.0", digest: digestOf(2).slice(0, 32), run: "pos-2" },
    });
  });

  it("has the age of its report, and marks a stale one", () => {
    expect(viewOf(siteOf("s-1"))).toMatchObject({ reportAgeSeconds: 1, stale: false, event: 7 });
    expect(viewOf(memberOf("s-2"))).toMatchObject({ reportAgeSeconds: null, stale: false, lastHeard: null });
  });

  it("without a report, has the assigned bundle", () => {
    const member = siteOf("s-1", {}, { assigned: 2, site: { report: null } });
    expect(viewOf(member).bundles).toMatchObject([{ bundle: "pos", state: "none", digest: null }]);
  });
});

describe("a run", () => {
  const outcomes = {
    "s-3": [0, "succeeded"],
    "s-1": [0, "applying"],
    "s-2": [1, "pending"],
    "s-9": [1, "pending"],
  } as const;
  const because = held(updating({ healthy: 1, of: 2, needed: 2 }));

  it("has its waves with counts, the status as data and in words, and the allowed verbs", () => {
    const view = fleetView(snapshotOf({ runs: [seen(runOf(outcomes), because)] }));
    expect(schema.safeParse(view).error?.issues ?? []).toEqual([]);
    const [run] = view.runs;
    expect(run).toMatchObject({
      phase: "rolling",
      wave: "lab",
      step: "opening",
      heldBy: [{ reason: "updating", wave: "lab", figures: { healthy: 1, of: 2, needed: 2 } }],
      words: 'In wave "lab", 1 of 2 sites is updated and healthy. The run waits for s-1 (applying).',
      verbs: offered("rolling"),
      notNow: [
        { verb: "approve", why: "no approval is required now" },
        { verb: "retry", why: "no site to retry: none has failed" },
      ],
    });
    expect(run?.waves.map(({ name, state, counts }) => ({ name, state, counts }))).toEqual([
      { name: "lab", state: "open", counts: { succeeded: 1, applying: 1 } },
      { name: "rest", state: "waiting", counts: { pending: 2 } },
    ]);
    expect(run?.waves[0]?.sites.map(({ site }) => site)).toEqual(["s-3", "s-1"]);
  });

  it("lists sites that joined later at the end of their wave", () => {
    const planned = runOf(outcomes);
    const joined = { ...planned, sites: planned.sites.with(runOf({ "s-0": [0, "pending"] }).sites) };
    const [run] = fleetView(snapshotOf({ runs: [seen(joined, because)] })).runs;
    expect(run?.waves[0]?.sites.map(({ site }) => site)).toEqual(["s-3", "s-1", "s-0"]);
  });

  it.each([
    [{ kind: "planned" }, [null, null]],
    [{ kind: "rolling", wave: 1, step: "soaking", since: NOW }, ["rest", "soaking"]],
    [{ kind: "paused", because: byFile("gone"), since: NOW }, ["lab", null]],
    [{ kind: "reverting", because: byFile("x"), since: NOW }, [null, null]],
    [{ kind: "reverted", because: byFile("x"), at: NOW }, [null, null]],
    [{ kind: "completed", at: NOW }, [null, null]],
    [{ kind: "aborted", who: "ann", reason: "no", at: NOW }, [null, null]],
    [{ kind: "superseded", by: "pos-3", at: NOW }, [null, null]],
  ] as const)("in phase %j", (phase, [wave, step]) => {
    const [run] = fleetView(snapshotOf({ runs: [seen(runOf(outcomes, { phase }))] })).runs;
    expect([run?.phase, run?.wave, run?.step, run?.verbs]).toEqual([phase.kind, wave, step, offered(phase.kind)]);
  });

  it("stays in the fleet view until it has ended and another run follows; the list has all runs", () => {
    const over = { phase: { kind: "superseded", by: "pos-2", at: NOW } } as const;
    const runs = [
      seen(runOf(outcomes, { id: "pos-1", ...over })),
      seen(runOf(outcomes, { id: "kiosk-1", rollout: "kiosk", ...over })),
      seen(runOf(outcomes)),
    ];
    const snapshot = snapshotOf({ runs });
    expect(fleetView(snapshot).runs.map(({ id }) => id)).toEqual(["kiosk-1", "pos-2"]);
    expect(rolloutList(snapshot).runs.map(({ id }) => id)).toEqual(["pos-1", "kiosk-1", "pos-2"]);
  });
});

it("a rollout shows that its file was refused, and a deleted file without a run is not listed", () => {
  const rollouts = [
    { name: "pos", commit: "c1", sha256: null, version: "1.2.0", refused: null },
    { name: "kiosk", commit: "c2", sha256: "00".repeat(32), version: null, refused: "schema: unknown key" },
  ];
  expect(fleetView(snapshotOf({ rollouts })).rollouts).toEqual([
    { name: "kiosk", commit: "c2", version: null, deleted: false, refused: "schema: unknown key" },
  ]);
});

it("an event has its time, the time of its storage, and the version of its digest", () => {
  const event = { number: 4, at: "2026-11-02T07:59:00Z", kind: "committed", digest: digestOf(2).slice(0, 32) } as const;
  const known = { versions: versionNames({ runs: [seen(run2)], archive: [] }), removals: new Set<string>() };
  expect(eventView({ row: 9, site: "s-1", at: NOW, event }, known)).toEqual({
    row: 9,
    site: "s-1",
    number: 4,
    at: "2026-11-02T07:59:00Z",
    storedAt: "2026-11-02T08:00:00Z",
    kind: "committed",
    bundle: null,
    digest: digestOf(2).slice(0, 32),
    version: "1.2.0",
    code: null,
    object: null,
    words: null,
    who: null,
  });
});
