import { type AuditEntry, type Origin, UNKNOWN_ORIGIN } from "../../shared/audit/entry.ts";
import { formatTimestamp } from "../../shared/contract/documents/schema-types.ts";
import { notice } from "../store/notice.ts";
import type { Batch } from "../store/store.ts";

interface JoinChange {
  batch: string;
  /** Says how many machines may use the join files, or is null if the files were revoked. */
  limit: number | null;
  /** The join files are valid until this time, in ms. */
  until: number;
  who: string;
  origin: Origin | undefined;
  at: number;
}

/** Returns the event and the audit entry for a created or revoked join batch. */
export function joinRecords({ batch, limit, who, origin, at, ...valid }: JoinChange): Pick<Batch, "notices" | "audit"> {
  const until = formatTimestamp(valid.until);
  const machines = `${limit} ${limit === 1 ? "machine" : "machines"}`;
  const message =
    limit === null
      ? `${who} revoked join batch ${batch}`
      : `${who} created join batch ${batch} for ${machines}, valid until ${until}`;
  const change: Pick<AuditEntry, "action" | "before" | "after"> =
    limit === null
      ? { action: "revoke-join", before: { until }, after: null }
      : { action: "create-join", before: null, after: { machines: limit, until } };
  return {
    notices: [notice(at, "run", message, { who })],
    audit: [
      { at: formatTimestamp(at), who, ...(origin ?? UNKNOWN_ORIGIN), target: `join ${batch}`, reason: null, ...change },
    ],
  };
}
