/** One browser has many tabs of the hub's program. All are visible, as on a wall of screens. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Browser, Page } from "playwright-core";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { parse, stringify } from "yaml";
import type { StatusView } from "../../shared/contract/api/status.ts";
import { selfSigned } from "../../shared/tls/certificate.ts";
import { type SimulatedFleet, simulatedFleet } from "../lab/demo/simulated-fleet.ts";
import { createToken } from "../lab/demo/token.ts";
import { Undo } from "../lab/demo/undo.ts";
import { freePort } from "../support/free-port.ts";
import { hasHaproxy, startHaproxy } from "../support/haproxy.ts";
import { NEEDS_NGINX, startNginx } from "../support/nginx.ts";
import { skipUnless } from "../support/skip-unless.ts";
import { PATIENCE_MS, waitFor } from "../support/wait.ts";
import { startChromium } from "./chromium.ts";

/** Browsers take 127.0.0.1 for a secure address even without TLS, so the hub needs a name. */
const HOST = "hub.invalid";
const undo = new Undo();
let fleet: SimulatedFleet;
let browser: Browser;
let token: string;
let ports: { http: number; https: number };

beforeAll(async () => {
  fleet = await simulatedFleet(3, undo);
  const config = parse(readFileSync(fleet.hub.configFile, "utf8"));
  writeFileSync(fleet.hub.configFile, stringify({ ...config, http: { ...config.http, names: [HOST] } }));
  ports = { http: config.http.port, https: config.tls.https.port };
  await fleet.restart(0, []);
  await fleet.open(fleet.sites);
  await fleet.release("Add the till", [{ bundle: "till", version: "1.0.0", rollouts: { till: { sites: {} } } }]);
  await waitFor(() => expect(fleet.sites.map((site) => site.version("till"))).toEqual(["1.0.0", "1.0.0", "1.0.0"]));
  token = createToken(fleet.hub, "ada", "admin");
  browser = await startChromium({ hosts: { [HOST]: "127.0.0.1" } });
  undo.add(() => browser.close());
});
afterAll(() => undo.all());

const live = (page: Page) => page.getByText("Live", { exact: true });
const isPaused = async (): Promise<boolean> =>
  ((await (await fetch(`${fleet.hub.url}/api/v1/status`)).json()) as StatusView).paused != null;

async function signedIn(url: string): Promise<Page> {
  const context = await browser.newContext();
  context.setDefaultTimeout(PATIENCE_MS);
  onTestFinished(() => context.close());
  const page = await context.newPage();
  await page.goto(`${url}/login`);
  await page.getByLabel("Token").fill(token);
  await page.getByRole("button", { name: "Sign in" }).click();
  await live(page).waitFor();
  return page;
}

async function act(page: Page, button: string, verb: string, reason: string): Promise<void> {
  await page.getByRole("button", { name: button, exact: true }).first().click();
  const dialog = page.getByRole("dialog");
  await dialog.getByLabel("Reason").fill(reason);
  await dialog.getByRole("button", { name: verb, exact: true }).click();
  await dialog.getByLabel("Reason").waitFor({ state: "detached" });
}

/** Returns the tabs that are still open. */
async function workInTenTabs(url: string, reason: string): Promise<{ first: Page; others: Page[] }> {
  const opener = await signedIn(url);
  const open = async (path: string, heading: string): Promise<Page> => {
    const page = await opener.context().newPage();
    await page.goto(url + path);
    await live(page).waitFor();
    await page.locator("h1", { hasText: heading }).waitFor();
    return page;
  };
  const others = [
    await open("/sites", "Sites"),
    await open(`/sites/${fleet.sites[0]?.id}`, ""),
    await open("/applications", "Applications"),
    await open("/bundles/till", "till"),
    await open("/rollouts/till", "till"),
    await open("/events", "Events"),
  ];
  const audit = await open(`/audit?${new URLSearchParams({ find: reason })}`, "Audit");
  const [first, second] = [await open("/", ""), await open("/", "")];
  await audit.getByText("No entry matches the filter.").waitFor();

  await act(first, "Pause all", "Pause", reason);
  expect(await isPaused()).toBe(true);
  for (const page of [opener, second, audit]) await page.getByRole("main").getByText(reason).first().waitFor();

  // The stream must outlive the tab that has started it.
  await opener.close();
  await act(second, "Resume all", "Resume", "all is well");
  expect(await isPaused()).toBe(false);
  await first.getByRole("button", { name: "Pause all" }).waitFor();
  for (const page of [...others, audit]) await live(page).waitFor();
  return { first, others };
}

test("ten tabs follow the hub and send commands over plain HTTP", async () => {
  const { first } = await workInTenTabs(`http://${HOST}:${ports.http}`, "plain");
  expect(await first.evaluate(() => isSecureContext)).toBe(false);
});

test("ten tabs work behind nginx, and all of them notice a sign-out", NEEDS_NGINX, async () => {
  const port = await freePort();
  const nginx = await startNginx(port, ports.https, selfSigned([HOST], Date.now()));
  onTestFinished(() => nginx.stop());
  const { first, others } = await workInTenTabs(`https://${HOST}:${port}`, "nginx");
  await first.getByRole("button", { name: "Sign out" }).click();
  for (const page of others) await page.getByText("You are signed out").waitFor();
});

test(
  "ten tabs work behind haproxy",
  skipUnless(hasHaproxy, "set SKERRY_HAPROXY=1 where haproxy is installed"),
  async () => {
    const port = await freePort();
    const hub = { https: ports.https, monitoring: ports.http };
    const haproxy = await startHaproxy(port, [hub, hub]);
    onTestFinished(() => haproxy.stop());
    await workInTenTabs(`https://${HOST}:${port}`, "haproxy");
  },
);

test("a hub that hangs shows within seconds, and no dialog opens later over another page", async () => {
  const page = await signedIn(`http://${HOST}:${ports.http}`);
  await page.clock.install();
  await page.reload();
  await live(page).waitFor();
  const dialog = page.getByRole("dialog");
  process.kill(fleet.hub.pid(), "SIGSTOP");
  try {
    await page.getByRole("button", { name: "Pause all" }).click();
    await dialog.getByText("Nothing has been changed yet.").waitFor();
    // The page's clock then stands still, so a later warning would never come.
    await page.clock.pauseAt((await page.evaluate(() => Date.now())) + 7_000);
    await dialog.getByText(/The hub has not answered since \d\d:\d\d:\d\d/).waitFor();
    expect(await live(page).count()).toBe(0);
    await page.clock.resume();
    await page.screenshot({ path: join(import.meta.dirname, "shots/hub-hangs.png") });
    await dialog.getByRole("button", { name: "Cancel" }).click();
    await page.getByRole("link", { name: "Applications", exact: true }).click();
  } finally {
    process.kill(fleet.hub.pid(), "SIGCONT");
  }
  await page.getByRole("heading", { name: "Applications" }).waitFor();
  await live(page).waitFor();
  expect(await dialog.count()).toBe(0);
});
