import { AppError, formatError } from "../../shared/errors.ts";
import type { Log } from "../../shared/ports.ts";
import type { AcceptedRoot } from "../../shared/verify/root-chain.ts";
import { parseVerifiedRecord } from "../../shared/verify/site-record.ts";
import type { StoredRecord, StoredState } from "../store/store.ts";
import type { RecordProofs } from "./record-proof.ts";
import type { AcceptedRecord } from "./repository-state.ts";
import { acceptRecord, extendRoots, recheckRecord, verifyEach } from "./signed-documents.ts";

/**
 * Verifies the stored documents again at each start, because the database may have been edited. A
 * record needs a valid proof, or else is verified against the root that accepted it. After that,
 * the newest root has to accept it too. `unproven` lists the valid records without a proof. Throws
 * `config` if the stored roots do not begin with the pinned root.
 */
export async function verifyStoredDocuments(
  { roots: documents, records: stored }: Pick<StoredState, "roots" | "records">,
  digest: string,
  { recordProofs, log }: { recordProofs: RecordProofs; log: Log },
): Promise<{ roots: readonly AcceptedRoot[]; records: ReadonlyMap<string, AcceptedRecord>; unproven: StoredRecord[] }> {
  const unproven: StoredRecord[] = [];
  if (documents.length === 0) return { roots: [], records: new Map(), unproven };
  const { roots, refused } = extendRoots([], documents, digest);
  if (refused !== null) {
    throw new AppError("config", `the stored roots are not valid: ${formatError(refused)}`, {
      where: "root.digest",
      cause: refused,
      fix: "correct the digest; a hub of another fleet needs its own dataDir",
    });
  }
  const newest = roots.at(-1);
  const records = new Map<string, AcceptedRecord>();
  if (newest === undefined) return { roots, records, unproven };
  const results = await verifyEach(stored, (row) => verifyRecord(row, { roots, newest, recordProofs }));
  for (const [index, row] of stored.entries()) {
    const result = results[index]!;
    if (result instanceof AppError) {
      const { site } = row;
      log.error({ site, code: result.code }, `ignoring a stored site record that is not valid: ${formatError(result)}`);
      continue;
    }
    records.set(row.site, result.accepted);
    if (!result.isProven) unproven.push(row);
  }
  return { roots, records, unproven };
}

async function verifyRecord(
  row: StoredRecord,
  { roots, newest, recordProofs }: { roots: readonly AcceptedRoot[]; newest: AcceptedRoot; recordProofs: RecordProofs },
): Promise<{ accepted: AcceptedRecord; isProven: boolean } | AppError> {
  const { site, root, document } = row;
  const acceptedBy = roots.find((stored) => stored.root.document.number === root);
  if (acceptedBy === undefined) return new AppError("root-chain", `its root ${root} is not stored`, { where: site });
  const isProven = recordProofs.isProven(row);
  try {
    const accepted = isProven
      ? { record: parseVerifiedRecord(document), document, root, rejected: null }
      : await acceptRecord(site, document, acceptedBy);
    return { accepted: await recheckRecord(site, accepted, newest), isProven };
  } catch (error) {
    if (error instanceof AppError) return error;
    throw error;
  }
}
