/** This file reads the site records that came before the newest ones. */

import { equalJson } from "../../shared/contract/documents/canonical-json.ts";
import { matchesLabels } from "../../shared/contract/documents/label-selector.ts";
import type { Rollout } from "../../shared/contract/documents/rollout.ts";
import { type SiteRecord, siteRecord } from "../../shared/contract/documents/site-record.ts";
import {
  changesByCommit,
  commitsOf,
  type DocumentChange,
  unverifiedNumber,
  writtenContents,
} from "../git/document-history.ts";
import { findBlobs } from "../git/repository.ts";
import { gitText } from "../git/run-git.ts";
import type { HubClient } from "../hub-client.ts";
import { querySites } from "../inspect/site-query.ts";
import { valuesAt } from "../plan/documents/record-values.ts";
import type { RecordState } from "../plan/fleet-state.ts";
import { RECORD_BRANCHES } from "../sign/lost-documents.ts";

/** Returns the sites whose plain values, and those whose secrets, have changed since the commit. */
export async function sitesWithOtherValues(
  folder: string,
  since: string,
  { bundle, sites }: Rollout,
  states: ReadonlyMap<string, RecordState>,
): Promise<Record<"values" | "secrets", string[]>> {
  const diff = await gitText(folder, ["diff", "--name-only", "--no-renames", since, "--", "sites/*.json"]);
  const signed = new Set(diff.split("\n"));
  // A plan has signed nothing, but must count the edits that `apply` signs before it gets here.
  const changed = [...states.values()].filter(
    ({ record, entries }) =>
      matchesLabels(sites, record.labels) && (entries !== undefined || signed.has(`sites/${record.id}.json`)),
  );
  const bodies = await findBlobs(
    folder,
    changed.map(({ record }) => `${since}:sites/${record.id}.json`),
  );
  const old = bodies.map(parseRecord);
  // A record that cannot be read may have had any values, but a new site has had none.
  const differingIn = (part: "values" | "secrets"): string[] =>
    changed.flatMap(({ record, entries }, index) => {
      const before = old[index] && valuesAt(old[index], bundle)[part];
      return bodies[index] === null || equalJson(before, valuesAt(record, bundle, entries)[part]) ? [] : record.id;
    });
  return { values: differingIn("values"), secrets: differingIn("secrets") };
}

/** Reads a record from the history, without checking its signatures. */
function parseRecord(body: Buffer | null): SiteRecord | undefined {
  return body !== null && unverifiedNumber(body) > 0 ? siteRecord.safeParse(JSON.parse(String(body))).data : undefined;
}

/** Holds, by bundle and then by site, the record with which the site runs the bundle. */
type RunningRecords = Map<string, Map<string, SiteRecord>>;

export async function readRunningRecords(
  folder: string,
  client: HubClient,
  states: ReadonlyMap<string, RecordState>,
): Promise<RunningRecords> {
  const sites = await querySites(client, {});
  const records = new Map<string, SiteRecord>();
  for (const { before } of states.values()) if (before !== null) records.set(`${before.id} ${before.number}`, before);
  // Only the newest few records of a site are read. One of them may have been signed just now.
  const toRead = new Map<string, number>();
  for (const { id, bundles } of sites) {
    const older = bundles.flatMap(({ record }) => (record === null || records.has(`${id} ${record}`) ? [] : record));
    if (older.length > 0) toRead.set(`sites/${id}.json`, (states.get(id)?.record.number ?? 0) - Math.min(...older) + 2);
  }
  const recent: DocumentChange[] = [];
  const tips = toRead.size === 0 ? [] : await commitsOf(folder, RECORD_BRANCHES);
  for await (const changes of changesByCommit(folder, tips, ["sites/"])) {
    for (const change of changes.filter(({ oid }) => oid !== null)) {
      const left = toRead.get(change.path) ?? 0;
      if (left > 0) recent.push(change);
      toRead.set(change.path, left - 1);
    }
  }
  for await (const [, body] of writtenContents(folder, recent)) {
    const record = parseRecord(body);
    if (record !== undefined && record.number !== states.get(record.id)?.before?.number)
      records.set(`${record.id} ${record.number}`, record);
  }
  const running: RunningRecords = new Map();
  for (const { id, bundles } of sites) {
    const newest = states.get(id)?.record;
    for (const { bundle, record: number } of bundles) {
      if (number === null || newest === undefined) continue;
      // If the history lacks the record, the site is taken to have none of its values.
      const record = records.get(`${id} ${number}`) ?? { ...newest, values: {} };
      running.set(bundle, (running.get(bundle) ?? new Map()).set(id, record));
    }
  }
  return running;
}
