import { expect, test } from "vitest";
import { problemsOf } from "../../../hub/features/alerts/problems.ts";
import { fleetMetrics } from "../../../hub/features/metrics/fleet-metrics.ts";
import type { FleetMember } from "../../../hub/fleet/site.ts";
import type { Standing } from "../../../hub/rollout/status/standing.ts";
import { fleetView } from "../../../hub/views/fleet/fleet-view.ts";
import { fleetFacts } from "../../../hub/views/runs/run-summary.ts";
import { siteList } from "../../../hub/views/sites/site-list.ts";
import type { Snapshot } from "../../../hub/views/snapshot.ts";
import type { Report, ReportItem } from "../../../shared/contract/messages/report.ts";
import { fleetHealth } from "../../../shared/findings/site-state.ts";
import { describeHealth } from "../../../shared/texts/site-health.ts";
import { nodeOf } from "../../support/facts.ts";
import { byKind } from "../alerts/by-kind.ts";
import { samplesOf } from "../metrics/samples.ts";
import { digestOf } from "../rollout/samples.ts";
import { NOW, siteOf, snapshotOf, standingOf } from "./sample.ts";
import { attentionOf, detailsOf } from "./shown.ts";

/** A trouble that concerns a bundle has a bundle of its own, with the name of the trouble. */
interface Trouble {
  name: string;
  code: string;
  /** People must be told this text. By default it is the name. */
  text?: string;
  item?: Partial<ReportItem>;
  assigned?: number;
  report?: Partial<Report>;
  site?: Partial<FleetMember["site"]>;
  standing?: Standing;
}

const NEW = digestOf(2).slice(0, 32);
const HALF = { total: 2, healthy: 1, drifted: 0 };

const ROLLBACK: Trouble = {
  name: "rollback",
  code: "failed",
  item: { state: "reverted", failed: { digest: NEW, code: "unhealthy" } },
  assigned: 2,
};
const HARMLESS: readonly Trouble[] = [
  ROLLBACK,
  {
    name: "refusal",
    code: "failed",
    item: {},
    assigned: 2,
    report: { refused: [{ bundle: "refusal", digest: NEW, code: "threshold" }] },
  },
  { name: "install", code: "updating", item: { state: "verifying", digest: NEW, objects: HALF }, assigned: 2 },
  { name: "unbegun", code: "updating", item: {}, assigned: 2 },
  { name: "coming", code: "updating", standing: standingOf({ "s-1": "offline" }, "coming") },
];
const HARMFUL: readonly Trouble[] = [
  {
    name: "worker",
    code: "node",
    report: { facts: { nodes: [nodeOf("worker", { notReadySince: "2026-11-02T07:00:00Z" })] } },
  },
  { name: "stuck", code: "failed", item: { state: "stuck", failed: { digest: NEW, code: "kube" } } },
  { name: "sick", code: "objects", item: { objects: HALF, healthyFor: 0 } },
  { name: "absent", code: "missing", standing: standingOf({ "s-1": "ineligible" }, "absent") },
  { name: "disk", code: "storage", report: { problem: { kind: "storage", message: "the disk is full" } } },
  { name: "copy", code: "cloned", text: "two machines", site: { cloned: { since: NOW, connectedAt: NOW } } },
];

function withTrouble(member: FleetMember, { name, item, assigned = 1, report, site }: Trouble): FleetMember {
  const other = siteOf("s-1", { ...item, bundle: name }, { assigned });
  const [known, added, wanted] = [member.site.report, other.site.report, other.assigned["pos"]];
  if (known === null || added === null || wanted === undefined) throw new Error("the sample site is incomplete");
  const items = [...known.body.items, ...(item === undefined ? [] : added.body.items)];
  return {
    ...member,
    bundles: [...member.bundles, name],
    site: { ...member.site, ...site, report: { ...known, body: { ...known.body, ...report, items } } },
    assigned: { ...member.assigned, ...(item && { [name]: wanted }) },
  };
}

function fleetWith(...troubles: Trouble[]): Snapshot {
  const standings = troubles.flatMap(({ standing }) => standing ?? []);
  return snapshotOf({ members: [troubles.reduce(withTrouble, siteOf("s-1"))], standings });
}

function listed(snapshot: Snapshot, state: "unhealthy" | "offline" | "unknown"): number {
  return siteList(snapshot, new Map(), { selector: {}, states: [state], waiting: false, limit: 9 }).total;
}

