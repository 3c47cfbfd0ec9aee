/** While the header says "Live", each part of a page follows the hub, or says from when it is. */
import { join } from "node:path";
import type { Browser, Page } from "playwright-core";
import { beforeAll, expect, onTestFinished, test } from "vitest";
import type { Clock } from "../../shared/ports.ts";
import { systemClock } from "../../shared/process/system-clock.ts";
import { startApi } from "../hub/http/start-api.ts";
import { ShopLab, SOAKING } from "../hub/views/shop-lab.ts";
import { PATIENCE_MS, waitFor } from "../support/wait.ts";
import { startChromium } from "./chromium.ts";
import { openPage } from "./open-page.ts";
import { TOKEN } from "./stage.ts";

let browser: Browser;

beforeAll(async () => {
  browser = await startChromium();
  return () => browser.close();
});

async function open({ hub }: ShopLab, path: string, clock: Clock = systemClock): Promise<Page> {
  const api = await startApi(hub, { assets: join(import.meta.dirname, "../../dist/ui"), token: TOKEN, clock });
  const complaints: string[] = [];
  const page = await openPage(browser, api.url + path, { complaints });
  page.setDefaultTimeout(PATIENCE_MS);
  onTestFinished(async () => {
    await page.context().close();
    await api.stop();
    expect(complaints).toEqual([]);
  });
  return page;
}

test("a filtered list of events gets new rows, and its last hour moves on", async () => {
  const lab = await ShopLab.running();
  const page = await open(lab, "/events?since=1&find=1.1.0");
  await page.getByText("No event matches.").waitFor();
  await lab.release("1.1.0");
  await page.locator(".events li", { hasText: "1.1.0" }).first().waitFor();
  await page.getByText(/As of \d\d:\d\d:\d\d/).waitFor();
  await page.screenshot({ path: join(import.meta.dirname, "shots/live-events.png") });
  lab.clock.advance(3_700_000);
  await page.getByRole("button", { name: "Refresh the events" }).click();
  await page.getByText("No event matches.").waitFor();
});

test("people see their own action, although the hub is too busy to update its pages", async () => {
  const lab = await ShopLab.running();
  await lab.release("1.1.0", SOAKING);
  // Of the stream's timers, only that of the pulse fires, so the page stays connected.
  const after: Clock["after"] = (ms, run) => (ms === 2_000 ? systemClock.after(ms, run) : () => {});
  const page = await open(lab, "/rollouts/pos", { ...systemClock, after });
  await page.getByRole("button", { name: "Pause", exact: true }).click();
  const dialog = page.getByRole("dialog");
  await dialog.getByLabel("Reason").fill("odd prices");
  await dialog.getByLabel("Token", { exact: true }).fill(TOKEN);
  await dialog.getByLabel("Your name").fill("ada");
  await dialog.getByRole("button", { name: "Pause", exact: true }).click();
  await page
    .getByRole("main")
    .getByText(/Paused by ada.*: odd prices/)
    .first()
    .waitFor();
});

test("a hidden tab leaves the stream, and is not live again before it has the present state", async () => {
  const lab = await ShopLab.running();
  const page = await open(lab, "/sites");
  const setHidden = (value: boolean) =>
    page.evaluate((isHidden) => {
      Object.defineProperty(document, "hidden", { value: isHidden, configurable: true });
      document.dispatchEvent(new Event("visibilitychange"));
    }, value);
  await setHidden(true);
  await page.getByText("Connecting…").waitFor();
  await lab.release("1.1.0");
  const rows = page.locator("tbody tr", { hasText: "1.1.0" });
  expect(await rows.count()).toBe(0);
  await setHidden(false);
  await page.getByText("Live", { exact: true }).waitFor();
  await waitFor(async () => expect(await rows.count()).toBe(4));
});

test("a browser without the worker's script, and a search that is too long to share, get their own stream", async () => {
  const lab = await ShopLab.running();
  const page = await open(lab, `/sites?find=${"s-1+".repeat(150)}`);
  await page.getByText("1 of 4 sites").waitFor();
  await page.addInitScript(() => {
    globalThis.SharedWorker = new Proxy(SharedWorker, { construct: (Real) => new Real("/livez") });
  });
  await page.goto(new URL("/sites", page.url()).href);
  await lab.release("1.1.0");
  await waitFor(async () => expect(await page.locator("tbody tr", { hasText: "1.1.0" }).count()).toBe(4));
});
