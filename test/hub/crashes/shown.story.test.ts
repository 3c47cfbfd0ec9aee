import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { runDetails } from "../../../cli/commands/rollout/output.ts";
import { NO_ALERTS, nextAlerts } from "../../../hub/features/alerts/next-alerts.ts";
import { notificationOf } from "../../../hub/features/alerts/notification.ts";
import { bundleDetails } from "../../../hub/views/bundles/bundle-details.ts";
import { siteList } from "../../../hub/views/sites/site-list.ts";
import { fleetView as fleetSchema, type RunView } from "../../../shared/contract/api/fleet.ts";
import { fleetHealth } from "../../../shared/findings/site-state.ts";
import { show } from "../../promises/terminal.ts";
import { ALL, CANARIES, CrashLab, PAUSING } from "./crash-lab.ts";

/** s-1 crashed once in the three hours of 1.0.0. With 1.1.0, each canary crashes nine times in three hours. */
async function pausedForCrashes(): Promise<{ lab: CrashLab; sentence: string }> {
  const lab = await CrashLab.counting();
  await lab.crash(["s-1"], 1);
  const released = new Date(lab.clock.now()).toISOString();
  await lab.release("1.1.0", PAUSING);
  await lab.crash(CANARIES, 9, 20);
  const since = `${released.slice(0, 10)} ${released.slice(11, 16)} UTC`;
  return {
    lab,
    sentence: `pos 1.1.0 has crashed 27 times at 3 of 3 sites since ${since}, mostly OOMKilled in shop/till. In the same length of time before this version, these sites had 1 crash.`,
  };
}

const WAY_BACK = "To revert to 1.0.0, run `skerry revert pos --reason TEXT`.";

test("both statuses and the alert say it once, and name the way back", async () => {
  const { lab, sentence } = await pausedForCrashes();
  expect(lab.attention()).toMatchObject([
    {
      title: "pos 1.1.0 crashes more than before",
      reason: expect.stringContaining(`${sentence}\ns-1, s-2, s-3: pos has crashed`),
      next: expect.stringContaining(WAY_BACK),
      steps: [{ verb: "revert" }, { verb: "resume" }],
    },
  ]);
  const inTerminal = sentence.replace(/\d{4}-\d\d-\d\d (\S+) UTC/, "$1");
  expect(String((await show(lab.hub)).fleet).replaceAll(/\s+/g, " ")).toContain(inTerminal);
  expect(readFileSync(join(import.meta.dirname, "../../../docs/operate/crashes.md"), "utf8")).toContain(inTerminal);
  const status = runDetails(lab.view("pos-2") as RunView, null, lab.clock.now()).join("\n");
  expect([status.split(inTerminal).length, status.split(WAY_BACK).length]).toEqual([2, 2]);
  const alert = nextAlerts(NO_ALERTS, lab.problems(), lab.clock.now()).alerts.find(({ kind }) => kind === "crashes");
  const context = { fleet: "shops", page: null, nameOf: String, health: fleetHealth(lab.fleet().sites) };
  expect(alert && notificationOf(alert, context)).toMatchObject({
    title: "pos 1.1.0 crashes more than before",
    lines: expect.arrayContaining([sentence, expect.stringContaining(WAY_BACK)]),
  });
  expect(lab.commitStatus("pos")).toMatchObject({
    state: "failure",
    words: expect.stringContaining("crashes too often"),
  });
});

test("sites that crash with a version whose crashes have risen are not shown as healthy", async () => {
  const head = async (lab: CrashLab) => (await show(lab.hub)).fleet.split("\n").slice(0, 2);
  expect(await head(await CrashLab.counting())).toEqual(["shops: Nothing needs you.", "6 sites: 6 healthy"]);
  expect(await head((await pausedForCrashes()).lab)).toEqual([
    "shops: pos 1.1.0 crashes more than before, and pos crashes at 3 sites. This began 2 h ago.",
    "6 sites: 3 crashing, 3 healthy",
  ]);
});

