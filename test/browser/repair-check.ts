import { strict as assert } from "node:assert";
import type { BundleVersion } from "../../hub/repository/repository-state.ts";
import { sha256Hex } from "../../shared/crypto/sha256.ts";
import { NO_PAPER, RUNNING, runAnswer } from "../support/action-run.ts";
import { axeViolations } from "./axe.ts";
import type { Check } from "./check.ts";
import { OBJECTS } from "./objects-check.ts";
import { rolling } from "./scenes.ts";

export const REPAIR_CHECKS: readonly Check[] = [
  {
    what: "a workload is restarted and a bundle suspended from the page of a site, but not during an update",
    run: async (stage) => {
      const { hub } = stage;
      const scene = rolling(Date.now());
      const showIn = (state: "verifying" | "committed"): void => {
        const items = scene.members.find(({ id }) => id === "s-0005")?.site.report?.body.items;
        for (const item of items ?? []) item.state = state;
        hub.show({ ...scene });
      };
      showIn("verifying");
      hub.siteObjects = { at: Date.now(), objects: OBJECTS };
      const hash = sha256Hex("operator");
      hub.people.set(hash, { name: "operator", hash, roles: ["operator"], emails: [], createdAt: 0 });
      const page = await stage.open({}, "sites/s-0005?open=objects-pos");
      await page
        .locator(".tree code", { hasText: /^till$/ })
        .first()
        .waitFor();
      assert.equal(await page.getByRole("button", { name: /^(Restart|Suspend) / }).count(), 0);
      await stage.shot(page, "site-updating");
      showIn("committed");
      await page.reload();
      const dialog = page.getByRole("dialog");
      for (const [button, submit] of [
        ["Restart till", "Restart"],
        ["Suspend pos", "Suspend"],
      ] as const) {
        await page.getByRole("button", { name: button, exact: true }).click();
        await dialog.getByLabel("Reason").fill("it hangs");
        await dialog.getByLabel("Token", { exact: true }).fill("operator");
        await stage.shot(page, `site-${submit.toLowerCase()}`);
        assert.deepEqual(await axeViolations(page), []);
        await dialog.getByRole("button", { name: submit }).click();
        await dialog.getByText(`s-0005: ${submit.toLowerCase()} is done`).waitFor();
        await dialog.getByRole("button", { name: "Close" }).click();
      }
      assert.deepEqual(
        hub.operationCommands.map(({ request }) => request),
        [
          { do: "restart", workload: "Deployment/till", namespace: "shop" },
          { do: "suspend", bundles: ["pos"], for: "1h", note: "it hangs (operator)" },
        ],
      );
    },
  },
  {
    what: "an action runs from the page of a site, which shows its result after a lost answer",
    run: async (stage) => {
      const { hub } = stage;
      const scene = rolling(Date.now());
      const items = scene.members.find(({ id }) => id === "s-0005")?.site.report?.body.items;
      const parameters = { PRINTER: { enum: ["back", "front"], default: "front" }, COPIES: { pattern: "^[1-9]$" } };
      const action = { description: "Prints a test receipt.", sites: {}, timeout: "1m", parameters };
      const actions = { "printer-test": action, reboot: { ...action, sites: { region: "moon" } } };
      const digest = items?.find(({ bundle }) => bundle === "pos")?.digest;
      const version = { kind: "accepted", digest, pair: [1, 1], actions } as unknown as BundleVersion;
      for (const item of items ?? []) item.state = "committed";
      const bundles = new Map([["pos", new Map([["1.4.2", version]])]]);
      hub.show({ ...scene, bundles });
      const hash = sha256Hex("operator");
      hub.people.set(hash, { name: "operator", hash, roles: ["operator"], emails: [], createdAt: 0 });
      hub.operationCommands.length = 0;
      hub.nextOperationOutcomes.push({ isUnanswered: true }, ...[RUNNING, NO_PAPER, {}].map(runAnswer));
      const page = await stage.open({}, "sites/s-0005");
      await page.getByRole("button", { name: "Run printer-test" }).click();
      assert.equal(await page.getByText("Run reboot").count(), 0);
      const dialog = page.getByRole("dialog");
      await dialog.getByLabel("PRINTER").selectOption("back");
      await dialog.getByLabel("COPIES").fill("2");
      await dialog.getByLabel("Reason").fill("no receipts");
      await dialog.getByLabel("Token", { exact: true }).fill("operator");
      await stage.shot(page, "site-action");
      assert.deepEqual(await axeViolations(page), []);
      await stage.expecting(/status of 503/, async () => {
        await dialog.getByRole("button", { name: "Run" }).click();
        await page.getByText("printer-test failed with exit code 3.").waitFor();
      });
      await page.getByText("no paper").waitFor();
      await stage.shot(page, "site-action-result");
      assert.deepEqual(await axeViolations(page), []);
      await page.getByRole("button", { name: "Last result of printer-test" }).click();
      await page.getByText("printer-test succeeded with exit code 0.").waitFor();
      for (const item of items ?? []) item.state = "verifying";
      hub.show({ ...scene, bundles });
      await page.reload();
      await page.getByText("the actions of other bundles still run").waitFor();
      assert.equal(await page.getByRole("button", { name: "Run printer-test" }).count(), 0);
      await stage.shot(page, "site-action-refused");
      assert.deepEqual(await axeViolations(page), []);
      hub.show(rolling(Date.now()));
      const [first, ...later] = hub.operationCommands.map(({ request }) => request);
      assert.ok(first?.do === "run");
      assert.deepEqual(first.parameters, { PRINTER: "back", COPIES: "2" });
      const last = { do: "result", bundle: "pos", action: "printer-test" };
      assert.deepEqual(later, [{ ...last, id: first.id }, { ...last, id: first.id }, last]);
    },
  },
];
