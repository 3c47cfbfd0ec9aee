import { strict as assert } from "node:assert";
import type { Page } from "playwright-core";
import type { Snapshot } from "../../hub/views/snapshot.ts";
import { AppError } from "../../shared/errors.ts";
import { waitFor } from "../support/wait.ts";
import { type Check, counts, REFUSED } from "./check.ts";
import { calm, type Doing, memberFor } from "./scenes.ts";
import { TOKEN } from "./stage.ts";

/** The site s-0001 has the name Essen 1, and so on. */
function essen(count: number, doing: Readonly<Record<number, Doing>> = {}): Snapshot {
  const members = Array.from({ length: count }, (_, index) => ({
    ...memberFor({ id: `s-${String(index + 1).padStart(4, "0")}`, labels: {} }, doing[index + 1], Date.now()),
    description: { displayName: `Essen ${index + 1}` },
  }));
  return { ...calm(Date.now()), members };
}

const namesOn = (page: Page): Promise<string[]> => page.locator(".site-table tbody th a").allInnerTexts();

export const LIST_CHECKS: readonly Check[] = [
  {
    what: "the events are filtered by a site's name, and never silently show those of all sites",
    run: async (stage) => {
      stage.hub.show(essen(26));
      const page = await stage.open({}, "events");
      const own = stage.hub.stored.filter(({ site }) => site === "s-0003").length;
      assert.ok(own > 0 && own < stage.hub.stored.length);
      await page.getByLabel("Site", { exact: true }).fill("essen 3");
      await waitFor(async () =>
        assert.deepEqual(await page.locator(".event-site").allInnerTexts(), Array(own).fill("Essen 3")),
      );
      await page.getByLabel("Site", { exact: true }).fill("Bochum 1");
      await page.getByText('No site matches "Bochum 1".').waitFor();
      await counts(page.locator(".events li"), 0);
      await page.getByLabel("Site", { exact: true }).fill("essen");
      await page.getByText("Several sites match").waitFor();
      await stage.shot(page, "events-choice", false);
      await page.getByRole("link", { name: "Essen 3", exact: true }).click();
      await counts(page.locator(".events li"), own);
    },
  },
  {
    what: "a page of a list stays still while it is read, and its rows stay up to date",
    run: async (stage) => {
      stage.hub.show(essen(120));
      const page = await stage.open({}, "sites?from=50");
      await counts(page.locator(".site-table tbody tr"), 50);
      const before = await namesOn(page);
      stage.hub.show(essen(120, { 110: "unhealthy", 111: "unhealthy" }));
      const update = page.getByRole("button", { name: "The list has changed" });
      await update.waitFor();
      assert.deepEqual(await namesOn(page), before);
      await stage.shot(page, "sites-still", false);
      await update.click();
      await waitFor(async () => assert.equal((await namesOn(page))[0], "Essen 49"));

      const first = await stage.open({}, "sites");
      await first.locator("#site-s-0003").hover();
      stage.hub.show(essen(120, { 5: "unhealthy" }));
      await first.locator("#site-s-0005", { hasText: "unhealthy" }).waitFor();
      assert.deepEqual((await namesOn(first)).slice(0, 3), ["Essen 110", "Essen 111", "Essen 1"]);
    },
  },
  {
    what: "Back returns to the place where a list was left",
    run: async (stage) => {
      stage.hub.show(essen(120));
      for (const [path, viewport] of [
        ["sites", { width: 1360, height: 900 }],
        ["events", { width: 390, height: 500 }],
      ] as const) {
        const page = await stage.open({ viewport }, path);
        const link = page.locator("main a[href^='/sites/s-']").last();
        await link.scrollIntoViewIfNeeded();
        const position = await page.evaluate(() => scrollY);
        assert.ok(position > 100);
        await link.click();
        await page.getByRole("link", { name: "Compare" }).waitFor();
        await page.goBack();
        await link.waitFor();
        await waitFor(async () => assert.equal(await page.evaluate(() => scrollY), position));
      }
    },
  },
  {
    what: "the next page of a list begins at its top",
    run: async (stage) => {
      stage.hub.show(essen(120));
      const page = await stage.open({}, "sites");
      await page.getByRole("link", { name: "Next" }).click();
      await page.getByText("51 to 100 of 120 sites").waitFor();
      const first = await page.locator(".site-table tbody tr").first().boundingBox();
      assert.ok(first !== null && first.y > 0 && first.y < (page.viewportSize()?.height ?? 0));
    },
  },
  {
    what: "selected sites stay ticked after Back, and stay in sight when their list is empty",
    run: async (stage) => {
      stage.hub.show(essen(26, { 1: "failed" }));
      const page = await stage.open({}, "sites?is=failed");
      await counts(page.locator(".site-table tbody tr"), 1);
      await page.getByLabel("Select Essen 1", { exact: true }).check();
      await page.getByRole("link", { name: "Essen 1", exact: true }).click();
      await page.getByRole("link", { name: "Compare" }).waitFor();
      await page.goBack();
      assert.ok(await page.getByLabel("Select Essen 1", { exact: true }).isChecked());
      stage.hub.show(essen(26));
      await page.getByText("No site matches the filter.").waitFor();
      const selection = page.getByRole("group", { name: "Selected sites" });
      await selection.getByText("1 not in this list: Essen 1").waitFor();
      await selection.getByRole("button", { name: "Hold" }).waitFor();
      // The hub of this test does not offer to release the site.
      await counts(selection.getByRole("button", { name: "Release" }), 0);
      await stage.shot(page, "sites-selected-empty", false);
    },
  },
  {
    what: "several sites are selected and held at once, also if one of them refuses",
    run: async (stage) => {
      stage.hub.show(essen(26, { 1: "failed", 2: "offline" }));
      const page = await stage.open({}, "sites");
      for (const name of ["Essen 1", "Essen 2", "Essen 7"])
        await page.getByLabel(`Select ${name}`, { exact: true }).check();
      await stage.shot(page, "sites-selected", false);
      await page.setViewportSize({ width: 390, height: 844 });
      await stage.shot(page, "sites-selected-phone", false);
      await page.getByRole("group", { name: "Selected sites" }).getByRole("button", { name: "Hold" }).click();
      const dialog = page.getByRole("dialog", { name: "Hold 3 sites" });
      await dialog.getByLabel("Reason").fill("stocktaking");
      await dialog.getByLabel("Token", { exact: true }).fill(TOKEN);
      await dialog.getByLabel("Your name").fill("ada");
      const [{ hub }, { length }] = [stage, stage.hub.siteActs];
      const act = hub.actOnSite.bind(hub);
      hub.actOnSite = (command) =>
        command.site === "s-0001" ? Promise.reject(new AppError("usage", "s-0001 is held already")) : act(command);
      try {
        await stage.expecting(REFUSED, async () => {
          await dialog.getByRole("button", { name: "Hold" }).click();
          await dialog.getByText("This was done only in part: Essen 1 is held already").waitFor();
        });
      } finally {
        hub.actOnSite = act;
      }
      const held = hub.siteActs.splice(length).map(({ verb, site, reason }) => `${verb} ${site}: ${reason}`);
      assert.deepEqual(held, ["hold s-0002: stocktaking", "hold s-0007: stocktaking"]);
    },
  },
];
