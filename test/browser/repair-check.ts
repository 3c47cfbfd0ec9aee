import { strict as assert } from "node:assert";
import { sha256Hex } from "../../shared/crypto/sha256.ts";
import { axeViolations } from "./axe.ts";
import type { Check } from "./check.ts";
import { OBJECTS } from "./objects-check.ts";
import { rolling } from "./scenes.ts";

export const REPAIR_CHECKS: readonly Check[] = [
  {
    what: "a workload is restarted and a bundle suspended from the page of a site",
    run: async (stage) => {
      const { hub } = stage;
      hub.show(rolling(Date.now()));
      hub.siteObjects = { at: Date.now(), objects: OBJECTS };
      const hash = sha256Hex("operator");
      hub.people.set(hash, { name: "operator", hash, roles: ["operator"], emails: [], createdAt: 0 });
      const page = await stage.open({}, "sites/s-0005?open=objects-pos");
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
        hub.repairCommands.map(({ request }) => request),
        [
          { do: "restart", workload: "Deployment/till", namespace: "shop" },
          { do: "suspend", bundles: ["pos"], for: "1h", note: "it hangs (operator)" },
        ],
      );
    },
  },
];
