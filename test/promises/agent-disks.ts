import { SCHEMA } from "../../agent/store/schema.ts";
import { sqliteStore } from "../../agent/store/sqlite.ts";
import type { AgentStore } from "../../agent/store/store.ts";
import { type Database, openFile, type Value } from "../../shared/database/sqlite.ts";
import { noJournal } from "../../shared/ports.ts";

const TABLE = /\b(?:INTO|UPDATE|FROM) (\w+)/;
const unused: AgentStore[] = [];

/**
 * The agent's real store, empty. No agent is killed here, so it is one long transaction, which
 * `close` rolls back for the next sequence. And it reads a table again only after a write.
 */
export function emptyDisk(): AgentStore {
  return unused.pop() ?? newDisk();
}

function newDisk(): AgentStore {
  const sql = openFile(":memory:");
  sql.exec(`${SCHEMA}; BEGIN`);
  const answers = new Map<string, Map<string, unknown[]>>();
  const statements = new Map<string, { table: string; statement: ReturnType<typeof sql.prepare<Value[]>> }>();
  const prepared = (text: string) => {
    const found = statements.get(text) ?? { table: TABLE.exec(text)?.[1] ?? "", statement: sql.prepare<Value[]>(text) };
    statements.set(text, found);
    return found;
  };
  const all = <Row>(text: string, ...values: Value[]): Row[] => {
    const { table, statement } = prepared(text);
    const known = answers.get(table) ?? new Map<string, unknown[]>();
    const key = values.length === 0 ? text : `${text} ${values}`;
    const rows = known.get(key) ?? statement.all(...values);
    answers.set(table, known.set(key, rows));
    return rows as Row[];
  };
  const run: Database["run"] = (text, ...values) => {
    const { table, statement } = prepared(text);
    if (statement.run(...values).changes > 0) answers.delete(table);
  };
  const close = () => {
    sql.exec("ROLLBACK; BEGIN");
    answers.clear();
    unused.push(store);
  };
  const store = sqliteStore({
    file: ":memory:",
    journal: noJournal,
    wrap: (database) => ({
      ...database,
      all,
      get: <Row>(text: string, ...values: Value[]) => all<Row>(text, ...values)[0],
      run,
      transaction: (_, work) => work(),
      close,
    }),
  });
  return store;
}
