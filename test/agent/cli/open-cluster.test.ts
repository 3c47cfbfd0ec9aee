import { join } from "node:path";
import { afterEach, expect, test, vi } from "vitest";
import { findKubeconfig } from "../../../agent/cli/open-cluster.ts";

const [ONE, OTHER] = [import.meta.filename, join(import.meta.dirname, "../../../package.json")];

afterEach(() => void vi.unstubAllEnvs());

test("a list in KUBECONFIG with one existing file means that file, as for kubectl", () => {
  vi.stubEnv("KUBECONFIG", `:${ONE}.missing:${ONE}:${ONE}`);
  expect(findKubeconfig()).toBe(ONE);
});

test("a list of several files is refused, instead of using the kubeconfig of another cluster", () => {
  vi.stubEnv("KUBECONFIG", `${ONE}:${OTHER}`);
  expect(findKubeconfig).toThrow("KUBECONFIG names several files");
});
