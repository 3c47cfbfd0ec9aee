/** These pages come from the built hub, with real agents behind it. */
import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { type Browser, type Page } from "playwright-core";
import { beforeAll, expect, onTestFinished, test } from "vitest";
import { TestProvider } from "../hub/people/provider.ts";
import { ask } from "../lab/demo/cluster.ts";
import { labClusters, realClusters } from "../lab/demo/clusters.ts";
import { type Site, setStage } from "../lab/demo/stage.ts";
import { everySiteRuns, runIs } from "../lab/demo/story.ts";
import { createToken } from "../lab/demo/token.ts";
import { Undo } from "../lab/demo/undo.ts";
import { freePort } from "../support/free-port.ts";
import { temporaryFile } from "../support/temporary-file.ts";
import { waitFor } from "../support/wait.ts";
import { startChromium } from "./chromium.ts";
import { openPage } from "./open-page.ts";
import { act, signIn } from "./real-rollout.ts";

const ROLLOUT = "kind: Rollout/v1\nbundle: pos\nversion: VERSION\nsites: {}\nwaves: []\n";
const PATIENCE_MS = 120_000;
let browser: Browser;

beforeAll(async () => {
  browser = await startChromium();
  return () => browser.close();
});

function undoAfterTest(): Undo {
  const undo = new Undo();
  onTestFinished(() => undo.all());
  return undo;
}

test("a person signs in at the identity provider through the TLS port, and sees only their sites", async () => {
  const undo = undoAfterTest();
  const port = await freePort();
  const url = `https://127.0.0.1:${port}`;
  const provider = await TestProvider.start(`${url}/login/callback`);
  undo.add(() => provider.stop());
  provider.accounts.set("ada", { email: "ada@example.com", email_verified: true, groups: ["lab"] });
  const clientSecretFile = temporaryFile("secret");
  writeFileSync(clientSecretFile, "a-client-secret");
  const login = {
    provider: { issuer: provider.issuer, clientId: "skerry", clientSecretFile },
    groups: [{ group: "lab", roles: ["operator"], sites: { ring: "lab" } }],
  };
  const hubConfig = [`tls: { names: [127.0.0.1], https: { host: 127.0.0.1, port: ${port} } }`];
  await setStage({ clusters: await labClusters(2, undo), rollout: ROLLOUT, hubConfig, login, say: () => {}, undo });

  const context = await browser.newContext({ ignoreHTTPSErrors: true });
  undo.add(() => context.close());
  const page = await context.newPage();
  page.setDefaultTimeout(PATIENCE_MS);
  await page.goto(`${url}/sites?sort=site`);
  await page.getByRole("link", { name: /^Continue with/ }).click();
  await page.locator("[name=login]").fill("ada");
  await page.locator("[name=password]").fill("any");
  await page.getByRole("button", { name: "Sign-in" }).click();
  await page.getByRole("button", { name: "Continue" }).click();
  await page.getByText("ada@example.com").waitFor();
  expect(page.url()).toBe(`${url}/sites?sort=site`);
  await page.getByRole("link", { name: "s-1", exact: true }).waitFor();
  expect(await page.getByRole("link", { name: "s-2", exact: true }).count()).toBe(0);
  expect(await context.cookies(url)).toContainEqual(expect.objectContaining({ secure: true, httpOnly: true }));

  await page.getByRole("link", { name: "s-1", exact: true }).click();
  await page.getByRole("button", { name: "Hold", exact: true }).click();
  await page.getByRole("dialog").getByLabel("Reason").fill("stock-taking");
  await page.getByRole("dialog").getByRole("button", { name: "Hold", exact: true }).click();
  await page
    .getByText(/ada@example\.com.*stock-taking/)
    .first()
    .waitFor();
  await page.goto(`${url}/sites`);
  await page.getByRole("button", { name: "Sign out" }).click();
  await page.waitForURL(/\/login/);
  expect((await context.request.get(`${url}/api/v1/sites`)).status()).toBe(401);
});

