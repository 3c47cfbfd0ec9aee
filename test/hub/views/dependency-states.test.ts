import { expect, test } from "vitest";
import { problemsOf } from "../../../hub/alerts/problems.ts";
import { DEPENDENCIES, type DependencyName } from "../../../hub/common/contract/dependencies.ts";
import { attentionItems } from "../../../hub/common/texts/attention.ts";
import { dependencyFinding, usedDependencies } from "../../../hub/common/texts/dependency-text.ts";
import { HubCounters } from "../../../hub/metrics/counters.ts";
import { hubMetrics } from "../../../hub/metrics/hub-metrics.ts";
import type { StandbyFacts } from "../../../hub/standby/standby-facts.ts";
import { type DependencyFacts, dependencyStates } from "../../../hub/views/dependency-states.ts";
import { fleetView } from "../../../hub/views/fleet-view.ts";
import { limitSnapshot } from "../../../hub/views/limited/limit-snapshot.ts";
import { FakeClock } from "../../support/clock.ts";
import { NOW, snapshotOf } from "./sample.ts";

const DAY_MS = 86_400_000;
const mirror = { failure: null, lacks: [], free: { bytes: 5e9, percent: 1 } };
const certificate = { endsAt: NOW + 22 * DAY_MS, failure: null, alertMs: 14 * DAY_MS };
const lacks = { count: 3, examples: ["pos 1.2.0"] };
const standby: StandbyFacts = { name: "hub-1", version: "0.6.0", seenAt: NOW, state: "filling", lacks, failure: null };
const WELL: DependencyFacts = {
  database: { failure: null, isLeaseValid: true },
  repository: { failure: null },
  broker: { failure: null },
  mirror,
  certificate,
  standbys: [standby],
};

const snapshotWith = (facts: Partial<DependencyFacts>) =>
  snapshotOf({ dependencies: dependencyStates({ ...WELL, ...facts }, NOW) });

/** Returns what each place shows as wrong. */
async function shown(facts: Partial<DependencyFacts>): Promise<Record<string, unknown[]>> {
  const snapshot = snapshotWith(facts);
  const view = fleetView(snapshot);
  const alerts = problemsOf(
    snapshot,
    { refusals: new Map(), backupAt: undefined },
    { offline: 1, stuck: 1, backup: 1 },
  );
  const metrics = await hubMetrics({
    read: () => snapshot,
    connections: () => new Map(),
    counters: new HubCounters(new FakeClock(NOW)),
    databaseSize: async () => null,
    backupAt: async () => undefined,
    certificateEndsAt: () => null,
  });
  const findings = usedDependencies(view).map((each) => dependencyFinding(each.name, each));
  return {
    status: attentionItems(view, []).flatMap(({ title, reason }) => [title, reason]),
    doctor: findings.flatMap(({ check, isOk, message }) => (isOk ? [] : [check, message])),
    alerts: DEPENDENCIES.flatMap((name) => [...alerts[name].values()].flatMap(({ words }) => [name, words])),
    metrics: metrics.match(/(?:dependency_state\{.*"(?:warning|failed)"|problem\{.*)\}(?= 1$)/gm) ?? [],
    problems: view.problems ?? [],
  };
}

test.each([{}, { certificate: undefined, standbys: [] }])(
  "a hub that is well shows nothing wrong: %o",
  async (facts) => {
    expect(Object.values(await shown(facts)).flat()).toEqual([]);
  },
);

test.each<[DependencyName, string, string, Partial<DependencyFacts>]>([
  ["database", "failed", "the disk is full", { database: { failure: "the disk is full", isLeaseValid: true } }],
  ["database", "failed", "the database does not answer", { database: { failure: null, isLeaseValid: false } }],
  ["repository", "failed", "401 Unauthorized", { repository: { failure: "401 Unauthorized" } }],
  ["broker", "failed", "ECONNREFUSED", { broker: { failure: "ECONNREFUSED" } }],
  ["mirror", "failed", "EROFS", { mirror: { ...mirror, failure: "EROFS" } }],
  ["mirror", "failed", "cannot download pos 1.2.0", { mirror: { ...mirror, lacks: ["pos 1.2.0"] } }],
  ["mirror", "failed", "is full", { mirror: { ...mirror, free: { bytes: 0, percent: 0 } } }],
  ["mirror", "warning", "only 300 MB free", { mirror: { ...mirror, free: { bytes: 3e8, percent: 3 } } }],
  ["certificate", "warning", "ends", { certificate: { ...certificate, endsAt: NOW + DAY_MS } }],
  ["certificate", "warning", "ends", { certificate: { ...certificate, alertMs: 30 * DAY_MS } }],
  ["certificate", "failed", "ended", { certificate: { ...certificate, endsAt: NOW } }],
  ["certificate", "failed", "no key", { certificate: { ...certificate, failure: "no key" } }],
  ["standby", "warning", "hub-1 lacks pos 1.2.0 and 2 more", { standbys: [{ ...standby, state: "lacking" }] }],
  ["standby", "failed", "hub-1 was last seen", { standbys: [{ ...standby, state: "missing" }] }],
])("all places show that the %s is %s: %s", async (name, state, text, facts) => {
  const message = expect.stringContaining(text);
  const hasFailed = state === "failed";
  expect(await shown(facts)).toEqual({
    status: [expect.stringContaining(name), message],
    doctor: [name, message],
    alerts: [name, message],
    metrics: [`dependency_state{of="${name}",state="${state}"}`, ...(hasFailed ? [`problem{of="${name}"}`] : [])],
    problems: hasFailed ? [{ code: name, message }] : [],
  });
});

test("the alert for a certificate waits for `alerts.certificate`", async () => {
  const found = await shown({ certificate: { ...certificate, endsAt: NOW + 15 * DAY_MS } });
  expect(found).toMatchObject({ doctor: ["certificate", expect.any(String)], alerts: [] });
});

test("the problems of a hub before 0.6.0 need a person", () => {
  const view = {
    ...fleetView(snapshotOf({})),
    dependencies: undefined,
    problems: [{ code: "database", message: "full" }],
  };
  expect(attentionItems(view, [])).toMatchObject([{ title: "The hub cannot write to its database", reason: "full" }]);
});

test("a limited role sees the states, but no names of other bundles", () => {
  const snapshot = snapshotWith({ mirror: { ...mirror, lacks: ["pos 1.2.0"] } });
  const view = fleetView(limitSnapshot(snapshot, [{ roles: ["viewer"], bundles: ["kiosk"] }]));
  expect(view.problems).toMatchObject([{ code: "mirror" }]);
  expect(JSON.stringify(view)).not.toContain("pos 1.2.0");
});
