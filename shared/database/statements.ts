import type { Database, Value } from "./sqlite.ts";

/** The SQL has a `?` for each value. */
export interface Statement {
  kind: "read" | "write";
  sql: string;
  values: readonly Value[];
}

/**
 * Work on a database, as a generator that yields each statement and gets its rows back. So the same
 * code runs in a synchronous transaction of SQLite and in an asynchronous one of PostgreSQL.
 */
export type Statements<Result = void> = Generator<Statement, Result, unknown[]>;

export function* read<Row>(sql: string, ...values: Value[]): Statements<Row[]> {
  return (yield { kind: "read", sql, values }) as Row[];
}

export function* write(sql: string, ...values: Value[]): Statements {
  yield { kind: "write", sql, values };
}

/** May be called only inside a transaction. */
export function runStatements(database: Database, statements: Statements): void {
  let next = statements.next();
  while (!next.done) {
    const { kind, sql, values } = next.value;
    if (kind === "write") database.run(sql, ...values);
    next = statements.next(kind === "read" ? database.all(sql, ...values) : []);
  }
}
