/**
 * `npm run test:browser [-- WORDS...]`: checks the pages of the hub and of a site in Chromium, or
 * only what has one of these words in its name. The pictures are in `shots/`.
 */
import { strict as assert } from "node:assert";
import { formatError } from "../../shared/errors.ts";
import { type Counts, closeWith } from "../support/run-vitest.ts";
import { ACCESS_CHECKS } from "./access-checks.ts";
import { BEHIND_CHECKS } from "./behind-checks.ts";
import type { Check } from "./check.ts";
import { startChromium } from "./chromium.ts";
import { EVERY_PAGE_CHECKS } from "./every-page.ts";
import { FAILURE_CHECKS } from "./failure-checks.ts";
import { FLEET_CHECKS } from "./fleet-checks.ts";
import { IMAGES_CHECK } from "./images-check.ts";
import { KEYBOARD_CHECKS } from "./keyboard-checks.ts";
import { LOGS_CHECKS } from "./logs-check.ts";
import { OBJECTS_CHECKS } from "./objects-check.ts";
import { PICTURE_CHECKS } from "./picture.ts";
import { rollOutByClicking } from "./real-rollout.ts";
import { REPAIR_CHECKS } from "./repair-check.ts";
import { ROLLOUT_CHECKS } from "./rollout-checks.ts";
import { calm } from "./scenes.ts";
import { SITE_CHECKS, SiteStage } from "./site-page.ts";
import { Stage } from "./stage.ts";

const CHECKS: readonly Check[] = [
  // Before machines wait to join, which makes the page of the fleet longer.
  ...FAILURE_CHECKS,
  ...BEHIND_CHECKS,
  ...FLEET_CHECKS,
  ...ROLLOUT_CHECKS,
  ...OBJECTS_CHECKS,
  ...LOGS_CHECKS,
  ...REPAIR_CHECKS,
  IMAGES_CHECK,
  ...KEYBOARD_CHECKS,
  ...ACCESS_CHECKS,
  ...EVERY_PAGE_CHECKS,
  ...PICTURE_CHECKS,
];
const wanted = process.argv.slice(2);

async function main(): Promise<Counts> {
  const counts: Counts = { passed: 0, failed: 0, skipped: 0 };
  const browser = await startChromium();
  const stage = new Stage(browser, calm(Date.now()));
  const site = new SiteStage(browser);
  const attempt = async (what: string, run: () => Promise<void>): Promise<void> => {
    if (wanted.length > 0 && !wanted.some((word) => what.includes(word))) {
      counts.skipped += 1;
      return;
    }
    try {
      await run();
      counts.passed += 1;
      process.stdout.write(`ok: ${what}\n`);
    } catch (error) {
      counts.failed += 1;
      const words = error instanceof Error ? error.message.replaceAll("\n", "\n  ") : error;
      process.stdout.write(`failed: ${what}\n  ${words}\n`);
    }
  };
  try {
    await stage.startHub();
    for (const { what, run } of CHECKS) {
      await attempt(what, () => run(stage));
      await stage.closePages();
    }
    await attempt("a whole rollout is watched, paused, approved and reverted by clicking", () =>
      rollOutByClicking(browser, stage.complaints),
    );
    await attempt("no page wrote an error to its console, or sent a request to another host", async () =>
      assert.deepEqual(stage.complaints, []),
    );
    await site.start();
    for (const { what, run } of SITE_CHECKS) await attempt(what, () => run(site));
  } finally {
    await browser.close();
    await stage.stopHub();
    site.stop();
  }
  return counts;
}

try {
  closeWith(await main());
} catch (error) {
  process.stderr.write(`${formatError(error)}\n`);
  closeWith({ passed: 0, failed: 1, skipped: 0 });
}
