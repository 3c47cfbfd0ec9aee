import { expect, onTestFinished, test, vi } from "vitest";
import { statusLines } from "../../../cli/commands/fleet/status-text.ts";
import { eventRow } from "../../../cli/output/event-row.ts";
import { NO_ALERTS, nextAlerts } from "../../../hub/features/alerts/next-alerts.ts";
import { problemsOf } from "../../../hub/features/alerts/problems.ts";
import { fleetMetrics } from "../../../hub/features/metrics/fleet-metrics.ts";
import { entryOf } from "../../../hub/fleet/pause-entry.ts";
import type { FleetMember } from "../../../hub/fleet/site.ts";
import { bundleDetails, bundleList } from "../../../hub/views/bundles/bundle-details.ts";
import { fleetContext } from "../../../hub/views/findings/detector.ts";
import { eventView, fleetView } from "../../../hub/views/fleet/fleet-view.ts";
import { siteList } from "../../../hub/views/sites/site-list.ts";
import type { Snapshot } from "../../../hub/views/snapshot.ts";
import { allFindings, cardsOf } from "../../../shared/findings/cards.ts";
import { statusOf } from "../../../shared/findings/status/fleet-status.ts";
import { headline } from "../../../shared/findings/status/headline.ts";
import { byKind } from "../alerts/by-kind.ts";
import { samplesOf } from "../metrics/samples.ts";
import { NOW, siteOf, snapshotOf } from "./sample.ts";
import { ShopLab } from "./shop-lab.ts";
import { attentionOf, detailsOf } from "./shown.ts";

const DAY = 86_400_000;
const TIMES = { offline: 1, stuck: 1, backup: 7 * DAY };
const SICK = { objects: { total: 2, healthy: 1, drifted: 0 }, healthyFor: 0 };

function offlineFor(id: string, days: number): FleetMember {
  return siteOf(id, {}, { now: NOW - days * DAY, site: { presence: "offline" } });
}

function alertsOf(snapshot: Snapshot): string[] {
  const problems = Object.entries(byKind(problemsOf(snapshot, new Map(), TIMES)));
  return problems.flatMap(([kind, subjects]) => [...subjects.keys()].map((subject) => `${kind} ${subject}`));
}

test("a site that has been offline for a week is in the status, the list and the metrics, without a second alert", () => {
  const snapshot = snapshotOf({
    members: [offlineFor("s-1", 8), offlineFor("s-2", 6), siteOf("s-3")],
    trouble: { at: 0, causes: {}, silences: {}, offlineMs: 1, stuckMs: 1 },
  });
  const listed = (filter: object) =>
    siteList(snapshot, new Map(), { selector: {}, waiting: false, limit: 9, ...filter }).sites.map(({ id }) => id);
  expect(attentionOf(fleetView(snapshot))).toMatchObject([
    { title: "1 site has been offline for more than a week", reason: expect.stringMatching(/^s-1: /) },
  ]);
  expect([listed({ causes: ["long-offline"] }), listed({ offlineFor: 5 * 86_400 })]).toEqual([["s-1"], ["s-1", "s-2"]]);
  const metrics = samplesOf(fleetMetrics(snapshot));
  expect(metrics.get('skerry_hub_findings{cause="long-offline",severity="warning"}')).toBe(1);
  expect(metrics.get('skerry_hub_sites_by_state{state="offline"}')).toBe(2);
  expect(alertsOf(snapshot)).toEqual(["offline s-1", "offline s-2"]);
});

test("an outage at one site comes before the warning about the deleted file of another bundle", async () => {
  const lab = await ShopLab.open();
  lab.repository.commit("bundles/pos-sign", lab.bundleFiles(1, { name: "pos-sign" }), "sign");
  await lab.push({ pos: { version: "1.0.0" }, sign: { bundle: "pos-sign", version: "1.0.0" } });
  await lab.push({ pos: { version: "1.0.0" } });
  const snapshot = lab.hub.read();
  const members = snapshot.members.map((member) => {
    const { report } = member.site;
    if (member.id !== "s-2" || report === null) return member;
    const items = report.body.items.map((item) => (item.bundle === "pos" ? { ...item, ...SICK } : item));
    return { ...member, site: { ...member.site, report: { ...report, body: { ...report.body, items } } } };
  });
  expect(attentionOf(fleetView({ ...snapshot, members })).map(({ title }) => title)).toEqual([
    "pos is unhealthy at 1 site",
    "Rollout sign has no file, but still serves 4 sites",
  ]);
});

test("among entries of one severity, the one with the most sites is first, and a fault of the hub precedes all", () => {
  const members = [
    siteOf("s-1", { ...SICK, bundle: "menu" }),
    ...["s-2", "s-3"].map((id) => siteOf(id, SICK)),
    ...["s-4", "s-5", "s-6"].map((id) => offlineFor(id, 9)),
  ];
  const dependencies = [{ name: "database", state: "failed", message: "the disk is full" }] as const;
  expect(attentionOf(fleetView(snapshotOf({ members, dependencies }))).map(({ key }) => key)).toEqual([
    "hub-failure database",
    "unhealthy pos",
    "unhealthy menu",
    "long-offline",
  ]);
});

