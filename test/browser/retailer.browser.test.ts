/** These tests share one fleet with 15 bundles and 300 past releases, and run in this order. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import Sqlite from "better-sqlite3";
import type { Browser, Locator, Page } from "playwright-core";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { runSkerry } from "../../cli/program.ts";
import { breakAt, retailer } from "../lab/demo/retailer.ts";
import { storeAt } from "../lab/demo/shops.ts";
import type { SimulatedFleet } from "../lab/demo/simulated-fleet.ts";
import { createToken } from "../lab/demo/token.ts";
import { Undo } from "../lab/demo/undo.ts";
import { waitFor } from "../support/wait.ts";
import { axeViolations } from "./axe.ts";
import { startChromium } from "./chromium.ts";
import { openPage } from "./open-page.ts";

const LAPTOP = { width: 1280, height: 720 };
const PHONE = { width: 390, height: 844 };
const undo = new Undo();
let fleet: SimulatedFleet;
let browser: Browser;

beforeAll(async () => {
  fleet = await retailer({ sites: 30 }, undo);
  browser = await startChromium();
  undo.add(() => browser.close());
}, 1_800_000);
afterAll(() => undo.all());

async function skerry(...args: string[]): Promise<string[]> {
  const lines: string[] = [];
  const print = (line: string): void => void lines.push(line);
  const terminal = { columns: 100, hasColour: false };
  await runSkerry(args, {
    folder: fleet.dir,
    now: Date.now(),
    env: { SKERRY_HUB: fleet.hub.url },
    terminal,
    print,
    printError: print,
  });
  return lines;
}

function nameOf(id: string): string {
  return storeAt(fleet.sites.findIndex((site) => site.id === id)).name;
}

async function open(path: string): Promise<Page> {
  const complaints: string[] = [];
  const page = await openPage(browser, fleet.hub.url + path, { complaints, viewport: LAPTOP });
  page.setDefaultTimeout(120_000);
  onTestFinished(async () => {
    await page.context().close();
    expect(complaints).toEqual([]);
  });
  return page;
}

async function expectOnFirstScreen(...parts: Locator[]): Promise<void> {
  for (const part of parts) {
    const { right, bottom } = await part.evaluate((element) => element.getBoundingClientRect().toJSON() as DOMRect);
    expect([`${part}`, right <= LAPTOP.width, bottom <= LAPTOP.height]).toEqual([`${part}`, true, true]);
  }
}

async function expectToFit(page: Page, name: string): Promise<void> {
  for (const viewport of [LAPTOP, PHONE]) {
    await page.setViewportSize(viewport);
    await page.screenshot({ path: join(import.meta.dirname, `shots/retailer-${name}-${viewport.width}.png`) });
    expect(await axeViolations(page)).toEqual([]);
    expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBe(viewport.width);
  }
}

test("on a quiet day, the status fits 30 lines of 100 columns, and tells each trouble once", async () => {
  await waitFor(async () => expect((await skerry("fleet", "status"))[0]).toContain("needs an approval"));
  const lines = await skerry("fleet", "status");
  expect(lines.length).toBeLessThanOrEqual(30);
  expect(lines.filter((line) => line.length > 100 || /behind|backup/.test(line))).toEqual([]);
  expect(lines).toContainEqual(expect.stringMatching(/^ {2}! 3 sites are offline \(for 2 to 29\d d\)$/));
  expect(lines).toContain("13 other bundles are up to date.");
  expect(lines.filter((line) => /Berlin 2$|-0013/.test(line))).toEqual([
    expect.stringContaining("Most bundles are unhealthy"),
  ]);
});

test("the lists of sites show what differs from the fleet, and why", async () => {
  const [, row, reason] = await skerry("site", "ls", "--state", "rolled-back");
  expect(row).toMatch(/rolled back +warehouse-inventory-sync 5\.19\.0/);
  expect(reason).toContain("has rolled back");
  const page = await open("/sites");
  const cells = page.locator("#site-de-berlin-supermarket-0029 td");
  await expectOnFirstScreen(cells.last());
  expect((await cells.allInnerTexts()).map((text) => text.trim())).toEqual([
    "rolled back",
    expect.stringMatching(/from warehouse-inventory-sync 5\.20\.0.*code 3\s+warehouse-inventory-sync 5\.19\.0$/),
  ]);
  await expectToFit(page, "sites");
});

test("a site is found by its name, and its page begins with what is wrong and what has changed", async () => {
  expect((await skerry("site", "show", "berlin 2"))[0]).toMatch(/^site +de-berlin-hypermarket-0013$/);
  const page = await open("/sites/de-berlin-hypermarket-0013");
  await expectOnFirstScreen(page.locator(".card"), page.getByRole("region", { name: "Last changes" }));
  await expectToFit(page, "site");
});

test("a long silence is a warning on the site's page too, and old changes have their year", async () => {
  const page = await open("/sites/de-frankfurt-hypermarket-0022");
  await page.locator(".card.tone-warn", { hasText: "has been offline since" }).waitFor();
  expect(await page.locator(".site-changes time").first().innerText()).toMatch(/ 20\d\d, /);
  const advice = page.getByRole("region", { name: "If somebody calls from there" });
  expect(await advice.innerText()).toMatch(
    /keeps running without the hub.*it ran certificate-management \d.* and 12 more.*Is the machine on/s,
  );
  await expectToFit(page, "offline-site");
});

test("old trouble at a single shop has the shop's name", async () => {
  const page = await open("/");
  await page
    .locator(".older summary.tone-bad", { hasText: "Most bundles are unhealthy at 1 site: Berlin 2" })
    .waitFor();
  await page.locator(".older").screenshot({ path: join(import.meta.dirname, "shots/retailer-older.png") });
});

test("a bundle's page shows the commit of a version, and its way through the stages", async () => {
  const page = await open("/bundles/self-checkout-kiosk");
  const stages = page.getByRole("region", { name: "Stages of 3.21.0" });
  await expectOnFirstScreen(stages.locator('a[href^="https://git.example.com/shops/commit/"]'), stages);
  expect(await stages.innerText()).toMatch(
    /Accept loyalty cards.* by Lab.*staging.*done.*north.*2 of 14.*south.*2 of 15/s,
  );
  await expectToFit(page, "bundle");
});

test("the search finds a commit by its words, and says how far it has come", async () => {
  const page = await open("/");
  await page.getByRole("combobox", { name: "Search" }).fill("loyalty cards");
  await page.keyboard.press("Enter");
  await page.getByRole("heading", { name: "Accept loyalty cards at the kiosks" }).waitFor();
  expect(await page.locator(".health").innerText()).toContain("loyalty-card-service-production needs an approval");
  expect(await page.getByRole("row", { name: "self-checkout-kiosk-north" }).innerText()).toMatch(
    /3\.21\.0 at 2 of 14 sites, ends .* at the earliest/,
  );
  await expectToFit(page, "commit");
});

test("the old addresses of rollouts and bundles lead to one row for each application", async () => {
  for (const path of ["/rollouts", "/bundles"]) {
    const page = await open(path);
    expect(await page.getByRole("rowheader").count()).toBe(15);
    expect(await page.getByRole("rowheader").first().innerText()).toBe(
      "loyalty-card-service 12.21.0\nAccept loyalty cards at the kiosks",
    );
    if (path === "/bundles") await expectToFit(page, "applications");
  }
});

test("an archived run has a page with its waves", async () => {
  const page = await open("/rollouts/point-of-sale-staging/point-of-sale-staging-2");
  await page.getByRole("heading", { name: "point-of-sale 1.2.0" }).waitFor();
  await page.getByRole("region", { name: "Waves" }).getByText("1 updated").waitFor();
});

test("the timeline has the last releases and the next waves", async () => {
  const page = await open("/");
  const lists = page.getByRole("region", { name: "Timeline" }).locator("ol");
  await lists.first().getByText("loyalty-card-service 12.21.0 in production").waitFor();
  await page.getByRole("link", { name: "Week" }).click();
  await lists
    .last()
    .getByText(/self-checkout-kiosk.*early|early.*self-checkout-kiosk/)
    .first()
    .waitFor();
});

test("a site's page says what ran on a day, and how the site differs from another one", async () => {
  const page = await open("/sites/de-berlin-supermarket-0029");
  await page.getByRole("link", { name: "History" }).click();
  await page.getByLabel("What ran here on").fill(new Date(Date.now() - 60 * 86_400_000).toISOString().slice(0, 10));
  expect(await page.getByRole("row", { name: /^point-of-sale/ }).innerText()).toMatch(
    /^point-of-sale 1\.19\.0.*signed by pos/s,
  );
  await expectToFit(page, "day");
  await page.setViewportSize(LAPTOP);
  await page.getByRole("link", { name: "Compare" }).click();
  await page.getByLabel("Compare with").fill("Kiel 2");
  await page.getByRole("row", { name: "bundle warehouse-inventory-sync 5.19.0 5.20.0" }).waitFor();
  await expectToFit(page, "compare");
});

test("an auditor reads each entry of the audit log once, filters and exports it, and changes nothing", async () => {
  const token = createToken(fleet.hub, "eve", "auditor");
  const page = await open("/");
  await page.getByRole("link", { name: "Sign in" }).click();
  await page.getByLabel("Token").fill(token);
  await page.getByRole("button", { name: "Sign in" }).click();
  await page.getByRole("link", { name: "Audit" }).click();
  const database = new Sqlite(join(fleet.dir, "hub/hub.db"), { readonly: true });
  const targets = database.prepare("SELECT body ->> 'target' FROM audit ORDER BY number DESC").pluck().all();
  database.close();
  expect(targets.length).toBeGreaterThan(100);
  const older = page.getByRole("link", { name: "Older" });
  while (targets.length > 0) {
    const rows = targets
      .splice(0, 50)
      .map((target) => expect.stringContaining(String(target ?? "").replace(/(?<=^site ).*/, nameOf)));
    await waitFor(async () => expect(await page.locator("tbody tr").allInnerTexts()).toEqual(rows));
    if (targets.length > 0) await older.click();
  }
  expect(await older.count()).toBe(0);

  const rows = page.locator("tbody tr");
  await page.getByLabel("Who").fill("EVE");
  await waitFor(async () =>
    expect(await rows.allInnerTexts()).toEqual([expect.stringMatching(/\d{4}-\d\d-\d\d \d\d:.*sign-in/s)]),
  );
  await page.getByLabel("Who").fill("");
  await page.getByLabel("Find").fill("kiel 2");
  await waitFor(async () => expect(await rows.allInnerTexts()).toEqual([expect.stringMatching(/accept site Kiel 2/)]));
  await expectToFit(page, "audit");
  const [download] = await Promise.all([page.waitForEvent("download"), page.getByText("Export as CSV").click()]);
  expect(readFileSync(await download.path(), "utf8")).toMatch(
    /^\uFEFFnumber,.*\r\n\d+,.*,accept,site .*,Kiel 2,.*\r\n$/,
  );
  await page.getByLabel("To", { exact: true }).fill("2001-01-01");
  await page.getByText("No entry matches the filter.").waitFor();
  await page.goto(`${fleet.hub.url}/sites`);
  await rows.first().waitFor();
  await waitFor(async () => expect(await page.getByRole("checkbox").count()).toBe(0));
});

