import { readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, expect, test } from "vitest";
import { type JsonObject, objectAt, objectsAt } from "../../../shared/kubernetes/kube-object.ts";
import { CHECKOUT } from "../agent-image.ts";
import { useShop } from "../shop.ts";
import { eventually } from "../wait.ts";
import { webApp } from "../web-app.ts";

/**
 * People pause, freeze and revert rollouts, and restore the hub, in different orders. The tests
 * share three applications and build on each other. Where one application must stay as it is,
 * another one moves at the same time, which shows that the hub and the agent have had their turn.
 */

const APPS = ["till", "scale", "kiosk"] as const;
type App = (typeof APPS)[number];

const HUB = join(CHECKOUT, "dist/skerry-hub.js");
/** The run stays open after the site has committed the version, so a person can still pause it. */
const SOAKING = { waves: [{ name: "all", soak: "1h" }] };

const shop = useShop();
const { node, fleet, registry } = shop;

async function release(app: App, version: string, rollout: object = {}): Promise<void> {
  await fleet.release(`app-${app}`, version, webApp(app, await registry.pushApp(`web:${version}`)), { rollout });
}

const rollout = (verb: string, app: App, reason: string) =>
  fleet.skerry("rollout", verb, `app-${app}`, "--reason", reason);
const freeze = (reason: string) => fleet.skerry("fleet", "pause", "--until", "14d", "--reason", reason);
const resumeFleet = (reason: string) => fleet.skerry("fleet", "resume", "--reason", reason);

async function endFreeze(reason: string): Promise<void> {
  const tomorrow = new Date(Date.now() + 86_400_000).toISOString().slice(0, 10);
  await fleet.skerry("fleet", "resume", "--freeze", tomorrow, "--reason", reason);
}

async function expectFreeze(reason: string): Promise<void> {
  expect(await fleet.skerry("fleet", "status")).toMatch(new RegExp(`freeze.* until .*${reason}`, "s"));
}

async function untilRun(app: App, version: string, phase: string): Promise<void> {
  const row = new RegExp(`^app-${app} +${version} +\\S+ +${phase} `, "m");
  await eventually(async () => expect(await fleet.skerry("rollout", "ls")).toMatch(row));
}

/** Waits until the Service answers with the version, and the agent has committed it. */
async function untilServes(app: App, version: string): Promise<void> {
  await shop.untilAnswers(app, version);
  await shop.untilBundle(`app-${app}`, { version, state: "committed" });
}

/**
 * Returns every version that the Deployment has had, in order. Kubernetes numbers each change of
 * the template, and notes on each ReplicaSet which of these revisions it has served.
 */
async function historyOf(app: App): Promise<string> {
  const list = await node.api(`/apis/apps/v1/namespaces/shop/replicasets?labelSelector=app%3D${app}`);
  const history: string[] = [];
  for (const set of objectsAt(JSON.parse(list) as JsonObject, "items")) {
    const notes = objectAt(objectAt(set, "metadata"), "annotations");
    const revisions = ["revision", "revision-history"].flatMap((key) => notes[`deployment.kubernetes.io/${key}`] ?? []);
    const version = /web:([\d.]+)@/.exec(JSON.stringify(set["spec"]))?.[1] ?? "unknown";
    for (const revision of revisions.join().split(",")) history[Number(revision) - 1] = version;
  }
  return history.join(" ");
}

async function expectHistories(expected: Record<App, string>): Promise<void> {
  const found = await Promise.all(APPS.map(async (app) => [app, await historyOf(app)]));
  expect(Object.fromEntries(found)).toEqual(expected);
}

const backUpHub = () => node.inWan("node", HUB, "backup", "backup.db", "--config", "hub.yaml");

/** Kills the hub, deletes its data folder, and starts a hub from the last backup. */
async function restoreHub(): Promise<void> {
  const log = readFileSync(join(node.folder, "log/hub.log"), "utf8").split("\n");
  const { pid } = JSON.parse(log.findLast((line) => line.includes('"msg":"ready"')) ?? "") as { pid: number };
  await node.inWan("sh", "-c", `kill -KILL ${pid}`);
  const askIfReady = () => node.inWan("curl", "-fsS", "http://127.0.0.1:21080/readyz");
  await eventually(() => expect(askIfReady()).rejects.toThrow("exit code 7"));
  rmSync(join(node.folder, "hub"), { recursive: true, maxRetries: 3 });
  await node.inWan("node", HUB, "restore", "backup.db", "--keep-tokens", "--config", "hub.yaml");
  await node.inWan("sh", "-c", 'setsid node "$0" run --config hub.yaml >>log/hub.log 2>&1 &', HUB);
  await eventually(askIfReady);
}

/** The hub refuses the first resume after a restore until it has read the fleet repository. */
const resumeRestoredHub = (reason: string) => eventually(() => resumeFleet(reason));

