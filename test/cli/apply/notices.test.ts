import { expect, test } from "vitest";
import type { Step } from "../../../cli/apply/comparison.ts";
import { notePause } from "../../../cli/apply/describe-move.ts";
import { noteOwnBranch } from "../../../cli/apply/unlocked-sources.ts";
import { readBundleSource } from "../../../cli/build/bundle-source.ts";
import { BUNDLE_YAML } from "../fleet-fixture.ts";

test.each([
  ["a merge", { keepsPause: true }, "apply", {}, "the pause stays"],
  ["a merge that the hub lets pass the pause", {}, "apply", {}, "this merge ends that pause"],
  ["a promotion", { keepsPause: true }, "person", {}, "this merge ends that pause"],
  ["an emergency", { keepsPause: true }, "apply", { lane: "emergency" }, "this merge ends that pause"],
])("the plan of %s says what becomes of a person's pause", (_name, ofHub, by, spec, words) => {
  const texts: unknown[] = [];
  const comparison = { signing: { dryRun: true }, notice: (...args: unknown[]) => texts.push(args[2]) };
  const run = { id: "pos-2", blockers: [{ kind: "person" }], ...ofHub };
  notePause(comparison as never, { name: "pos", spec } as never, run as never, { by } as never);
  expect(texts).toEqual([expect.stringContaining(words)]);
});

test("a bundle that reads main of the fleet repository as a Git source counts as changed", async () => {
  const content = '{ git: "https://git.example.com/fleet.git", branch: main, path: common } }';
  const source = readBundleSource(BUNDLE_YAML.replace("manifests }", content), "bundle.yaml");
  const titles: string[] = [];
  const comparison = {
    signing: { checkout: { repository: { folder: import.meta.dirname, origin: "git@git.example.com:fleet" } } },
    changed: new Set(["README.md", "common/till.yaml"]),
    step: ({ title }: Step) => titles.push(title),
  };
  await noteOwnBranch(comparison as never, { path: "bundles/pos", source, rollouts: [] });
  expect(titles).toEqual(["pos gets the change of common/till.yaml, which this plan cannot show"]);
});
