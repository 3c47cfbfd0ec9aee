/**
 * This file puts the values of secret variables into the records that a command is about to sign.
 */
import { join } from "node:path";
import { equalJson } from "../../../shared/contract/documents/canonical-json.ts";
import { SITE_NAMESPACE, type SiteRecord, siteRecord } from "../../../shared/contract/documents/site-record.ts";
import { NO_SECRETS, SECRETS_KEY, secretsOf, withSecrets } from "../../../shared/contract/documents/site-secrets.ts";
import { listFolder } from "../../../shared/files/list-folder.ts";
import type { SignedDocument } from "../../../shared/ports.ts";
import { requirePinnedRoot } from "../../checkout/pinned-root.ts";
import type { SigningContext } from "../../checkout/signing-context.ts";
import type { CliContext } from "../../context.ts";
import { documentAt } from "../../git/document-history.ts";
import { pendingChanges, type RecordChange, type SignedSite } from "../../records/change-records.ts";
import { type RootChain, readRootChain } from "../../sign/root-chain.ts";
import { readBytesOrNull, readSignedDocument } from "../../sign/signed-files.ts";
import { readSiteRecord, type SecretsOfDraft } from "../../sign/write-site-records.ts";
import { hasSiteSigner, readValuesFile, SIGN_COMMAND } from "./read-values-file.ts";
import { requireReaderKeys } from "./reader-key.ts";
import { Sealer } from "./sealer.ts";
import { VALUES_PATH, type ValuesFile } from "./values-file.ts";

export function sealerOf(context: CliContext, file: ValuesFile): Sealer {
  return new Sealer(file, () => requireReaderKeys(context, file));
}

/** Gives the changed records the values that their new labels and bundles select. */
export async function withCurrentValues(
  { context, checkout }: SigningContext,
  changes: readonly RecordChange[],
): Promise<RecordChange[]> {
  const { folder } = checkout.repository;
  return sealChanges(
    sealerOf(context, await readValuesFile(folder, await readRootChain(folder))),
    context.progress.over("sealing", changes),
  );
}

/**
 * Returns the records that do not have the sealer's values yet. `secretsFor` explains `checksAll`.
 */
export async function changedRecords(
  sealer: Sealer,
  sites: Iterable<SignedSite>,
  checksAll = false,
): Promise<RecordChange[]> {
  return pendingChanges(await sealChanges(sealer, sites, checksAll));
}

async function sealChanges(
  sealer: Sealer,
  changes: Iterable<SignedSite & Partial<RecordChange>>,
  checksAll = false,
): Promise<RecordChange[]> {
  const sealed: RecordChange[] = [];
  for (const change of changes) {
    const { record, next = record } = change;
    const secrets = await sealer.secretsFor(next, record, checksAll);
    sealed.push({ ...change, next: { ...next, values: withSecrets(next.values, secrets) } });
  }
  return sealed;
}

/** Groups by bundle the changes after which a site has other values. */
export function changesByBundle(changes: readonly RecordChange[]): Map<string, RecordChange[]> {
  const byBundle = new Map<string, RecordChange[]>();
  for (const change of changes) {
    const [before, after] = [secretsOf(change.published).bundles, secretsOf(change.next).bundles];
    for (const bundle of Object.keys({ ...before, ...after })) {
      if (equalJson(before[bundle], after[bundle])) continue;
      if (!byBundle.has(bundle)) byBundle.set(bundle, []);
      byBundle.get(bundle)?.push(change);
    }
  }
  return byBundle;
}

/**
 * Returns a function that reads a site's record, or gives null unless a key of the role `site` has
 * signed it. After an interrupted command, the function falls back to the committed record.
 */
export async function signedRecords(
  folder: string,
  roots: RootChain,
): Promise<(id: string) => Promise<SiteRecord | null>> {
  const names = await listFolder(join(folder, "sites"));
  const recordIn = (document: SignedDocument | null, id: string): SiteRecord | null => {
    if (document === null || !hasSiteSigner(document, SITE_NAMESPACE, roots)) return null;
    const { data } = siteRecord.safeParse(JSON.parse(Buffer.from(document.body).toString()));
    return data?.id === id && data.fleet === roots.newest.document.fleet ? data : null;
  };
  return async (id) => {
    const path = `sites/${id}.json`;
    const present = await readSignedDocument(join(folder, path), names);
    if (present === null) return null;
    return recordIn(present, id) ?? recordIn(await documentAt(folder, "HEAD", path), id);
  };
}

/**
 * Commands that sign what is in the checkout use this. Anyone who can push can write a box key or a
 * ciphertext there, so these commands seal nothing, and keep only the values that are already
 * signed.
 */
export function keptSecrets(context: CliContext, folder: string, roots: RootChain): SecretsOfDraft {
  let reader: ReturnType<typeof signedRecords> | undefined;
  return async ({ id, box }) => {
    const present = await readSiteRecord(join(folder, "sites", `${id}.json`));
    if (present?.values[SECRETS_KEY] === undefined) return NO_SECRETS;
    reader ??= requirePinnedRoot(folder, true).then(() => signedRecords(folder, roots));
    const signed = await (await reader)(id);
    if (signed !== null && signed.box === box) return secretsOf(signed);
    const reason = signed === null ? "its record was changed after it was signed" : "it has another box key";
    context.printNotes("warning", [`${id} loses its secret values, because ${reason}; run \`${SIGN_COMMAND}\``]);
    return NO_SECRETS;
  };
}

/**
 * `site sign` prints this warning, because it can change the labels and bundles that select a
 * value.
 */
export async function noteOfMissingValues(context: CliContext): Promise<void> {
  if ((await readBytesOrNull(join(context.repo(), VALUES_PATH))) === null) return;
  context.printNotes("warning", [
    `for a new site, label or bundle, commit and run \`${SIGN_COMMAND}\`: this command gives no secret values`,
  ]);
}
