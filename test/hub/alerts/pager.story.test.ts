/** Each test plays a day of somebody on call, and compares the messages with what has happened. */
import { expect, test } from "vitest";
import { alertMetrics } from "../../../hub/features/metrics/alert-metrics.ts";
import { formatTimestamp } from "../../../shared/contract/documents/schema-types.ts";
import { DAY, OnCallLab } from "../views/on-call-lab.ts";

const titles = (lab: OnCallLab): string[] => lab.messages().map(({ title }) => title);
const SLOW = { site: { deadline: "9h", offlineAfter: "5s", reportEvery: "3h" } };

async function withBundles(sites: number, ...bundles: string[]): Promise<OnCallLab> {
  const lab = await OnCallLab.withSites(sites);
  for (const name of bundles) lab.repository.commit(`bundles/${name}`, lab.bundleFiles(1, { name }), "1.0.0");
  await lab.push(Object.fromEntries(["pos", ...bundles].map((bundle) => [bundle, { bundle, version: "1.0.0" }])));
  return lab;
}

test("tills that fail at all shops are critical within ten minutes, and the last shop is not", async () => {
  const lab = await OnCallLab.withSites(12);
  for (const id of lab.sites.keys()) await lab.setBroken(id, true);
  await lab.wait(9);
  expect(lab.messages()).toMatchObject([
    {
      kind: "stuck",
      severity: "critical",
      cause: "unhealthy",
      bundle: "pos",
      title: "pos is unhealthy at 12 sites",
      subjects: expect.arrayContaining(["s-1", "s-12"]),
      lines: expect.arrayContaining([expect.stringContaining("Shop 12")]),
      link: "https://hub.example.com/sites?cause=unhealthy&bundle=pos",
    },
  ]);
  expect(alertMetrics(lab.hub.read())).toContain(
    '{kind="stuck",cause="unhealthy",bundle="pos",severity="critical"} 12\n',
  );
  for (const id of lab.sites.keys()) if (id !== "s-7") await lab.setBroken(id, false);
  await lab.wait(180, 5);
  expect(lab.messages()).toMatchObject([
    { state: "open", severity: "warning", subjects: ["s-7"], title: "Shop 7 has not recovered (pos)" },
    { state: "ended", severity: "critical" },
  ]);
});

test("a second fault at a shop is news, also while the shop is held", async () => {
  const lab = await withBundles(1, "pos-signs");
  await lab.setBroken("s-1", true, "pos-signs");
  await lab.wait(140, 10);
  expect(lab.messages()).toMatchObject([
    { title: "pos-signs is unhealthy at Shop 1", link: "https://hub.example.com/sites/s-1" },
  ]);
  await lab.hub.actOnSite({ site: "s-1", verb: "hold", who: "ada", reason: "stocktaking" });
  await lab.setBroken("s-1", true);
  await lab.wait(140, 10);
  expect(titles(lab)).toEqual(["pos is unhealthy at Shop 1"]);
});

test("a shop at which everything fails is one alert, which ends with its last fault", async () => {
  const bundles = ["pos-a", "pos-b", "pos-c"];
  const lab = await withBundles(2, ...bundles);
  for (const bundle of bundles) {
    await lab.setBroken("s-1", true, bundle);
    await lab.wait(20, 10);
  }
  await lab.wait(180, 10);
  expect(titles(lab)).toEqual(["Most bundles are unhealthy at Shop 1"]);
  for (const bundle of bundles) {
    expect(titles(lab)).toEqual([]);
    await lab.setBroken("s-1", false, bundle);
    await lab.wait(10, 5);
  }
  expect(titles(lab)).toEqual(["Resolved: Most bundles are unhealthy at Shop 1"]);
});

