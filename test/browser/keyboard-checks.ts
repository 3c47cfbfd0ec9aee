import { strict as assert } from "node:assert";
import type { Check } from "./check.ts";
import { paused } from "./scenes.ts";

export const KEYBOARD_CHECKS: readonly Check[] = [
  {
    what: "the focus moves in order, and is visible",
    run: async (stage) => {
      stage.hub.show(paused(Date.now()));
      const page = await stage.open();
      const reached: string[] = [];
      for (;;) {
        await page.keyboard.press("Tab");
        const at = await page.evaluate(() => {
          const element = document.activeElement;
          if (!(element instanceof HTMLElement) || element === document.body) return null;
          const name = element.getAttribute("aria-label") ?? element.innerText;
          return { name: name.replaceAll(/\s+/g, " ").trim(), outline: getComputedStyle(element).outlineStyle };
        });
        if (at === null) break;
        assert.notEqual(at.outline, "none", `${at.name} shows that it has the focus`);
        reached.push(at.name);
      }
      const order = [
        "Skip to the content",
        "Fleet",
        "Events",
        "Search sites, bundles and commits",
        "pos 1.2.0 is paused",
        "Revert",
        "pos 1.2.0",
        "Show the sites",
        "s-0001 healthy",
      ];
      const places = order.map((name) => reached.indexOf(name));
      assert.ok(
        places.every((place) => place >= 0),
        `reached ${reached.join(" | ")}`,
      );
      assert.deepEqual(
        places.toSorted((a, b) => a - b),
        places,
      );
    },
  },
];
