import { expect, test } from "vitest";
import { withVersion } from "../../../cli/checkout/edit-yaml.ts";
import { delegationToAdd } from "../../../cli/checkout/extend-root.ts";
import { chooseTag } from "../../../cli/lock/choose-tag.ts";
import { chooseVersion } from "../../../cli/plan/versions/version-numbers.ts";
import type { BundleManifest } from "../../../shared/contract/documents/bundle-manifest.ts";
import type { Delegation, RootDocument } from "../../../shared/contract/documents/root.ts";

const TAGS = [
  "latest",
  "1.9.0",
  "1.10.0",
  "v1.10.1",
  "1.11",
  "1.12.0-rc.1",
  "2.0.0",
  "1.13.0-alpine",
  "main-f-9",
  "main-a-10",
];

test.each([
  [{ semver: "1.x" }, "v1.10.1"],
  [{ semver: "~1.9" }, "1.9.0"],
  [{ semver: ">=1.12.0-0 <2" }, "1.12.0-rc.1"],
  [{ semver: "3.x" }, null],
  [{ pattern: "^main-[a-f]+-(\\d+)$" }, "main-a-10"],
  [{ pattern: "^1\\.\\d+\\.0$" }, "1.10.0"],
  [{ pattern: "^(.*)-alpine$", semver: "1.x" }, "1.13.0-alpine"],
])("the policy %j chooses %s, in any order of the tags", (policy, tag) => {
  for (const tags of [TAGS, TAGS.toReversed()]) expect(chooseTag(tags, { name: "till", ...policy })).toBe(tag);
});

test("the newest of more tags than one batch holds is found", () => {
  const tags = Array.from({ length: 2_500 }, (_, index) => `main-${index}`);
  expect(chooseTag(tags, { name: "till", pattern: "^main-(\\d+)$" })).toBe("main-2499");
});

const manifest = (version: string, content: string, floor = 1) =>
  ({ name: "pos", version, images: [content], floor: [1, floor] }) as unknown as BundleManifest;
const folderOf = (built: BundleManifest) => ({ built: { manifest: built }, sameSources: new Map() });

test.each([
  [["1.4.9"], "1.4.10"],
  [["2.0.0", "1.4.9"], "2.0.1"],
  [["1.0.0", "1.0.1"], "1.0.2"],
  [["2026.11.09"], "2026.11.10"],
  [["1.0.0-rc.1+b7"], "1.0.0-rc.2"],
  [["spring"], "spring.1"],
])("new content after %j is %s", (taken, next) => {
  expect(chooseVersion(folderOf(manifest(taken[0] ?? "", "new")), { taken, reusable: [] })).toBe(next);
});

test("the same content keeps its version, unless a person asks for another version or floor", () => {
  const known = { taken: ["1.1", "1.0"], reusable: [manifest("1.0", "a"), manifest("1.1", "b", 2)] };
  const built = [manifest("1.1", "a"), manifest("1.0", "b"), manifest("2.0", "b"), manifest("1.1", "b", 3)];
  expect(built.map((each) => chooseVersion(folderOf(each), known))).toEqual(["1.0", "1.1", "2.0", "1.2"]);
});

test("a version is written as text, and nothing else changes", () => {
  expect(withVersion("a:   1\r\nversion: '1.9'   # x\r\n", "1.10")).toBe('a:   1\r\nversion: "1.10"   # x\r\n');
});

test("a new delegation has the signers of the others, and never the namespace of the agent", () => {
  const pos: Delegation = { pattern: "pos*", keys: ["a"], threshold: 1, epoch: 3, namespaces: ["shop"], kinds: ["*"] };
  const pay = { ...pos, pattern: "pay", keys: ["a", "b"], threshold: 2 };
  const agent = { ...pay, pattern: "agent", namespaces: ["skerry-system"] };
  const root = (...bundles: Delegation[]) => ({ keys: { release: "" }, bundles }) as unknown as RootDocument;
  expect(delegationToAdd(root(), "new", ["x"])).toMatchObject({ keys: ["release"], namespaces: ["x"] });
  expect(delegationToAdd(root(pos, agent), "new", ["x"])).toMatchObject({ keys: ["a"], epoch: 1 });
  const traefik = { ...pay, pattern: "traefik", kinds: ["*", "HelmChart.helm.cattle.io"] };
  expect(delegationToAdd(root(traefik, pos), "new", ["x"])).toMatchObject({ keys: ["a"], threshold: 1 });
  expect(delegationToAdd(root(traefik), "new", ["x"])).toMatchObject({ threshold: 2 });
  expect(() => delegationToAdd(root(pos, pay), "new", ["x"])).toThrow("who should sign");
  expect(delegationToAdd(root(pos, pay), "new", ["x"], "pay")).toMatchObject({ threshold: 2 });
  expect(delegationToAdd(root(pos), "pos-2", ["shop"])).toBeNull();
  expect(delegationToAdd(root(pos), "pos-2", ["x"])).toEqual({ ...pos, pattern: "pos-2", namespaces: ["shop", "x"] });
  expect(() => delegationToAdd(root(pos), "new", ["skerry-system"])).toThrow("power over the agent");
});
