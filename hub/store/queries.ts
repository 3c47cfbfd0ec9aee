import type { AuditHead } from "../../shared/audit/chain.ts";
import type { AuditEntry } from "../../shared/audit/entry.ts";
import type { Diff } from "../../shared/contract/messages/diff.ts";
import { bytesOf, type SignedDocumentRow, signedDocumentOf } from "../../shared/database/rows.ts";
import type { SignedDocument } from "../../shared/ports.ts";
import type { BundleCrashes } from "../features/crashes/crash-entry.ts";
import type { FleetPause, Freeze } from "../fleet/pause-entry.ts";
import type { PastRequest } from "../fleet/requests.ts";
import { sharingParts } from "../fleet/share-parts.ts";
import type { Site } from "../fleet/site.ts";
import type { TroubleTimes } from "../fleet/trouble-times.ts";
import type { JoinBatch, StoredJoinRequest } from "../joins/join-batch.ts";
import type { Session } from "../people/session.ts";
import type { ArchivedRun } from "../rollout/model/archived-run.ts";
import type { Run } from "../rollout/model/run.ts";
import type { SeenRollout } from "../rollout/model/seen-rollout.ts";
import type { SiteProgress } from "../rollout/model/site-progress.ts";
import type { StoredRun } from "../rollout/model/stored-run.ts";
import type { AlertState } from "./alert-state.ts";
import { STORED_BEFORE } from "./migrations/schema.ts";
import {
  type CommitStatus,
  damagedDatabase,
  type HubEvent,
  type Meta,
  type Person,
  type SiteAssignment,
  type Store,
  type StoredState,
} from "./store.ts";
import type { Value } from "./table.ts";

/** Reads rows. The SQL is valid in both databases, with `?` for each value. */
export type Query = <Row>(sql: string, ...values: Value[]) => Row[] | Promise<Row[]>;

type Reads = Pick<
  Store,
  | "load"
  | "run"
  | "findPerson"
  | "listPeople"
  | "audit"
  | "diff"
  | "events"
  | "eventsCutAt"
  | "connections"
  | "lastDisconnects"
  | "faults"
>;

interface Body {
  body: string;
}

const ROWS_PER_PAGE = 100;

/** These three queries read the fields of `Stored`. */
export const LAST_NOTICE = "SELECT max(number) AS number FROM events WHERE site = ''";
export const LAST_AUDIT = "SELECT number, hash FROM audit ORDER BY number DESC LIMIT 1";
export const RUN_ID = "SELECT id FROM runs WHERE id = ?";