test("an entry stays short if each of many sites has words of its own, and says how to list them", () => {
  const members = Array.from({ length: 50 }, (_, index) =>
    siteOf(`s-${index}`, { ...SICK, waitingOn: `Pod ${index}` }),
  );
  const fleet = fleetView(snapshotOf({ members }));
  const lines = statusLines(statusOf(fleet), [], undefined);
  expect(lines.slice(3)).toEqual([
    "✗ pos is unhealthy at 50 sites: s-0, s-1 and 48 more",
    "    s-0: Pod 0",
    "    s-1: Pod 1",
    "    s-10: Pod 10",
    "    and 47 more sites with other details",
    "",
    "For all names: `skerry site ls --cause unhealthy`",
  ]);
});

test.each([
  [null, ["no-backup"], ["backup hub"]],
  [NOW - 3 * DAY, ["old-backup"], ["backup hub"]],
  [NOW - DAY, [], []],
  [undefined, [], []],
])("a hub whose newest backup is of %s has the findings %j", (backupAt, causes, alerts) => {
  const snapshot = snapshotOf({ upkeep: { backupAt, certificateEndsAt: null } });
  expect(fleetView(snapshot).findings?.map(({ cause }) => cause)).toEqual(causes);
  expect(alertsOf(snapshot)).toEqual(alerts);
});

test("a second branch that loses history sends an alert while the first alert is open", () => {
  const problems = (...branches: string[]) =>
    problemsOf(
      snapshotOf({ lostHistory: branches.map((branch) => ({ branch, lacks: "c1", at: NOW })) }),
      new Map(),
      TIMES,
    );
  const first = nextAlerts(NO_ALERTS, problems("main"), NOW);
  expect(nextAlerts(first, problems("main", "bundles/pos"), NOW + 1000).alerts).toMatchObject([
    { kind: "history-lost", faults: [{ subject: "main" }], endedAt: null },
    { kind: "history-lost", faults: [{ subject: "bundles/pos" }], endedAt: null },
  ]);
});

test("a mirror that lacks the version of a deleted branch does not blame the disk", () => {
  const snapshot = snapshotOf({
    lostHistory: [{ branch: "bundles/pos", lacks: "1.0.0", at: NOW }],
    dependencies: [{ name: "mirror", state: "failed", message: "sites cannot download pos 1.0.0" }],
  });
  const text = JSON.stringify(attentionOf(fleetView(snapshot)));
  expect(text).toContain("First restore the branch bundles/pos");
  expect(text).not.toContain("disk");
});

test("the card of a frozen fleet has the end of the freeze in the reader's zone, and the API keeps UTC", () => {
  vi.stubEnv("TZ", "Asia/Tokyo");
  onTestFinished(() => void vi.unstubAllEnvs());
  const freeze = { who: "ada", reason: "sale", from: NOW - DAY, until: NOW + DAY };
  const paused = { at: NOW - DAY, by: [entryOf(freeze), { who: "bob", reason: "tills" }] };
  const fleet = fleetView(snapshotOf({ paused, freezes: [freeze] }));
  expect(cardsOf(allFindings(fleet), fleet, NOW)[0]?.lines).toEqual([
    "All rollouts were paused by ada: freeze until tomorrow 17:00: sale; by bob: tills",
  ]);
  expect(fleet.paused?.by[0]?.reason).toBe("freeze until 2026-11-03T08:00:00Z: sale");
});

test("the second fault in the headline continues the sentence, whatever its first word is", () => {
  const dependencies = (["database", "key"] as const).map((name) => ({ name, state: "failed", message: "" }) as const);
  const fleet = fleetView(snapshotOf({ dependencies }));
  expect(headline(statusOf(fleet).entries, statusOf(fleet)).text).toBe(
    "The hub cannot write to its database, and sites refuse the hub's assign key.",
  );
});

test("findings, events and the lists of versions do not show the number of a removal", async () => {
  const lab = await ShopLab.running();
  lab.publish(5, undefined, { remove: true, files: [] });
  lab.site("s-2").sick.add("1.4.0");
  await lab.release("1.4.0");
  const snapshot = lab.hub.read();
  const details = lab.fleet().sites.flatMap(detailsOf);
  expect(details).toContainEqual(expect.stringMatching(/^has rolled back from the removal of pos to 1\.0\.0/));
  expect(JSON.stringify([details, lab.attention()])).not.toContain("1.4.0");

  const digest = lab.view("pos-2")?.digest.slice(0, 32) ?? "";
  const event = { number: 1, at: "2026-11-02T08:00:00Z", kind: "committed", bundle: "pos", digest } as const;
  const view = eventView({ row: 1, site: "s-1", at: NOW, event }, fleetContext(snapshot));
  expect(eventRow(view).at(-1)).toBe("s-1: the removal of pos");

  const bundle = bundleDetails("pos", snapshot, new Map());
  for (const list of [bundleList(snapshot).bundles[0]?.running, bundle?.versions, bundle?.history.versions])
    expect(list?.filter(({ removes }) => removes).map(({ version }) => version)).toEqual(["1.4.0"]);
});
