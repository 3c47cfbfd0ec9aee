import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { runSkerry } from "../../../cli/program.ts";
import { exportFleet } from "../../../hub/views/fleet/fleet-export.ts";
import { fleetView } from "../../../hub/views/fleet/fleet-view.ts";
import { limitSnapshot } from "../../../hub/views/limited/limit-snapshot.ts";
import { openRolloutFile } from "../../../shared/repository/open-rollout-file.ts";
import { forecastClause, forecastSentence } from "../../../shared/texts/forecast-text.ts";
import { createPlan } from "../../../shared/waves/create-plan.ts";
import { plannedTarget, runsAhead } from "../../../shared/waves/plan-forecast.ts";
import { HubLab, hubWithSites } from "../engine/hub-lab.ts";

/** The simulation checks the times against many runs. These tests check what people are told. */

let lab: HubLab;
/** The lab's clock begins on Monday, 2 November 2026 at 08:00 UTC. */
beforeEach(async () => {
  lab = await hubWithSites([{ ring: "lab" }, { ring: "shop" }, { ring: "shop" }, { ring: "shop" }]);
  await lab.pass(3);
});
afterEach(() => lab.end());

const file = (settings: string) => `kind: Rollout/v1\nbundle: pos\nversion: 1.0.0\nsites: {}\n${settings}\n`;
const waves = (first: string) => `waves: [{ name: lab, sites: { ring: lab }, ${first} }, { name: rest, soak: 24h }]`;
const lastRun = (snapshot = lab.hub.read()) => fleetView(snapshot).runs.at(-1)!;
const told = () => forecastSentence(lastRun(), lab.clock.now());

async function deploy(settings: string): Promise<void> {
  lab.deploy(file(settings));
  await lab.pass(10);
}

async function planned(settings: string): Promise<string | undefined> {
  const folder = await mkdtemp(join(tmpdir(), "skerry-plan-"));
  const lines: string[] = [];
  const print = (line: string) => void lines.push(line);
  await writeFile(join(folder, "pos.yaml"), file(settings));
  await writeFile(join(folder, "export.json"), JSON.stringify(exportFleet(lab.hub.read())));
  const args = ["rollout", "plan", "pos.yaml", "--fleet", "export.json"];
  await runSkerry(args, { folder, now: lab.clock.now(), print, printError: print });
  await rm(folder, { recursive: true });
  return lines.at(-1);
}

test("a plan and its run say when the next wave opens and when the run ends", async () => {
  expect(await planned(waves("soak: 2h"))).toBe("The run ends tomorrow at 10:00 at the earliest.");
  await deploy(waves("soak: 2h"));
  expect(told()).toBe(
    'Wave "rest" opens at 10:00 at the earliest, and the run ends tomorrow at 10:00 at the earliest.',
  );
  expect(forecastClause(lastRun(), lab.clock.now())).toBe("next wave at 10:00 at the earliest");
});

test("a run that shares a site with another one begins when that one ends", async () => {
  const production = file(waves("soak: 2h"));
  await deploy(waves("soak: 2h"));
  const draft = file("waves: [{ name: all, soak: 1h }]").replace("sites: {}", "sites: { ring: lab }");
  const { spec } = openRolloutFile(Buffer.from(draft), "rollouts/dev.yaml");
  const fleet = exportFleet(lab.hub.read());
  const plan = createPlan(spec, plannedTarget(spec, fleet), lab.hub.read().members, "0".repeat(64));
  expect(runsAhead("dev", spec, plan, fleet)).toMatchObject([{ run: "pos-1", end: "2026-11-03T10:00:00Z" }]);
  expect(runsAhead("pos", spec, plan, fleet)).toEqual([]);
  expect(runsAhead("dev", { ...spec, bundle: "menu" }, plan, fleet)).toEqual([]);

  lab.publish(2);
  const files = { "rollouts/pos.yaml": production, "rollouts/dev.yaml": draft.replace("1.0.0", "1.1.0") };
  lab.repository.commit("main", files, "deploy");
  await lab.pass(10);
  const queued = () => fleetView(lab.hub.read()).runs.find(({ rollout }) => rollout === "dev");
  expect(queued()).toMatchObject({ phase: "planned", forecast: { end: "2026-11-03T11:00:00Z" } });
  await lab.hub.act({ run: "pos-1", verb: "pause", who: "ada", reason: "doubts" });
  await lab.pass(3);
  expect(queued()?.forecast).toMatchObject({ end: null, waitsFor: { kind: "rollout" } });
});

