import { strict as assert } from "node:assert";
import type { Browser, Page } from "playwright-core";
import { labClusters } from "../lab/demo/clusters.ts";
import { setStage } from "../lab/demo/stage.ts";
import { everySiteRuns, runIs } from "../lab/demo/story.ts";
import { createToken } from "../lab/demo/token.ts";
import { Undo } from "../lab/demo/undo.ts";
import { openPage } from "./open-page.ts";

const ROLLOUT = `kind: Rollout/v1
bundle: pos
version: VERSION
sites: {}
waves:
  - { name: lab, sites: { ring: lab }, soak: 3s, approve: 1 }
  - { name: rest, soak: 1s }
site: { deadline: 60s, offlineAfter: 30s, reportEvery: 1s }
`;
const STEP = { timeout: 120_000 };

/** A whole rollout by clicking: with the real hub and three real agents. */
export async function rollOutByClicking(browser: Browser, complaints: string[]): Promise<void> {
  const undo = new Undo();
  try {
    const clusters = await labClusters(3, undo);
    const fleet = await setStage({ clusters, rollout: ROLLOUT, say: () => {}, undo });
    const tokens = {
      ada: createToken(fleet.hub, "ada", "operator"),
      bob: createToken(fleet.hub, "bob", "approver"),
      eve: createToken(fleet.hub, "eve", "admin"),
    };
    await fleet.fleet.release({ version: "1.0.0", greeting: "welcome" });
    await fleet.fleet.deploy("1.0.0");
    const page = await openPage(browser, `${fleet.hub.url}/`, { complaints });
    await signIn(page, tokens.bob);
    await page.getByRole("link", { name: "pos 1.0.0", exact: true }).click(STEP);
    await act(page, "Approve", "the lab looks good");
    await runIs(fleet, "1.0.0", "completed");
    const firstColour = await colourOf(page, "1.0.0");

    await fleet.fleet.release({ version: "1.1.0", greeting: "hello" });
    await fleet.fleet.deploy("1.1.0");
    await signIn(page, tokens.ada);
    await page.getByRole("link", { name: "Fleet", exact: true }).click();
    await page.getByRole("link", { name: "pos 1.1.0", exact: true }).click(STEP);
    const changes = page.getByRole("region", { name: "Changes since 1.0.0" });
    await changes.getByText('/data/greeting "welcome" "hello"').waitFor(STEP);
    await page.getByText(/^Rollout.*Released by.+commit\w{10}Signing keys\w/).waitFor(STEP);
    await act(page, "Pause", "the tills are busy");
    await page.getByText("Paused by ada: the tills are busy").waitFor(STEP);
    await page.getByText("More actions").click();
    await page.getByRole("button", { name: "Keep paused" }).waitFor(STEP);
    await act(page, "Resume", "the shops are closed");
    await page.getByText('Wave "lab" has 0 of 1 approvals').waitFor(STEP);
    await page.locator(".wave-open", { hasText: "1 updated" }).waitFor(STEP);
    await signIn(page, tokens.bob);
    await act(page, "Approve", "the lab looks good");
    await page.locator(".wave-passed", { hasText: "2 updated" }).waitFor(STEP);
    await page.getByText("Completed: 3 of 3 sites are updated").waitFor(STEP);
    await everySiteRuns(fleet, "1.1.0", fleet.sites);

    await signIn(page, tokens.ada);
    await act(page, "Revert", "the receipts are wrong", "will roll back from 1.1.0 to 1.0.0");
    await everySiteRuns(fleet, "1.0.0", fleet.sites);
    await page.getByText(/^Reverted by /).waitFor(STEP);
    // The chart keeps the version that was reverted, and no site is on it any more.
    await page.getByText("1.1.0 (reverted): 0 sites").waitFor(STEP);
    assert.equal(await colourOf(page, "1.0.0"), firstColour, "a newer version and its revert change no colour");
    assert.notEqual(await colourOf(page, "1.1.0"), firstColour);
    const { history } = await page.evaluate(async () => (await fetch("/api/v1/bundles/pos")).json());
    assert.equal(Math.max(...history.versions[1].sites), 3);
    await page.getByText("stable 1.0.0, candidate 1.1.0 (stopped)").waitFor(STEP);
    await startOnlyRecords(page);
    await page.getByRole("link", { name: "Sites", exact: true }).click();
    await page.getByRole("link", { name: "s-2", exact: true }).first().click();
    await page.getByRole("heading", { name: "s-2" }).waitFor(STEP);
    await page.locator(".site-bundle", { hasText: "1.0.0" }).waitFor(STEP);
    const reverted = 'reverted by ada: "the receipts are wrong" (run pos-2)';
    const change = page.getByRole("region", { name: "Last changes" }).locator("details", { hasText: reverted });
    await change.getByText("pos 1.1.0 → 1.0.0").click(STEP);
    await change.getByRole("listitem").filter({ hasText: "applying" }).waitFor(STEP);
    await signIn(page, tokens.eve);
    await page.getByRole("link", { name: "Audit" }).click();
    await page.getByRole("row", { name: /ada[\s\S]*revert[\s\S]*the receipts are wrong/ }).waitFor(STEP);
    await page.context().close();
  } finally {
    await undo.all();
  }
}

