import { strict as assert } from "node:assert";
import type { Page } from "playwright-core";
import type { Snapshot } from "../../hub/views/snapshot.ts";
import type { RunChanges } from "../../shared/contract/api/rollout.ts";
import type { SiteDetails } from "../../shared/contract/api/site.ts";
import { formatTimestamp } from "../../shared/contract/documents/schema-types.ts";
import { axeViolations } from "./axe.ts";
import { type Check, counts } from "./check.ts";
import { OBJECTS } from "./objects-check.ts";
import { paused, rolling, short } from "./scenes.ts";
import type { Stage } from "./stage.ts";

const DESKTOP = { width: 1440, height: 900 };
const PHONE = { width: 390, height: 844 };
const CRASH = "CrashLoopBackOff: container till exited with code 3, in apps/v1 Deployment shop/till";
const till = (tag: string, digit: string) => `registry.example.com/shop/till:${tag}@sha256:${digit.repeat(64)}`;
const CHANGES: RunChanges = {
  from: "1.1.0",
  images: { removed: [till("1.1.0", "a")], added: [till("1.2.0", "b")] },
  content: {
    objects: [
      { object: "v1 ConfigMap shop/old-rates", action: "delete", fields: [] },
      {
        object: "apps/v1 Deployment shop/till",
        action: "change",
        fields: [
          { path: "/spec/replicas", from: "1", to: "2" },
          {
            path: "/spec/template/spec/containers/0/image",
            from: `"${till("1.1.0", "a")}"`,
            to: `"${till("1.2.0", "b")}"`,
          },
        ],
      },
      {
        object: "v1 Secret shop/login",
        action: "change",
        fields: [{ path: "/data/pin" }],
        words: "(values are not shown)",
      },
    ],
    unchanged: 9,
  },
  missing: null,
};

