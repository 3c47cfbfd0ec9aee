import { expect, it } from "vitest";
import { chainRows, findBreak, NO_ROWS } from "../../../shared/audit/chain.ts";
import type { AuditEntry, AuditRow } from "../../../shared/audit/entry.ts";

function entry(reason: string): AuditEntry {
  const common = {
    at: "2026-11-02T08:00:00Z",
    who: "ada",
    by: "token",
    address: "10.0.0.1",
    claimedAddress: null,
  } as const;
  return { ...common, action: "pause", target: "run pos-2", reason, before: { phase: "rolling" }, after: null };
}

const first = chainRows(NO_ROWS, ["a", "b", "c"].map(entry));
const rows = [...first, ...chainRows(first[2] ?? NO_ROWS, ["d", "e"].map(entry))];

it("a chain that continued later is whole, also after a way as JSON", () => {
  expect(findBreak(JSON.parse(JSON.stringify(rows)) as AuditRow[], [first[2] ?? NO_ROWS])).toBeNull();
  expect(findBreak([])).toBeNull();
});

const changed = rows.map((row) => (row.number === 3 ? { ...row, who: "bob" } : row));
const rewritten = chainRows(NO_ROWS, ["a", "b", "x", "d", "e"].map(entry));

it.each<[string, AuditRow[], string]>([
  ["a changed row", changed, "row 3 was changed, or a row before it"],
  ["a row that is gone", rows.toSpliced(2, 1), "row 3 is missing: row 4 follows row 2"],
  [
    "two rows in another order",
    rows.toSpliced(1, 2, ...rows.slice(1, 3).toReversed()),
    "row 2 is missing: row 3 follows row 1",
  ],
  ["a cut end", rows.slice(0, 3), "the end is missing: there was a row 5, and the last one is row 3"],
  ["an empty log", [], "the end is missing: there was a row 5, and the last one is row 0"],
  ["a chain that was computed again", rewritten, `row 5 was replaced: its hash was ${rows[4]?.hash}`],
])("names %s", (_what, found, words) => {
  expect(findBreak(found, rows.slice(-1))).toBe(words);
});
