/** These pages come from a real engine, whose clock the tests move. */
import { join } from "node:path";
import type { Browser, Page } from "playwright-core";
import { beforeAll, expect, onTestFinished, test } from "vitest";
import type { HubLab } from "../hub/engine/hub-lab.ts";
import { startApi } from "../hub/http/start-api.ts";
import { HOUR, OnCallLab } from "../hub/views/on-call-lab.ts";
import { MERGE, pausedVersion } from "../hub/views/paused-version.ts";
import { axeViolations } from "./axe.ts";
import { startChromium } from "./chromium.ts";
import { openPage } from "./open-page.ts";
import { TOKEN } from "./stage.ts";

const SHOPS = ["s-1", "s-2", "s-3", "s-4"];
let browser: Browser;

beforeAll(async () => {
  browser = await startChromium();
  return () => browser.close();
});

async function open({ hub }: HubLab, path: string): Promise<Page> {
  const api = await startApi(hub, { assets: join(import.meta.dirname, "../../dist/ui"), token: TOKEN });
  const complaints: string[] = [];
  const page = await openPage(browser, api.url + path, { complaints, timezoneId: "UTC" });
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
