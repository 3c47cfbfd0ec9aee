import { expect, test } from "vitest";
import { upgradeProblem } from "../../../cli/join/root-for-joins.ts";
import type { RootDocument } from "../../../shared/contract/documents/root.ts";

const delegation = {
  pattern: "agent",
  keys: ["ada", "bob"],
  threshold: 2,
  epoch: 1,
  namespaces: ["skerry-system"],
  kinds: ["Deployment.apps"],
};
const rootWith = (...bundles: object[]) => ({ bundles }) as unknown as RootDocument;

test("sites whose agents no rollout can upgrade are noticed before the agents are installed", () => {
  const root = rootWith(delegation);
  expect(upgradeProblem(root, [{ bundles: ["pos", "agent"] }, { bundles: ["*"] }])).toBeNull();
  expect(upgradeProblem(root, [{ bundles: ["pos"] }, { bundles: ["agent"] }])).toContain("of 1 of these sites");
  const ordinary = { ...delegation, pattern: "*", namespaces: ["shop"] };
  expect(upgradeProblem(rootWith(ordinary), [{ bundles: ["agent"] }])).toContain("the root has no delegation");
});
