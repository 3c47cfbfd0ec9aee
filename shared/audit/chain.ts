import { canonicalJson } from "../contract/documents/canonical-json.ts";
import { sha256Hex } from "../crypto/sha256.ts";
import type { AuditEntry, AuditRow } from "./entry.ts";

/**
 * A position in the audit log's hash chain. Anybody who has kept it can prove that no row up to
 * that position was changed.
 */
export type AuditHead = Pick<AuditRow, "number" | "hash">;

/** The head of an empty log. */
export const NO_ROWS: AuditHead = { number: 0, hash: "" };

export function chainRows(head: AuditHead, entries: readonly AuditEntry[]): AuditRow[] {
  let last = head;
  return entries.map((entry) => {
    const row = { number: last.number + 1, ...entry };
    last = { ...row, hash: hashOf(last.hash, row) };
    return last as AuditRow;
  });
}

/**
 * Describes the first break in the chain, or returns null if the chain is intact. `rows` must be
 * ordered oldest first.
 */
export function findBreak(rows: Iterable<AuditRow>, known: readonly AuditHead[] = []): string | null {
  const expected = new Map(known.map(({ number, hash }) => [number, hash]));
  let last = NO_ROWS;
  for (const { hash, ...row } of rows) {
    const { number } = row;
    if (number !== last.number + 1)
      return `row ${last.number + 1} is missing: row ${number} follows row ${last.number}`;
    if (hash !== hashOf(last.hash, row)) return `row ${number} was changed, or a row before it`;
    if ((expected.get(number) ?? hash) !== hash)
      return `row ${number} was replaced: its hash was ${expected.get(number)}`;
    last = { number, hash };
  }
  const lost = Math.max(0, ...expected.keys());
  return lost > last.number
    ? `the end is missing: there was a row ${lost}, and the last one is row ${last.number}`
    : null;
}

function hashOf(previous: string, row: Omit<AuditRow, "hash">): string {
  return sha256Hex(`${previous}\n${canonicalJson(row)}`);
}
