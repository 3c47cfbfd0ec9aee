import { strict as assert } from "node:assert";
import { readFileSync } from "node:fs";
import type { Snapshot } from "../../hub/views/snapshot.ts";
import { axeViolations } from "./axe.ts";
import { type Check, counts } from "./check.ts";
import { paused } from "./scenes.ts";

const DAY_MS = 86_400_000;

/** s-0007 has been offline for nine days, and s-0019 for two hours. */
function longOffline(now: number): Snapshot {
  const scene = paused(now);
  const description = { displayName: '=Köln, "Süd"' };
  const members = scene.members.map((member) =>
    member.id === "s-0007" ? { ...member, description, site: { ...member.site, heardAt: now - 9.5 * DAY_MS } } : member,
  );
  return { ...scene, members };
}

export const SEARCH_CHECKS: readonly Check[] = [
  {
    what: "the key / opens the search on every page, which finds sites, bundles and rollouts",
    run: async (stage) => {
      stage.hub.show(paused(Date.now()));
      const page = await stage.open({}, "events");
      const results = page.getByRole("listbox").getByRole("option");
      const search = async (text: string, first: RegExp) => {
        await page.keyboard.press("/");
        await page.keyboard.type(text);
        await results.first().filter({ hasText: first }).waitFor();
      };
      await search("pos", /^Rolloutpos 1\.2\.0paused$/);
      await results.filter({ hasText: /^Bundlepos/ }).waitFor();
      assert.deepEqual(await axeViolations(page), []);
      await stage.shot(page, "search", false);
      await page.keyboard.press("ArrowDown");
      await page.keyboard.press("Enter");
      await page.waitForURL(/\/bundles\/pos$/);
      await search("offline", /List the 2 sites that match/);
      await page.keyboard.press("Enter");
      await counts(page.locator(".site-table tbody tr"), 2);
      await search("s-0005", /s-0005 rolled back/);
      await results.click();
      await page.getByRole("heading", { name: "s-0005" }).waitFor();
      await page.keyboard.press("/");
      await page.keyboard.type("no/such");
      await page.getByText("No site, bundle, rollout or commit matches.").waitFor();
      assert.equal(await page.getByRole("combobox", { name: "Search" }).inputValue(), "no/such");
      await page.keyboard.press("Escape");
      await counts(page.getByText("No site, bundle, rollout or commit matches."), 0);
    },
  },
  {
    what: "the sites that have been offline for a week are listed, and exported as CSV",
    run: async (stage) => {
      stage.hub.show(longOffline(Date.now()));
      const page = await stage.open({}, "sites");
      const rows = page.locator(".site-table tbody tr");
      await page.getByLabel(/^Offline for/).selectOption("more than an hour");
      await counts(rows, 2);
      await page.getByLabel(/^Offline for/).selectOption("more than a week");
      await counts(rows, 1);
      assert.match(await rows.innerText(), /^=Köln, "Süd"\ns-0007.*offline for 9 d\s+1\.1\.0/s);
      const download = page.waitForEvent("download");
      await page.getByRole("link", { name: "Export as CSV" }).click();
      const [header, row = "", end] = readFileSync(await (await download).path(), "utf8").split("\r\n");
      assert.match(header ?? "", /^\uFEFFsite,name,address,state,offline since,days offline,problems,pos,label /);
      // The apostrophe keeps a spreadsheet from running the name as a formula.
      assert.match(row, /^s-0007,"'=Köln, ""Süd""",,offline,[\d-]+T[\d:]+Z,9,.*,1\.1\.0,north,canary$/);
      assert.equal(end, "");
    },
  },
  {
    what: "the events of one day are listed",
    run: async (stage) => {
      const at = Date.parse("2020-03-01T23:30:00Z");
      const event = { number: 1, at: "2020-03-01T23:30:00Z", kind: "started", words: "late at night" } as const;
      const later = stage.hub.stored.splice(0);
      const moved = later.map((stored) => ({ ...stored, row: stored.row + 1 }));
      stage.hub.stored.push({ row: 1, site: "s-0001", at, event }, ...moved);
      try {
        const page = await stage.open({ timezoneId: "Europe/Berlin" }, "events");
        await page.getByLabel("Day", { exact: true }).fill("2020-03-01");
        await page.getByText("No events in this time.").waitFor();
        stage.hub.completeSince = Date.parse("2020-06-01T10:00:00Z");
        await page.getByLabel("Day", { exact: true }).fill("2020-03-02");
        await page.getByText("The events are complete only since 1 Jun 2020 12:00").waitFor();
        await page.getByText("late at night").waitFor();
        await counts(page.locator(".events li"), 1);
      } finally {
        stage.hub.completeSince = null;
        stage.hub.stored.splice(0, Number.POSITIVE_INFINITY, ...later);
      }
    },
  },
  {
    what: "the pages of a search for events skip none",
    run: async (stage) => {
      const many = Array.from({ length: 1_100 }, (_, index) => {
        const row = index + 1;
        const event = { number: row, at: "2020-03-01T23:30:00Z", kind: "started", words: `boot ${row}.` } as const;
        return { row, site: "s-0001", at: Date.now(), event };
      });
      const before = stage.hub.stored.splice(0, Number.POSITIVE_INFINITY, ...many);
      try {
        const page = await stage.open({}, "events?find=boot");

        for (const last of [1001, 901, 801, 701, 601, 501, 401, 301, 201, 101]) {
          await page.getByText(`boot ${last}.`).waitFor();
          await counts(page.locator(".events li"), 100);
          await page.getByRole("link", { name: "Older" }).click();
        }
        await counts(page.locator(".events li"), 100);
      } finally {
        stage.hub.stored.splice(0, Number.POSITIVE_INFINITY, ...before);
      }
    },
  },
  {
    what: "each count of the fleet's page leads to a list of exactly that many sites in that state",
    run: async (stage) => {
      stage.hub.show(paused(Date.now()));
      const page = await stage.open();
      const states = await page.locator(".site-totals a").allTextContents();
      assert.ok(states.length >= 5, states.join());
      for (const text of states) {
        const [, count, state = ""] = /^(\d+) (.*)$/.exec(text) ?? [];
        await page.getByRole("link", { name: text, exact: true }).click();
        await counts(page.locator(".site-table tbody tr"), Number(count));
        await counts(page.getByRole("cell", { name: new RegExp(`^${state}( for .*)?$`) }), Number(count));
        await page.goBack();
      }
      await page.getByRole("link", { name: "Sites", exact: true }).click();
      await page.getByLabel("Find").fill("healthy");
      await counts(page.locator(".site-table tbody tr"), Number.parseInt(states[0] ?? "", 10));
    },
  },
];
