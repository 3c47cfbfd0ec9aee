import { describe, expect, test } from "vitest";
import { problemsOf } from "../../../hub/features/alerts/problems.ts";
import { fleetMetrics } from "../../../hub/features/metrics/fleet-metrics.ts";
import type { FleetMember } from "../../../hub/fleet/site.ts";
import type { Standing } from "../../../hub/rollout/status/standing.ts";
import { fleetView } from "../../../hub/views/fleet/fleet-view.ts";
import type { Snapshot } from "../../../hub/views/snapshot.ts";
import type { Report } from "../../../shared/contract/messages/report.ts";
import { byKind } from "../alerts/by-kind.ts";
import { samplesOf } from "../metrics/samples.ts";
import { digestOf } from "../rollout/samples.ts";
import { NOW, runOf, seen, siteOf, snapshotOf, standingOf } from "./sample.ts";
import { attentionOf, detailsOf } from "./shown.ts";

const TIMES = { offline: 1, stuck: 1, backup: 1 };

function reporting(more: Partial<Report>): FleetMember {
  const member = siteOf("s-1");
  const { report } = member.site;
  return { ...member, site: { ...member.site, report: report && { ...report, body: { ...report.body, ...more } } } };
}

const WITHOUT_POS = reporting({ items: [] });
const lacking = (standing: Standing): Partial<Snapshot> => ({ members: [WITHOUT_POS], standings: [standing] });

test.each<[code: string, group: string, text: string, Partial<Snapshot>]>([
  [
    "storage",
    "failed",
    "disk is full",
    { members: [reporting({ problem: { kind: "storage", message: "disk is full" } })] },
  ],
  ["cycle", "failed", "it broke", { members: [reporting({ problem: { kind: "cycle", message: "it broke" } })] }],
  [
    "cloned",
    "failed",
    "two machines",
    { members: [siteOf("s-1", {}, { site: { cloned: { since: NOW, connectedAt: NOW } } })] },
  ],
  ["no-report", "unknown", "agent started", { members: [siteOf("s-1", {}, { site: { boot: "f".repeat(16) } })] }],
  [
    "missing",
    "unhealthy",
    "lacks the bundle pos 1.1.0, because it joined late",
    lacking(standingOf({ "s-1": "late" })),
  ],
])("view, page, metrics and alerts name the cause %s", (code, group, text, more) => {
  const snapshot = snapshotOf(more);
  const fleet = fleetView(snapshot);
  const named = expect.stringContaining(text);
  expect(fleet.sites).toMatchObject([{ findings: [{ cause: code === "no-report" ? "starting" : code }] }]);
  expect(samplesOf(fleetMetrics(snapshot)).get(`skerry_hub_sites{state="${group}"}`)).toBe(1);
  expect(fleet.sites.flatMap(detailsOf)).toEqual([named]);
  expect(attentionOf(fleet)).toMatchObject([{ reason: named }]);
  expect(samplesOf(fleetMetrics(snapshot)).get(`skerry_hub_sites_not_healthy{cause="${code}"}`)).toBe(1);
  expect(byKind(problemsOf(snapshot, new Map(), TIMES)).stuck.get("s-1")?.words).toEqual(named);
});

test("a site whose refusal has paused its run stays refused, with its own words", () => {
  const { site, ...member } = siteOf("s-1", { digest: digestOf(1).slice(0, 32) }, { assigned: 2, run: "pos-2" });
  const version = { bundle: "pos", digest: digestOf(2).slice(0, 32) };
  const report = site.report && {
    ...site.report,
    body: { ...site.report.body, blocked: [{ ...version, reason: "ended" as const }] },
  };
  const refusals = [{ ...version, words: "the registry refuses it" }];
  const members = [{ ...member, site: { ...site, report, refusals } }];
  const { sites } = fleetView(snapshotOf({ members, runs: [seen(runOf({ "s-1": [0, "failed"] }))] }));
  expect(sites).toMatchObject([{ state: "refused", findings: [{ words: "the registry refuses it" }] }]);
});

test("a site that the store knows as online is healthy only with a connection", () => {
  const { sites } = fleetView(snapshotOf({ members: [siteOf("s-1"), siteOf("s-2")], connected: new Set(["s-1"]) }));
  expect(sites).toMatchObject([
    { state: "healthy", connection: "online", findings: [] },
    { state: "offline", connection: "offline", findings: [{ cause: "offline" }] },
  ]);
});

describe("a site without a bundle", () => {
  test.each<[string, string, Standing]>([
    [
      "is empty before the rollout has completed once",
      "empty",
      { ...standingOf({ "s-1": "candidate" }), stable: null },
    ],
    ["is empty where only a later run selects it", "empty", standingOf({ "s-1": "no-stable" })],
    ["is empty where the rollout selects others now", "empty", standingOf({ "s-2": "late" })],
    ["is empty where a person skipped it", "empty", standingOf({ "s-1": "skipped" })],
    ["is waiting while it waits in a run", "waiting", standingOf({ "s-1": "pace" })],
    ["is unhealthy where it cannot have it", "unhealthy", standingOf({ "s-1": "ineligible" })],
  ])("%s", (_title, state, standing) => {
    expect(fleetView(snapshotOf(lacking(standing))).sites).toMatchObject([{ state }]);
  });
});

describe("a replaced machine on a restored hub", () => {
  const version = { digest: digestOf(1).slice(0, 32), values: "", record: 1 };
  const other = siteOf("s-1", { bundle: "web" }, { site: { commits: { pos: [version] } } });
  const replaced: FleetMember = {
    ...other,
    assigned: { pos: { ...version, digest: digestOf(1), run: "pos-1", introduced: [1, 1], at: NOW, ended: [2, 1] } },
  };
  const viewOf = (member: FleetMember, standings: Standing[] = []) =>
    fleetView(snapshotOf({ members: [member], standings, restored: "it was restored" }));

  test.each([
    ["no rollout selects its site", []],
    ["it is behind in a rollout", [standingOf({ "s-1": "restore" })]],
  ])("lacks the bundle that its site had, if %s", (_, standings) => {
    const fleet = viewOf(replaced, standings);
    expect(fleet.sites).toMatchObject([{ state: "unhealthy", findings: [{ cause: "missing" }] }]);
    expect(fleet.sites.flatMap(detailsOf)).toEqual([
      expect.stringMatching(/lacks the bundle pos.*because the hub was restored/),
    ]);
  });

  test.each<[string, Partial<FleetMember>]>([
    ["its record no longer lists", { bundles: ["web"] }],
    ["its site never had", { site: { ...replaced.site, commits: {} } }],
  ])("does not lack a bundle that %s", (_, more) => {
    expect(viewOf({ ...replaced, ...more }).sites).toMatchObject([{ state: "healthy" }]);
  });
});