test("a usual night calls nobody, and a shop that stays dark does", async () => {
  const lab = await OnCallLab.withSites(8);
  const shops = ["s-1", "s-2", "s-3"];
  for (const isFirst of [true, false]) {
    await lab.cut(...shops);
    await lab.wait(600, 30);
    expect(alertMetrics(lab.hub.read()).includes('kind="offline"')).toBe(isFirst);
    await lab.mend(...shops.slice(isFirst ? 0 : 1));
    await lab.wait(isFirst ? 840 : 60, 30);
    expect(titles(lab)).toEqual(isFirst ? ["Resolved: 3 sites went offline together"] : []);
  }
  await lab.wait(20, 5);
  expect(titles(lab)).toEqual(["Shop 1 did not come back at the usual time"]);
});

test("an update that outlasts `alerts.stuck` is in the status and in an alert, unless it is held", async () => {
  const lab = await OnCallLab.withSites(2);
  await lab.hub.actOnSite({ site: "s-2", verb: "hold", who: "ada", reason: "stocktaking" });
  lab.publish(2);
  lab.site("s-1").waits = true;
  await lab.release("1.1.0", SLOW);
  await lab.wait(110, 10);
  expect(lab.headline().text).not.toContain("update");
  await lab.wait(30, 10);
  expect(lab.headline().text).toMatch(/1 site has not \w+ the update of pos/);
  expect(lab.messages()).toMatchObject([{ kind: "stuck", bundle: "pos", subjects: ["s-1"] }]);
});

test("a run that waits for a dead lab warns a day late, and a freeze does not count", async () => {
  const lab = await OnCallLab.withSites(2);
  await lab.cut("s-1");
  await lab.mark({ sites: ["s-1"], until: formatTimestamp(lab.clock.now() + 9 * DAY) });
  lab.publish(2);
  const waves = [{ name: "lab", sites: { region: "north" }, soak: "6h" }, { name: "rest" }];
  await lab.release("1.1.0", { ...SLOW, waves, offlineAtMost: "100%" });
  await lab.wait(60, 60);
  const until = lab.clock.now() + 2 * DAY;
  await lab.hub.actOnFleet({ verb: "pause", who: "ada", reason: "sale", until });
  await lab.wait((48 + 29) * 60, 60);
  await lab.restart(0);
  expect(titles(lab)).toEqual([]);
  await lab.wait(180, 60);
  expect(lab.messages()).toMatchObject([
    { kind: "run-late", severity: "warning", title: "pos 1.1.0 is more than a day late", subjects: ["pos-2"] },
  ]);
  await lab.mend("s-1");
  await lab.reconnect("s-1");
  await lab.wait(7 * 60, 60);
  await lab.pass(20);
  await lab.wait(1);
  expect(lab.site("s-2").version("pos")).toBe("1.1.0");
  expect(titles(lab)).toEqual(["Resolved: pos 1.1.0 is more than a day late"]);
});

test.each([
  ["suspect", "pos 1.1.0 may harm another bundle"],
  ["paused", "pos 1.1.0 waits for sites that have fallen silent"],
])("a version that is in doubt for an hour sends the warning %s", async (kind, title) => {
  const lab = await withBundles(12, "pos-scale");
  lab.publish(2);
  const waves = [{ name: "lab", take: 2, soak: "9h" }, { name: "rest" }];
  const scale = { bundle: "pos-scale", version: "1.0.0" };
  await lab.push({ "pos-scale": scale, pos: { version: "1.1.0", ...SLOW, waves } });
  await lab.wait(120, 30);
  const updated = [...lab.sites.keys()].filter((id) => lab.site(id).version("pos") === "1.1.0");
  expect(updated).toHaveLength(2);
  for (const id of updated) await (kind === "suspect" ? lab.setBroken(id, true, "pos-scale") : lab.cut(id));
  await lab.wait(55, 5);
  expect(titles(lab)).toEqual([]);
  await lab.wait(20, 5);
  expect(lab.messages().filter(({ subjects }) => subjects.includes("pos-2"))).toMatchObject([
    { kind, title, severity: "warning", bundle: "pos" },
  ]);
});
