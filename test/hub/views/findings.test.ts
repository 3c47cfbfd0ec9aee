import { expect, test } from "vitest";
import { statusLines } from "../../../cli/commands/fleet/status-text.ts";
import { problemsOf } from "../../../hub/alerts/problems.ts";
import { allFindings, cardsOf } from "../../../hub/common/findings/cards.ts";
import type { FleetMember } from "../../../hub/fleet/site.ts";
import { fleetMetrics } from "../../../hub/metrics/fleet-metrics.ts";
import { fleetView } from "../../../hub/views/fleet-view.ts";
import { siteList } from "../../../hub/views/site-list.ts";
import type { Snapshot } from "../../../hub/views/snapshot.ts";
import { samplesOf } from "../metrics/samples.ts";
import { NOW, siteOf, snapshotOf } from "./sample.ts";
import { ShopLab } from "./shop-lab.ts";
import { attentionOf } from "./shown.ts";

const DAY = 86_400_000;
const TIMES = { offline: 1, stuck: 1, backup: 7 * DAY };
const SICK = { objects: { total: 2, healthy: 1, drifted: 0 }, healthyFor: 0 };

function offlineFor(id: string, days: number): FleetMember {
  return siteOf(id, {}, { now: NOW - days * DAY, site: { presence: "offline" } });
}

function alertsOf(snapshot: Snapshot): string[] {
  const problems = Object.entries(problemsOf(snapshot, new Map(), TIMES));
  return problems.flatMap(([kind, subjects]) => [...subjects.keys()].map((subject) => `${kind} ${subject}`));
}

test("a site that has been offline for a week is in the status, the list and the metrics, without a second alert", () => {
  const snapshot = snapshotOf({ members: [offlineFor("s-1", 8), offlineFor("s-2", 6), siteOf("s-3")] });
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
  const lines = statusLines(fleet, cardsOf(allFindings(fleet), fleet, NOW), undefined);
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
