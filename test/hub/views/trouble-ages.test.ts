import { expect, test } from "vitest";
import { statusData } from "../../../cli/commands/fleet/status-data.ts";
import { NO_ALERTS, nextAlerts } from "../../../hub/features/alerts/next-alerts.ts";
import { problemsOf } from "../../../hub/features/alerts/problems.ts";
import { show } from "../../promises/terminal.ts";
import { DAY_MS, HOUR_MS } from "../crashes/crash-diary.ts";
import { ShopLab, SOAKING } from "./shop-lab.ts";

const MINUTE_MS = 60_000;
const SHOPS = ["s-2", "s-3", "s-4"];

async function watchedLab(): Promise<ShopLab> {
  const lab = await ShopLab.running();
  lab.watchesTrouble = true;
  await restart(lab, 0);
  return lab;
}

async function restart(lab: ShopLab, downMs: number): Promise<void> {
  await lab.kill();
  lab.clock.advance(downMs);
  await lab.start();
  await lab.pass(2);
}

/** The sites report before and after this time. */
async function wait(lab: ShopLab, minutes: number): Promise<void> {
  await lab.pass(2);
  for (let minute = 0; minute < minutes; minute += 1) {
    lab.clock.advance(MINUTE_MS);
    await lab.settle();
  }
  await lab.pass(2);
}

async function status(lab: ShopLab): Promise<string> {
  return (await show(lab.hub)).fleet;
}

async function unhealthyFor40Days(): Promise<ShopLab> {
  const lab = await watchedLab();
  lab.site("s-1").sick.add("1.0.0");
  await wait(lab, 2);
  await restart(lab, 40 * DAY_MS);
  return lab;
}

test("a new outage does not get the age of an old one", async () => {
  const lab = await unhealthyFor40Days();
  expect(await status(lab)).toMatch(/^shops: Nothing is new, but pos is unhealthy at 1 site\. This began 40 d ago\.\n/);
  for (const id of SHOPS) lab.site(id).sick.add("1.0.0");
  await wait(lab, 4);
  const text = await status(lab);
  expect(text).toMatch(/^shops: pos is unhealthy at 3 sites\. This began 4 min ago\.\n/);
  expect(text).toContain("✗ pos is unhealthy at 3 sites (for 4 min; 1 more for 40 d): s-2, s-3, s-4");
});

test.each([
  [50, "40 d"],
  [70, "2 min"],
])("trouble that returns after %i minutes is %s old", async (minutes, age) => {
  const lab = await unhealthyFor40Days();
  lab.site("s-1").sick.clear();
  await wait(lab, minutes);
  lab.site("s-1").sick.add("1.0.0");
  await wait(lab, 2);
  expect(await status(lab)).toContain(`pos is unhealthy at 1 site (for ${age})`);
});

test("silence neither hides trouble nor makes it new", async () => {
  const lab = await unhealthyFor40Days();
  await lab.disconnect("s-1");
  expect(await status(lab)).toContain("✗ 1 offline site was last seen unhealthy (for 40 d): s-1");
  await wait(lab, 90);
  await lab.reconnect("s-1");
  expect(await status(lab)).toContain("pos is unhealthy at 1 site (for 40 d)");
});

test("a long update that does not help keeps the age", async () => {
  const lab = await unhealthyFor40Days();
  const site = lab.site("s-1");
  site.applies = true;
  await lab.release("1.1.0", { site: { deadline: "3h", reportEvery: "1h" } });
  await wait(lab, 90);
  site.applies = false;
  await lab.pass(3);
  site.sick.add("1.1.0");
  await wait(lab, 2);
  expect(await status(lab)).toContain("pos is unhealthy at 1 site (for 40 d)");
});

test("a cause without a time of its own has the time when the hub first saw it", async () => {
  const lab = await watchedLab();
  lab.site("s-2").images = [
    { bundle: "pos", digest: "a".repeat(32), state: "downloading", message: "full", needsDiskSpace: true },
  ];
  await wait(lab, 2);
  await restart(lab, 3 * DAY_MS);
  expect(await status(lab)).toContain("1 site waits for disk space to download pos (for 3 d)");
});

