/** These pages come from a real engine, whose clock the tests move. */

import { join } from "node:path";
import type { Browser, Page } from "playwright-core";
import { beforeAll, expect, onTestFinished, test } from "vitest";
import type { HubPort } from "../../hub/views/snapshot.ts";
import type { HubLab } from "../hub/engine/hub-lab.ts";
import { startApi } from "../hub/http/start-api.ts";
import { HOUR, OnCallLab } from "../hub/views/on-call-lab.ts";
import { MERGE, pausedVersion } from "../hub/views/paused-version.ts";
import { ShopLab, SOAKING } from "../hub/views/shop-lab.ts";
import { waitFor } from "../support/wait.ts";
import { axeViolations } from "./axe.ts";
import { startChromium } from "./chromium.ts";
import { openPage } from "./open-page.ts";
import { TOKEN } from "./stage.ts";

type By = { who: string; reason: string };

const SHOPS = ["s-1", "s-2", "s-3", "s-4"];
let browser: Browser;

beforeAll(async () => {
  browser = await startChromium();
  return () => browser.close();
});

async function open({ hub }: HubLab, path: string, isExpected = (_complaint: string) => false): Promise<Page> {
  const api = await startApi(hub, { assets: join(import.meta.dirname, "../../dist/ui"), token: TOKEN });
  const complaints: string[] = [];
  const page = await openPage(browser, api.url + path, { complaints, isExpected, timezoneId: "UTC" });
  page.setDefaultTimeout(120_000);
  onTestFinished(async () => {
    await page.context().close();
    await api.stop();
    expect(complaints).toEqual([]);
  });
  return page;
}

async function check(page: Page, name: string): Promise<void> {
  await page.screenshot({ path: join(import.meta.dirname, `shots/on-call-${name}.png`) });
  expect(await axeViolations(page)).toEqual([]);
}

test("a usual night is green, and the shops that stay dark are in the headline and the timeline", async () => {
  const lab = await OnCallLab.withSites(12);
  await lab.wait(720, 360);
  await lab.cut(...SHOPS);
  await lab.wait(600, 60);
  await lab.mend(...SHOPS);
  await lab.wait(840, 60);
  await lab.cut(...SHOPS);
  await lab.wait(120, 60);
  const night = await open(lab, "/");
  await night.locator(".health.tone-good", { hasText: "Nothing needs you." }).waitFor();
  await check(night, "usual-night");
  await night.getByRole("link", { name: "4 sites are offline, as usual at this time" }).click();
  await night.getByText("4 of 12 sites").waitFor();

  await lab.wait(480, 60);
  await lab.mend("s-3", "s-4");
  await lab.wait(180, 60);
  const morning = await open(lab, "/");
  const title = "2 sites did not come back at the usual time";
  await morning.locator(".health.tone-warn", { hasText: `${title}. This began 3 h ago.` }).waitFor();
  await morning.locator(".timeline li", { hasText: title }).getByRole("link", { name: "Shop 2" }).waitFor();
  await check(morning, "dark-shops");
});

test("a hub that restarts in an outage says that it has just started", async () => {
  const lab = await OnCallLab.withSites(12);
  await lab.wait(180, 60);
  await lab.cut(...SHOPS);
  await lab.wait(40, 10);
  await lab.restart(0, async () => {
    const page = await open(lab, "/");
    await page.locator(".health", { hasText: "The hub has just started" }).waitFor();
    await page.locator(".card", { hasText: "4 sites went offline together" }).getByText("for 40 min").waitFor();
    await check(page, "restart");
  });
});