beforeAll(async () => {
  for (const app of APPS) await release(app, "1.0.0");
  for (const app of APPS) await untilRun(app, "1.0.0", "completed");
});

test("pause, freeze, revert while the link is cut: the site goes back when the link returns", async () => {
  await release("till", "2.0.0", SOAKING);
  await untilServes("till", "2.0.0");
  await rollout("pause", "till", "the totals look wrong");
  await freeze("stock-taking");
  for (const app of ["scale", "kiosk"] as const) await release(app, "2.0.0");
  await untilRun("kiosk", "2.0.0", "paused");

  await node.cut();
  await rollout("revert", "till", "the totals are wrong");
  await untilRun("till", "2.0.0", "reverting");
  expect(await historyOf("till")).toBe("1.0.0 2.0.0");
  await node.restore();
  await untilServes("till", "1.0.0");
  await untilRun("till", "2.0.0", "reverted");
  await expectFreeze("stock-taking");
  await expectHistories({ till: "1.0.0 2.0.0 1.0.0", scale: "1.0.0", kiosk: "1.0.0" });
});

test("freeze, pause, pause of the fleet: each ends alone, also if a resume is sent twice", async () => {
  await rollout("pause", "kiosk", "the menu is not final");
  await fleet.skerry("fleet", "pause", "--reason", "an incident");
  await resumeFleet("the incident is over");
  await resumeFleet("the incident is over");
  await expectFreeze("stock-taking");
  await untilRun("scale", "2.0.0", "paused");
  expect(await historyOf("scale")).toBe("1.0.0");

  expect(await resumeFleet("all is counted")).toContain("freeze");
  await untilServes("scale", "2.0.0");
  await untilRun("kiosk", "2.0.0", "paused");
  expect(await historyOf("kiosk")).toBe("1.0.0");
  await rollout("resume", "kiosk", "the menu is final");
  await untilServes("kiosk", "2.0.0");
  await expectHistories({ till: "1.0.0 2.0.0 1.0.0", scale: "1.0.0 2.0.0", kiosk: "1.0.0 2.0.0" });
});

test("pause, backup, restore, freeze, revert: a restored hub reverts without a resume", async () => {
  await release("till", "3.0.0");
  await release("scale", "3.0.0", SOAKING);
  await untilServes("scale", "3.0.0");
  await rollout("pause", "scale", "the weights look wrong");
  await untilRun("till", "3.0.0", "completed");
  await backUpHub();
  // The restored hub will not know this revert, and its backup says that the till should run 3.0.0.
  await rollout("revert", "till", "the receipts are empty");
  await untilServes("till", "1.0.0");

  await restoreHub();
  await freeze("holidays");
  await rollout("revert", "scale", "the weights are wrong");
  await untilServes("scale", "2.0.0");
  await untilRun("scale", "3.0.0", "reverted");
  await rollout("revert", "till", "the receipts are empty");
  await untilRun("till", "3.0.0", "reverted");

  await resumeRestoredHub("the reverts are repeated");
  await expectFreeze("holidays");
  await endFreeze("the holidays are over");
  await release("kiosk", "3.0.0");
  await untilServes("kiosk", "3.0.0");
  await expectHistories({
    till: "1.0.0 2.0.0 1.0.0 3.0.0 1.0.0",
    scale: "1.0.0 2.0.0 3.0.0 2.0.0",
    kiosk: "1.0.0 2.0.0 3.0.0",
  });
});

test("freeze, pause, revert while the link is cut, backup, restore: all three still count", async () => {
  await untilRun("kiosk", "3.0.0", "completed");
  await freeze("the sale");
  for (const app of ["till", "scale"] as const) await release(app, "4.0.0");
  await untilRun("scale", "4.0.0", "paused");
  await rollout("pause", "scale", "the scales are not calibrated");
  await node.cut();
  await rollout("revert", "kiosk", "the menu is empty");
  await backUpHub();
  await restoreHub();
  await node.restore();

  await resumeRestoredHub("the backup is fresh");
  await untilServes("kiosk", "2.0.0");
  await untilRun("kiosk", "3.0.0", "reverted");
  await expectFreeze("the sale");
  expect(await historyOf("till")).not.toContain("4.0.0");

  await endFreeze("the sale is over");
  await untilServes("till", "4.0.0");
  await untilRun("scale", "4.0.0", "paused");
  expect(await historyOf("scale")).not.toContain("4.0.0");
  await rollout("resume", "scale", "the scales are calibrated");
  await untilServes("scale", "4.0.0");
  for (const app of ["till", "scale"] as const) await untilRun(app, "4.0.0", "completed");
  await expectHistories({
    till: "1.0.0 2.0.0 1.0.0 3.0.0 1.0.0 4.0.0",
    scale: "1.0.0 2.0.0 3.0.0 2.0.0 4.0.0",
    kiosk: "1.0.0 2.0.0 3.0.0 2.0.0",
  });
});
