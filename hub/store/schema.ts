/**
 * The hub's database, as strings because the hub ships as bundled files. Released texts never
 * change: a change of the schema is a new text in `MIGRATIONS`. Runs, sites and sets are JSON,
 * because the hub reads each of them whole.
 */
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

/** Why a restored hub starts nothing until a person resumes a run; NULL in normal operation. */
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

/** A JSON `FleetPause`; NULL where the fleet is not paused. */
const PAUSED = "ALTER TABLE meta ADD COLUMN paused TEXT;";

/** People who signed in, and what people changed. `hash` covers the row and the one before it. */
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

/** When sites connected (`online` 1) and went away (0). */
const CONNECTIONS = `
CREATE TABLE connections (
  row INTEGER PRIMARY KEY,
  site TEXT NOT NULL,
  at INTEGER NOT NULL,
  online INTEGER NOT NULL,
  UNIQUE (site, at)
) STRICT;
`;

/** An `AlertState` in one row. */
const ALERTS = `
CREATE TABLE alerts (
  only INTEGER PRIMARY KEY,
  body TEXT NOT NULL
) STRICT;
`;

/** Of the hub that verified the record; NULL where there is none. */
const PROOFS = "ALTER TABLE records ADD COLUMN proof TEXT;";

/** Summaries of runs whose rows the hub no longer reads at its start. Events expire by age. */
const ARCHIVE = `
CREATE TABLE archive (
  id TEXT PRIMARY KEY,
  body TEXT NOT NULL
) STRICT;

CREATE INDEX events_by_age ON events (site, at);
`;

/** A list of `Freeze` in one row. Hubs that would ignore it refuse this schema. */
const FREEZES = `
CREATE TABLE IF NOT EXISTS freezes (
  only INTEGER PRIMARY KEY,
  body TEXT NOT NULL
) STRICT;
`;

/**
 * A JSON list of `PastRequest`. From this schema on, runs are stored as facts, which earlier hubs
 * cannot read: see `hub/engine/earlier-releases.ts`.
 */
const REQUESTS = "ALTER TABLE meta ADD COLUMN requests TEXT;";

/** In order. `user_version` of a file says how many of them it has. */
export const MIGRATIONS: readonly string[] = [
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
];
