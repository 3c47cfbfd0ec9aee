import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { hasNewFailure, isRepeated } from "../../../hub/fleet/requests.ts";
import { type Report, type ReportItem, report } from "../../../shared/contract/messages/report.ts";

const FULL = report.parse(
  JSON.parse(readFileSync(new URL("../../golden/documents/report/full.json", import.meta.url), "utf8")),
);
const LATER = "2026-11-01T08:05:00Z";

test.each([
  [599_999, true],
  [600_000, false],
  [-600_000, false],
])("the same request after %i ms is a repetition: %s", (at, expected) => {
  const first = { who: "ada", what: "resume", at: 0 };
  expect(isRepeated([first], { ...first, at })).toBe(expected);
  expect(isRepeated([first, { who: "bob", what: "pause", at: 1 }], { ...first, at })).toBe(expected);
});

function reportWith(changes: Partial<ReportItem>): Report {
  return { ...FULL, items: FULL.items.map((item) => Object.assign({}, item, changes)) };
}

test.each<[string, boolean, Partial<ReportItem>, Partial<ReportItem>]>([
  ["the same report", false, { state: "reverted" }, { state: "reverted" }],
  ["the end of a rollback", false, { state: "reverting" }, { state: "reverted", since: LATER }],
  ["the start of a retry", false, { state: "reverted" }, { state: "applying", since: LATER }],
  ["the start of a rollback", true, { state: "verifying" }, { state: "reverting" }],
  ["a retry that failed between two reports", true, { state: "reverted" }, { state: "reverted", since: LATER }],
  ["a first install that failed again", true, { state: "failed" }, { state: "failed", since: LATER }],
  ["a rollback that is stuck", true, { state: "reverting" }, { state: "stuck", since: LATER }],
  ["the failure of another bundle", true, {}, { bundle: "db" }],
  ["the failure of another version", true, {}, { state: "reverted", failed: { digest: "d".repeat(32), code: "kube" } }],
])("%s is a new failure: %s", (_title, expected, before, after) => {
  expect(hasNewFailure(reportWith(after), reportWith(before))).toBe(expected);
});

test("a new refusal is a new failure", () => {
  expect(hasNewFailure(FULL, { ...FULL, refused: [] })).toBe(true);
});
