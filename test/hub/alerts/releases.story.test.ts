/** These tests read what somebody on call gets while a version is rolled out. */
import { expect, test } from "vitest";
import type { Notification } from "../../../hub/features/alerts/notification.ts";
import { alertMetrics } from "../../../hub/features/metrics/alert-metrics.ts";
import { FleetMoment } from "../../../hub/views/pages/fleet-moment.ts";
import { rolloutPage } from "../../../hub/views/pages/run-page.ts";
import { OnCallLab } from "../views/on-call-lab.ts";

const REVERT = /`skerry revert pos --reason TEXT`/;
const SLOW = { site: { deadline: "30m", offlineAfter: "5s", reportEvery: "3h" } };
const SCALE = { "pos-scale": { bundle: "pos-scale", version: "1.0.0" } };

const textOf = ({ title, lines }: Notification): string => [title, ...lines].join("\n");
const opened = (lab: OnCallLab): Notification[] => lab.messages().filter(({ state }) => state === "open");

/** Releases pos 1.1.0 in a fleet that also runs `pos-scale`, and returns the sites that get it. */
async function release(lab: OnCallLab, settings: object): Promise<string[]> {
  lab.repository.commit("bundles/pos-scale", lab.bundleFiles(1, { name: "pos-scale" }), "1.0.0");
  await lab.push({ ...SCALE, pos: { version: "1.0.0" } });
  lab.publish(2);
  await lab.push({ ...SCALE, pos: { version: "1.1.0", ...SLOW, ...settings } });
  return [...lab.sites.keys()].filter((id) => lab.site(id).version("pos") === "1.1.0");
}

const canaries = (take: number) => ({ waves: [{ name: "canary", take, soak: "9h" }, { name: "rest" }] });

function toneOf(lab: OnCallLab): string | undefined {
  const moment = new FleetMoment({
    hub: lab.hub,
    joins: { summary: () => ({}) as never },
    connections: () => new Map(),
  });
  return rolloutPage(moment, { name: "pos" }).run?.headline?.tone;
}

test.each([
  ["its own bundle", "pos", 4],
  ["another bundle", "pos-scale", 4],
  ["more sites than a reason lists", "pos", 12],
])("the first alert for a version that breaks %s names the version and the command", async (_, victim, take) => {
  const lab = await OnCallLab.withSites(28);
  const updated = await release(lab, canaries(take));
  await lab.wait(30, 10);
  for (const id of updated) await lab.setBroken(id, true, victim);
  await lab.wait(10);
  const [first] = opened(lab) as [Notification];
  expect(first).toMatchObject({
    kind: "stuck",
    severity: "critical",
    bundle: victim,
    title: `${victim} is unhealthy at ${take} sites after the update to pos 1.1.0`,
  });
  expect(textOf(first)).toMatch(REVERT);
});

test("a backend that fails everywhere during a release is not blamed on the version", async () => {
  const lab = await OnCallLab.withSites(28);
  await release(lab, canaries(4));
  await lab.wait(30, 10);
  for (const id of lab.sites.keys()) await lab.setBroken(id, true, "pos-scale");
  await lab.wait(10);
  expect(opened(lab).map(textOf)).toEqual([expect.not.stringMatching(/1\.1\.0|revert/)]);
});

test("a paused run's alert names its shops, and Prometheus goes on counting them", async () => {
  const lab = await OnCallLab.withSites(12);
  const updated = await release(lab, canaries(3));
  await lab.wait(30, 10);
  for (const id of updated) await lab.setBroken(id, true);
  const series = 'sites_past_limit{kind="stuck",cause="unhealthy",bundle="pos",severity="critical"} 3\n';
  await lab.wait(10);
  expect(alertMetrics(lab.hub.read())).toContain(series);
  lab.messages();
  await lab.wait(180, 10);
  const messages = opened(lab);
  expect(messages).toMatchObject([{ kind: "paused", subjects: ["pos-2"] }]);
  const text = messages.map(textOf).join();
  for (const id of updated) expect(text).toMatch(new RegExp(`Shop ${id.slice(2)}\\b`));
  expect(text).toMatch(REVERT);
  expect(alertMetrics(lab.hub.read())).toContain(series);
  for (const id of updated) await lab.setBroken(id, false);
  expect(alertMetrics(lab.hub.read())).not.toContain("stuck");
});

