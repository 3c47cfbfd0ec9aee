import { strict as assert } from "node:assert";
import { axeViolations } from "./axe.ts";
import type { Check } from "./check.ts";
import { longTexts } from "./long-scene.ts";
import { paused, rolling } from "./scenes.ts";
import { warnings } from "./warnings-scene.ts";

const PAGES = [
  ["fleet", "", rolling],
  ["sites", "sites", paused],
  ["applications", "applications", paused],
  ["rollout", "rollouts/pos", paused],
  ["site", "sites/s-0005", warnings],
  ["site-history", "sites/s-0005?tab=history", paused],
  ["bundle", "bundles/pos", paused],
  ["events", "events", paused],
  ["missing-site", "sites/s-9999", paused],
  ["missing-rollout", "rollouts/nosuch", paused],
  ["long-texts", "", longTexts],
  ["many-bundles", "sites/s-0005", longTexts],
] as const;
const WIDTHS = [390, 1280, 1920];

/** Checks that each page must pass, in both colours and at all widths. */
export const EVERY_PAGE_CHECKS: readonly Check[] = PAGES.map(([name, path, scene]) => ({
  what: `the page ${name} fits 390 to 1920 px, and axe finds nothing in light and dark`,
  run: async (stage) => {
    stage.hub.show(scene(Date.now()));
    for (const colorScheme of ["light", "dark"] as const) {
      const page = await stage.open({ colorScheme }, path);
      await page.locator("h1").waitFor();
      for (const width of WIDTHS) {
        await page.setViewportSize({ width, height: 900 });
        const over = await page.evaluate(() => document.documentElement.scrollWidth - innerWidth);
        assert.ok(over <= 0, `${over} px too wide for ${width}`);
        if (width !== 1920) assert.deepEqual(await axeViolations(page), [], `${colorScheme}, ${width} px`);
        await stage.shot(page, `${name}-${width}-${colorScheme}`);
      }
    }
  },
}));