test("a viewer is offered nothing that fails, and loses the page with the token", async () => {
  const undo = undoAfterTest();
  const clusters = await labClusters(1, undo);
  const { hub } = await setStage({ clusters, rollout: ROLLOUT, login: {}, say: () => {}, undo });
  const page = await (await browser.newContext()).newPage();
  undo.add(() => page.context().close());
  page.setDefaultTimeout(PATIENCE_MS);
  await page.goto(`${hub.url}/sites/s-1`);
  await page.getByLabel("Token").fill(createToken(hub, "vera", "viewer"));
  await page.getByRole("button", { name: "Sign in" }).click();
  await page.getByRole("heading", { name: "s-1" }).waitFor();
  expect(await page.getByRole("link", { name: "Audit" }).count()).toBe(0);
  expect(await page.getByRole("button", { name: /^(?:Hold|Sync)/ }).count()).toBe(0);

  await hub.kill();
  await page.getByRole("button", { name: "Sign out" }).click();
  await page.getByText("you are still signed in").waitFor();
  await hub.start();
  await page.getByText("Live", { exact: true }).waitFor();
  const revoke = ["token", "revoke", "vera", "--config", hub.configFile];
  execFileSync(process.execPath, [join(hub.programs, "skerry-hub.js"), ...revoke]);
  await page.getByText("You are signed out").waitFor();
  expect(await page.locator("body").innerText()).not.toMatch(/vera|ring/);
});

async function podsAt({ cluster }: Site): Promise<string[]> {
  const { body } = await ask(cluster, "GET", "/api/v1/namespaces/shop/pods");
  return (body["items"] as { metadata: { name: string } }[]).map(({ metadata }) => metadata.name).toSorted();
}

async function expectTruePods(page: Page, site: Site): Promise<void> {
  await waitFor(async () => {
    const shown = (await page.locator(".tree").innerText()).match(/\btill-\w+-\w{5}\b/g) ?? [];
    expect([...new Set(shown)].toSorted()).toEqual(await podsAt(site));
  });
}

test("after a restart and a revert on a real control plane, a site's page shows the Pods that run", async () => {
  const undo = undoAfterTest();
  const stage = await setStage({ clusters: await realClusters(1, undo), rollout: ROLLOUT, say: () => {}, undo });
  const [{ fleet, hub }, site] = [stage, stage.sites[0] as Site];
  for (const [version, greeting] of Object.entries({ "1.0.0": "welcome", "1.1.0": "hello" })) {
    await fleet.release({ version, greeting, policy: "repair: { sites: {}, restart: true }" });
    await fleet.deploy(version);
    await runIs(stage, version, "completed");
  }
  const complaints: string[] = [];
  const page = await openPage(browser, `${hub.url}/sites/s-1?open=objects-pos`, { complaints });
  undo.add(() => page.context().close());
  page.setDefaultTimeout(PATIENCE_MS);
  await signIn(page, createToken(hub, "ada", "operator"));
  await expectTruePods(page, site);

  expect(await page.getByRole("button", { name: /^Suspend/ }).count(), "the version allows none").toBe(0);

  const before = await podsAt(site);
  await page.getByRole("button", { name: "Restart till", exact: true }).click();
  await page.getByRole("dialog").getByLabel("Reason").fill("it hangs");
  await page.getByRole("dialog").getByRole("button", { name: "Restart" }).click();
  await page.getByRole("dialog").getByRole("button", { name: "Close" }).click();
  await waitFor(async () => expect((await podsAt(site)).filter((name) => before.includes(name))).toEqual([]));
  await expectTruePods(page, site);

  const ofRun = await page.context().newPage();
  await ofRun.goto(`${hub.url}/rollouts/pos`);
  await act(ofRun, "Revert", "wrong greeting", "from 1.1.0 to 1.0.0");
  await everySiteRuns(stage, "1.0.0", stage.sites);
  await page.locator(".site-bundle", { hasText: "1.0.0" }).waitFor();
  await expectTruePods(page, site);
  expect(complaints).toEqual([]);
});
