/** The checks share one hub and run in this order. Their pictures are saved in `shots/`. */

import type { Browser } from "playwright-core";
import { afterAll, afterEach, beforeAll, describe, expect, test } from "vitest";
import { ACCESS_CHECKS } from "./access-checks.ts";
import { BEHIND_CHECKS } from "./behind-checks.ts";
import type { Check } from "./check.ts";
import { startChromium } from "./chromium.ts";
import { CRASH_CHECKS } from "./crash-checks.ts";
import { EVERY_PAGE_CHECKS } from "./every-page.ts";
import { FAILURE_CHECKS } from "./failure-checks.ts";
import { FLEET_CHECKS } from "./fleet-checks.ts";
import { IMAGES_CHECK } from "./images-check.ts";
import { INCIDENT_CHECKS } from "./incident-checks.ts";
import { KEYBOARD_CHECKS } from "./keyboard-checks.ts";
import { LIST_CHECKS } from "./list-checks.ts";
import { LOGS_CHECKS } from "./logs-check.ts";
import { OBJECTS_CHECKS } from "./objects-check.ts";
import { OFFER_CHECKS } from "./offer-checks.ts";
import { rollOutByClicking } from "./real-rollout.ts";
import { REPAIR_CHECKS } from "./repair-check.ts";
import { ROLLOUT_CHECKS } from "./rollout-checks.ts";
import { calm } from "./scenes.ts";
import { SEARCH_CHECKS } from "./search-checks.ts";
import { SITE_CHECKS, SiteStage } from "./site-page.ts";
import { Stage } from "./stage.ts";

const CHECKS: readonly Check[] = [
  // Before machines wait to join, which makes the page of the fleet longer.
  ...FAILURE_CHECKS,
  ...BEHIND_CHECKS,
  ...CRASH_CHECKS,
  ...INCIDENT_CHECKS,
  ...SEARCH_CHECKS,
  ...LIST_CHECKS,
  ...FLEET_CHECKS,
  ...ROLLOUT_CHECKS,
  ...OBJECTS_CHECKS,
  ...LOGS_CHECKS,
  ...REPAIR_CHECKS,
  ...OFFER_CHECKS,
  IMAGES_CHECK,
  ...KEYBOARD_CHECKS,
  ...ACCESS_CHECKS,
  ...EVERY_PAGE_CHECKS,
];

let browser: Browser;

beforeAll(async () => {
  browser = await startChromium();
  return () => browser.close();
});

describe("the hub's page", () => {
  let stage: Stage;
  beforeAll(async () => {
    stage = new Stage(browser, calm(Date.now()));
    await stage.startHub();
  });
  afterEach(() => stage.closePages());
  afterAll(() => stage.stopHub());

  for (const { what, run } of CHECKS) test(`${what}`, () => run(stage));

  test("a whole rollout is watched, paused, approved and reverted by clicking", () =>
    rollOutByClicking(browser, stage.complaints));

  test("no page wrote an error to its console, or sent a request to another host", () => {
    expect(stage.complaints).toEqual([]);
  });
});

describe("the page of a site", () => {
  let site: SiteStage;
  beforeAll(async () => {
    site = new SiteStage(browser);
    await site.start();
  });
  afterAll(() => site.stop());

  for (const { what, run } of SITE_CHECKS) test(`${what}`, () => run(site));
});
