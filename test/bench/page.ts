import { parseArgs } from "node:util";
import type { Page } from "playwright-core";
import { startChromium } from "../browser/chromium.ts";
import { crowd } from "../browser/scenes.ts";
import { Stage } from "../browser/stage.ts";
import { type BenchResult, figureOf, machine, percentile } from "./figures.ts";

const SITES = 10_000;
/** Each changes what the page shows: all sites of a region, 1,000, 100 and 10 sites, and all again. */
const FILTERS = ["region=south", "s-09", "s-012", "s-0199", ""];

/** The page of sites in Chromium. The hub and the browser run on this machine. */
export async function pageBench(args: string[]): Promise<BenchResult> {
  const { values } = parseArgs({ args, options: { runs: { type: "string", default: "7" } } });
  const runs = Number(values.runs);
  const before = machine();
  const browser = await startChromium();
  const stage = new Stage(browser, crowd(SITES, Date.now()));
  try {
    await stage.startHub();
    const address = (await stage.open({}, "sites")).url();
    await stage.closePages();
    const shown: number[] = [];
    const filtered: number[] = [];
    const elements: number[] = [];
    const bare = { fetch: [] as number[], frame: [] as number[] };
    for (let run = 0; run < runs; run += 1) {
      // With an empty cache, as at a first visit.
      const context = await browser.newContext({ viewport: { width: 1360, height: 900 } });
      const page = await context.newPage();
      shown.push(await shownAfter(page, address));
      elements.push(await page.locator("*").count());
      filtered.push(...(await filterTimes(page)));
      const { fetchMs, frameMs } = await bareTimes(page);
      bare.fetch.push(fetchMs);
      bare.frame.push(frameMs);
      await context.close();
    }
    return {
      name: "page",
      machine: before,
      runs,
      figures: [
        figureOf(`${SITES} sites are shown after`, "ms", shown, {
          limit: { name: "their data alone, fetched and parsed", value: percentile(bare.fetch, 0.5) },
          goal: { of: "median", atMost: 1_000 },
        }),
        figureOf("a filter takes", "ms", filtered, {
          limit: { name: "a frame without a change", value: percentile(bare.frame, 0.5) },
          goal: { of: "median", atMost: 100 },
        }),
        figureOf("elements of the page", "elements", elements, { goal: { of: "max", atMost: 3_000 } }),
      ],
    };
  } finally {
    await browser.close();
    await stage.stopHub();
  }
}

/** From the start of the navigation until the browser has painted the table of sites. */
async function shownAfter(page: Page, address: string): Promise<number> {
  await page.addInitScript(() => {
    const observer = new MutationObserver(() => {
      if (document.querySelector(".site-table tbody tr") === null) return;
      observer.disconnect();
      requestAnimationFrame(() => setTimeout(() => performance.mark("shown")));
    });
    observer.observe(document, { childList: true, subtree: true });
  });
  await page.goto(address);
  const shown = await page.waitForFunction(() => performance.getEntriesByName("shown")[0]?.startTime);
  return (await shown.jsonValue()) ?? Number.NaN;
}

/** From an input until the browser has painted its result. */
async function filterTimes(page: Page): Promise<number[]> {
  return page.evaluate(async (filters) => {
    const sites = document.querySelector(".sites");
    const input = sites?.querySelector("input");
    if (sites == null || input == null) throw new Error("the page has no filter");
    const times: number[] = [];
    for (const text of filters) {
      const before = sites.textContent;
      const start = performance.now();
      input.value = text;
      input.dispatchEvent(new Event("input", { bubbles: true }));
      do await new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve)));
      while (sites.textContent === before);
      times.push(performance.now() - start);
    }
    return times;
  }, FILTERS);
}

/** What the browser and the hub need at least. On a busy machine, both are slower too. */
async function bareTimes(page: Page): Promise<{ fetchMs: number; frameMs: number }> {
  return page.evaluate(async () => {
    const start = performance.now();
    await (await fetch("/api/v1/fleet", { cache: "no-store" })).json();
    const fetched = performance.now();
    await new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve)));
    return { fetchMs: fetched - start, frameMs: performance.now() - fetched };
  });
}
