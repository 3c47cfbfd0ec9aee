import { strict as assert } from "node:assert";
import { type Check, counts, REFUSED } from "./check.ts";
import { rolling } from "./scenes.ts";

export const ACCESS_CHECKS: readonly Check[] = [
  {
    what: "somebody whose session ended is asked to sign in, and comes back to the same page",
    run: async (stage) => {
      stage.hub.show(rolling(Date.now()));
      const page = await stage.open({}, "sites/s-0005?open=objects-pos");
      await stage.expecting(REFUSED, async () => {
        // Playwright cannot answer for a shared worker. Without one, the tab has its own stream.
        await page.addInitScript(() => Reflect.deleteProperty(globalThis, "SharedWorker"));
        await page.route("**/api/ui/changes*", (route) => route.fulfill({ status: 401 }));
        await page.reload();
        await page.getByText("You are signed out").waitFor();
        await page.locator('main a[href="/login?to=%2Fsites%2Fs-0005%3Fopen%3Dobjects-pos"]').waitFor();
        await stage.shot(page, "signed-out-light", false);
        await page.unroute("**/api/ui/changes*");
        await page.getByRole("heading", { name: "s-0005" }).waitFor();
      });
    },
  },
  {
    what: "a dialog offers to sign in when the session has expired, and keeps the reason",
    run: async (stage) => {
      stage.hub.show(rolling(Date.now()));
      const page = await stage.open({}, "sites/s-0005");
      const me = { name: "bob", roles: ["operator"], grants: [{ roles: ["operator"] }], session: { until: "" } };
      const signIn = async (): Promise<void> => {
        await page.route("**/api/v1/me", (route) => route.fulfill({ json: me }), { times: 1 });
        await page.evaluate(() => dispatchEvent(new Event("focus")));
        await page.getByText("Sign out").waitFor();
      };
      await signIn();
      await page.getByRole("button", { name: "Hold" }).click();
      const dialog = page.getByRole("dialog");
      await dialog.getByLabel("Reason").fill("a long reason");
      await stage.expecting(REFUSED, async () => {
        await dialog.getByRole("button", { name: "Hold" }).click();
        await dialog.locator('a[href="/login?to=%2Fsites%2Fs-0005"][target="_blank"]').waitFor();
      });
      assert.match(await dialog.innerText(), /Your sign-in has expired, so nothing was changed/);
      assert.doesNotMatch(await dialog.innerText(), /Bearer/);
      await stage.shot(page, "sign-in-expired", false);
      await signIn();
      await counts(dialog.getByLabel("Token", { exact: true }), 0);
      assert.equal(await dialog.getByLabel("Reason").inputValue(), "a long reason");
    },
  },
];