/** The north has learned to switch off for ten hours, and has passed its wave in the afternoon. */
async function beforeAUsualNight(): Promise<{ lab: OnCallLab; north: string[] }> {
  const [lab, north] = [await OnCallLab.withSites(6), ["s-1", "s-3", "s-5"]];
  await lab.cut(...north);
  await lab.wait(600, 30);
  await lab.mend(...north);
  await lab.wait(780, 30);
  const waves = [
    { name: "canary", sites: { region: "north" } },
    { name: "rest", soak: "4h" },
  ];
  await release(lab, { waves });
  await lab.wait(60, 30);
  lab.messages();
  await lab.cut(...north);
  return { lab, north };
}

test("a usual night sends nothing during a release, and a morning without the canaries does", async () => {
  const { lab } = await beforeAUsualNight();
  await lab.wait(600, 30);
  expect([lab.view("pos-2")?.phase, opened(lab)]).toEqual(["rolling", []]);
  expect(lab.metric('findings{cause="run-silent",severity="warning"}') ?? 0).toBe(0);
  await lab.wait(150, 10);
  expect(opened(lab).map(({ title }) => title)).toContain("pos 1.1.0 waits for sites that have fallen silent");
});

test("a usual night sends nothing after a revert, and a shop that stays dark with the version does", async () => {
  const { lab } = await beforeAUsualNight();
  await lab.wait(30, 30);
  await lab.ask("revert", "pos-2");
  await lab.wait(570, 30);
  expect(opened(lab)).toEqual([]);
  for (const id of ["s-3", "s-5"]) await Promise.all([lab.mend(id), lab.reconnect(id)]);
  await lab.wait(90, 10);
  expect(opened(lab).map(({ title }) => title)).toContain("Shop 1 went offline with pos 1.1.0, which was reverted");
});

test("the alert for canaries that lost their links by day does not end with their usual night", async () => {
  const [lab, north] = [await OnCallLab.withSites(12), ["s-1", "s-3", "s-5", "s-7", "s-9", "s-11"]];
  await lab.cut(...north);
  await lab.wait(600, 60);
  await lab.mend(...north);
  await lab.wait(480, 60);
  await release(lab, { waves: [{ name: "canary", sites: { region: "north" }, soak: "1d" }, { name: "rest" }] });
  await lab.wait(60, 30);
  await lab.cut(...north);
  await lab.wait(180, 30);
  await lab.mend(...north);
  await lab.wait(120, 30);
  expect(lab.messages().filter(({ kind }) => kind === "paused")).toMatchObject([{ state: "open" }]);
  await lab.cut(...north);
  await lab.wait(180, 60);
  expect(lab.messages()).toEqual([]);
});

test("a version that is paused in 31 rollouts names a few of them", async () => {
  const lab = await OnCallLab.withSites(1);
  const ids = Array.from({ length: 30 }, (_, index) => `c-${index}`);
  for (const id of ids) lab.addSite(id, { id });
  const windows = [{ cron: "0 0 29 2 *", for: "1m", zone: "UTC" }];
  const files = (version: string, more: object) => ({
    pos: { version, sites: { region: "north" } },
    ...Object.fromEntries(ids.map((id) => [`pos-${id}`, { version, sites: { id }, ...more }])),
  });
  await lab.push(files("1.0.0", {}));
  lab.publish(2);
  lab.site("s-1").sick.add("1.1.0");
  await lab.push(files("1.1.0", { windows }));
  await lab.wait(2);
  const [alert] = opened(lab).filter(({ kind }) => kind === "paused") as [Notification];
  expect(alert.total).toBe(31);
  expect(textOf(alert)).toMatch(
    /Shop 1 has rolled back.*also paused in 30 other rollouts: .* and 27 more\..*revert pos/s,
  );
});

test.each<[string, object, (lab: OnCallLab, updated: string[]) => Promise<unknown>]>([
  ["silent canaries", canaries(3), (lab, updated) => lab.cut(...updated)],
  ["a person's pause", canaries(3), (lab) => lab.ask("pause", "pos-2")],
  [
    "a missing approval",
    { waves: [{ name: "canary", take: 3, soak: "2h", approve: 1 }, { name: "rest" }] },
    async () => {},
  ],
])("a run has no green tick while it has an alert for %s", async (_, settings, happen) => {
  const lab = await OnCallLab.withSites(12);
  const updated = await release(lab, settings);
  await lab.wait(30, 10);
  expect(toneOf(lab)).toBe("good");
  await happen(lab, updated);
  await lab.wait(420, 30);
  expect(opened(lab).flatMap(({ subjects }) => subjects)).toContain("pos-2");
  expect(toneOf(lab)).toBe("warn");
});