test.each([
  ["The whole fleet is offline", ["s-1", ...SHOPS]],
  ["3 sites with ring=shop are offline", SHOPS],
])("'%s' is a warning after five minutes, and a fault after the limit", async (title, sites) => {
  const lab = await watchedLab();
  for (const id of sites) await lab.disconnect(id);
  await wait(lab, 4);
  expect(await status(lab)).toMatch(/^shops: \d of 4 sites are offline, and no other trouble is known\./);
  await wait(lab, 2);
  expect(await status(lab)).toMatch(
    new RegExp(`^shops: ${title}\\. This began 6 min ago\\.\\n.*\\n\\n! ${title} \\(for 6 min\\)`),
  );
  await wait(lab, 55);
  expect((await status(lab)).match(/^[✗!·] [^(]*/gm)).toEqual([`✗ ${title} `]);
  expect(statusData(lab.fleet())).toMatchObject({
    attention: [],
    headline: { text: `${title}.`, severity: "error" },
    entries: [{ key: "outage", severity: "error", sites: { count: sites.length } }],
  });
});

test("status and alert count the same hour of silence, without the time when the hub was down", async () => {
  const lab = await watchedLab();
  let state = NO_ALERTS;
  const told = async (): Promise<boolean[]> => {
    const problems = problemsOf(lab.hub.read(), new Map(), { offline: HOUR_MS, stuck: DAY_MS, backup: DAY_MS });
    state = nextAlerts(state, problems, lab.clock.now());
    return [(await status(lab)).includes("! 1 site is offline"), state.alerts.some(({ kind }) => kind === "offline")];
  };
  await lab.disconnect("s-2");
  await wait(lab, 40);
  await restart(lab, 5 * HOUR_MS);
  // This hub has no broker that could say who is connected.
  lab.site("s-2").dark = false;
  await lab.disconnect("s-2");
  await wait(lab, 15);
  expect(await told()).toEqual([false, false]);
  await wait(lab, 7);
  expect(await told()).toEqual([true, false]);
  // An alert waits five more minutes for further sites.
  await wait(lab, 5);
  expect(await told()).toEqual([true, true]);
});

test("a site that has been offline for long is not also listed as behind", async () => {
  const lab = await watchedLab();
  await lab.disconnect("s-4");
  await lab.release("1.1.0", { quorum: "10%" });
  await wait(lab, 61);
  expect((await status(lab)).match(/^[✗!·] .*/gm)).toEqual(["! 1 site is offline (for 61 min): s-4"]);

  await lab.release("1.2.0", SOAKING);
  expect(lab.row("s-4")?.behind).toMatchObject([{ message: "runs pos 1.0.0 instead of 1.1.0, because it is offline" }]);
  await lab.reconnect("s-4");
  expect(lab.row("s-4")?.behind).toMatchObject([{ reason: "candidate" }]);
});

test("an approval keeps its entry and its age while a restarted hub waits for its sites", async () => {
  const lab = await watchedLab();
  await lab.release("1.1.0", { waves: [{ name: "lab", sites: { ring: "lab" }, approve: 1 }, { name: "rest" }] });
  await lab.disconnect("s-4");
  await restart(lab, 2 * MINUTE_MS);
  expect(await status(lab)).toContain("! pos 1.1.0 needs an approval (for 2 min)");
  await lab.hub.act({ run: "pos-2", verb: "approve", wave: "lab", who: "bob", reason: "fine" });
  await lab.pass(10);
  expect(lab.site("s-2").version("pos")).toBe("1.0.0");
  await lab.pass(60);
  expect(lab.site("s-2").version("pos")).toBe("1.1.0");
});

const APPROVED = { waves: [{ name: "lab", sites: { ring: "lab" }, approve: 1 }, { name: "rest" }] };
const BY_BOB = { who: "bob", reason: "a drill" } as const;

test.each<[string, (lab: ShopLab, verb: "pause" | "resume") => Promise<unknown>]>([
  ["its run", (lab, verb) => lab.ask(verb, "pos-2")],
  ["the fleet", (lab, verb) => lab.hub.actOnFleet({ verb, ...BY_BOB })],
])("an approval keeps its age after a pause of %s, also if the hub restarts meanwhile", async (_, act) => {
  const lab = await watchedLab();
  await lab.release("1.1.0", APPROVED);
  const waitingSince = () => lab.metric('rollout_waiting_since_timestamp_seconds{rollout="pos",reason="approval"}');
  const since = waitingSince();
  await restart(lab, 3 * DAY_MS);
  await act(lab, "pause");
  await wait(lab, 3);
  expect(await status(lab)).toMatch(/paused.* \(for 3 min\)/);
  await restart(lab, 0);
  await act(lab, "resume");
  await lab.pass(8);
  expect(await status(lab)).toContain("! pos 1.1.0 needs an approval (for 3 d)");
  expect([typeof since, waitingSince()]).toEqual(["number", since]);
});

test("the approval of the next wave has its own age after a pause", async () => {
  const lab = await watchedLab();
  const early = { name: "early", take: 1, approve: 1 };
  await lab.release("1.1.0", { waves: [APPROVED.waves[0], early, { name: "rest" }] });
  await restart(lab, 3 * DAY_MS);
  await lab.ask("pause", "pos-2");
  await lab.ask("resume", "pos-2");
  await lab.hub.act({ run: "pos-2", verb: "approve", wave: "lab", ...BY_BOB });
  await lab.pass(15);
  await wait(lab, 2);
  expect(await status(lab)).toContain("! pos 1.1.0 needs an approval (for 2 min)");
});

test("a soak keeps its start after a pause, but updates begin again", async () => {
  const lab = await watchedLab();
  const keepsStart = async (): Promise<boolean> => {
    const since = lab.view("pos-2")?.since;
    await lab.ask("pause", "pos-2");
    await lab.ask("resume", "pos-2");
    return lab.view("pos-2")?.since === since;
  };
  lab.site("s-1").applies = true;
  await lab.release("1.1.0", SOAKING);
  expect(await keepsStart()).toBe(false);
  lab.site("s-1").applies = false;
  await lab.pass(8);
  expect(await keepsStart()).toBe(true);
});
