import { chainRows } from "../../shared/audit/chain.ts";
import { signedDocumentColumns } from "../../shared/database/rows.ts";
import type { SignedDocument } from "../../shared/ports.ts";
import { STORED_BEFORE } from "./migrations/schema.ts";
import { EVENT_DAYS } from "./store.ts";
import type { Changes, Table, Value } from "./table.ts";

/**
 * All tables that a commit changes. A new table needs a migration in `migrations/schema.ts`, an
 * entry here, and a field in `Batch`. `queries.ts` has what the hub reads at its start.
 */
export const TABLES = {
  meta: table({
    columns: {
      only: "integer",
      term: "integer",
      restored: "text",
      paused: "text",
      requests: "text",
      unconverted: "integer",
    },
    key: ["only"],
    changes: ({ meta }) => ({
      rows: meta && [
        {
          only: 1,
          term: meta.term,
          restored: meta.restored,
          paused: meta.paused ? JSON.stringify(meta.paused) : null,
          requests: meta.requests ? JSON.stringify(meta.requests) : null,
          unconverted: STORED_BEFORE.indexOf(meta.storedBefore),
        },
      ],
    }),
  }),
  freezes: table({
    columns: { only: "integer", body: "text" },
    key: ["only"],
    changes: ({ meta }) => ({ rows: meta && [{ only: 1, body: JSON.stringify(meta.freezes ?? []) }] }),
  }),
  people: table({
    columns: { name: "text", hash: "text", body: "text" },
    key: ["name"],
    changes: ({ people, revokedPeople }) => ({
      rows: people?.map((person) => ({ name: person.name, hash: person.hash, body: JSON.stringify(person) })),
      deleted: { name: revokedPeople },
    }),
  }),
  roots: table({
    columns: { number: "integer", body: "bytes", signatures: "text" },
    key: ["number"],
    changes: ({ root }) => ({ rows: root && [{ number: root.number, ...signedColumns(root.document) }] }),
  }),
  records: table({
    columns: { site: "text", root: "integer", body: "bytes", signatures: "text", proof: "text" },
    key: ["site"],
    changes: ({ records }) => ({
      rows: records?.map(({ site, root, document, proof = null }) => ({
        site,
        root,
        ...signedColumns(document),
        proof,
      })),
    }),
  }),
  sites: documents("id", ({ sites }) => ({
    rows: sites?.map((site) => ({ id: site.id, body: JSON.stringify(site) })),
  })),
  runs: table({
    columns: { id: "text", started_at: "integer", body: "text", plan: "text" },
    key: ["id"],
    // The plan of a large run takes megabytes and never changes, so it is written only once.
    fixed: ["plan"],
    byArrival: true,
    changes: ({ runs, expiredRuns }, stored) => ({
      rows: runs?.map(({ run: { plan, ...rest } }) => ({
        id: rest.id,
        started_at: rest.startedAt,
        body: JSON.stringify(rest),
        plan: stored.runs.has(rest.id) ? "" : JSON.stringify(plan),
      })),
      deleted: { id: expiredRuns },
    }),
  }),
  run_sites: table({
    columns: { run: "text", site: "text", body: "text" },
    key: ["run", "site"],
    byArrival: true,
    changes: ({ runs, expiredRuns }) => ({
      rows: runs?.flatMap(({ run, sites }) =>
        sites.map(([site, progress]) => ({ run: run.id, site, body: JSON.stringify(progress) })),
      ),
      deleted: { run: expiredRuns },
    }),
  }),
  archive: table({
    columns: { id: "text", body: "text" },
    key: ["id"],
    byArrival: true,
    changes: ({ archive, unarchived = [], expiredRuns = [] }) => ({
      rows: archive?.map((run) => ({ id: run.id, body: JSON.stringify(run) })),
      deleted: { id: [...unarchived, ...expiredRuns] },
    }),
  }),
  assignments: table({
    columns: { site: "text", body: "text", assigned: "text", frame: "bytes", published: "integer" },
    key: ["site"],
    changes: ({ assignments }) => ({
      rows: assignments?.map(({ site, set, assigned, frame }) => ({
        site,
        body: JSON.stringify(set),
        assigned: JSON.stringify(assigned),
        frame,
        // The schema requires this column, but nothing reads it.
        published: 0,
      })),
    }),
  }),
  statuses: documents("rollout", ({ statuses }) => ({
    rows: statuses?.map((status) => ({ rollout: status.rollout, body: JSON.stringify(status) })),
  })),
  crashes: documents("bundle", ({ crashes }) => ({
    rows: crashes?.map((each) => ({ bundle: each.bundle, body: JSON.stringify(each) })),
  })),
  alerts: table({
    columns: { only: "integer", body: "text" },
    key: ["only"],
    changes: ({ alerts }) => ({ rows: alerts && [{ only: 1, body: JSON.stringify(alerts) }] }),
  }),
  trouble: table({
    columns: { only: "integer", body: "text" },
    key: ["only"],
    changes: ({ trouble }) => ({ rows: trouble && [{ only: 1, body: JSON.stringify(trouble) }] }),
  }),
  diffs: table({
    columns: { run: "text", hash: "text", body: "text" },
    key: ["run", "hash"],
    changes: ({ diffs, obsoleteDiffs }) => ({
      rows: diffs?.map(({ run, hash, diff }) => ({ run, hash, body: JSON.stringify(diff) })),
      deleted: { run: obsoleteDiffs },
    }),
  }),
  rollouts: documents("name", ({ rollouts }) => ({
    rows: rollouts?.map((seen) => ({ name: seen.name, body: JSON.stringify(seen) })),
  })),
  events: table({
    columns: { site: "text", number: "integer", at: "integer", body: "text" },
    key: ["site", "number"],
    log: { days: EVENT_DAYS, newest: 100 },
    changes: ({ events = [], notices = [], expiredLogs }, { lastNotice }) => {
      const numbered = notices.map(({ at, event }, index) => ({
        site: "",
        at,
        event: { ...event, number: lastNotice + index + 1 },
      }));
      return {
        rows: [...events, ...numbered].map(({ site, at, event }) => ({
          site,
          number: event.number,
          at,
          body: JSON.stringify(event),
        })),
        expired: expiredLogs,
      };
    },
  }),
  connections: table({
    columns: { site: "text", at: "integer", online: "integer" },
    key: ["site", "at"],
    // The web UI shows 30 days of a site's connections.
    log: { days: 45, newest: 20 },
    changes: ({ connections, expiredLogs }) => ({
      rows: connections?.map(({ site, at, isOnline }) => ({ site, at, online: isOnline ? 1 : 0 })),
      expired: expiredLogs,
    }),
  }),
  faults: table({
    columns: { site: "text", at: "integer", cause: "text", bundle: "text", since: "integer", usual: "integer" },
    key: ["site", "at", "cause", "bundle"],
    log: { days: EVENT_DAYS, newest: 5 },
    changes: ({ faults, expiredLogs }) => ({
      rows: faults?.map(({ site, until, cause, bundle = "", since, isUsual, isLate }) => ({
        site,
        at: until,
        cause,
        bundle,
        since,
        usual: isUsual ? 1 : isLate ? 2 : 0,
      })),
      expired: expiredLogs,
    }),
  }),
  sessions: documents("id", ({ sessions, endedSessions }) => ({
    rows: sessions?.map((session) => ({ id: session.id, body: JSON.stringify(session) })),
    deleted: { id: endedSessions },
  })),
  audit: table({
    columns: { number: "integer", hash: "text", body: "text" },
    key: ["number"],
    fixed: ["hash", "body"],
    changes: ({ audit = [] }, { lastAudit }) => ({
      rows: chainRows(lastAudit, audit).map(({ number, hash, ...entry }) => ({
        number,
        hash,
        body: JSON.stringify(entry),
      })),
    }),
  }),
  join_batches: documents("name", ({ joinBatches, obsoleteJoinBatches }) => ({
    rows: joinBatches?.map((joins) => ({ name: joins.name, body: JSON.stringify(joins) })),
    deleted: { name: obsoleteJoinBatches },
  })),
  join_requests: table({
    columns: { id: "text", batch: "text", body: "text" },
    key: ["id"],
    changes: ({ joinRequests, obsoleteJoinRequests, obsoleteJoinBatches }) => ({
      rows: joinRequests?.map((request) => ({
        id: request.id,
        batch: request.file?.batch ?? null,
        body: JSON.stringify(request),
      })),
      deleted: { id: obsoleteJoinRequests, batch: obsoleteJoinBatches },
    }),
  }),
} satisfies Readonly<Record<string, Table>>;

/** Makes TypeScript check that each row has all columns. */
function table<Column extends string>(description: Table<Column>): Table<Column> {
  return description;
}

/** Describes a table of JSON documents with a single key column. */
function documents<Key extends string>(
  key: Key,
  changes: (...input: Parameters<Table["changes"]>) => Changes<Key | "body">,
): Table<Key | "body"> {
  return { columns: { [key]: "text", body: "text" } as Record<Key | "body", "text">, key: [key], changes };
}

function signedColumns(document: SignedDocument): { body: Value; signatures: Value } {
  const [body, signatures] = signedDocumentColumns(document);
  return { body, signatures };
}