function colourOf(page: Page, version: string): Promise<string> {
  const swatch = page.locator(".plot-key", { hasText: version }).locator("i");
  return swatch.evaluate((element) => getComputedStyle(element).backgroundColor, undefined, STEP);
}

/** A stopped version needs consent to start again, and site records can go out without it. */
async function startOnlyRecords(page: Page): Promise<void> {
  const dialog = page.getByRole("dialog");
  await page.getByRole("button", { name: "Start again" }).click();
  await dialog.getByLabel("Reason").fill("a new secret");
  await dialog.getByRole("button", { name: "Start again" }).click();
  await dialog.getByLabel("Lift the stop, and give 1.1.0").and(page.locator(":invalid:focus")).waitFor(STEP);
  await dialog.getByRole("button", { name: "Cancel" }).click();
  await page.getByRole("button", { name: "Roll out site records only" }).click();
  await dialog.getByLabel("Reason").fill("a new secret");
  await dialog.getByRole("button", { name: "Start" }).click();
  await dialog.waitFor({ state: "hidden", ...STEP });
  await page.getByRole("region", { name: "Details" }).getByRole("link", { name: "pos", exact: true }).click();
  await page.locator(".page-title", { hasText: /pos 1\.0\.0.*new site records/ }).waitFor(STEP);
  await page.getByText("candidate 1.1.0 (stopped)").waitFor(STEP);
}

/** Signs the person before out. The page is the same afterwards. */
export async function signIn(page: Page, token: string): Promise<void> {
  const url = page.url();
  const signOut = page.getByRole("button", { name: "Sign out" });
  const link = page.getByRole("link", { name: "Sign in" });
  await signOut.or(link).waitFor(STEP);
  if (await signOut.isVisible()) {
    await signOut.click();
    await page.waitForURL(/\/login/, STEP);
    await page.goto(url);
  }
  await link.click(STEP);
  await page.getByLabel("Token").fill(token);
  await page.getByRole("button", { name: "Sign in" }).click();
  await signOut.waitFor(STEP);
  assert.equal(page.url(), url);
}

/** `effect`: what the dialog must say before the verb is sent. */
export async function act(page: Page, verb: string, reason: string, effect = ""): Promise<void> {
  await page.getByRole("button", { name: verb, exact: true }).click(STEP);
  const dialog = page.getByRole("dialog");
  await dialog.getByText(effect).first().waitFor(STEP);
  await dialog.getByLabel("Reason").fill(reason);
  await dialog.getByRole("button", { name: verb, exact: true }).click();
  if (verb === "Revert") await dialog.getByRole("button", { name: "Close" }).click(STEP);
  await dialog.waitFor({ state: "hidden", ...STEP });
}
