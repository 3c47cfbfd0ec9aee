import { join } from "node:path";
import { defineConfig } from "vitest/config";

// oxlint-disable-next-line import/no-default-export, no-default-export -- vitest needs a default export
export default defineConfig({
  test: {
    root: join(import.meta.dirname, "../.."),
    reporters: ["verbose"],
    // The hubs of all files have the same address.
    fileParallelism: false,
    maxConcurrency: 12,
    testTimeout: 1_200_000,
    hookTimeout: 600_000,
    projects: [
      { extends: true, test: { name: "short", include: ["test/network/*.network.test.ts"] } },
      { extends: true, test: { name: "long", include: ["test/network/long/*.network.test.ts"] } },
    ],
  },
});
