import { strict as assert } from "node:assert";
import { lostDecisions } from "../../hub/fleet/lost-decisions.ts";
import { availableVerbs } from "../../hub/rollout/requests/verb-rules.ts";
import type { StableVersion, Standing } from "../../hub/rollout/status/standing.ts";
import type { Snapshot } from "../../hub/views/snapshot.ts";
import type { BehindReason } from "../../shared/texts/behind-reasons.ts";
import { completed } from "../hub/rollout/outlook.ts";
import { sampleOf, specOf } from "../hub/rollout/samples.ts";
import { type Check, counts } from "./check.ts";
import { lookAt } from "./failure-checks.ts";
import { calm, memberFor, runFor, SHOPS } from "./scenes.ts";

/** Version 1.2.0 has completed, and the shops in `late` still run 1.1.0. */
function withLateShops(
  late: Readonly<Record<string, BehindReason>>,
  pausedBy: StableVersion["pausedBy"] = null,
  serves?: ReadonlySet<string>,
): Snapshot {
  const now = Date.now();
  const outcomes = Object.fromEntries(SHOPS.map(({ id }) => [id, id in late ? "pending" : "succeeded"] as const));
  const spec = specOf({ windows: [{ cron: "0 2 * * *", for: "1h", zone: "UTC" }] });
  const run = { ...runFor(outcomes, { kind: "completed", at: now - 60_000 }, now), spec };
  const behind = new Map(Object.entries(late).map(([site, reason]) => [site, { reason }]));
  const stable = { run: run.id, target: run.target, isStopped: false, pausedBy };
  const standing: Standing = {
    rollout: "pos",
    bundle: "pos",
    stable,
    candidate: null,
    isStopped: false,
    behind,
    ...(serves && { serves }),
  };
  const outlook = completed({
    healthy: SHOPS.length - behind.size,
    of: SHOPS.length,
    behind: sampleOf("pending", ...behind.keys()),
  });
  const scene = calm(now);
  return {
    ...scene,
    members: SHOPS.map((shop) => memberFor(shop, shop.id in late ? undefined : "runs2", now)),
    runs: [...scene.runs, { run, ...outlook, ...availableVerbs(run, [], standing) }],
    standings: [standing],
  };
}

export const BEHIND_CHECKS: readonly Check[] = [
  {
    what: "sites that are behind are counted and listed with their reasons, until they have caught up",
    run: async (stage) => {
      stage.hub.show(withLateShops({ "s-0010": "window", "s-0011": "window", "s-0012": "pinned" }));
      const page = await stage.open({}, "rollouts/pos");
      await page.getByText("stable 1.2.0, no candidate, 3 sites behind").waitFor();
      await page.getByRole("link", { name: "Sites", exact: true }).click();
      await page.getByLabel("Cause").selectOption({ label: "behind" });
      await counts(page.locator(".site-table tbody tr"), 3);
      assert.match(await page.locator("#site-s-0010").innerText(), /1\.1\.0 instead of 1\.2\.0.*opens .*at 02:00/);
      await lookAt(stage, page, "behind-fleet");
      await page.getByRole("link", { name: "Fleet", exact: true }).click();
      await page.getByRole("link", { name: "pos 1.2.0", exact: true }).click();
      const list = page.getByRole("region", { name: "Sites that are behind" });
      assert.match(await list.innerText(), /s-0010\s+s-0011\s+.*window.*\s+s-0012\s+.*pinned/);
      await lookAt(stage, page, "behind-rollout");
      stage.hub.show(withLateShops({}));
      await counts(page.getByText("behind"), 0);
    },
  },
  {
    what: "a rollout without a file names the sites that it still serves, and can be ended",
    run: async (stage) => {
      stage.hub.show(withLateShops({}, null, new Set(["s-0010", "s-0011"])));
      const page = await stage.open();
      await page.getByText("This concerns s-0010, s-0011").waitFor();
      await lookAt(stage, page, "deleted-fleet");
      await page.getByRole("link", { name: "Rollout pos has no file, but still serves 2 sites" }).click();
      await page.getByRole("heading", { level: 1, name: "pos 1.2.0" }).waitFor();
      await page.getByRole("button", { name: "Abort" }).click();
      await page.getByRole("dialog").getByText("The rollout has no file, and ends").waitFor();
      await lookAt(stage, page, "deleted-rollout");
    },
  },
  {
    what: "sites that are behind after failures or an upgrade can be resumed from their completed run",
    run: async (stage) => {
      const failed = [{ site: "s-0012", outcome: "reverted", code: "unhealthy" } as const];
      const verdict = {
        kind: "failures",
        wave: "rest",
        sites: { count: 1, first: failed },
        ended: 1,
        over: "0%",
      } as const;
      for (const [name, scene] of [
        ["failures", withLateShops({ "s-0010": "failures", "s-0012": "failed" }, { kind: "gate", verdict })],
        ["upgrade", withLateShops({ "s-0010": "upgrade", "s-0012": "pinned" })],
      ] as const) {
        stage.hub.show(scene);
        const page = await stage.open({}, "rollouts/pos");
        await page.getByText("skerry rollout resume pos").filter({ visible: true }).first().waitFor();
        await lookAt(stage, page, `behind-${name}`);
        await page.getByRole("button", { name: "Resume" }).click();
        assert.match(await page.getByRole("dialog").innerText(), /1 site would get another version:\s+s-0010\s+runs/);
      }
    },
  },
  {
    what: "the dialog that resumes a restored fleet names the sites that are behind and would catch up",
    run: async (stage) => {
      stage.hub.show(withLateShops({ "s-0010": "restore", "s-0011": "restore", "s-0012": "pinned" }));
      const page = await stage.open();
      await page.getByRole("button", { name: "Resume all" }).click();
      assert.match(
        await page.getByRole("dialog").innerText(),
        /2 sites would .*\s+s-0010\s+s-0011\s+runs pos 1\.1\.0 instead of 1\.2\.0/,
      );
      await lookAt(stage, page, "behind-restore");
      await page.getByRole("dialog").getByRole("link", { name: "s-0010" }).click();
      await counts(page.locator("dialog[open]"), 0);
    },
  },
  {
    what: "a hub that may have lost decisions says since when, and offers to resume",
    run: async (stage) => {
      const restored = lostDecisions("this hub was restored from a copy", Date.UTC(2026, 11, 1));
      stage.hub.show({ ...withLateShops({}), restored });
      const page = await stage.open({ timezoneId: "UTC" });
      await page.getByText(/a pause or a revert since 1 Dec (2026 )?00:00 may have been lost/).waitFor();
      await page.getByRole("button", { name: "Resume all" }).waitFor();
      await lookAt(stage, page, "lost-decisions");
      stage.hub.show({ restored: undefined } as object);
    },
  },
];
