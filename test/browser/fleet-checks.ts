import { strict as assert } from "node:assert";
import { type Check, counts } from "./check.ts";
import { KEPT_CHECK } from "./kept-check.ts";
import { MACHINES_CHECK } from "./machines-check.ts";
import { NETWORK_CHECK } from "./network-check.ts";
import { calm, crowd, paused, rolling, SHOPS } from "./scenes.ts";
import { letMachinesAsk } from "./waiting-scene.ts";
import { ATTENTION_TEXTS, SITE_TEXTS, warnings } from "./warnings-scene.ts";

const AWAY =
  /ERR_CONNECTION_REFUSED|ERR_INCOMPLETE_CHUNKED|ERR_EMPTY_RESPONSE|ERR_CONNECTION_RESET|Failed to load resource/;

export const FLEET_CHECKS: readonly Check[] = [
  MACHINES_CHECK,
  NETWORK_CHECK,
  KEPT_CHECK,
  {
    what: "the fleet shows what needs attention, the runs, a cell for each site, and why it waits",
    run: async (stage) => {
      stage.hub.show(paused(Date.now()));
      const page = await stage.open();
      const attention = await page.getByRole("region", { name: "Needs attention" }).innerText();
      assert.match(attention, /pos 1\.2\.0 is paused[\s\S]*failed at 2 of 4 sites in wave canary/);
      assert.match(attention, /rollouts\/kiosk\.yaml starts no run/);
      await counts(page.locator(".cell"), SHOPS.length);
      assert.match(await page.getByRole("list", { name: "Stages of pos" }).innerText(), /4 of 26 \(paused\)/);
      const width = async (part: string) => (await page.locator(part).boundingBox())?.width ?? 0;
      assert.equal(Math.round((26 * (await width(".stage .bar .tone-good"))) / (await width(".stage .bar"))), 4);
      await page.getByRole("link", { name: "List all 26 sites" }).click();
      await counts(page.locator(".site-table tbody tr"), SHOPS.length);
      assert.match(
        await page.locator("#site-s-0005").innerText(),
        /rolled back\s+1\.1\.0\s[^→]*has rolled back from pos 1\.2\.0 to 1\.1\.0: CrashLoopBackOff/,
      );
    },
  },
  {
    what: "a site with two problems is on two cards, and each card has its own buttons",
    run: async (stage) => {
      const scene = paused(Date.now());
      const hold = { who: "ada", reason: "stock-taking", at: Date.now() - 60_000 };
      const members = scene.members.map((each) =>
        each.id === "s-0005" ? { ...each, site: { ...each.site, hold } } : each,
      );
      stage.hub.show({ ...scene, members });
      const page = await stage.open();
      const cards = page.locator(".card", { hasText: "s-0005" });
      await counts(cards, 2);
      assert.match(await cards.first().innerText(), /^pos 1\.2\.0 is paused/);
      assert.deepEqual(await cards.first().getByRole("button").allInnerTexts(), ["Revert", "Retry failed", "Resume"]);
      assert.match(await cards.last().innerText(), /^1 site is held from the hub[\s\S]*stock-taking/);
      assert.deepEqual(await cards.last().getByRole("button").allInnerTexts(), ["Release s-0005", "Mark as known"]);
      await counts(page.getByText("skerry site release s-0005").filter({ visible: true }), 0);
      await cards.last().getByText("Advice and commands").click();
      await page.getByText("skerry site release s-0005").waitFor();
      await stage.shot(page, "other-problems");
    },
  },
  {
    what: "a site is found by its display name, and its page has the address and the machine",
    run: async (stage) => {
      const scene = calm(Date.now());
      const description = { displayName: "Köln Süd", address: "Ring 1, Köln", hostname: "box-3", serial: "004711" };
      const members = scene.members.map((member) => (member.id === "s-0003" ? { ...member, description } : member));
      stage.hub.show({ ...scene, members });
      // This is the address that the list had before it got a page of its own.
      const page = await stage.open({}, "?find=süd");
      await counts(page.locator(".site-table tbody tr"), 1);
      assert.match(await page.locator("#site-s-0003").innerText(), /Köln Süd/);
      await stage.shot(page, "name-list");
      await page.locator("#site-s-0003").getByRole("link").click();
      await page.getByRole("heading", { name: "Köln Süd" }).waitFor();
      for (const text of ["Sites / s-0003", "Ring 1, Köln", "box-3", "004711"]) await page.getByText(text).waitFor();
      await stage.shot(page, "name-site");
    },
  },
  {
    what: "an offline site is shown, but is not a problem",
    run: async (stage) => {
      stage.hub.show(calm(Date.now()));
      const page = await stage.open();
      await page.getByText("Nothing needs you.").waitFor();
      await page.getByRole("link", { name: "1 offline" }).click();
      await counts(page.locator(".site-table tbody tr"), 1);
      assert.match(await page.locator("#site-s-0019").innerText(), /offline for 2 h\s/);
    },
  },
  {
    what: "warnings of sites are counted, and explained on the page of the site",
    run: async (stage) => {
      stage.hub.show(warnings(Date.now()));
      const page = await stage.open();
      const attention = (
        await page.getByRole("region", { name: /Needs attention|Older trouble/ }).allInnerTexts()
      ).join("\n");
      for (const text of ATTENTION_TEXTS) assert.match(attention, text);
      assert.ok(!attention.includes("s-0014"), "a retired site is not a problem");
      await page.getByRole("link", { name: "2 sites run a version of pos that" }).click();
      await counts(page.locator(".site-table tbody tr"), 2);
      assert.match(page.url(), /\/sites\?cause=flagged/);
      for (const [site, text] of SITE_TEXTS) {
        await page.goto(new URL(`/sites/${site}`, page.url()).href);
        await page.getByRole("heading", { name: site }).waitFor();
        assert.match(await page.locator("main").innerText(), text);
      }
    },
  },
  {
    what: "problems of the hub come first, and a site with a full disk is named with its cause",
    run: async (stage) => {
      const scene = calm(Date.now());
      const message = "the disk is full, so the change is not stored";
      const body = scene.members.find(({ id }) => id === "s-0003")?.site.report?.body;
      if (body !== undefined) body.problem = { kind: "storage", message };
      stage.hub.show({
        ...scene,
        dependencies: [
          { name: "database", state: "ok", message: "the hub's last write has succeeded" },
          { name: "repository", state: "failed", message: "the server answers 401" },
          { name: "standby", state: "warning", message: "hub-1 lacks pos 1.2.0" },
          { name: "receivers", state: "unused", untried: true, message: "no alert has been sent to slack" },
        ],
      });
      const page = await stage.open();
      assert.match(
        await page.getByRole("region", { name: "Needs attention" }).innerText(),
        /cannot read the fleet repository, or a part of it\s*the server answers 401.*1 site cannot write to its disk.*s-0003/s,
      );
      await stage.shot(page, "problems");
      await page.getByText("A standby hub is not ready to take over").click();
      await page.getByText("the hub's last write has succeeded").waitFor();
      assert.match(
        await page.getByRole("region", { name: "Hub", exact: true }).innerText(),
        /database\s+ok.*repository\s+failed.*standby\s+warning\s+hub-1 lacks pos 1.2.0.*receivers\s+not tried yet/s,
      );
      await stage.shot(page, "dependencies");
      await page.getByRole("link", { name: "1 site cannot write to its disk" }).click();
      await page.getByRole("region", { name: "What is wrong here" }).getByText(message).waitFor();
    },
  },
  {
    what: "the open alerts say which receivers they have not reached, and lead to their entries",
    run: async (stage) => {
      const common = { openedAt: new Date(Date.now() - 600_000).toISOString(), subjects: 1, total: 1, waitsFor: [] };
      const alerts = [
        {
          ...common,
          id: "a",
          title: "pos is unhealthy at 40 sites",
          severity: "critical",
          total: 40,
          subjects: 31,
          deliveredTo: ["email"],
          waitsFor: ["slack"],
        },
        {
          ...common,
          id: "b",
          title: "Essen 1 is offline",
          severity: "warning",
          path: "/sites/s-0003",
          deliveredTo: ["email", "slack"],
        },
      ];
      stage.hub.show({ ...calm(Date.now()), alerts: () => alerts });
      const page = await stage.open();
      await page.getByText("2 open alerts, 1 not delivered").click();
      await page.getByRole("link", { name: "Essen 1 is offline" }).waitFor();
      assert.match(
        await page.getByRole("region", { name: "Alerts" }).innerText(),
        /40 sites\s+critical.*now has 31\. Not delivered to slack\. Delivered to email\..*Essen 1.*Delivered to email, slack/s,
      );
      await stage.shot(page, "alerts");
      await page.getByRole("link", { name: "Essen 1 is offline" }).click();
      await page.waitForURL(/sites\/s-0003/);
    },
  },
  {
    what: "filter, sorting and grouping are in the address, and back and forward work",
    run: async (stage) => {
      stage.hub.show(paused(Date.now()));
      const page = await stage.open();
      await page.getByLabel("Show the sites").selectOption("ring");
      await page.getByRole("heading", { name: /^canary 6 sites/ }).waitFor();
      assert.match(page.url(), /\?by=ring$/);
      await page.getByRole("link", { name: "Sites", exact: true }).click();
      const rows = page.locator(".site-table tbody tr");
      await page.getByLabel("Find").fill("region=north");
      await counts(rows, 9);
      await page.getByRole("button", { name: "2 offline", exact: true }).click();
      await counts(rows, 2);
      await page.getByRole("link", { name: "Site", exact: true }).click();
      assert.match(page.url(), /\?find=region%3Dnorth&is=offline&sort=site$/);
      await page.reload();
      await counts(rows, 2);
      await page.getByRole("link", { name: "s-0007", exact: true }).click();
      await page.getByRole("heading", { name: "s-0007" }).waitFor();
      await page.goBack();
      await counts(rows, 2);
      await page.goForward();
      await page.getByRole("heading", { name: "s-0007" }).waitFor();
      await page.locator("h1:focus").or(page.locator("h1")).waitFor();
    },
  },
  {
    what: "sites with coordinates are on a map, and a click on a place shows its sites",
    run: async (stage) => {
      const scene = paused(Date.now());
      const members = scene.members.map((member, index) => {
        // The last shop is next door to the first.
        const [lat, lon] = [54 + (index % 5) * 0.4, 9 + (Math.floor(index / 5) % 5) * 0.7];
        return { ...member, labels: { ...member.labels, lat: lat.toFixed(2), lon: `${lon.toFixed(2)}E` } };
      });
      stage.hub.show({ ...scene, members });
      const page = await stage.open();
      await page.getByRole("link", { name: "s-0005 rolled back" }).first().waitFor();
      await page.locator(".map-land").waitFor();
      await stage.shot(page, "map-light");
      // The sites do not wait for the land.
      await page.route("**/countries-*.js", () => {});
      await page.reload({ waitUntil: "commit" });
      await page.getByRole("link", { name: "s-0005 rolled back" }).first().waitFor();
      assert.equal(await page.locator(".map-land").count(), 0);
      await page.setViewportSize({ width: 390, height: 800 });
      await page
        .locator(".map a", { has: page.locator(".map-count") })
        .first()
        .click();
      await page.waitForURL(/\/sites\?area=/);
      await counts(page.locator(".site-table tbody tr"), 2);
      await page.getByRole("link", { name: "Show all" }).click();
      await counts(page.locator(".site-table tbody tr"), SHOPS.length);
    },
  },
  {
    what: "machines that want to join, and sites that connect without proof",
    run: async (stage) => {
      await letMachinesAsk(stage.joins);
      stage.connections.set("s-0003", null).set("s-0004", { proxy: "O=Shops, CN=Shops Web Filter" });
      stage.hub.show(calm(Date.now()));
      const page = await stage.open({ viewport: { width: 390, height: 800 } });
      await page.getByRole("link", { name: "5 machines wait to join" }).click();
      const waiting = page.getByRole("region", { name: "Waiting to join" });
      await counts(waiting.locator(".machine"), 5);
      const words = await waiting.innerText();
      assert.match(words, /^s-0033[\s\S]*2 machines want to be s-0033: find out which one is right/m);
      assert.match(words, /s-0005\s*exists already: a replacement\s*nuc-32\s*serial number GEKN0320/);
      assert.match(words, /any site\s*<b>localhost<\/b>[\s\S]*without a join file/);
      await stage.shot(page, "waiting-narrow");
      await page.getByRole("link", { name: "1 site without proof of identity" }).click();
      await counts(page.locator(".site-table tbody tr"), 1);
      await page.getByRole("link", { name: "s-0003", exact: true }).last().click();
      await page.getByText("connects without proof of its identity").waitFor();
      await stage.joins.revoke("stores-7", "ada");
    },
  },
  {
    what: "a lost connection is shown, and the page connects again",
    run: async (stage) => {
      stage.hub.show(rolling(Date.now()));
      const page = await stage.open();
      await page.evaluate(() => document.body.setAttribute("data-same", "yes"));
      await stage.expecting(AWAY, async () => {
        await stage.stopHub();
        await page.getByText(/No connection to the hub since \d\d:\d\d:\d\d/).waitFor();
        await stage.shot(page, "lost-light", false);
        stage.hub.show(paused(Date.now()));
        await stage.startHub();
        await page.getByText("Live", { exact: true }).waitFor();
      });
      await page.getByRole("link", { name: "pos 1.2.0 is paused" }).waitFor();
      assert.equal(await page.locator("body").getAttribute("data-same"), "yes");
    },
  },
  {
    what: "10,000 sites are counts for each group, with few elements",
    run: async (stage) => {
      stage.hub.show(crowd(10_000, Date.now()));
      const page = await stage.open();
      await counts(page.locator(".group"), 3);
      const hasFewElements = async () => {
        const elements = await page.locator("*").count();
        assert.ok(elements <= 3_000, `${elements} elements`);
      };
      await hasFewElements();
      await stage.shot(page, "crowd-light", false);
      await page.getByRole("link", { name: "Sites", exact: true }).click();
      await page.getByText("1 to 50 of 10,000 sites").waitFor();
      await hasFewElements();
      await page.goBack();
      await page.getByRole("link", { name: "35 rolled back region=south" }).click();
      await counts(page.locator(".site-table tbody tr"), 35);
      await page.getByLabel("Find").fill("s-01999");
      await page.getByRole("button", { name: "rolled back", pressed: true }).click();
      await counts(page.locator(".site-table tbody tr"), 1);
    },
  },
];
