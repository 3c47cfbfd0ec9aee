import { join } from "node:path";
import type { Check } from "./check.ts";
import { onItsWay } from "./picture-scene.ts";

const README_PICTURE = join(import.meta.dirname, "../../docs/fleet.png");

/** `SKERRY_PICTURE=1 npm run test:browser -- -t picture` writes the picture of the README again. */
export const PICTURE_CHECKS: readonly Check[] = [
  {
    what: "the picture for the README shows a rollout on a map",
    run: async (stage) => {
      stage.hub.show(onItsWay(Date.now()));
      const page = await stage.open({ viewport: { width: 1280, height: 1016 } });
      await page.locator(".map-land").waitFor();
      await stage.shot(page, "readme", false);
      if (process.env["SKERRY_PICTURE"] === "1")
        await page.screenshot({ path: README_PICTURE, animations: "disabled" });
      await page.emulateMedia({ colorScheme: "dark" });
      await stage.shot(page, "readme-dark", false);
    },
  },
];