test("the JSON, the events and the metrics have the same facts", async () => {
  const { lab } = await pausedForCrashes();
  expect(fleetSchema.parse(lab.fleet()).crashes).toMatchObject([
    {
      bundle: "pos",
      version: "1.1.0",
      verdict: "blamed",
      crashes: 27,
      sites: 3,
      of: 3,
      cause: { reason: "OOMKilled", workload: "apps/v1 Deployment shop/till", exitCode: 137 },
      before: { crashes: 1 },
      revertsTo: "1.0.0",
    },
  ]);
  expect((await lab.notices()).slice(-2)).toEqual([
    expect.stringMatching(
      /^pos 1\.1\.0 crashes more than before\. pos 1\.1\.0 has crashed 6 times at 3 of 3 .* OOMKilled/,
    ),
    "pos-2 paused because pos 1.1.0 crashes too often",
  ]);
  const labels = '{bundle="pos",version="1.1.0",verdict="blamed"}';
  const series = ["version_crashes", "version_crashes_before", "version_crashing_sites"].map((name) => name + labels);
  expect([...series, "sites_crashing"].map((name) => lab.metric(name))).toEqual([27, 1, 3, 3]);
  expect(lab.metric('rollout_waiting_since_timestamp_seconds{rollout="pos",reason="paused-crashes"}')).toBeDefined();
});

test("the state `crashing` lists the sites with a crash in the last day", async () => {
  const lab = await CrashLab.counting();
  const query = { selector: {}, states: ["crashing"], waiting: false, limit: 100 } as const;
  const crashing = () => siteList(lab.hub.read(), new Map(), query).sites.map(({ id }) => id);
  await lab.crash(["s-2", "s-5"], 1);
  expect(crashing()).toEqual(["s-2", "s-5"]);
  // The last report of an offline site keeps its daily counts.
  await lab.disconnect("s-5");
  await lab.hours(25);
  expect(crashing()).toEqual([]);
});

test("a failed Job hides no crashes, and the metric counts the sites that `crashing` lists", async () => {
  const lab = await CrashLab.counting();
  lab.countJobs(true);
  await lab.crash(["s-2"], 2);
  await lab.failJobs(["s-2", "s-5"], 1);
  const listed = (filter: object) =>
    siteList(lab.hub.read(), new Map(), { selector: {}, waiting: false, limit: 9, ...filter }).sites.map(
      ({ id }) => id,
    );
  expect([listed({ states: ["crashing"] }), lab.metric("sites_crashing")]).toEqual([["s-2", "s-5"], 2]);
  expect([listed({ causes: ["crashed"] }), listed({ causes: ["hidden-failures"] })]).toEqual([["s-2"], ["s-2", "s-5"]]);
});

test("the entry says what the crashing sites have in common", async () => {
  const lab = await CrashLab.counting();
  const more = ["s-7", "s-8", "s-9", "s-10", "s-11", "s-12"];
  for (const [index, id] of more.entries()) lab.addCountingSite(id, { ring: index < 3 ? "canary" : "shop" });
  await lab.release("1.1.0");
  await lab.crash([...CANARIES, ...more.slice(0, 3)]);
  expect(lab.attention()[0]?.reason).toMatch(
    /In common: all 6 crashing sites have the label ring=canary; none of the 6 others has\.$/m,
  );
});

test("the bundle keeps the crashes of a version that was reverted", async () => {
  const lab = await CrashLab.counting();
  await lab.release("1.1.0");
  await lab.crash(ALL, 6, 60);
  await lab.ask("revert", "pos-2");
  await lab.hours(3);
  const { versions = [] } = bundleDetails("pos", lab.hub.read(), new Map()) ?? {};
  expect(versions.flatMap(({ version, crashRate }) => (crashRate ? { version, ...crashRate } : []))).toEqual([
    { version: "1.1.0", crashes: 36, sites: 6, siteDays: expect.closeTo(1.5, 1) },
    { version: "1.0.0", crashes: 0, sites: 6, siteDays: expect.closeTo(1.5, 1) },
  ]);
});