test("a wave that misses the window waits for the next night", async () => {
  const settings = `${waves("soak: 3h")}\nwindows: [{ cron: "0 22 * * *", for: 2h, zone: Europe/Berlin }]`;
  expect(await planned(settings)).toBe("The run ends on 4 Nov at 21:00 at the earliest.");
  await deploy(settings);
  expect(lastRun().forecast).toEqual({
    nextWave: { name: "rest", at: "2026-11-03T00:00:00Z" },
    end: "2026-11-04T21:00:00Z",
  });
  expect(told()).toMatch(/^The next window opens at 21:00\. Wave "rest" opens tomorrow at 00:00 /);
});

test("a freeze delays the run until its end, and one without an end needs a person", async () => {
  const freeze = { verb: "pause", who: "ada", reason: "sale", from: Date.parse("2026-11-02T09:00:00Z") } as const;
  await lab.hub.actOnFleet({ ...freeze, until: Date.parse("2026-11-05T06:00:00Z") });
  expect(await planned(waves("soak: 2h"))).toBe("The run ends on 6 Nov at 06:00 at the earliest.");
  await deploy(waves("soak: 2h"));
  expect(lastRun().forecast?.nextWave?.at).toBe("2026-11-05T06:00:00Z");
  await lab.hub.actOnFleet({ ...freeze, reason: "audit", from: Date.parse("2026-11-04T00:00:00Z") });
  expect(told()).toBe("The run needs a person, so the time of its end is not known.");
});

test.each([
  [waves("approve: 1"), 'needs an approval of wave "lab"'],
  ["lane: emergency", "needs an approval"],
  [
    'waves: []\nwindows: [{ cron: "0 0 30 2 *", for: 1h, zone: UTC }]',
    'has too few sites in wave "rest" whose window ever opens',
  ],
])("with %s, neither the plan nor the run gives a time", async (settings, wait) => {
  const expected = `The run ${wait}, so the time of its end is not known.`;
  expect(await planned(settings)).toBe(expected);
  await deploy(settings);
  expect(told()).toBe(expected);
  expect(forecastClause(lastRun(), lab.clock.now())).toBeNull();
});

test("a paused run gives no time, and an aborted one says nothing about times", async () => {
  await deploy(waves("soak: 2h"));
  await lab.hub.act({ run: "pos-1", verb: "pause", who: "ada", reason: "lunch" });
  expect(lastRun().forecast).toEqual({ nextWave: { name: "rest", at: null }, end: null, waitsFor: { kind: "person" } });
  await lab.hub.act({ run: "pos-1", verb: "abort", who: "ada", reason: "no" });
  expect(told()).toBeNull();
});

test("a person who sees only some sites of the run gets no times", async () => {
  await deploy(waves("soak: 2h"));
  const visible = limitSnapshot(lab.hub.read(), [{ roles: ["viewer"], sites: { ring: "shop" } }]);
  expect(lastRun(visible).forecast).toBeUndefined();
});

test("an export for one bundle has all sites, and leaves out what they run of other bundles", async () => {
  await deploy("");
  const sitesFor = (bundle?: string) => exportFleet(lab.hub.read(), bundle).sites;
  expect(sitesFor()[0]?.runs).toMatchObject([{ bundle: "pos" }]);
  expect(sitesFor("pos")).toEqual(sitesFor());
  expect(sitesFor("kiosk")).toEqual(sitesFor().map((site) => ({ ...site, runs: [] })));
});
