import { join } from "node:path";
import { defineConfig } from "vitest/config";

// oxlint-disable-next-line import/no-default-export, no-default-export -- vitest needs a default export
export default defineConfig({
  test: {
    root: join(import.meta.dirname, "../.."),
    include: ["test/browser/*.browser.test.ts"],
    // Pages and commands show times in the zone of the machine.
    env: { TZ: "UTC" },
    reporters: ["verbose"],
    // Playwright sends the source text of functions to the browser, so Vite must not rewrite it.
    experimental: { viteModuleRunner: false, nodeLoader: false },
    testTimeout: 900_000,
    hookTimeout: 300_000,
  },
});