/** What a person needs on the day when a version fails. */
export const FAILURE_CHECKS: readonly Check[] = [
  {
    what: "a failed rollout shows who released what, and its revert warns of migrated data",
    run: async (stage) => {
      stage.hub.show(paused(Date.now()));
      const jobs = [{ job: "shop/migrate-4 of 1.2.0: complete", sites: 3 }];
      const move = { from: "1.2.0", to: "1.1.0" };
      const groups = [
        { ...move, sites: ["s-0001", "s-0002"] },
        { ...move, sites: ["s-0003", "s-0004"], olderValues: true as const },
      ];
      stage.hub.bundleRevert = { groups, migrated: 3, jobs };
      const page = await stage.open({ viewport: DESKTOP });
      await page.route("**/runs/*/changes", (route) => route.fulfill({ json: CHANGES }));
      await page.getByRole("link", { name: "pos 1.2.0", exact: true }).click();
      assert.match(
        await page.getByRole("region", { name: "Details" }).innerText(),
        /Released by\s+ada\s+File's commit\s+2f81c04be7/,
      );
      const changes = page.getByRole("region", { name: "Changes since 1.1.0" });
      await changes.getByText("registry.example.com/shop/till 1.1.0 1.2.0").waitFor();
      await changes.getByText("shop/old-rates").waitFor();
      await page.getByText("1.2.0 (failed): 4 sites").waitFor();
      await page
        .getByText("4 of 26 sites are updated, and pos is unhealthy at s-0021, which this run has not reached.")
        .waitFor();
      await page.getByText("Both have rolled back to 1.1.0 and are healthy.").waitFor();
      await changes.getByText('till:1.2.0@sha256:bbbbbbbbbbbb"').waitFor();
      const logs = await page.getByRole("link", { name: "Logs of s-0005" }).getAttribute("href");
      assert.equal(logs, "/sites/s-0005#bundle-pos");
      await page.locator(".because").getByText(CRASH).waitFor();
      await page.getByText("Advice and commands").click();
      await page.getByText("Release a fix, or run").waitFor();
      await lookAt(stage, page, "failed-rollout");
      await page.getByRole("button", { name: "Revert" }).click();
      await page
        .getByRole("dialog")
        .getByText("2 sites (s-0001, s-0002) will roll back from 1.2.0 to 1.1.0.")
        .waitFor();
      await page.getByRole("dialog").getByText("old programs run on migrated data").waitFor();
      await page.getByRole("dialog").getByText("Older values and passwords will come back").waitFor();
      await lookAt(stage, page, "failed-revert");
    },
  },
  {
    what: "a failed site says its failure once, and has its Pods open",
    run: async (stage) => {
      const { hub } = stage;
      hub.show(paused(Date.now()));
      hub.siteObjects = { at: Date.now(), objects: OBJECTS };
      const failure = { kind: "failed", bundle: "pos", digest: short(2), code: "unhealthy", words: CRASH } as const;
      const event = { number: 1, at: formatTimestamp(Date.now()), ...failure };
      hub.stored.push({ row: 99, site: "s-0006", at: Date.now(), event });
      const page = await stage.open({ viewport: DESKTOP }, "sites/s-0006");
      await page.getByText("till-5d9c8b7f64-x2v7k").waitFor();
      await page.getByText("Last failure").waitFor();
      await counts(page.getByText(CRASH), 1);
      await lookAt(stage, page, "failed-site", true);
      await page.getByText("Objects with health and drift").click();
      await page.waitForURL(/closed=objects-pos/);
      await counts(page.locator(".tree"), 0);
      await page.getByRole("link", { name: "History" }).click();
      await page.getByRole("region", { name: "Events" }).getByText(CRASH).waitFor();
      hub.stored.pop();
      hub.siteObjects = { missing: "the site is offline" };
    },
  },
  {
    what: "with a failed rollout, its button, its progress and the map are on the first screen",
    run: async (stage) => {
      const scene = paused(Date.now());
      const members = scene.members
        .filter(({ id }) => id <= "s-0008")
        .map((member, index) => ({ ...member, labels: { lat: `${48 + index}`, lon: `${7 + ((index * 3) % 7)}` } }));
      stage.hub.show({ ...scene, members, rollouts: scene.rollouts.slice(0, 2) });
      const page = await stage.open({ viewport: DESKTOP });
      await page.locator(".map-land").waitFor();
      for (const part of [
        page.getByRole("button", { name: "Revert" }),
        page.locator(".stage .bar"),
        page.locator(".map"),
      ]) {
        const box = await part.boundingBox();
        assert.ok(box !== null && box.y + box.height <= DESKTOP.height, `${part} begins at ${box?.y}`);
      }
      await lookAt(stage, page, "failed-fleet", true);
    },
  },
  {
    what: "the fleet tells a failure once, with the site's own cause in the first box",
    run: async (stage) => {
      stage.hub.show(paused(Date.now()));
      const page = await stage.open();
      await page.locator(".card").first().getByText(CRASH).waitFor();
      await counts(page.getByText(CRASH), 1);
      await counts(page.getByText(/because.* failed at 2 of 4 sites/), 1);
      await page.getByRole("link", { name: "2 rolled back" }).click();
      await counts(page.locator(".site-table").getByText(CRASH), 2);
    },
  },
  {
    what: "a site's page says how to get logs that its version forbids, and where its rollback ended",
    run: async (stage) => {
      stage.hub.show(paused(Date.now()));
      const page = await stage.open({}, "rollouts/pos");
      await page.route("**/api/v1/sites/s-0005", async (route) => {
        const details = (await (await route.fetch()).json()) as SiteDetails;
        const bundles = details.bundles.map((bundle) => ({ ...bundle, withoutLogs: [short(2)] }));
        await route.fulfill({ json: { ...details, bundles } });
      });
      await page.getByRole("link", { name: "Logs of s-0005" }).click();
      await page.getByText(/run skerry-agent status at the site.*add logs: .* to bundle\.yaml/).waitFor();
      await page.getByRole("link", { name: "History" }).click();
      await page.locator(".events li", { hasText: /rolled back\s*to pos 1\.1\.0/ }).waitFor();
      await page.unrouteAll({ behavior: "wait" });
    },
  },
  {
    what: "on a phone, the search and its results are on the first screen",
    run: async (stage) => {
      stage.hub.show(paused(Date.now()));
      const page = await stage.open({ viewport: PHONE });
      await page.getByRole("combobox", { name: "Search" }).fill("s-0019");
      await counts(page.getByRole("listbox").getByRole("option"), 1);
      const bottom = await page.getByRole("listbox").evaluate((list) => list.getBoundingClientRect().bottom + scrollY);
      await stage.shot(page, "search-390", false);
      assert.ok(bottom <= PHONE.height, `the result ends at ${bottom}`);
    },
  },
  {
    what: "a suspended site is found by filter and by Find, and says until when",
    run: async (stage) => {
      const until = formatTimestamp(Date.now() + 7_200_000);
      stage.hub.show(withSuspension(rolling(Date.now()), until));
      const words = /pos is suspended until (tomorrow )?\d\d:\d\d by the hub: another printer \(ada\)/;
      const page = await stage.open({ viewport: DESKTOP }, "sites");
      const rows = page.locator(".site-table tbody tr");
      await page.getByLabel("Find").fill("suspended");
      await counts(rows, 1);
      await page.getByLabel("Find").fill("");
      await counts(rows, 26);
      await page.getByLabel("Cause").selectOption("suspended");
      await counts(rows, 1);
      await rows.getByText(words).waitFor();
      await lookAt(stage, page, "suspended-fleet", true);
      await rows.getByRole("link", { name: "s-0004" }).click();
      await page.getByText(words).first().waitFor();
      await page.getByRole("button", { name: "End the suspension of pos" }).waitFor();
      await lookAt(stage, page, "suspended-site");
    },
  },
];

function withSuspension(scene: Snapshot, until: string): Snapshot {
  const body = scene.members.find(({ id }) => id === "s-0004")?.site.report?.body;
  assert.ok(body);
  body.suspended = [{ bundle: "pos", by: "hub", note: "another printer (ada)", seconds: 7200, until }];
  return scene;
}

/** Ends at the width of a phone, in the dark. */
export async function lookAt(stage: Stage, page: Page, name: string, isWholeOnPhone = false): Promise<void> {
  for (const [viewport, colorScheme] of [
    [DESKTOP, "light"],
    [PHONE, "dark"],
  ] as const) {
    await page.setViewportSize(viewport);
    await page.emulateMedia({ colorScheme });
    assert.deepEqual(await axeViolations(page), [], `${name}, ${viewport.width} px`);
    await stage.shot(page, `${name}-${viewport.width}`, isWholeOnPhone && viewport === PHONE);
    assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth), `${name} is too wide`);
  }
}
