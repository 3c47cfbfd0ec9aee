/** `site sign` signs drafts as they are, so this file compares them with what was last signed. */

import { join } from "node:path";
import { equalJson } from "../../shared/contract/documents/canonical-json.ts";
import type { SiteRecord } from "../../shared/contract/documents/site-record.ts";
import { AppError } from "../../shared/errors.ts";
import { listFolder } from "../../shared/files/list-folder.ts";
import type { TrustedRoot } from "../../shared/verify/root.ts";
import { withDetails } from "../error-details.ts";
import type { Progress } from "../output/progress.ts";
import { lostRecords } from "./lost-documents.ts";
import { validRecord } from "./sign-sites.ts";
import { readSignedDocument } from "./signed-files.ts";
import type { DraftedRecord } from "./write-site-records.ts";

/**
 * Throws `record` if the history has a newer record than the checkout, unless `minNumber` is above
 * that record's number. Returns warnings.
 */
export async function checkDrafted(
  folder: string,
  root: TrustedRoot,
  drafted: readonly DraftedRecord[],
  minNumber: number,
  progress: Progress,
): Promise<string[]> {
  const names = await listFolder(join(folder, "sites"));
  const signed = new Map<string, SiteRecord | null>();
  for (const { file, next } of progress.over("checking site records", drafted)) {
    signed.set(next.id, validRecord(await readSignedDocument(file, names), next.id, root));
  }
  const numbers = new Map([...signed].map(([id, record]) => [id, record?.number ?? 0]));
  const lost = await progress.during("searching the history of site records", () =>
    lostRecords(folder, root, numbers, "these"),
  );
  for (const { next } of drafted) {
    const newest = lost.get(next.id);
    if (newest === undefined || equalJson(next, newest.record)) continue;
    const { number } = newest.record;
    // A record file with that number or a higher one is damaged, or waits for another signer.
    const followsFile = signed.get(next.id) === null && next.number > number;
    if (followsFile || minNumber > number) continue;
    const fix = `${newest.error.fix}. To replace that record with your draft, add --number ${number + 1}`;
    throw withDetails(newest.error, { fix });
  }
  const reopened = drafted.flatMap(({ next: { id, retired } }) =>
    retired !== true && (lost.get(id)?.record ?? signed.get(id))?.retired === true ? id : [],
  );
  const [first] = reopened;
  if (first === undefined || reopened.length === drafted.length) {
    return reopened.map(
      (id) => `${id} was retired, and is now in service again; its box key will open new secret values`,
    );
  }
  throw new AppError("record", `${first} is retired, but its draft does not say so`, {
    where: `sites/${first}.yaml`,
    fix: "add `retired: true` to the draft; to put the site into service again, sign only this draft",
  });
}
