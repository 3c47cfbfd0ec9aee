import { join } from "node:path";
import { type Document, parseDocument } from "yaml";
import type { AgeIdentity } from "../../shared/crypto/age-key.ts";
import { equalJson } from "../../shared/documents/canonical-json.ts";
import { formatTimestamp } from "../../shared/documents/schema-types.ts";
import { SITE_NAMESPACE } from "../../shared/documents/site-record.ts";
import { AppError } from "../../shared/errors.ts";
import { listFolder } from "../../shared/files/list-folder.ts";
import { verifySiteRecord } from "../../shared/verify/site-record.ts";
import type { CliContext } from "../context.ts";
import { commitFiles } from "../git/commit-files.ts";
import type { Repository } from "../git/repository.ts";
import { publishToGit } from "../publish/publish-to-git.ts";
import { signingKeys } from "../sign/local-keys.ts";
import type { RootChain } from "../sign/root-chain.ts";
import { roleKeys, signFiles } from "../sign/sign-file.ts";
import { readSignedDocument, readTextOrEmpty, writeInGroups, writeJournaled } from "../sign/signed-files.ts";
import { validSigners } from "../sign/signers.ts";
import {
  draftRecord,
  readSiteRecord,
  type SecretsOfDraft,
  type SiteDraft,
  writeRecord,
} from "../sign/write-site-records.ts";

export interface PublishOptions {
  key?: string;
  as?: string;
  groupKeys: ReadonlyMap<string, AgeIdentity>;
  secretsOf: SecretsOfDraft;
  /** Of the commit. */
  message: string;
}

/**
 * Writes `sites/<id>.yaml` and the signed record of each site, commits them, and publishes them if
 * they have enough signatures. Each step leaves what is done already, so an interrupted call can be
 * repeated.
 */
export async function publishSites(
  context: CliContext,
  { repository, ...roots }: RootChain & { repository: Repository },
  drafts: readonly SiteDraft[],
  { key, as, groupKeys, secretsOf, message }: PublishOptions,
): Promise<void> {
  const { folder } = repository;
  const root = roots.newest;
  const keys = roleKeys(root.document, root.document.roles.site);
  const keyFiles = await signingKeys(context, { key }, root.document.fleet, keys);
  const {
    signed: count,
    files,
    incomplete,
  } = await signSites(context, folder, root, drafts, { keyFiles, as, groupKeys, secretsOf });
  context.print(`signed site records: ${count}`);
  const commit = await commitFiles(repository, files, message);
  if (commit !== null) context.print(`committed ${commit}: push it with \`git push\``);
  const [first] = incomplete;
  if (first !== undefined) {
    const { threshold } = root.document.roles.site;
    const signed = await readSignedDocument(join(folder, "sites", `${first}.json`));
    const signers = signed === null ? [] : validSigners(signed, SITE_NAMESPACE, root.keys);
    const others = Object.keys(keys).filter((name) => !signers.includes(name));
    throw new AppError("threshold", `not published: each site record needs ${threshold} signatures`, {
      where: `sites/${first}.json`,
      fix: `push the commit; then ${others.join(" or ")} runs \`skerry site sign sites/*.yaml\` and \`skerry publish\``,
    });
  }
  const { branches, leftOut } = await publishToGit(repository, roots, null, context.journal);
  context.print(branches.length === 0 ? "already published" : `published ${branches.join(", ")}`);
  context.printNotes("left out", leftOut);
}

/**
 * Writes the drafts and their records, and signs those that lack signatures. Returns how many these
 * were, all `files` of the sites, and the sites that others must sign, too.
 */
export async function signSites(
  context: CliContext,
  folder: string,
  root: RootChain["newest"],
  drafts: readonly SiteDraft[],
  {
    keyFiles,
    as,
    groupKeys,
    secretsOf,
  }: Pick<PublishOptions, "groupKeys" | "secretsOf"> & { keyFiles: readonly string[]; as?: string | undefined },
): Promise<{ signed: number; files: string[]; incomplete: string[] }> {
  const keys = roleKeys(root.document, root.document.roles.site);
  const createdAt = formatTimestamp(context.now);
  const records = await Promise.all(
    drafts.map(async (draft) => {
      const present = await readSiteRecord(join(folder, "sites", `${draft.id}.json`));
      // Encrypting a key again changes the record, and so removes the signatures that it has.
      const isNew = ([group]: [string, unknown]) => present?.box !== draft.box || present?.groups[group] === undefined;
      const options = {
        root: root.document,
        createdAt,
        minNumber: 1,
        secretsOf,
        groupKeys: new Map([...groupKeys].filter(isNew)),
      };
      return draftRecord(folder, `sites/${draft.id}.yaml`, draft, options);
    }),
  );
  const names = await listFolder(join(folder, "sites"));
  await writeInGroups([...drafts.entries()], async ([index, draft]) => {
    const file = join(folder, "sites", `${draft.id}.yaml`);
    const before = await readTextOrEmpty(file);
    const after = updateDraft(before, draft);
    if (after !== before) await writeJournaled(file, after, context.journal);
    const record = records[index];
    if (record !== undefined) await writeRecord(record, names, context.journal);
  });
  const ids = drafts.map(({ id }) => id);
  const unsigned = await incompleteRecords(folder, ids, root);
  const files = unsigned.map((id) => join(folder, "sites", `${id}.json`));
  for (const keyFile of files.length > 0 ? keyFiles : []) {
    await signFiles({ files, namespace: SITE_NAMESPACE, keyFile, as, keys }, context.journal);
  }
  const sites = new Set(ids);
  const ofSites = (await listFolder(join(folder, "sites"))).filter((name) => sites.has(name.split(".")[0] ?? ""));
  const incomplete = await incompleteRecords(folder, ids, root);
  return { signed: files.length, files: ofSites.map((name) => `sites/${name}`), incomplete };
}

/** Sites whose records do not have enough signatures. */
async function incompleteRecords(folder: string, ids: readonly string[], root: RootChain["newest"]): Promise<string[]> {
  const names = await listFolder(join(folder, "sites"));
  const incomplete: string[] = [];
  for (const id of ids) {
    const signed = await readSignedDocument(join(folder, "sites", `${id}.json`), names);
    if (signed === null || !isValid(() => verifySiteRecord(signed, id, root))) incomplete.push(id);
  }
  return incomplete;
}

function isValid(verify: () => unknown): boolean {
  try {
    verify();
    return true;
  } catch (error) {
    if (error instanceof AppError) return false;
    throw error;
  }
}

/**
 * The text of a `site.yaml` with this content. What does not change keeps its place and its
 * comments. `present` is empty for a new file.
 */
export function updateDraft(present: string, draft: SiteDraft): string {
  // Quotes what YAML 1.1 reads as another type, because Skerry refuses it without quotes.
  const document: Document = parseDocument(present, { compat: "yaml-1.1" });
  document.contents ??= document.createNode({});
  const before = document.toJS() as Readonly<Record<string, unknown>>;
  const after: Readonly<Record<string, unknown>> = draft;
  for (const key of new Set([...Object.keys(before), ...Object.keys(after)])) {
    if (after[key] === undefined) document.delete(key);
    else if (!equalJson(after[key], before[key])) document.set(key, document.createNode(after[key], { flow: true }));
  }
  return document.toString({ lineWidth: 0 });
}
