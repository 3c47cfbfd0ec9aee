import { mkdirSync } from "node:fs";
import { join } from "node:path";
import type { Browser, BrowserContext, BrowserContextOptions, Page } from "playwright-core";
import type { Api } from "../../hub/http/server.ts";
import type { Snapshot } from "../../hub/views/snapshot.ts";
import { systemClock } from "../../shared/process/system-clock.ts";
import { ScriptedHub } from "../hub/http/hub.ts";
import { siteJoins } from "../hub/http/joins.ts";
import { startApi } from "../hub/http/start-api.ts";
import { openPage } from "./open-page.ts";
import { eventsFor } from "./scenes.ts";

const ASSETS = join(import.meta.dirname, "../../dist/ui");
const SHOTS = join(import.meta.dirname, "shots");

/** Its clock runs, so that the page shows ages as it does with a real hub. */
class LiveHub extends ScriptedHub {
  override read(): Snapshot {
    return { ...super.read(), now: Date.now() };
  }
}

export const TOKEN = "a-long-random-word";

/** A hub on 127.0.0.1 with the state that a test sets, and a browser. */
export class Stage {
  readonly hub: ScriptedHub;
  readonly joins = siteJoins({ clock: systemClock });
  readonly connections = new Map<string, { proxy: string | null } | null>();
  /** Console errors, and requests to other hosts. The page must have none. */
  readonly complaints: string[] = [];
  readonly #browser: Browser;
  #api: Api | null = null;
  #port = 0;
  /** Console errors that the current check causes. */
  #expected: RegExp | null = null;
  readonly #contexts: BrowserContext[] = [];

  constructor(browser: Browser, first: Snapshot) {
    this.#browser = browser;
    this.hub = new LiveHub(first);
    this.hub.stored.push(...eventsFor(Date.now()));
    mkdirSync(SHOTS, { recursive: true });
  }

  async startHub(): Promise<void> {
    this.#api = await startApi(this.hub, {
      port: this.#port,
      assets: ASSETS,
      token: TOKEN,
      joins: this.joins,
      connections: () => this.connections,
    });
    this.#port = Number(new URL(this.#api.url).port);
  }

  async stopHub(): Promise<void> {
    await this.#api?.stop();
    this.#api = null;
  }

  /** `path`: without the slash at its beginning. */
  async open(options: BrowserContextOptions = {}, path = ""): Promise<Page> {
    const page = await openPage(this.#browser, `http://127.0.0.1:${this.#port}/${path}`, {
      ...options,
      complaints: this.complaints,
      isExpected: (text) => this.#expected?.test(text) === true,
    });
    this.#contexts.push(page.context());
    return page;
  }

  async expecting<T>(errors: RegExp, work: () => Promise<T>): Promise<T> {
    this.#expected = errors;
    try {
      return await work();
    } finally {
      this.#expected = null;
    }
  }

  async shot(page: Page, name: string, fullPage = true): Promise<void> {
    await page.screenshot({ path: join(SHOTS, `${name}.png`), fullPage, animations: "disabled" });
  }

  async closePages(): Promise<void> {
    for (const context of this.#contexts.splice(0)) await context.close();
  }
}
