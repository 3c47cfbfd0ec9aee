import { join } from "node:path";
import { defineConfig } from "vitest/config";
import { longestFirst } from "../support/longest-first.ts";

// oxlint-disable-next-line import/no-default-export, no-default-export -- vitest needs a default export
export default defineConfig({
  test: {
    root: join(import.meta.dirname, "../.."),
    include: [join("test/node", process.env["SKERRY_NODE_FOLDER"] ?? "", "*.node.test.ts")],
    reporters: ["verbose"],
    // Each file has a node, and mostly waits for it.
    maxWorkers: 5,
    sequence: {
      sequencer: longestFirst(/\b(?:crashes|chart|download|nodes|cause|rollback|agent|image-mirror|keep-images)\.node/),
    },
    testTimeout: 1_200_000,
    hookTimeout: 1_200_000,
  },
});
