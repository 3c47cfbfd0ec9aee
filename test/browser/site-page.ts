import { strict as assert } from "node:assert";
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Browser, BrowserContextOptions, Page } from "playwright-core";
import { serveStatus } from "../../agent/status/server.ts";
import type { Status } from "../../agent/status/status.ts";
import { systemClock } from "../../shared/process/system-clock.ts";
import { SCENES, siteAt } from "../agent/status/sample.ts";
import { quiet } from "../support/quiet-log.ts";
import { accessibilityErrors, accessibilityTree } from "./accessibility.ts";
import { poorContrast } from "./contrast.ts";

const SHOTS = join(import.meta.dirname, "shots");
const PHONE = { viewport: { width: 360, height: 740 } };

/** The page of an agent with the state that a test sets, and a browser. */
export class SiteStage {
  status: Status = siteAt();
  readonly acts: unknown[] = [];
  readonly complaints: string[] = [];
  readonly #browser: Browser;
  readonly #dir = mkdtempSync(join(tmpdir(), "skerry-page-"));
  #url = "";
  #close = () => {};

  constructor(browser: Browser) {
    this.#browser = browser;
    mkdirSync(SHOTS, { recursive: true });
  }

  async start(wantedPort = "0"): Promise<void> {
    const port = await new Promise<number>((resolve) => {
      this.#close = serveStatus(
        {
          status: () => this.status,
          metrics: () => "",
          hold: (ask) => {
            this.acts.push(ask);
            this.status = SCENES["held"] ?? siteAt();
          },
          release: () => {
            this.acts.push("release");
            this.status = siteAt();
          },
          pull: () => {},
          visit: () => ({ waitsFor: "", atMostMs: 0 }),
          clock: systemClock,
          log: {
            ...quiet,
            info: (fields) => {
              const { at } = fields as { at: string | { port: number } };
              if (typeof at === "object") resolve(at.port);
            },
          },
        },
        { listen: `127.0.0.1:${wantedPort}`, socket: join(this.#dir, "local/agent.sock") },
      );
    });
    this.#url = `http://127.0.0.1:${port}/`;
  }

  /** Runs `meanwhile` while the agent is stopped. */
  async restart(meanwhile: () => Promise<void>): Promise<void> {
    this.#close();
    await meanwhile();
    await this.start(new URL(this.#url).port);
  }

  stop(): void {
    this.#close();
    rmSync(this.#dir, { recursive: true, force: true });
  }

  async open(scene: keyof typeof SCENES, options: BrowserContextOptions = {}): Promise<Page> {
    this.status = SCENES[scene] ?? siteAt();
    const context = await this.#browser.newContext({ viewport: { width: 1000, height: 900 }, ...options });
    const page = await context.newPage();
    page.on("console", (message) => {
      if (message.type() === "error") this.complaints.push(`console: ${message.text()}`);
    });
    page.on("pageerror", (error) => this.complaints.push(`error: ${error.message}`));
    page.on("request", (request) => {
      if (!request.url().startsWith(this.#url)) this.complaints.push(`asked ${request.url()}`);
    });
    await page.goto(this.#url);
    return page;
  }

  async shot(page: Page, name: string): Promise<void> {
    await page.screenshot({ path: join(SHOTS, `site-${name}.png`), fullPage: true, animations: "disabled" });
  }
}

export const SITE_CHECKS: readonly { what: string; run(stage: SiteStage): Promise<void> }[] = [
  {
    what: "the site page is readable in light and dark, and on a phone",
    run: async (stage) => {
      for (const scene of Object.keys(SCENES)) {
        for (const colorScheme of ["light", "dark"] as const) {
          for (const [size, options] of [
            ["wide", {}],
            ["phone", PHONE],
          ] as const) {
            const page = await stage.open(scene, { colorScheme, ...options });
            assert.deepEqual(await poorContrast(page), [], `${scene} ${colorScheme}`);
            assert.deepEqual(accessibilityErrors(await accessibilityTree(page), ["main"]), [], scene);
            const over = await page.evaluate(() => document.documentElement.scrollWidth - innerWidth);
            assert.ok(over <= 0, `${scene} is ${over} px too wide on ${size}`);
            await stage.shot(page, `${scene}-${colorScheme}-${size}`);
            await page.context().close();
          }
        }
      }
      assert.deepEqual(stage.complaints, []);
    },
  },
  {
    what: "the site page can hold and release with the keyboard, with and without JavaScript",
    run: async (stage) => {
      for (const javaScriptEnabled of [true, false]) {
        stage.acts.splice(0);
        const page = await stage.open("well", { javaScriptEnabled });
        await page.keyboard.press("Tab");
        await page.keyboard.type("a sale & more");
        await page.keyboard.press("Tab");
        await page.keyboard.press("ArrowDown");
        await page.keyboard.press("Tab");
        await page.keyboard.press("Enter");
        await page.getByRole("heading", { name: "Updates are on hold" }).waitFor();
        await page.getByRole("button", { name: "End the hold" }).press("Enter");
        await page.getByRole("heading", { name: "Up to date and healthy" }).waitFor();
        assert.deepEqual(stage.acts, [{ reason: "a sale & more", forMs: 7_200_000 }, "release"]);
        await page.context().close();
      }
      assert.deepEqual(stage.complaints, []);
    },
  },
  {
    what: "the times of a hold count on, and its button keeps the focus",
    run: async (stage) => {
      const page = await stage.open("held");
      await page.getByText(/on hold for 90 min.*ends in 30 min/).waitFor();
      await page.getByRole("button", { name: "End the hold" }).focus();
      const { held } = stage.status;
      stage.status = { ...stage.status, held: held && { ...held, heldForSeconds: 3 * 3_600, leftSeconds: 300 } };
      await page.getByText(/on hold for 3 h.*ends in 5 min/).waitFor();
      assert.equal(await page.locator(":focus").innerText(), "End the hold");
      await page.context().close();
    },
  },
  {
    what: "the site page has local times, and keeps its technical details open while it refreshes",
    run: async (stage) => {
      const page = await stage.open("well", { timezoneId: "Asia/Tokyo", locale: "en-GB" });
      await page.getByText("As of 2 Nov 2026, 19:00").waitFor();
      assert.equal(await page.getByText("1.7, floor 1.6").isVisible(), false);
      await page.getByText("Technical details").click();
      stage.status = siteAt({ at: "2026-11-02T10:05:00Z", assignment: [1, 5] });
      await page.getByText("assignment 1.5").waitFor({ timeout: 20_000 });
      await page.getByText("As of 2 Nov 2026, 19:05").waitFor();
      await stage.shot(page, "details");
      assert.deepEqual(stage.complaints, []);
      await page.context().close();
    },
  },
  {
    what: "the site page refreshes, keeps typed text, says when the agent does not answer, and holds after its restart",
    run: async (stage) => {
      const page = await stage.open("well");
      await page.getByLabel("Reason").fill("half a sente");
      stage.status = siteAt({ bundles: [] });
      await page.getByRole("heading", { name: "Nothing is installed yet" }).waitFor({ timeout: 20_000 });
      assert.equal(await page.getByLabel("Reason").inputValue(), "half a sente");
      assert.deepEqual(stage.complaints, []);
      await stage.restart(async () => {
        await page.getByRole("heading", { name: "The agent does not answer" }).waitFor({ timeout: 60_000 });
        assert.equal(await page.getByText("This site is connected").isVisible(), false);
        await stage.shot(page, "silent");
      });
      await page.getByRole("button", { name: "Hold updates" }).click({ timeout: 60_000 });
      await page.getByRole("heading", { name: "Updates are on hold" }).waitFor();
      await page.context().close();
      stage.complaints.splice(0);
    },
  },
];