test("new trouble and all that is under way are on the first screen, without the whole fleet", async () => {
  const page = await open("/");
  const asked: string[] = [];
  page.on("request", (request) => asked.push(new URL(request.url()).pathname));
  await page.reload();
  await breakAt(fleet.sites.slice(1, 6), "security-camera-recorder", "exited with code 3");
  await page.locator(".health.tone-bad", { hasText: "security-camera-recorder is unhealthy at 5 sites." }).waitFor();
  await expectOnFirstScreen(page.getByText("1 more for 40 d"), page.getByRole("region", { name: "Rollouts" }));
  // The stream belongs to the shared worker, and not to the page.
  expect(new Set(asked.filter((path) => path.startsWith("/api/") && path !== "/api/ui/names"))).toEqual(
    new Set(["/api/v1/me", "/api/v1/timeline"]),
  );
  await expectToFit(page, "fleet");
});

test("trouble that is marked as known leaves the headline, until the mark is removed", async () => {
  const token = createToken(fleet.hub, "kim", "operator");
  const page = await open("/");
  const dialog = page.getByRole("dialog");
  const confirm = async (name: string): Promise<void> => {
    await dialog.getByLabel("Reason").fill("new cameras are ordered");
    await dialog.getByLabel("Token", { exact: true }).fill(token);
    await dialog.getByRole("button", { name }).click();
    await dialog.getByRole("button", { name: "Close" }).click();
  };
  const news = page.locator(".health", { hasText: "security-camera-recorder" });
  await page
    .locator(".card", { hasText: "security-camera-recorder" })
    .getByRole("button", { name: "Mark as known" })
    .click();
  // The card is about five sites, but two more have had the same trouble for weeks.
  await dialog.getByText("all 7 sites that have it now").waitFor();
  await confirm("Mark");
  await news.waitFor({ state: "detached" });
  const row = page.locator(".older li", { hasText: /known until .*, says kim: "new cameras are ordered"/ });
  await row.locator("summary").first().click();
  await expectToFit(page, "known");
  await row.getByRole("button", { name: "Remove the mark" }).click();
  await confirm("Remove");
  await news.waitFor();
});

test("a revert covers all rollouts of the application", async () => {
  const token = createToken(fleet.hub, "ada", "operator");
  const page = await open("/rollouts/point-of-sale-north");
  const dialog = page.getByRole("dialog");
  const keeping = (): string[] =>
    fleet.sites.filter((site) => site.version("point-of-sale") === "1.20.0").map(({ id }) => id);
  await page.getByRole("button", { name: "Revert" }).click();
  await dialog.getByText("This reverts point-of-sale 1.20.0").waitFor();
  await expectToFit(page, "revert");
  await dialog.getByLabel("Reason").fill("wrong VAT");
  await dialog.getByLabel("Token", { exact: true }).fill(token);
  await dialog.getByRole("button", { name: "Revert" }).click();
  await dialog.getByText("skerry revert point-of-sale --to").waitFor();
  await expectToFit(page, "reverted");
  // This store has been offline for two days.
  await waitFor(() => expect(keeping()).toEqual(["de-kiel-supermarket-0017"]));
});
