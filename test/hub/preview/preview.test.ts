import { expect, it } from "vitest";
import { type DiffRequestsInput, MAX_DIFFS, nextDiffRequests } from "../../../hub/features/preview/diff-requests.ts";
import { previewOf } from "../../../hub/features/preview/preview.ts";
import { SiteGroups } from "../../../hub/features/preview/site-groups.ts";
import type { PreparedRevision } from "../../../shared/contract/messages/report.ts";

const REVISION = { bundle: "pos", digest: "a".repeat(64), values: "" };
const hash = (char: string) => char.repeat(32);
const prepared = (diff: string, more: Partial<PreparedRevision> = {}): PreparedRevision => {
  return { bundle: "pos", digest: hash("a"), values: "", record: 1, diff: hash(diff), ...more };
};

function groupSites(sites: number, preparedAt: (index: number) => PreparedRevision[]): SiteGroups {
  const groups = new SiteGroups();
  for (let index = 0; index < sites; index += 1)
    groups.update(`s-${String(index).padStart(5, "0")}`, preparedAt(index));
  return groups;
}

const requestsFor = (groups: SiteGroups, more: Partial<DiffRequestsInput> = {}) =>
  nextDiffRequests({
    runs: [{ run: "pos-1", groups: groups.groupsFor(REVISION) }],
    isStored: () => false,
    storedCount: () => 0,
    isReachable: () => true,
    requests: [],
    now: 0,
    ...more,
  });

it("5,000 sites with three different diffs are three rows, and one site of each is asked", () => {
  const groups = groupSites(5_000, (index) => [prepared(index < 4_000 ? "1" : index < 4_990 ? "2" : "3")]);
  const preview = previewOf(groups.groupsFor(REVISION), () => true);
  expect(preview?.rows.map(({ sites, first }) => [sites, first[0], first.length])).toEqual([
    [4_000, "s-00000", 5],
    [990, "s-04000", 5],
    [10, "s-04990", 5],
  ]);
  expect(requestsFor(groups).map(({ diff, site }) => [diff, site])).toEqual([
    [hash("1"), "s-00000"],
    [hash("2"), "s-04000"],
    [hash("3"), "s-04990"],
  ]);
});

it("sites that are not ready come first, and sites of other runs do not count", () => {
  const groups = groupSites(10, (index) => [prepared("1", index < 3 ? { code: index < 2 ? "kube" : "scope" } : {})]);
  const preview = previewOf(groups.groupsFor(REVISION), (site) => site !== "s-00009");
  expect(preview?.rows.map(({ code, sites }) => [code, sites])).toEqual([
    ["kube", 2],
    ["scope", 1],
    [null, 6],
  ]);
  expect(previewOf(groups.groupsFor(REVISION), () => false)).toBeNull();
  expect(previewOf(groups.groupsFor({ ...REVISION, values: "0123456789abcdef" }), () => true)).toBeNull();
});

it("uses the newest report of each site", () => {
  const groups = groupSites(3, () => [prepared("1")]);
  groups.update("s-00001", [prepared("2")]);
  groups.update("s-00002", []);
  groups.update("s-00002", []);
  expect(groups.groupsFor(REVISION).map(({ diff, sites }) => [diff, [...sites]])).toEqual([
    [hash("1"), ["s-00000"]],
    [hash("2"), ["s-00001"]],
  ]);
  for (const site of ["s-00000", "s-00001"]) groups.update(site, []);
  expect(groups.groupsFor(REVISION)).toEqual([]);
});

it("shows a limited number of rows if every site has another diff", () => {
  const groups = groupSites(500, (index) => [prepared("1", { diff: index.toString(16).padStart(32, "0") })]);
  const preview = previewOf(groups.groupsFor(REVISION), () => true);
  expect([preview?.rows.length, preview?.more, preview?.sites]).toEqual([MAX_DIFFS, 500 - MAX_DIFFS, 500]);
  expect(requestsFor(groups)).toHaveLength(8);
  const known = new Set(
    groups
      .groupsFor(REVISION)
      .slice(0, MAX_DIFFS)
      .map(({ diff }) => diff),
  );
  expect(requestsFor(groups, { isStored: (_, diff) => known.has(diff) })).toEqual([]);
  expect(requestsFor(groups, { storedCount: () => 128 })).toEqual([]);
});

it("asks another site after a timeout, no offline site, and the same site again only after a while", () => {
  const groups = groupSites(3, () => [prepared("1")]);
  const before = { run: "pos-1", diff: hash("1"), site: "s-00000", at: 0 };
  expect(requestsFor(groups, { requests: [before], now: 29_999 })).toEqual([]);
  expect(requestsFor(groups, { requests: [before], now: 30_000 }).map(({ site }) => site)).toEqual(["s-00001"]);
  const isReachable = (site: string) => site !== "s-00001";
  expect(requestsFor(groups, { requests: [before], now: 30_000, isReachable }).map(({ site }) => site)).toEqual([
    "s-00002",
  ]);
  const all = ["s-00000", "s-00001", "s-00002"].map((site) => ({ ...before, site }));
  expect(requestsFor(groups, { requests: all, now: 299_999 })).toEqual([]);
  expect(requestsFor(groups, { requests: all, now: 300_000 }).map(({ site }) => site)).toEqual(["s-00000"]);
});