test("a failed merge is red, its version has one card, and Revert covers all its rollouts", async () => {
  const lab = await pausedVersion();
  const commit = await open(lab, `/commits/${MERGE}`);
  await commit.locator(".health.tone-bad", { hasText: "It has failed at 1 site in pos-south." }).waitFor();
  await commit.getByRole("row", { name: "pos-south" }).locator(".bar .tone-bad").waitFor();
  await check(commit, "failed-merge");

  const page = await open(lab, "/");
  await page.locator(".card").first().waitFor();
  expect(await page.locator(".card").count()).toBe(1);
  await check(page, "paused-version");
  const dialog = page.getByRole("dialog");
  await page.getByRole("button", { name: "Plan a freeze" }).click();
  await dialog.getByLabel("From").fill(new Date(lab.clock.now() + HOUR).toISOString().slice(0, 16));
  await dialog.getByText("The freeze may leave pos-north-2 (1.1.0), pos-south-2 (1.1.0) unfinished").waitFor();
  await check(page, "freeze");
  await dialog.getByRole("button", { name: "Cancel" }).click();

  await page.getByRole("button", { name: "Revert" }).click();
  await dialog.getByLabel("Reason").fill("wrong VAT");
  await dialog.getByLabel("Token", { exact: true }).fill(TOKEN);
  await dialog.getByLabel("Your name").fill("ada");
  await dialog.getByText(/This reverts pos 1.1.0 to 1.0.0 in .*pos-staging/).waitFor();
  await check(page, "revert");
  await dialog.getByRole("button", { name: "Revert" }).click();
  await dialog.getByText("The revert has begun").waitFor();
  await lab.pass(15);
  expect(new Set(Array.from(lab.sites.values(), (site) => site.version("pos")))).toEqual(new Set(["1.0.0"]));
});

async function send(page: Page, label: string, reason: string): Promise<void> {
  const dialog = page.getByRole("dialog");
  await dialog.getByLabel("Reason").fill(reason);
  await dialog.getByLabel("Token", { exact: true }).fill(TOKEN);
  await dialog.getByLabel("Your name").fill("ada");
  await dialog.getByRole("button", { name: label, exact: true }).click();
}

async function checkOnPhone(page: Page, name: string): Promise<void> {
  await check(page, name);
  await page.setViewportSize({ width: 360, height: 1100 });
  await check(page, `${name}-phone`);
  await page.setViewportSize({ width: 1360, height: 900 });
}

test("an application's page reverts two bad versions to a chosen one, and then says so", async () => {
  const lab = await ShopLab.running();
  await lab.release("1.1.0");
  await lab.release("1.2.0");
  const page = await open(lab, "/bundles/pos?base=1.0.0");
  await page.getByRole("row", { name: /^1.2.0.*stable.*4 sites/ }).waitFor();
  await page.getByRole("button", { name: "Revert to an earlier version" }).click();
  const dialog = page.getByRole("dialog");
  await dialog.getByLabel("Revert to").selectOption("1.0.0");
  await dialog.getByText("This reverts pos 1.1.0, 1.2.0 to 1.0.0").waitFor();
  await checkOnPhone(page, "revert-choice");
  await send(page, "Revert", "wrong prices");
  await dialog.getByRole("button", { name: "Close" }).click();
  await lab.pass(15);
  await page.getByRole("row", { name: /^1.0.0.*stable.*4 sites/ }).waitFor();
  await page.getByRole("row", { name: /^1.1.0.*reverted by ada.*: wrong prices/ }).waitFor();
  await checkOnPhone(page, "versions");
});

test("a pause passes a new wave, and a second resume with the same reason is a new request", async () => {
  const lab = await ShopLab.running();
  const waves = ["lab", "early", "rest"].map((name, index) => ({ name, soak: "1h", ...(index < 2 && { take: 1 }) }));
  await lab.release("1.1.0", { waves });
  const page = await open(lab, "/rollouts/pos");
  const phase = () => lab.view("pos-2")?.phase;
  await page.getByRole("button", { name: "Pause", exact: true }).click();
  await lab.hub.act({ run: "pos-2", verb: "promote", wave: "lab", who: "grace", reason: "it is fine" });
  await send(page, "Pause", "odd");
  await waitFor(() => expect(phase()).toBe("paused"));
  for (const round of ["first", "second"]) {
    await page.getByRole("button", { name: "Resume", exact: true }).click();
    await send(page, "Resume", "fixed");
    await waitFor(() => expect(phase(), round).toBe("rolling"));
    await page.getByRole("dialog").waitFor({ state: "hidden" });
    await lab.hub.act({ run: "pos-2", verb: "pause", who: "grace", reason: round });
    await page.getByText(`Paused by grace: ${round}`).first().waitFor();
  }
});

