import { read, type Statements, write } from "../../../shared/database/statements.ts";
import { damagedDatabase } from "../store.ts";

/** Names a column of JSON documents, in a table whose rows have a key of one text column. */
interface Documents {
  table: string;
  key: string;
  column: string;
}

/** A store of many years does not fit into memory. */
const ROWS_PER_PAGE = 100;

/**
 * Calls `visit` for each document. A row that is not valid JSON is left out, so that damage in an
 * archived run cannot prevent an upgrade. `skerry-hub doctor` names such a row.
 */
export function* visitRows<Old>(
  { table, key, column }: Documents,
  visit: (old: Old, key: string) => Statements,
): Statements {
  const sql = `SELECT ${key} AS id, ${column} AS json FROM ${table} WHERE ${key} > ? ORDER BY ${key} LIMIT ${ROWS_PER_PAGE}`;
  let after: string | undefined = "";
  while (after !== undefined) {
    const rows: { id: string; json: string }[] = yield* read(sql, after);
    for (const { id, json } of rows) {
      const old = parseUnlessDamaged(json);
      if (old !== undefined) yield* visit(old as Old, id);
    }
    after = rows[ROWS_PER_PAGE - 1]?.id;
  }
}

/** Writes each document again for which `convert` returns another object. */
export function rewriteRows<Old>(documents: Documents, convert: (old: Old, key: string) => unknown): Statements {
  return visitRows<Old>(documents, function* (old, key) {
    const converted = convert(old, key);
    if (converted !== old) yield* writeRow(documents, key, converted);
  });
}

export function writeRow({ table, key, column }: Documents, id: string, document: unknown): Statements {
  return write(`UPDATE ${table} SET ${column} = ? WHERE ${key} = ?`, JSON.stringify(document), id);
}

/** Reads the column `body` of rows without which no hub can start. Throws `storage` for damage. */
export function* readBodies<Old>(sql: string, ...values: string[]): Statements<Old[]> {
  const rows = yield* read<{ body: string }>(sql, ...values);
  return rows.map(({ body }) => {
    const old = parseUnlessDamaged(body);
    if (old === undefined) throw damagedDatabase("a row is not valid JSON, and `skerry-hub doctor` names it");
    return old as Old;
  });
}

export function parseUnlessDamaged(json: string): unknown {
  try {
    return JSON.parse(json);
  } catch {
    return undefined;
  }
}
