import { join } from "node:path";
import { type Document, parseDocument } from "yaml";
import { equalJson } from "../../shared/contract/documents/canonical-json.ts";
import { formatTimestamp } from "../../shared/contract/documents/schema-types.ts";
import { SITE_NAMESPACE, type SiteRecord } from "../../shared/contract/documents/site-record.ts";
import type { AgeIdentity } from "../../shared/crypto/age-key.ts";
import { AppError } from "../../shared/errors.ts";
import { listFolder } from "../../shared/files/list-folder.ts";
import type { SignedDocument } from "../../shared/ports.ts";
import type { TrustedRoot } from "../../shared/verify/root.ts";
import { readYamlDocuments } from "../../shared/yaml/yaml-documents.ts";
import type { CliContext } from "../context.ts";
import { remembered } from "../git/git-session.ts";
import { schemaComment } from "./editor-schemas.ts";
import { withChange } from "./keep-edits.ts";
import { roleKeys, signFiles } from "./sign-file.ts";
import { readSignedDocument, readTextOrEmpty, writeInGroups, writeJournaled } from "./signed-files.ts";
import { verifyRecordOnce } from "./verify-once.ts";
import {
  type DraftedRecord,
  differingKeys,
  draftRecord,
  readSiteRecord,
  type SecretsOfDraft,
  type SiteDraft,
  siteDraft,
  writeRecord,
} from "./write-site-records.ts";

export interface RecordSecrets {
  groupKeys: ReadonlyMap<string, AgeIdentity>;
  secretsOf: SecretsOfDraft;
}

interface SignOptions extends RecordSecrets {
  keyFiles: readonly string[];
  as?: string | undefined;
  /** Has the drafts of the present records by site. Edits that differ from them stay unsigned. */
  signedDrafts?: ReadonlyMap<string, SiteDraft>;
}

/**
 * Writes the drafts and their records, and signs the records that lack signatures. Returns the
 * sites whose records other people must sign too.
 */
export async function signSites(
  context: CliContext,
  folder: string,
  root: TrustedRoot,
  drafts: readonly SiteDraft[],
  { keyFiles, as, groupKeys, secretsOf, signedDrafts }: SignOptions,
): Promise<string[]> {
  const keys = roleKeys(root.document, root.document.roles.site);
  const createdAt = formatTimestamp(context.now);
  const { progress } = context;
  const records: DraftedRecord[] = [];
  for (const draft of progress.over("preparing site records", drafts)) {
    const present = await readSiteRecord(join(folder, "sites", `${draft.id}.json`));
    // A group key is encrypted only if it is new. Encrypting it again would change the record,
    // and so remove the record's signatures.
    const isNew = ([group]: [string, unknown]) => present?.box !== draft.box || present?.groups[group] === undefined;
    const options = {
      root: root.document,
      createdAt,
      minNumber: 1,
      secretsOf,
      groupKeys: new Map([...groupKeys].filter(isNew)),
    };
    records.push(await draftRecord(folder, `sites/${draft.id}.yaml`, draft, options));
  }
  const names = await listFolder(join(folder, "sites"));
  await writeInGroups([...drafts.entries()], async ([index, draft]) => {
    const file = join(folder, "sites", `${draft.id}.yaml`);
    const before = await readTextOrEmpty(file);
    const [written, signed] = [await draftContent(before), signedDrafts?.get(draft.id)];
    const kept = before === "" || signed === undefined ? draft : (withChange(written, signed, draft) as SiteDraft);
    if (!equalJson(written, kept)) {
      const after = (before === "" ? schemaComment(folder, "sites", "site") : "") + updateDraft(before, kept);
      if (after !== before) await writeJournaled(file, after, context.journal);
    }
    const record = records[index];
    if (record !== undefined) await writeRecord(record, names, context.journal);
  });
  const ids = drafts.map(({ id }) => id);
  const unsigned = await incompleteRecords(folder, ids, root);
  const files = unsigned.map((id) => join(folder, "sites", `${id}.json`));
  for (const keyFile of files.length > 0 ? keyFiles : []) {
    await signFiles({ files, namespace: SITE_NAMESPACE, keyFile, as, keys, progress }, context.journal);
  }
  return await incompleteRecords(folder, ids, root);
}

/** Returns null for a text that Skerry cannot read. A command parses each text only once. */
export function draftContent(text: string): Promise<unknown> {
  return remembered(["draft", text], async () => {
    try {
      return readYamlDocuments(text, "the draft")[0]?.value ?? null;
    } catch (error) {
      if (error instanceof AppError) return null;
      throw error;
    }
  });
}

/** Returns the sites whose records do not have enough signatures. */
async function incompleteRecords(folder: string, ids: readonly string[], root: TrustedRoot): Promise<string[]> {
  const names = await listFolder(join(folder, "sites"));
  const incomplete: string[] = [];
  for (const id of ids) {
    const signed = await readSignedDocument(join(folder, "sites", `${id}.json`), names);
    if (signed?.signatures.size === 0 || validRecord(signed, id, root) === null) incomplete.push(id);
  }
  return incomplete;
}

/** Returns null unless the record has enough valid signatures. */
export function validRecord(document: SignedDocument | null, site: string, root: TrustedRoot): SiteRecord | null {
  try {
    return document === null ? null : verifyRecordOnce(document, site, root);
  } catch (error) {
    if (error instanceof AppError) return null;
    throw error;
  }
}

/**
 * Returns the text of a `site.yaml` with this content. Unchanged keys keep their position and their
 * comments. `present` is empty for a new file.
 */
export function updateDraft(present: string, draft: SiteDraft): string {
  // This option quotes strings that YAML 1.1 reads as another type, which Skerry refuses unquoted.
  const document: Document = parseDocument(present, { compat: "yaml-1.1" });
  document.contents ??= document.createNode({});
  const before = document.toJS() as Readonly<Record<string, unknown>>;
  const { data: written } = siteDraft.safeParse(before);
  // Formatting the file again would make a revert of the person's edit conflict.
  if (written !== undefined && differingKeys(written, draft).length === 0) return present;
  const after: Readonly<Record<string, unknown>> = draft;
  for (const key of new Set([...Object.keys(before), ...Object.keys(after)])) {
    if (after[key] === undefined) document.delete(key);
    else if (!equalJson(after[key], before[key])) document.set(key, document.createNode(after[key], { flow: true }));
  }
  return document.toString({ lineWidth: 0 });
}
