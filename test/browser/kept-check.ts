import { strict as assert } from "node:assert";
import type { Snapshot } from "../../hub/views/snapshot.ts";
import type { Check } from "./check.ts";
import { calm, memberFor, SHOPS } from "./scenes.ts";

const CLAIM = "v1 PersistentVolumeClaim signage/films";

/** The first two shops keep a volume claim and a namespace of a bundle that was removed. */
function afterRemoval(now: number): Snapshot {
  const members = SHOPS.map((shop) => memberFor(shop, "runs2", now));
  const message = "is kept: the bundle does not allow its deletion (prune.allow)";
  for (const { site } of members.slice(0, 2)) {
    assert.ok(site.report);
    site.report.body.kept = [CLAIM, "v1 Namespace signage"].map((object) => ({ bundle: "signage", object, message }));
  }
  return { ...calm(now), members };
}

export const KEPT_CHECK: Check = {
  what: "the page lists what sites keep after a removal",
  run: async (stage) => {
    stage.hub.show(afterRemoval(Date.now()));
    const page = await stage.open();
    const card = page.locator(".card", { hasText: "2 sites keep objects that signage no longer has" });
    await card.getByText(`${CLAIM} is kept`).waitFor();
    await stage.shot(page, "kept-fleet");
    await card.getByRole("link", { name: "s-0001" }).click();
    await page.getByRole("region", { name: "Good to know" }).getByText(`${CLAIM} is kept`).waitFor();
    await stage.shot(page, "kept-site");
  },
};
