/** `node build.ts && node test/browser/picture.ts` takes the picture of the README. */
import { join } from "node:path";
import { retailer } from "../lab/demo/retailer.ts";
import { badVersion } from "../lab/demo/trouble.ts";
import { Undo } from "../lab/demo/undo.ts";
import { startChromium } from "./chromium.ts";
import { openPage } from "./open-page.ts";

const README_PICTURE = join(import.meta.dirname, "../../docs/fleet.png");

const say = (text: string): void => void process.stdout.write(`${text}\n`);
const undo = new Undo();
try {
  const fleet = await retailer({ sites: 100, isBrief: true, say }, undo);
  await badVersion.play(fleet, say);
  const browser = await startChromium();
  undo.add(() => browser.close());
  const page = await openPage(browser, fleet.hub.url, { complaints: [], viewport: { width: 1280, height: 900 } });
  await page.locator(".map-land").waitFor();
  // The picture ends below the old trouble.
  const { y = 0, height = 0 } = (await page.locator(".older").boundingBox()) ?? {};
  const clip = { x: 0, y: 0, width: 1280, height: y + height + 12 };
  await page.screenshot({ path: README_PICTURE, animations: "disabled", fullPage: true, clip });
} finally {
  await undo.all();
}
