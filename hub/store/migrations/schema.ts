/**
 * The hub's database schema. It is written as strings, because the hub ships as bundled files. A
 * released migration never changes, so a change to the schema is a new entry in `MIGRATIONS`. Runs,
 * sites and assignment sets are stored as JSON, because the hub always reads them whole. The hub
 * converts nothing when it reads a row, so a change to that JSON needs a migration too.
 */
import type { Migration } from "../../../shared/database/migrations.ts";
import { toPresentModel } from "./present-model.ts";
import { addSiteWaits } from "./site-waits.ts";

const SCHEMA = `
CREATE TABLE meta (
  only INTEGER PRIMARY KEY CHECK (only = 1),
  term INTEGER NOT NULL
) STRICT;
INSERT INTO meta VALUES (1, 1);

CREATE TABLE lease (
  only INTEGER PRIMARY KEY CHECK (only = 1),
  epoch INTEGER NOT NULL,
  holder TEXT NOT NULL,
  boot TEXT NOT NULL,
  until INTEGER NOT NULL,
  ms INTEGER NOT NULL
) STRICT;
INSERT INTO lease VALUES (1, 0, '', '', 0, 0);

CREATE TABLE people (
  name TEXT PRIMARY KEY,
  hash TEXT NOT NULL UNIQUE,
  body TEXT NOT NULL
) STRICT, WITHOUT ROWID;

CREATE TABLE roots (
  number INTEGER PRIMARY KEY,
  body BLOB NOT NULL,
  signatures TEXT NOT NULL
) STRICT;

CREATE TABLE records (
  site TEXT PRIMARY KEY,
  root INTEGER NOT NULL,
  body BLOB NOT NULL,
  signatures TEXT NOT NULL
) STRICT;

CREATE TABLE sites (
  id TEXT PRIMARY KEY,
  body TEXT NOT NULL
) STRICT, WITHOUT ROWID;

-- The plan, which never changes, apart from what does.
CREATE TABLE runs (
  id TEXT PRIMARY KEY,
  started_at INTEGER NOT NULL,
  body TEXT NOT NULL,
  plan TEXT NOT NULL
) STRICT;

-- Of the sites of a run those that are not any more as the plan began them, in the order in which they came.
CREATE TABLE run_sites (
  run TEXT NOT NULL,
  site TEXT NOT NULL,
  body TEXT NOT NULL,
  UNIQUE (run, site)
) STRICT;

CREATE TABLE assignments (
  site TEXT PRIMARY KEY,
  body TEXT NOT NULL,
  assigned TEXT NOT NULL,
  frame BLOB NOT NULL,
  published INTEGER NOT NULL
) STRICT;

CREATE TABLE statuses (
  rollout TEXT PRIMARY KEY,
  body TEXT NOT NULL
) STRICT, WITHOUT ROWID;

CREATE TABLE diffs (
  run TEXT NOT NULL,
  hash TEXT NOT NULL,
  body TEXT NOT NULL,
  PRIMARY KEY (run, hash)
) STRICT;

CREATE TABLE rollouts (
  name TEXT PRIMARY KEY,
  body TEXT NOT NULL
) STRICT, WITHOUT ROWID;

CREATE TABLE events (
  row INTEGER PRIMARY KEY,
  site TEXT NOT NULL,
  number INTEGER NOT NULL,
  at INTEGER NOT NULL,
  body TEXT NOT NULL,
  UNIQUE (site, number)
) STRICT;
CREATE INDEX events_of_site ON events (site);
`;

/**
 * The column says why a restored hub starts nothing until a person resumes a run. It is NULL in
 * normal operation.
 */
const RESTORED = "ALTER TABLE meta ADD COLUMN restored TEXT;";

/** Join files, and the machines that used them. */
const JOINS = `
CREATE TABLE join_batches (
  name TEXT PRIMARY KEY,
  body TEXT NOT NULL
) STRICT, WITHOUT ROWID;

CREATE TABLE join_requests (
  id TEXT PRIMARY KEY,
  batch TEXT, -- NULL without a join file
  body TEXT NOT NULL
) STRICT, WITHOUT ROWID;
`;

/** The column holds a `FleetPause` as JSON, or NULL if the fleet is not paused. */
const PAUSED = "ALTER TABLE meta ADD COLUMN paused TEXT;";

/**
 * Sessions and the audit log. An audit row's `hash` covers that row and the previous row's hash.
 */
const PEOPLE = `
CREATE TABLE sessions (
  id TEXT PRIMARY KEY,
  body TEXT NOT NULL
) STRICT, WITHOUT ROWID;

CREATE TABLE audit (
  number INTEGER PRIMARY KEY,
  hash TEXT NOT NULL,
  body TEXT NOT NULL
) STRICT;
`;

/** Records when sites connected (`online` is 1) and disconnected (0). */
const CONNECTIONS = `
CREATE TABLE connections (
  row INTEGER PRIMARY KEY,
  site TEXT NOT NULL,
  at INTEGER NOT NULL,
  online INTEGER NOT NULL,
  UNIQUE (site, at)
) STRICT;
`;

