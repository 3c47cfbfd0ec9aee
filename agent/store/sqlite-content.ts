import type { VersionOrder } from "../../shared/contract/documents/schema-types.ts";
import {
  bytesOf,
  type SignedDocumentRow,
  signedDocumentColumns,
  signedDocumentOf,
  upsert,
} from "../../shared/database/rows.ts";
import type { Database, Value } from "../../shared/database/sqlite.ts";
import type { AgentStore, Refusal, StoredRecord, StoredVersion } from "./store.ts";

interface RecordRow extends SignedDocumentRow {
  number: number;
  root: number;
}

interface VersionRow {
  digest: string;
  bundle: string;
  version: string;
  epoch: number;
  seq: number;
  floor_epoch: number;
  floor_seq: number;
  root: number;
}

const ROOT = upsert("roots", ["number"], ["body", "signatures"]);
const RECORD = upsert("records", ["number"], ["root", "body", "signatures"]);
const DROP_RECORDS = `
  DELETE FROM records
  WHERE number <> (SELECT max(number) FROM records) AND number NOT IN (SELECT value FROM json_each(?))`;
const HEAD = upsert("head", ["only"], ["body", "signatures"]);
const PROCESSED_REFS = upsert("seen", ["source"], ["heads"]);
const MANIFEST = upsert(
  "versions",
  ["digest"],
  ["bundle", "version", "epoch", "seq", "floor_epoch", "floor_seq", "root", "files", "complete", "body", "signatures"],
);
/** A version is stored only after all of its files, so the column `complete` has one value. */
const COMPLETE = 1;
// The upsert replaces a damaged blob that was fetched again.
const BLOB = upsert("blobs", ["sha256"], ["bytes"]);
const REFUSAL = upsert("refusals", ["bundle", "id"], ["body"]);
// Blobs without a version stay, because they may belong to a version that is being fetched.
const DROP_BLOBS = `
  DELETE FROM blobs
  WHERE sha256 IN (SELECT value FROM versions, json_each(versions.files) WHERE digest = ?)
    AND sha256 NOT IN (SELECT value FROM versions, json_each(versions.files) WHERE digest <> ?)`;

/** Stores signed documents, versions of bundles, and refusals. */
export function contentStore(database: Database) {
  const { get, all, run, transaction } = database;
  const write = (effect: string, sql: string, ...values: Value[]): void =>
    transaction(effect, () => run(sql, ...values));
  const document = (sql: string, ...values: Value[]) => {
    const row = get<SignedDocumentRow>(sql, ...values);
    return row === undefined ? null : signedDocumentOf(row);
  };
  const record = (condition: string, ...values: Value[]): StoredRecord | null => {
    const row = get<RecordRow>(`SELECT number, root, body, signatures FROM records ${condition}`, ...values);
    return row === undefined ? null : { number: row.number, root: row.root, document: signedDocumentOf(row) };
  };
  return {
    roots: () => all<SignedDocumentRow>("SELECT body, signatures FROM roots ORDER BY number").map(signedDocumentOf),
    saveRoot: (number, document) => write("store.saveRoot", ROOT, number, ...signedDocumentColumns(document)),
    latestRecord: () => record("ORDER BY number DESC LIMIT 1"),
    recordByNumber: (number) => record("WHERE number = ?", number),
    saveRecord: ({ number, root, document }) =>
      write("store.saveRecord", RECORD, number, root, ...signedDocumentColumns(document)),
    deleteRecordsExcept: (needed) => write("store.deleteRecordsExcept", DROP_RECORDS, JSON.stringify([...needed])),
    head: () => document("SELECT body, signatures FROM head"),
    saveHead: (document) => write("store.saveHead", HEAD, 1, ...signedDocumentColumns(document)),
    processedRefs: (source) => {
      const row = get<{ heads: string }>("SELECT heads FROM seen WHERE source = ?", source);
      return new Map(row === undefined ? [] : (JSON.parse(row.heads) as [string, string][]));
    },
    saveProcessedRefs: (source, heads) =>
      write("store.saveProcessedRefs", PROCESSED_REFS, source, JSON.stringify([...heads])),

    versions: () =>
      all<VersionRow>(
        `SELECT digest, bundle, version, epoch, seq, floor_epoch, floor_seq, root FROM versions
         ORDER BY bundle, epoch, seq, digest`,
      ).map(versionOf),
    manifest: (digest) => document("SELECT body, signatures FROM versions WHERE digest = ?", digest),
    saveManifest: (version, files, document) => {
      transaction("store.saveManifest", () =>
        run(
          MANIFEST,
          version.digest,
          version.bundle,
          version.version,
          ...version.pair,
          ...version.floor,
          version.root,
          JSON.stringify(files),
          COMPLETE,
          ...signedDocumentColumns(document),
        ),
      );
    },
    deleteVersion: (digest) => {
      transaction("store.deleteVersion", () => {
        run(DROP_BLOBS, digest, digest);
        run("DELETE FROM versions WHERE digest = ?", digest);
      });
    },

    hasBlob: (sha256) => get("SELECT 1 FROM blobs WHERE sha256 = ?", sha256) !== undefined,
    blob: (sha256) => {
      const row = get<{ bytes: Buffer }>("SELECT bytes FROM blobs WHERE sha256 = ?", sha256);
      return row === undefined ? null : bytesOf(row.bytes);
    },
    saveBlob: (sha256, bytes) => write("store.saveBlob", BLOB, sha256, bytes),

    refusals: () =>
      all<{ body: string }>("SELECT body FROM refusals ORDER BY bundle, id").map(
        ({ body }): Refusal => JSON.parse(body),
      ),
    refusal: (bundle, id) => {
      const row = get<{ body: string }>("SELECT body FROM refusals WHERE bundle = ? AND id = ?", bundle, id);
      return row === undefined ? null : (JSON.parse(row.body) as Refusal);
    },
    saveRefusal: (refusal) => write("store.saveRefusal", REFUSAL, refusal.bundle, refusal.id, JSON.stringify(refusal)),
    deleteRefusal: (bundle, id) =>
      write("store.deleteRefusal", "DELETE FROM refusals WHERE bundle = ? AND id = ?", bundle, id),
  } satisfies Partial<AgentStore>;
}

function versionOf(row: VersionRow): StoredVersion {
  const pair: VersionOrder = [row.epoch, row.seq];
  const floor: VersionOrder = [row.floor_epoch, row.floor_seq];
  const { digest, bundle, version, root } = row;
  return { bundle, version, digest, pair, floor, root };
}
