import { type Check, REFUSED } from "./check.ts";
import { rolling } from "./scenes.ts";

export const ACCESS_CHECKS: readonly Check[] = [
  {
    what: "somebody whose session ended is asked to sign in, and comes back to the same page",
    run: async (stage) => {
      stage.hub.show(rolling(Date.now()));
      const page = await stage.open({}, "sites/s-0005?open=objects-pos");
      await stage.expecting(REFUSED, async () => {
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
];