/** The table holds an `AlertState` in a single row. */
const ALERTS = `
CREATE TABLE alerts (
  only INTEGER PRIMARY KEY,
  body TEXT NOT NULL
) STRICT;
`;

/** The column holds the hub's proof that it verified the record, or NULL if there is none. */
const PROOFS = "ALTER TABLE records ADD COLUMN proof TEXT;";

/**
 * The table holds summaries of the runs that the hub does not load at its start. The index lets
 * events expire by age.
 */
const ARCHIVE = `
CREATE TABLE archive (
  id TEXT PRIMARY KEY,
  body TEXT NOT NULL
) STRICT;

CREATE INDEX events_by_age ON events (site, at);
`;

/**
 * The table holds a list of `Freeze` in a single row. Older hubs, which would ignore freezes,
 * refuse this schema.
 */
const FREEZES = `
CREATE TABLE IF NOT EXISTS freezes (
  only INTEGER PRIMARY KEY,
  body TEXT NOT NULL
) STRICT;
`;

/**
 * The column holds a list of `PastRequest` as JSON. From this schema on, runs are stored as facts,
 * which earlier hubs cannot read. See `runs-as-facts.ts`.
 */
const REQUESTS = "ALTER TABLE meta ADD COLUMN requests TEXT;";

/**
 * The column is not 0 until a hub has run `hub/first-start/finish-upgrade.ts`. It is part of the
 * content, so it survives a restore or a move that happens before the hub's first start.
 */
const UNCONVERTED = `
ALTER TABLE meta ADD COLUMN unconverted INTEGER NOT NULL DEFAULT 0;
UPDATE meta SET unconverted = 1 WHERE EXISTS (SELECT 1 FROM runs);
`;

/** PostgreSQL skips a migration that starts with this comment, but counts it. */
export const SQLITE_ONLY = "-- SQLite only";

/**
 * In a table without a rowid, SQLite gives each row of more than about 1,000 bytes an extra page of
 * 4 KB. A site can be that large, and every report rewrites its site.
 */
const SITE_ROWS = `${SQLITE_ONLY}
ALTER TABLE sites RENAME TO earlier_sites;

CREATE TABLE sites (
  id TEXT PRIMARY KEY,
  body TEXT NOT NULL
) STRICT;

INSERT INTO sites SELECT id, body FROM earlier_sites ORDER BY id;
DROP TABLE earlier_sites;
`;

/**
 * The table holds a `BundleCrashes` for each bundle. Older hubs, which would ignore a pause for
 * crashes, refuse this schema.
 */
const CRASHES = `
CREATE TABLE IF NOT EXISTS crashes (
  bundle TEXT PRIMARY KEY,
  body TEXT NOT NULL
) STRICT;
`;

/**
 * From this schema on, a run can inherit from a deleted file, and a rollout can end. Earlier hubs
 * would misread both. See `hub/first-start/deleted-files.ts`.
 */
const DELETED_FILES = "UPDATE meta SET unconverted = 2 WHERE unconverted = 0 AND EXISTS (SELECT 1 FROM runs);";

/** These are all changes of 0.9.0. The table `trouble` holds a `TroubleTimes` in a single row. */
const VERSION_0_9 = `
CREATE TABLE IF NOT EXISTS trouble (
  only INTEGER PRIMARY KEY,
  body TEXT NOT NULL
) STRICT;
`;

/** From 0.10.0 on, more sites catch up. See `hub/first-start/upgrade-waits.ts`. */
const VERSION_0_10 = "UPDATE meta SET unconverted = 3 WHERE unconverted = 0 AND EXISTS (SELECT 1 FROM runs);";

/** The table holds the faults that have ended. `at` is the end, and `bundle` may be empty. */
const FAULTS = `
CREATE TABLE IF NOT EXISTS faults (
  row INTEGER PRIMARY KEY,
  site TEXT NOT NULL,
  at INTEGER NOT NULL,
  cause TEXT NOT NULL,
  bundle TEXT NOT NULL,
  since INTEGER NOT NULL,
  usual INTEGER NOT NULL,
  UNIQUE (site, at, cause, bundle)
) STRICT;
CREATE INDEX IF NOT EXISTS faults_by_end ON faults (usual, at);
`;

/** A hub of 0.10.0 would misread the runs of 0.11.0, so it must refuse this schema. */
const VERSION_0_11 = "";

/** A hub of 0.11.0 would misread the runs of 0.12.0, so it must refuse this schema. */
const VERSION_0_12 = "";

/** The index is the number in the column `unconverted`. */
export const STORED_BEFORE = [undefined, "0.6.0", "0.7.0", "0.10.0"] as const;

/** The migrations in order. A file's `user_version` says how many of them have been applied. */
export const MIGRATIONS: readonly Migration[] = [
  SCHEMA,
  RESTORED,
  JOINS,
  PAUSED,
  PEOPLE,
  CONNECTIONS,
  ALERTS,
  PROOFS,
  ARCHIVE,
  FREEZES,
  REQUESTS,
  UNCONVERTED,
  SITE_ROWS,
  CRASHES,
  DELETED_FILES,
  VERSION_0_9,
  VERSION_0_10,
  FAULTS,
  VERSION_0_11,
  VERSION_0_12,
  toPresentModel,
  addSiteWaits,
];
