import { strict as assert } from "node:assert";
import type { Snapshot } from "../../hub/views/snapshot.ts";
import { sha256Hex } from "../../shared/crypto/sha256.ts";
import { axeViolations } from "./axe.ts";
import { type Check, counts } from "./check.ts";
import { OBJECTS } from "./objects-check.ts";
import { calm, memberFor, paused, rolling } from "./scenes.ts";
import { TOKEN } from "./stage.ts";

const OPERATIONS = /^(Logs|Restart|Suspend|End the suspension)/;

/** The site s-0001 has the name Essen 1, and so on. */
function named(scene: Snapshot): Snapshot {
  const members = scene.members.map((member) => ({
    ...member,
    description: { displayName: `Essen ${Number(member.id.slice(2))}` },
  }));
  return { ...scene, members };
}

export const OFFER_CHECKS: readonly Check[] = [
  {
    what: "neither a viewer nor an offline site gets buttons for logs and repairs, and a queued retry is shown",
    run: async (stage) => {
      const { hub } = stage;
      const shop = { id: "s-0001", labels: {} };
      hub.show({ ...calm(Date.now()), members: [memberFor(shop, undefined, Date.now())] });
      const reason = "is not ready: CrashLoopBackOff: container till exited with code 3";
      const objects = OBJECTS.map((each) => ({
        ...each,
        objects: [{ ...each.objects[0], object: "apps/v1 Deployment shop/till", reason }],
      }));
      hub.siteObjects = { at: Date.now(), objects };
      const openAs = async (role: "viewer" | "operator") => {
        const hash = sha256Hex(role);
        hub.people.set(hash, { name: role, hash, roles: [role], emails: [], createdAt: 0 });
        const extraHTTPHeaders = { authorization: `Bearer ${role}` };
        const page = await stage.open({ extraHTTPHeaders }, "sites/s-0001?open=objects-pos");
        // This tab needs the same answer of the hub as the buttons.
        await page.getByRole("link", { name: "Compare" }).click();
        await page.locator("[aria-current]", { hasText: "Compare" }).waitFor();
        await counts(page.locator(".loading"), 0);
        await page.goBack();
        await page.getByText("till-5d9c8b7f64-x2v7k").waitFor();
        return page;
      };
      await counts((await openAs("viewer")).getByRole("button", { name: OPERATIONS }), 0);
      const page = await openAs("operator");
      await counts(page.getByRole("button", { name: OPERATIONS }), 4);
      assert.match(await page.locator(".tree").innerText(), /till unhealthy\nnot ready: CrashLoopBackOff/);
      await stage.shot(page, "site-offers");

      const away = memberFor(shop, "offline", Date.now());
      const set = [1, 99] as const;
      const orders = { pos: { verb: "retry", who: "ada", reason: "the disk was replaced", set } } as const;
      const digest = away.site.report?.body.items[0]?.digest ?? "";
      const assigned = { pos: { run: "pos-1", digest, values: "", record: 1, introduced: set, at: Date.now() } };
      hub.show({ members: [{ ...away, assigned, site: { ...away.site, orders } }] });
      await page.getByText("The retry of pos waits until the site connects").waitFor();
      await counts(page.getByRole("button", { name: OPERATIONS }), 0);
      assert.deepEqual(await axeViolations(page), []);
      await stage.shot(page, "site-queued");
    },
  },
  {
    what: "the page of an unknown rollout does not claim that its file is missing, because a role may hide it",
    run: async (stage) => {
      const page = await stage.open({}, "rollouts/pos-south");
      await page.getByText("has no rollouts/pos-south.yaml, or you may not see it").waitFor();
    },
  },
  {
    what: "a site is skipped by its name",
    run: async (stage) => {
      stage.hub.show(named(rolling(Date.now())));
      const page = await stage.open({}, "rollouts/pos?open=actions");
      await page.getByRole("button", { name: "Skip a site" }).click();
      const dialog = page.getByRole("dialog");
      await dialog.getByLabel("Site").fill("essen");
      await dialog.getByText("Several sites match").waitFor();
      assert.ok(await dialog.getByRole("button", { name: "Skip" }).isDisabled());
      await dialog.getByLabel("Site").fill("essen 2");
      await dialog.getByText("This skips Essen 2 (s-0002).").waitFor();
      await dialog.getByLabel("Reason").fill("closed for works");
      await dialog.getByLabel("Token", { exact: true }).fill(TOKEN);
      await dialog.getByLabel("Your name").fill("ada");
      assert.deepEqual(await axeViolations(page), []);
      await stage.shot(page, "skip-dialog", false);
      const request = page.waitForRequest("**/skip");
      await dialog.getByRole("button", { name: "Skip" }).click();
      assert.equal((await request).postDataJSON().site, "s-0002");
      await counts(page.locator("dialog[open]"), 0);
    },
  },
  {
    what: "a preview names all its sites, also those that the page has not mentioned",
    run: async (stage) => {
      stage.hub.show(named(paused(Date.now())));
      const before = stage.hub.bundleRevert;
      stage.hub.bundleRevert = { groups: [{ sites: ["s-0002", "s-0025", "s-0026"], from: "1.2.0", to: "1.1.0" }] };
      const page = await stage.open({}, "rollouts/pos");
      await page.getByRole("button", { name: "Revert", exact: true }).click();
      await page.getByRole("dialog").getByText("3 sites (Essen 2, Essen 25, Essen 26) will roll back").waitFor();
      stage.hub.bundleRevert = before;
    },
  },
];
