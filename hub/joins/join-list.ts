import { type JoinBatchView, type JoinList, TRIES_PER_SITE } from "../../shared/contract/api/joins.ts";
import { formatTimestamp } from "../../shared/contract/documents/schema-types.ts";
import type { JoinBatch, StoredJoinRequest } from "./join-batch.ts";

export interface JoiningMachine {
  entry: StoredJoinRequest;
  reportKey: string;
  /** It has no site record, and may still get one. */
  isWaiting: boolean;
}

export function joinList(batches: Iterable<JoinBatch>, machines: readonly JoiningMachine[]): JoinList {
  const byBatch = Map.groupBy(machines, ({ entry }) => entry.file?.batch ?? null);
  return {
    batches: [...batches]
      .toSorted((a, b) => (a.name < b.name ? -1 : 1))
      .map((batch) => joinBatchView(batch, byBatch.get(batch.name) ?? [])),
    requests: machines
      .filter(({ isWaiting }) => isWaiting)
      .toSorted((a, b) => a.entry.firstSeen - b.entry.firstSeen)
      .map(({ entry: { file, request, firstSeen, lastSeen, address } }) => ({
        batch: file?.batch ?? null,
        request,
        firstSeen: formatTimestamp(firstSeen),
        lastSeen: formatTimestamp(lastSeen),
        address,
      })),
  };
}

/** `machines`: those that used the batch. */
export function joinBatchView(batch: JoinBatch, machines: readonly JoiningMachine[]): JoinBatchView {
  const { name, createdAt, createdBy, until, revoked, tokens } = batch;
  const countKeys = (list: readonly JoiningMachine[]) => new Set(list.map(({ reportKey }) => reportKey)).size;
  return {
    name,
    createdAt: formatTimestamp(createdAt),
    createdBy,
    until: formatTimestamp(until),
    revoked: revoked && { at: formatTimestamp(revoked.at), by: revoked.by },
    limit: tokens.reduce((sum, { limit }) => sum + limit, 0),
    sites: tokens.reduce((sum, { limit }) => sum + Math.ceil(limit / TRIES_PER_SITE), 0),
    asked: countKeys(machines),
    waiting: countKeys(machines.filter(({ isWaiting }) => isWaiting)),
  };
}
