import { expect, test } from "vitest";
import type { BundleVersion } from "../../../cli/inspect/diff-bundles.ts";
import { diffAtSites } from "../../../cli/plan/describe/describe-sites.ts";
import type { VariableValues } from "../../../shared/contract/documents/schema-types.ts";
import { signedBundle } from "../../support/fleet.ts";

const MANIFEST = JSON.parse(String(Buffer.from(signedBundle().document.body)));
const IDS = Array.from({ length: 3000 }, (_, index) => `s-${1000 + index}`);

const till = (more: object) => ({
  apiVersion: "v1",
  kind: "ConfigMap",
  metadata: { name: "till", namespace: "shop" },
  ...more,
});

/** The overlay is for the first site. */
function versionOf(data: object, { mode = "calm", patch = undefined as object | undefined } = {}): BundleVersion {
  const files = { "till.json": till({ data }), ...(patch && { "lab.yaml/till.json": till(patch) }) };
  const type = patch && "patch" in patch ? "json" : "strategic";
  return {
    manifest: {
      ...MANIFEST,
      variables: { STORE: {}, MODE: { default: mode, settable: "hub" } },
      overlays: patch ? [{ sites: { id: IDS[0] }, patch: "lab.yaml/till.json", type }] : [],
    },
    files: Object.entries(files).map(([path, object]) => ({ path, bytes: Buffer.from(JSON.stringify(object)) })),
  };
}

/** Each site has its own STORE, and the second site has its own MODE. */
function linesOf(before: BundleVersion, after: BundleVersion, values: VariableValues = {}): string[] {
  const moves = IDS.map((id, index) => {
    const record = { labels: { id }, values: { pos: { STORE: id, ...(index === 1 && { MODE: "own" }) } } };
    return { id, before: { version: before, record, values }, after: { version: after, record, values } };
  });
  return diffAtSites(moves)(before, after).map(({ text }) => text);
}

test("a change next to a value that each of 3,000 sites has for itself stands once", () => {
  expect(linesOf(versionOf({ url: "a/${STORE | json}" }), versionOf({ url: "b/${STORE | json}" }))).toEqual([
    "~ v1 ConfigMap shop/till",
    '    /data/url: "a/${STORE | json}" -> "b/${STORE | json}"',
  ]);
});

test("a new default names the site that has its own value, and the rollout file that has one", () => {
  const [before, after] = ["calm", "busy"].map((mode) => versionOf({ mode: "${MODE}" }, { mode })) as [
    BundleVersion,
    BundleVersion,
  ];
  const settings = ["~ bundle.json", '    /variables/MODE/default: "calm" -> "busy"'];
  const missed = "the change of /data/mode in v1 ConfigMap shop/till does not reach";
  expect(linesOf(before, after)).toEqual([
    "~ v1 ConfigMap shop/till at all sites but s-1001",
    '    /data/mode: "calm" -> "busy"',
    ...settings,
    `${missed} s-1001, because the site record sets MODE`,
  ]);
  expect(linesOf(before, after, { MODE: "fixed" })).toEqual([
    ...settings,
    `${missed} any of these sites, because the rollout file sets MODE`,
  ]);
});

test.each([
  [{ data: { text: "own" } }, "the overlay lab.yaml sets this field"],
  [{ patch: [{ op: "remove", path: "" }] }, "the overlay lab.yaml leaves it out"],
  [{ patch: [{ op: "test", path: "/data/text", value: "a" }] }, "of the error patch: "],
])("a site with the overlay %j is named, with the reason", (patch, why) => {
  expect(linesOf(versionOf({ text: "a" }, { patch }), versionOf({ text: "b" }, { patch }))).toEqual([
    "~ v1 ConfigMap shop/till at all sites but s-1000",
    '    /data/text: "a" -> "b"',
    expect.stringContaining(`does not reach s-1000, because ${why}`),
  ]);
});