const ALL = [...HARMLESS, ...HARMFUL];
const PAIRS = ALL.flatMap((a) => ALL.filter((b) => b !== a).map((b) => [a.name, b.name, [a, b]] as const));

test.each(PAIRS)("neither of the causes %s and %s hides the other", (_a, _b, pair) => {
  const snapshot = fleetWith(...pair);
  const { sites } = fleetView(snapshot);
  const metrics = samplesOf(fleetMetrics(snapshot));
  const harmful = pair.filter((trouble) => HARMFUL.includes(trouble));
  const count = Math.min(1, harmful.length);
  expect({
    firstLine: fleetHealth(sites).unhealthy,
    runs: Number(fleetFacts(snapshot).healthOf("s-1") === "unhealthy"),
    list: listed(snapshot, "unhealthy"),
    page: sites.filter(({ state }) => state === "unhealthy").length,
    metric: metrics.get("skerry_hub_sites_unhealthy"),
  }).toEqual({ firstLine: count, runs: count, list: count, page: count, metric: count });

  const alerts = byKind(problemsOf(snapshot, new Map(), { offline: 1, stuck: 1, backup: 1 }));
  const reasons = sites.flatMap(detailsOf);
  for (const { name, code, text = name } of harmful) {
    expect(metrics.get(`skerry_hub_sites_with_cause{cause="${code}"}`)).toBe(1);
    expect(alerts[code === "node" ? "node" : "stuck"].get("s-1")?.words).toContain(text);
    expect(harmful.length === 1 ? reasons[0] : reasons.join()).toContain(text);
  }
});

test.each(HARMFUL)("$name alone is alerted either as a node or as stuck", (trouble) => {
  const alerts = byKind(problemsOf(fleetWith(trouble), new Map(), { offline: 1, stuck: 1, backup: 1 }));
  expect([alerts.node.size, alerts.stuck.size]).toEqual(trouble.code === "node" ? [1, 0] : [0, 1]);
});

test.each(ALL)("$name alone is one cause", (trouble) => {
  const counted = [...samplesOf(fleetMetrics(fleetWith(trouble)))].filter(
    ([name, count]) => name.startsWith("skerry_hub_sites_with_cause") && count > 0,
  );
  expect(counted).toEqual([[`skerry_hub_sites_with_cause{cause="${trouble.code}"}`, 1]]);
});

test.each([
  ["offline", { presence: "offline" }, "1 of 1 sites has failed, and 1 is offline."],
  ["unknown", { boot: "f".repeat(16) }, "1 of 1 sites has failed, none is offline, and the state of 1 is unknown."],
] as const)("a rollback does not hide that a site is %s", (state, site, line) => {
  const snapshot = fleetWith({ ...ROLLBACK, site });
  expect(describeHealth(fleetHealth(fleetView(snapshot).sites))).toBe(line);
  expect(fleetView(snapshot).sites).toMatchObject([{ state }]);
  expect(listed(snapshot, state)).toBe(1);
});

test.each(PAIRS)("the status tells each of the causes %s and %s once", (_a, _b, pair) => {
  const entries = attentionOf(fleetView(fleetWith(...pair)))
    .filter(({ key }) => key !== "clock")
    .map(({ reason }) => reason);
  const expected = pair.filter(({ code }) => code !== "updating").map(({ name, text = name }) => text);
  expect(entries).toHaveLength(expected.length);
  for (const text of expected) expect(entries).toContainEqual(expect.stringMatching(`^s-1: .*${text}`));
});

test.each([
  ["when its connection ended", { presence: "offline", offlineAt: NOW }, "2026-11-02T08:00:00Z"],
  ["its last message, if the hub missed the end", { presence: "offline", offlineAt: 1 }, "2026-11-02T07:59:59Z"],
  ["no time once it is back", { offlineAt: 1 }, null],
] as const)("a site is offline since %s", (_title, site, offlineSince) => {
  expect(fleetView(snapshotOf({ members: [siteOf("s-1", {}, { site })] })).sites).toMatchObject([{ offlineSince }]);
});

test("the first reason of a site says that its rollback is stuck", () => {
  const members = [siteOf("s-1", { state: "stuck", failed: { digest: NEW, code: "kube" } })];
  const [first] = fleetView(snapshotOf({ members })).sites.flatMap(detailsOf);
  expect(first).toMatch(/^the rollback of pos is stuck: /);
});
