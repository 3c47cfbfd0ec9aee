import { stringifySorted } from "../../shared/contract/documents/canonical-json.ts";
import { bytesOf, upsert } from "../../shared/database/rows.ts";
import type { Database, Value } from "../../shared/database/sqlite.ts";
import type {
  Adoption,
  AgentStore,
  BundleState,
  InventoryRow,
  MaintenanceHold,
  Preparation,
  StoredAssignment,
  VersionMarks,
} from "./store.ts";

interface MarksRow {
  bundle: string;
  epoch: number;
  seq: number;
  floor_epoch: number;
  floor_seq: number;
}

interface ObjectRow {
  api_version: string;
  kind: string;
  namespace: string;
  name: string;
  uid: string | null;
  desired: string;
  fields: string | null;
  live: string | null;
  state: InventoryRow["state"];
}

const BUNDLE_STATE = upsert("holds", ["bundle"], ["body"]);
const ADOPTION = upsert("adoptions", ["bundle"], ["body"]);
const MAINTENANCE_HOLD = upsert("held", ["only"], ["body"]);
const PREPARATION = upsert("prepared", ["bundle"], ["body"]);
const INSERT_MARKS = "INSERT OR IGNORE INTO marks VALUES (?, ?, ?, ?, ?)";
const RAISE_PAIR = "UPDATE marks SET epoch = ?, seq = ? WHERE bundle = ? AND (epoch, seq) < (?, ?)";
const RAISE_FLOOR =
  "UPDATE marks SET floor_epoch = ?, floor_seq = ? WHERE bundle = ? AND (floor_epoch, floor_seq) < (?, ?)";
const OBJECT = upsert(
  "inventory",
  ["bundle", "api_version", "kind", "namespace", "name"],
  ["uid", "desired", "fields", "live", "state"],
);
const DELETE_OBJECT =
  "DELETE FROM inventory WHERE bundle = ? AND api_version = ? AND kind = ? AND namespace = ? AND name = ?";
const ASSIGNMENT = upsert("assignment", ["only"], ["term", "number", "key", "frame"]);

/** Stores the states of bundles, the inventory of applied objects, and the assignment. */
export function siteStateStore(database: Database) {
  const { get, all, run, transaction } = database;
  // An unchanged row is not written. JSON is stored with sorted keys, so that equal values have
  // equal texts.
  const write = (effect: string, sql: string, ...values: Value[]): void =>
    transaction(effect, () => run(sql, ...values));
  const rowsByBundle = <T>(table: "holds" | "adoptions" | "prepared"): [string, T][] =>
    all<{ bundle: string; body: string }>(`SELECT bundle, body FROM ${table} ORDER BY bundle`).map(
      ({ bundle, body }) => [bundle, JSON.parse(body)],
    );
  return {
    bundleStates: () => rowsByBundle<BundleState>("holds").map(([, state]) => state),
    bundleState: (bundle) => {
      const row = get<{ body: string }>("SELECT body FROM holds WHERE bundle = ?", bundle);
      return row === undefined ? null : (JSON.parse(row.body) as BundleState);
    },
    saveBundleState: (state) => write("store.saveBundleState", BUNDLE_STATE, state.bundle, stringifySorted(state)),
    deleteBundleState: (bundle) => write("store.deleteBundleState", "DELETE FROM holds WHERE bundle = ?", bundle),
    adoptions: () => new Map(rowsByBundle<Adoption>("adoptions")),
    saveAdoption: (bundle, adoption) => write("store.saveAdoption", ADOPTION, bundle, stringifySorted(adoption)),
    maintenanceHold: () => {
      const row = get<{ body: string }>("SELECT body FROM held");
      return row === undefined ? null : (JSON.parse(row.body) as MaintenanceHold);
    },
    saveMaintenanceHold: (hold) => {
      transaction("store.saveMaintenanceHold", () => {
        if (hold === null) run("DELETE FROM held");
        else run(MAINTENANCE_HOLD, 1, stringifySorted(hold));
      });
    },
    preparations: () => rowsByBundle<Preparation>("prepared").map(([, preparation]) => preparation),
    savePreparation: (preparation) =>
      write("store.savePreparation", PREPARATION, preparation.bundle, stringifySorted(preparation)),
    deletePreparation: (bundle) => write("store.deletePreparation", "DELETE FROM prepared WHERE bundle = ?", bundle),
    versionMarks: () =>
      new Map(all<MarksRow>("SELECT * FROM marks ORDER BY bundle").map((row) => [row.bundle, marksIn(row)])),
    marksOf: (bundle) => {
      const row = get<MarksRow>("SELECT * FROM marks WHERE bundle = ?", bundle);
      return row === undefined ? null : marksIn(row);
    },
    raiseVersionMarks: (bundle, { pair, floor }) => {
      transaction("store.raiseVersionMarks", () => {
        run(INSERT_MARKS, bundle, ...pair, ...floor);
        run(RAISE_PAIR, ...pair, bundle, ...pair);
        run(RAISE_FLOOR, ...floor, bundle, ...floor);
      });
    },
    minimumTime: () => get<{ at: number }>("SELECT at FROM floor_time")?.at ?? 0,
    raiseMinimumTime: (at) => write("store.raiseMinimumTime", "UPDATE floor_time SET at = ? WHERE at < ?", at, at),

    inventory: (bundle) =>
      all<ObjectRow>(
        `SELECT api_version, kind, namespace, name, uid, desired, fields, live, state FROM inventory
         WHERE bundle = ? ORDER BY api_version, kind, namespace, name`,
        bundle,
      ).map(inventoryRowOf),
    saveInventory: (bundle, rows) => {
      transaction("store.saveInventory", () => {
        for (const { object, uid, desired, fields, live, state } of rows) {
          const { apiVersion, kind, namespace, name } = object;
          run(OBJECT, bundle, apiVersion, kind, namespace, name, uid, desired, fields, live, state);
        }
      });
    },
    deleteFromInventory: (bundle, objects) => {
      transaction("store.deleteFromInventory", () => {
        for (const { apiVersion, kind, namespace, name } of objects)
          run(DELETE_OBJECT, bundle, apiVersion, kind, namespace, name);
      });
    },

    assignment: () => {
      const row = get<Omit<StoredAssignment, "frame"> & { frame: Buffer }>(
        "SELECT term, number, key, frame FROM assignment",
      );
      return row === undefined ? null : { ...row, frame: bytesOf(row.frame) };
    },
    saveAssignment: ({ term, number, key, frame }) =>
      write("store.saveAssignment", ASSIGNMENT, 1, term, number, key, frame),
  } satisfies Partial<AgentStore>;
}

function marksIn(row: MarksRow): VersionMarks {
  return { pair: [row.epoch, row.seq], floor: [row.floor_epoch, row.floor_seq] };
}

function inventoryRowOf(row: ObjectRow): InventoryRow {
  const { api_version: apiVersion, kind, namespace, name, uid, desired, fields, live, state } = row;
  return { object: Object.freeze({ apiVersion, kind, namespace, name }), uid, desired, fields, live, state };
}