test.each([
  ["Resume", "/rollouts/pos", (hub: HubPort, by: By) => hub.act({ run: "pos-2", verb: "pause", ...by })],
  ["Resume all", "/", (hub: HubPort, by: By) => hub.actOnFleet({ verb: "pause", ...by })],
])("%s names the pause that it ends, and leaves one that a colleague adds meanwhile", async (button, path, pause) => {
  const lab = await ShopLab.running();
  await lab.release("1.1.0", SOAKING);
  await pause(lab.hub, { who: "ada", reason: "odd prices" });
  const page = await open(lab, path, (complaint) => complaint.includes("409"));
  const dialog = page.getByRole("dialog");
  const openDialog = () => page.getByRole("button", { name: button, exact: true }).first().click();
  await openDialog();
  await dialog.getByText("Paused by ada: odd prices").waitFor();
  await pause(lab.hub, { who: "grace", reason: "do not resume" });
  await send(page, "Resume", "fixed");
  await dialog
    .getByRole("alert")
    .getByText(/since you looked.*by grace: do not resume/)
    .waitFor();
  expect(lab.view("pos-2")?.phase).toBe("paused");
  await check(page, `outdated-${button.replace(" ", "-").toLowerCase()}`);

  await dialog.getByRole("button", { name: "Cancel" }).click();
  await page.getByRole("main").getByText("do not resume").first().waitFor();
  await openDialog();
  await dialog.getByText("Paused by grace: do not resume").waitFor();
  await send(page, "Resume", "I have asked her");
  await waitFor(() => expect(lab.view("pos-2")?.phase).toBe("rolling"));
});

test("an open revert keeps its target, and asks before it covers a version that was released meanwhile", async () => {
  const lab = await ShopLab.running();
  await lab.release("1.1.0");
  const page = await open(lab, "/bundles/pos");
  await page.getByRole("button", { name: "Revert to an earlier version" }).click();
  const dialog = page.getByRole("dialog");
  await dialog.getByText("This reverts pos 1.1.0 to 1.0.0").waitFor();
  await lab.release("1.2.0");
  await dialog.getByText("This reverts pos 1.1.0, 1.2.0 to 1.0.0").waitFor();
  await send(page, "Revert", "wrong prices");
  await check(page, "revert-newer-version");
  expect(lab.view("pos-3")?.phase).toBe("completed");
  await dialog.getByLabel("Also revert 1.2.0").check();
  await send(page, "Revert", "wrong prices");
  await dialog.getByText("The revert has begun").waitFor();
  await lab.pass(15);
  expect(lab.site("s-1").version("pos")).toBe("1.0.0");
});

test("a selection survives a search, a dialog has only its own answer, and a failure is no lack of matches", async () => {
  const lab = await ShopLab.running();
  const page = await open(lab, "/sites");
  const dialog = page.getByRole("dialog");
  for (const site of ["s-1", "s-3"]) {
    await page.getByLabel("Find").fill(site);
    await page.getByText("1 of 4 sites").waitFor();
    await page.getByLabel(`Select ${site}`).check();
  }
  await page.getByText("1 not in this list").waitFor();
  await checkOnPhone(page, "selection");

  const slow = Promise.withResolvers<void>();
  await page.route("**/sync", (route) => slow.promise.then(() => route.fulfill({ json: { words: "has synced" } })));
  await page.getByRole("button", { name: "Sync" }).click();
  await send(page, "Sync", "slow");
  await dialog.getByRole("button", { name: "Cancel" }).click();
  await page.getByRole("button", { name: "Hold" }).click();
  const answered = page.waitForResponse("**/s-3/sync");
  slow.resolve();
  await answered;
  await send(page, "Hold", "stock-taking");
  await dialog.getByText(/s-1: begins no update.*s-3: begins no update/s).waitFor();
  await dialog.getByRole("button", { name: "Close" }).click();
  await dialog.waitFor({ state: "hidden" });

  await page.evaluate(() => (globalThis.fetch = () => Promise.reject(new Error("the hub is down"))));
  await page.getByRole("combobox", { name: "Search" }).fill("kiel");
  await page.getByText("The hub does not answer.").waitFor();
});

