import { strict as assert } from "node:assert";
import { sha256Hex } from "../../shared/crypto/sha256.ts";
import { axeViolations } from "./axe.ts";
import type { Check } from "./check.ts";
import { MARKUP, OBJECTS } from "./objects-check.ts";
import { rolling } from "./scenes.ts";

const LOG = {
  bundle: "pos",
  workload: "apps/v1 Deployment shop/till",
  pod: "till-5d9c8b7f64-x2v7k",
  container: "till",
  notes: [],
  lines: ["08:00:01 opening the till", `08:00:02 ${MARKUP}`, `08:00:02 no such key: ${"a1".repeat(90)}`],
};

export const LOGS_CHECKS: readonly Check[] = [
  {
    what: "logs are fetched with a click by a person with the role, and shown as text",
    run: async (stage) => {
      const { hub } = stage;
      hub.show(rolling(Date.now()));
      hub.siteObjects = { at: Date.now(), objects: OBJECTS };
      const openAs = (role: "viewer" | "operator") => {
        const hash = sha256Hex(role);
        hub.people.set(hash, { name: role, hash, roles: [role], emails: [], createdAt: 0 });
        return stage.open({ extraHTTPHeaders: { authorization: `Bearer ${role}` } }, "sites/s-0005?open=objects-pos");
      };
      const viewer = await openAs("viewer");
      await viewer.getByText("till-5d9c8b7f64-x2v7k").waitFor();
      assert.equal(await viewer.getByRole("button", { name: /^Logs/ }).count(), 0);
      const page = await openAs("operator");
      const click = async (name: string, shown: string) => {
        await page.getByRole("button", { name, exact: true }).last().click();
        await page.getByText(shown).waitFor();
      };
      await click("Logs", "No logs: the site is offline.");
      hub.siteLogs = { logs: [LOG], more: 2 };
      await click("Logs before the restart", `08:00:02 ${MARKUP}`);
      const failed = { version: "1.2.0", at: "2026-11-02T08:00:00Z" };
      hub.siteLogs = { logs: [{ ...LOG, failed, notes: ["BackOff: restarting failed container"] }], more: 0 };
      await click("Logs of the failed version", "kept when pos 1.2.0 failed");
      assert.deepEqual(
        hub.logCommands.map(({ query }) => query),
        [
          { workload: "Job/migrate-4", namespace: "shop", of: "current", lines: 100 },
          { workload: "Deployment/till", namespace: "shop", of: "previous", lines: 100 },
          { bundles: ["pos"], of: "failed", lines: 100 },
        ],
      );
      for (const [width, colorScheme] of [
        [1280, "light"],
        [390, "dark"],
      ] as const) {
        await page.setViewportSize({ width, height: 900 });
        await page.emulateMedia({ colorScheme });
        await stage.shot(page, `site-logs-${width}-${colorScheme}`);
        assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth));
        assert.deepEqual(await axeViolations(page), []);
      }
    },
  },
];
