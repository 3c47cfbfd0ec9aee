import { join } from "node:path";
import { defineConfig } from "vitest/config";

// oxlint-disable-next-line import/no-default-export, no-default-export -- vitest needs a default export
export default defineConfig({
  test: {
    root: join(import.meta.dirname, "../.."),
    include: ["test/mutants/trials.ts"],
    reporters: ["minimal"],
    // Node loads the modules itself, so that `trials.ts` can instrument them.
    experimental: { viteModuleRunner: false, nodeLoader: false },
    execArgv: ["--single-threaded-gc", "--min-semi-space-size=32"],
    // A mutant must never write a golden file.
    env: { UPDATE_GOLDEN: "" },
    testTimeout: 60_000,
  },
});
