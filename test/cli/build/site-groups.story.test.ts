import { expect, test } from "vitest";
import { siteGroups } from "../../../cli/build/content/site-groups.ts";
import { matchesLabels } from "../../../shared/contract/documents/label-selector.ts";
import { type LabelSelector, type Labels, labelSelector } from "../../../shared/contract/documents/schema-types.ts";

const SELECTORS: LabelSelector[] = [
  {},
  { size: "large" },
  { size: "small" },
  { size: "large", region: "north" },
  { matchExpressions: [{ key: "region", operator: "NotIn", values: ["north", "south"] }] },
  { matchLabels: { region: "south" }, matchExpressions: [{ key: "size", operator: "Exists" }] },
  { matchExpressions: [{ key: "size", operator: "DoesNotExist" }] },
];
const SITES: Labels[] = [{}, { size: "large" }, { size: "small" }, { size: "other" }].flatMap((size) =>
  [{}, { region: "north" }, { region: "south" }, { region: "other" }].map((region) => ({ ...size, ...region })),
) as Labels[];

test("for any three selectors, each site is in one group, which has the entries that match it", () => {
  const lists = SELECTORS.flatMap((a) => SELECTORS.flatMap((b) => SELECTORS.map((c) => [a, b, c])));
  for (const list of lists) {
    const entries = list.map((sites, index) => ({ sites, index }));
    const groups = siteGroups(entries, "");
    expect(groups.filter(({ sites }) => !labelSelector.safeParse(sites).success)).toEqual([]);
    const found = SITES.map((labels) =>
      groups.filter(({ sites }) => matchesLabels(sites, labels)).map(({ matching }) => matching),
    );
    expect(found).toEqual(SITES.map((labels) => [entries.filter(({ sites }) => matchesLabels(sites, labels))]));
  }
});

test("selectors of one label stay as short as they were written", () => {
  const groups = siteGroups([{ sites: { size: "large" } }, { sites: { size: "small" } }], "");
  expect(groups.filter(({ matching }) => matching.length > 0).map(({ sites }) => sites)).toEqual([
    { matchExpressions: [{ key: "size", operator: "In", values: ["small"] }] },
    { matchExpressions: [{ key: "size", operator: "In", values: ["large"] }] },
  ]);
});

test("too many combinations are refused", () => {
  const entries = [..."abcdefg"].map((key) => ({ sites: { [key]: "on" } }));
  expect(() => siteGroups(entries, "")).toThrow("more than 100 groups");
});
