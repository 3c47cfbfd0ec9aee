import path from "node:path";
import { defineConfig } from "vitest/config";

/** Tests that need a real control plane, which run.ts starts. */
// oxlint-disable-next-line import/no-default-export, no-default-export -- vitest needs a default export
export default defineConfig({
  test: {
    root: path.join(import.meta.dirname, "../.."),
    include:
      process.env["SKERRY_K8S_LONG"] === "1"
        ? ["test/k8s/long/*.k8s.test.ts"]
        : ["test/k8s/*.k8s.test.ts", "test/contract/kube/**/*.k8s.test.ts"],
    // The control planes need the processor, too.
    fileParallelism: false,
    testTimeout: 480_000,
    hookTimeout: 480_000,
  },
});