/** Implements the read methods of a store. */
export function readsOver(all: Query): Reads {
  /** Runs a query, and parses the `body` of each row as JSON. */
  const documents = async <T>(sql: string, ...values: Value[]) =>
    (await all<Body>(sql, ...values)).map(({ body }) => parseRow(body) as T);
  return {
    load: async () => ({
      meta: await loadMeta(all),
      sites: await loadSites(all),
      runs: await loadLiveRuns(all),
      archive: await documents<ArchivedRun>("SELECT body FROM archive ORDER BY rowid"),
      assignments: await loadAssignments(all),
      statuses: await documents<CommitStatus>("SELECT body FROM statuses ORDER BY rollout"),
      crashes: await documents<BundleCrashes>("SELECT body FROM crashes ORDER BY bundle"),
      alerts: (await documents<AlertState>("SELECT body FROM alerts"))[0] ?? { alerts: [], pending: {} },
      trouble: (await documents<TroubleTimes>("SELECT body FROM trouble"))[0],
      rollouts: await documents<SeenRollout>("SELECT body FROM rollouts ORDER BY name"),
      roots: (await all<SignedDocumentRow>("SELECT body, signatures FROM roots ORDER BY number")).map(signedRow),
      records: await loadRecords(all),
      diffs: await all<{ run: string; hash: string }>("SELECT run, hash FROM diffs ORDER BY run, hash"),
      joinBatches: await documents<JoinBatch>("SELECT body FROM join_batches ORDER BY name"),
      joinRequests: await documents<StoredJoinRequest>("SELECT body FROM join_requests ORDER BY id"),
      sessions: await documents<Session>("SELECT body FROM sessions ORDER BY id"),
    }),
    run: (id) => loadRun(all, id),
    findPerson: async (hash) => (await documents<Person>("SELECT body FROM people WHERE hash = ?", hash))[0] ?? null,
    listPeople: () => documents<Person>("SELECT body FROM people ORDER BY name"),
    audit: async ({ before = Number.MAX_SAFE_INTEGER, limit }) => {
      const rows = await all<Body & AuditHead>(
        "SELECT number, hash, body FROM audit WHERE number < ? ORDER BY number DESC LIMIT ?",
        before,
        limit,
      );
      return rows.map(({ number, hash, body }) => ({ number, ...(parseRow(body) as AuditEntry), hash }));
    },
    diff: async (run, hash) =>
      (await documents<Diff>("SELECT body FROM diffs WHERE run = ? AND hash = ?", run, hash))[0] ?? null,
    events: async ({ site, before = Number.MAX_SAFE_INTEGER, limit }) => {
      const where = site === undefined ? "row < ?" : "row < ? AND site = ?";
      const rows = await all<Body & { row: number; site: string; at: number }>(
        `SELECT row, site, at, body FROM events WHERE ${where} ORDER BY row DESC LIMIT ?`,
        ...(site === undefined ? [before, limit] : [before, site, limit]),
      );
      return rows.map(({ body, ...row }) => ({ ...row, event: parseRow(body) as HubEvent }));
    },
    eventsCutAt: async (site) => {
      // Each site numbers its events from 1, so this needs one lookup in the index for each site.
      const [row] = await all<{ at: number | null }>(
        `SELECT max((SELECT CASE WHEN number > 1 THEN at END FROM events WHERE site = known.id ORDER BY number LIMIT 1)) AS at
         FROM (SELECT id FROM sites UNION ALL SELECT '') AS known${site === undefined ? "" : " WHERE known.id = ?"}`,
        ...(site === undefined ? [] : [site]),
      );
      return row?.at ?? null;
    },
    faults: async ({ since, until, site, withUsual, limit }) => {
      // The plus sign keeps the query for one site from using the index of all sites.
      const where = `${site === undefined ? "" : "site = ? AND +"}usual IN (${withUsual ? "0, 1, 2" : "0, 2"})`;
      const rows = await all<{ site: string; at: number; cause: string; bundle: string; since: number; usual: number }>(
        `SELECT site, at, cause, bundle, since, usual FROM faults WHERE ${where} AND at >= ? AND since <= ?
         ORDER BY at DESC, row DESC LIMIT ?`,
        ...(site === undefined ? [] : [site]),
        since,
        until,
        limit,
      );
      return rows.map((row) => ({
        site: row.site,
        cause: row.cause,
        bundle: row.bundle || undefined,
        since: row.since,
        until: row.at,
        isUsual: row.usual === 1 || undefined,
        isLate: row.usual === 2 || undefined,
      }));
    },
    lastDisconnects: async () => {
      const rows = await all<{ site: string; at: number | null }>(
        `SELECT id AS site, (SELECT at FROM connections WHERE site = sites.id AND online = 0 ORDER BY at DESC LIMIT 1) AS at
         FROM sites`,
      );
      return new Map(rows.flatMap(({ site, at }) => (at === null ? [] : [[site, at] as const])));
    },
    connections: async ({ site, limit }) => {
      const rows = await all<{ at: number; online: number }>(
        "SELECT at, online FROM connections WHERE site = ? ORDER BY at DESC LIMIT ?",
        site,
        limit,
      );
      return rows.map(({ at, online }) => ({ at, isOnline: online === 1 })).toReversed();
    },
  };
}