test("a merge's page leads to exactly the sites that its change has reached", async () => {
  const page = await open(await pausedVersion(), `/commits/${MERGE}`);
  await page.getByRole("columnheader", { name: "Reached" }).waitFor();
  await checkOnPhone(page, "merge");
  const count = /It runs at (\d+) of/.exec(await page.locator(".health").innerText())?.[1];
  await page.goto(new URL(`/sites?find=commit:${MERGE.slice(0, 10)}`, page.url()).href);
  await page.getByText(new RegExp(`^${count} of \\d+ sites`)).waitFor();
});

test("an empty reason for a revert is named in plain words", async () => {
  const lab = await ShopLab.running();
  await lab.release("1.1.0");
  const page = await open(lab, "/bundles/pos");
  await page.getByRole("button", { name: "Revert to an earlier version" }).click();
  const dialog = page.getByRole("dialog");
  await dialog.getByText("This reverts pos 1.1.0 to 1.0.0").waitFor();
  await send(page, "Revert", " ");
  await dialog.getByLabel("Reason").and(page.locator(":invalid")).waitFor();
  expect(await dialog.innerText()).not.toMatch(/\/reason|\dT\d\d:\d\d/);
});

test("a list of held sites confirms their release, and drops their rows", async () => {
  const lab = await ShopLab.running();
  const page = await open(lab, "/sites");
  const dialog = page.getByRole("dialog");
  const actOnTwo = async (verb: string, answer: RegExp): Promise<void> => {
    for (const site of ["s-1", "s-2"]) await page.getByLabel(`Select ${site}`).check();
    await page.getByRole("button", { name: verb, exact: true }).click();
    await send(page, verb, "stock-taking");
    await dialog.getByText(answer).waitFor();
    await dialog.getByRole("button", { name: "Close" }).click();
  };
  await actOnTwo("Hold", /s-1: .*s-2: /s);
  await page.goto(new URL("/sites?cause=held", page.url()).href);
  await page.getByText("2 of 4 sites").waitFor();
  await actOnTwo("Release", /s-1: .*s-2: /s);
  await page.getByText("No site matches the filter.").waitFor();
});

test("a phone can sort the list, and the count of a state is what the search for its word finds", async () => {
  const lab = await ShopLab.running();
  await lab.disconnect("s-3");
  await lab.pass(15);
  const page = await open(lab, "/sites");
  await page.setViewportSize({ width: 360, height: 900 });
  const firstRow = page.locator("tbody tr").first();
  await firstRow.getByText("s-3").waitFor();
  await page.getByLabel("Sort by").selectOption("site");
  await firstRow.getByText("s-1").waitFor();
  await page.getByRole("button", { name: /3.*healthy/ }).waitFor();
  await page.getByLabel("Find").fill("healthy");
  await page.getByText("3 of 4 sites").waitFor();
  await check(page, "list-phone");
});

test("only the run of an emergency has its badge", async () => {
  const lab = await ShopLab.running();
  await lab.release("1.1.0", { ...SOAKING, lane: "emergency", laneVersion: "1.1.0" });
  const page = await open(lab, "/rollouts/pos");
  const badge = page.locator(".page-title .badge", { hasText: "Emergency" });
  await badge.waitFor();
  await checkOnPhone(page, "emergency");
  await page.goto(new URL("/rollouts/pos/pos-1", page.url()).href);
  await page.getByRole("heading", { name: "pos 1.0.0" }).waitFor();
  expect(await badge.count()).toBe(0);
});
