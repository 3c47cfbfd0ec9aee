import type { SiteRecord } from "../../../shared/contract/documents/site-record.ts";
import { recordFloor } from "../../../shared/contract/documents/site-secrets.ts";
import { type DriveAssignment, driveRecordPath } from "../../../shared/contract/messages/drive.ts";
import { AppError, isRefusal } from "../../../shared/errors.ts";
import { openRegularFile } from "../../../shared/files/regular-file.ts";
import { unpackSignedDocument } from "../../../shared/source/mirror-layout.ts";
import { PACKED_DOCUMENT_MAX_BYTES } from "../../../shared/source/packed-document.ts";
import type { TrustedRoot } from "../../../shared/verify/root.ts";
import { verifySiteRecord } from "../../../shared/verify/site-record.ts";
import type { StoredRecord } from "../../store/store.ts";

/**
 * Reads and verifies the earlier site records that an assignment names. They only render objects,
 * and the newest record still decides what the site may run. Throws a refusal for a damaged file.
 */
export async function readEarlierRecords(
  folder: string,
  { items, bundles = [] }: Pick<DriveAssignment, "items" | "bundles">,
  newest: SiteRecord,
  root: TrustedRoot,
): Promise<StoredRecord[]> {
  const records: StoredRecord[] = [];
  for (const [number, users] of Map.groupBy([...items, ...bundles], ({ record }) => record ?? newest.number)) {
    if (number >= newest.number || users.some(({ bundle }) => number < recordFloor(newest, bundle))) continue;
    const where = driveRecordPath(newest.id, number);
    const file = await openRegularFile(folder, where);
    if (file === null) continue;
    try {
      const { buffer, bytesRead } = await file.read({ buffer: Buffer.alloc(PACKED_DOCUMENT_MAX_BYTES) });
      const document = unpackSignedDocument(buffer.subarray(0, bytesRead));
      const record = verifySiteRecord(document, newest.id, root);
      // A new machine cannot decrypt what was sealed for the one that it has replaced.
      if (record.number === number && record.box === newest.box)
        records.push({ number, root: root.document.number, document });
    } catch (cause) {
      const fix = `write the drive with \`skerry drive write FOLDER ${newest.id}\``;
      throw isRefusal(cause) ? new AppError(cause.code, cause.message, { where, fix, cause }) : cause;
    } finally {
      await file.close();
    }
  }
  return records;
}
