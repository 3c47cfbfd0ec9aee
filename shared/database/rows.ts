import type { SignedDocument } from "../ports.ts";

/** Helpers for the rows that the agent's and the hub's databases have in common. */

/**
 * Builds an `INSERT` that updates an existing row. The key columns are bound first. An unchanged
 * row is not written again.
 */
export function upsert(table: string, keyColumns: readonly string[], otherColumns: readonly string[]): string {
  const columns = [...keyColumns, ...otherColumns];
  const newValues = otherColumns.map((column) => `excluded.${column}`).join(", ");
  const currentValues = otherColumns.map((column) => `${table}.${column}`).join(", ");
  return (
    `INSERT INTO ${table} (${columns.join(", ")}) VALUES (${columns.map(() => "?").join(", ")}) ` +
    `ON CONFLICT (${keyColumns.join(", ")}) DO UPDATE SET (${otherColumns.join(", ")}) = (${newValues}) WHERE (${currentValues}) IS NOT (${newValues})`
  );
}

/**
 * Columns of a signed document. `signatures` is `[[key name, signature], ...]`, sorted, so that
 * equal documents have equal rows.
 */
export interface SignedDocumentRow {
  body: Buffer;
  signatures: string;
}

export function signedDocumentColumns(document: SignedDocument): [Uint8Array, string] {
  return [document.body, JSON.stringify([...document.signatures].toSorted(([a], [b]) => (a < b ? -1 : 1)))];
}

export function signedDocumentOf(row: SignedDocumentRow): SignedDocument {
  return { body: bytesOf(row.body), signatures: new Map<string, string>(JSON.parse(row.signatures)) };
}

/** SQLite returns a Buffer, which is not deeply equal to the Uint8Array that was stored. */
export function bytesOf(buffer: Buffer): Uint8Array {
  return new Uint8Array(buffer.buffer, buffer.byteOffset, buffer.byteLength);
}