async function loadMeta(all: Query): Promise<Meta> {
  type Row = {
    term: number;
    restored: string | null;
    paused: string | null;
    requests: string | null;
    unconverted: number;
  };
  const [row] = await all<Row>("SELECT term, restored, paused, requests, unconverted FROM meta");
  if (row === undefined) return { term: 1, restored: null };
  const { paused, requests, unconverted, ...meta } = row;
  const storedBefore = STORED_BEFORE[unconverted];
  const [list] = await all<{ body: string }>("SELECT body FROM freezes");
  const freezes = list === undefined ? [] : (parseRow(list.body) as Freeze[]);
  return {
    ...meta,
    ...(paused !== null && { paused: parseRow(paused) as FleetPause }),
    ...(requests !== null && { requests: parseRow(requests) as PastRequest[] }),
    ...(freezes.length > 0 && { freezes }),
    ...(storedBefore && { storedBefore }),
  };
}

function loadSites(all: Query): Promise<Site[]> {
  const share = sharingParts();
  return inPages(all, "id", "body FROM sites", ({ body }: Body) => share(parseRow(body) as Site));
}

/** The text of all rows at once would take several times the memory of what the hub keeps. */
async function inPages<Row, T>(all: Query, key: string, columnsFrom: string, convert: (row: Row) => T): Promise<T[]> {
  const sql = `SELECT ${key}, ${columnsFrom} WHERE ${key} > ? ORDER BY ${key} LIMIT ${ROWS_PER_PAGE}`;
  const converted: T[] = [];
  for (let after: string | undefined = ""; after !== undefined;) {
    const rows: (Row & Record<string, string>)[] = await all(sql, after);
    converted.push(...rows.map(convert));
    after = rows[ROWS_PER_PAGE - 1]?.[key];
  }
  return converted;
}

async function loadLiveRuns(all: Query): Promise<StoredRun[]> {
  const live = await all<{ id: string }>("SELECT id FROM runs WHERE id NOT IN (SELECT id FROM archive) ORDER BY rowid");
  const runs: (StoredRun | null)[] = [];
  for (const { id } of live) runs.push(await loadRun(all, id));
  return runs.filter((run) => run !== null);
}

async function loadRun(all: Query, id: string): Promise<StoredRun | null> {
  const [row] = await all<Body & { plan: string }>("SELECT plan, body FROM runs WHERE id = ?", id);
  if (row === undefined) return null;
  const sites = await all<Body & { site: string }>("SELECT site, body FROM run_sites WHERE run = ? ORDER BY rowid", id);
  const share = sharingParts();
  return {
    run: {
      ...(parseRow(row.body) as Omit<StoredRun["run"], "plan">),
      plan: parseRow(row.plan) as Run["plan"],
    },
    sites: sites.map(({ site, body }) => [site, share(parseRow(body) as SiteProgress)] as const),
  };
}

function loadAssignments(all: Query): Promise<SiteAssignment[]> {
  type Row = Body & { site: string; assigned: string; frame: Buffer };
  const [shareSet, shareAssigned] = [sharingParts(), sharingParts()];
  return inPages(all, "site", "body, assigned, frame FROM assignments", ({ site, body, assigned, frame }: Row) => ({
    site,
    set: shareSet(parseRow(body) as SiteAssignment["set"]),
    frame: bytesOf(frame),
    assigned: shareAssigned(parseRow(assigned) as SiteAssignment["assigned"]),
  }));
}

async function loadRecords(all: Query): Promise<StoredState["records"]> {
  type Row = SignedDocumentRow & { site: string; root: number; proof: string | null };
  const rows = await all<Row>("SELECT site, root, body, signatures, proof FROM records ORDER BY site");
  return rows.map(({ site, root, proof, ...row }) => ({
    site,
    root,
    document: signedRow(row),
    ...(proof !== null && { proof }),
  }));
}

function parseRow(text: string): unknown {
  return unlessDamaged(() => JSON.parse(text));
}

function signedRow(row: SignedDocumentRow): SignedDocument {
  return unlessDamaged(() => signedDocumentOf(row));
}

function unlessDamaged<T>(parse: () => T): T {
  try {
    return parse();
  } catch {
    throw damagedDatabase("a row is not valid JSON, and `skerry-hub doctor` names it");
  }
}
