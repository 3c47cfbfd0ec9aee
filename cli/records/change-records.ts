/** This file changes many site records at once, starting from what their signers signed before. */

import { join } from "node:path";
import { canonicalJson, equalJson } from "../../shared/contract/documents/canonical-json.ts";
import { SITE_NAMESPACE, type SiteRecord } from "../../shared/contract/documents/site-record.ts";
import { NO_SECRETS, secretsOf } from "../../shared/contract/documents/site-secrets.ts";
import { sha256Hex } from "../../shared/crypto/sha256.ts";
import { AppError } from "../../shared/errors.ts";
import { listFolder } from "../../shared/files/list-folder.ts";
import { listFirst } from "../../shared/list-first.ts";
import type { SignedDocument } from "../../shared/ports.ts";
import { siteOfPath } from "../../shared/repository/document-files.ts";
import { recordBranch } from "../../shared/source/source.ts";
import type { TrustedRoot } from "../../shared/verify/root.ts";
import { combineErrors } from "../build/error-list.ts";
import { missingSigners, waitsForSigner } from "../checkout/own-keys.ts";
import type { SigningContext } from "../checkout/signing-context.ts";
import { warnOfEarlyDocuments } from "../checkout/signing-context.ts";
import { explainError } from "../error-details.ts";
import { documentsAt } from "../git/document-history.ts";
import { branchHead, findBlobs, type Repository } from "../git/repository.ts";
import { packBlobs } from "../git/write-commit.ts";
import { draftOf } from "../join/site-drafts.ts";
import { Progress } from "../output/progress.ts";
import { publishToGit } from "../publish/publish-to-git.ts";
import { hasChange, withChange } from "../sign/keep-edits.ts";
import { lostRecords } from "../sign/lost-documents.ts";
import { readRootChain } from "../sign/root-chain.ts";
import { draftContent, type RecordSecrets, signSites, validRecord } from "../sign/sign-sites.ts";
import { readBytesOrNull, readSignedDocument, readTextOrEmpty, writeUnsigned } from "../sign/signed-files.ts";
import { readSiteRecord, type SiteDraft } from "../sign/write-site-records.ts";

const NAMED_SITES = 10;
/** Git unpacks a pack that has no more objects than this. */
const LOOSE_FILES = 100;

export interface SignedSite {
  /** This is the newest record with enough signatures. */
  record: SiteRecord;
  /**
   * This is the record that the site has. After an interrupted command it is older than `record`.
   */
  published: SiteRecord;
}

export interface RecordChange extends SignedSite {
  next: SiteRecord;
}

export interface DraftChange {
  /** This is undefined for a new site. */
  record: SiteRecord | undefined;
  draft: SiteDraft;
}

/** Returns the sites that are not retired. If `ids` is given, only those sites are read. */
export async function readSignedSites(
  { context, checkout }: SigningContext,
  root: TrustedRoot,
  ids?: Iterable<string>,
): Promise<SignedSite[]> {
  const { sites, faults } = await readSites(checkout.repository, root, ids, context.progress);
  const lost = [...faults.values()].filter(({ code }) => code === "record");
  if (lost.length > 0) throw combineErrors(lost.slice(0, NAMED_SITES));
  for (const { where = "" } of faults.values()) {
    const unreadable = await readSiteRecord(join(checkout.repository.folder, where)).then(() => null, explainError);
    context.printNotes("left out", [unreadable ?? `${where} does not have enough valid signatures`]);
  }
  return sites.filter(({ record }) => record.retired !== true);
}

/**
 * Anyone who can push can change the files in `sites/`, so only the newest signed content is signed
 * again. `faults` says for each site why it cannot get a new record here. If `ids` is given, only
 * those sites are read.
 */
export async function readSites(
  repository: Repository,
  root: TrustedRoot,
  ids?: Iterable<string>,
  progress: Progress = new Progress(undefined),
): Promise<{ sites: SignedSite[]; faults: Map<string, AppError> }> {
  const { folder } = repository;
  const names = await listFolder(join(folder, "sites"));
  const wanted = [...(ids ?? names.flatMap((name) => siteOfPath(`sites/${name}`) ?? []))];
  const atOrigin = await readPublishedRecords(repository, wanted);
  const sites = new Map<string, SignedSite>();
  const faults = new Map<string, AppError>();
  const numbers = new Map<string, number>();
  for (const id of progress.over("checking site records", wanted)) {
    const path = `sites/${id}.json`;
    const file = await readSignedDocument(join(folder, path), names);
    const valid = validRecord(file, id, root);
    const theirs = atOrigin.get(path) ?? null;
    const isPublished =
      valid !== null && file !== null && theirs !== null && Buffer.compare(file.body, theirs.body) === 0;
    const published = isPublished ? valid : validRecord(theirs, id, root);
    const record = file === null ? null : (valid ?? published);
    numbers.set(id, record?.number ?? 0);
    if (record !== null) sites.set(id, { record, published: published ?? record });
    else if (file !== null) {
      const fix = `see \`git log sites/${id}.*\`; if the draft is right, run \`skerry site sign sites/${id}.yaml\``;
      faults.set(
        id,
        new AppError("signature", "the record does not have enough valid signatures", { where: path, fix }),
      );
    }
  }
  const search = () => lostRecords(folder, root, numbers, ids ? "these" : "all");
  for (const [id, { record, error }] of await progress.during("searching the history of site records", search)) {
    sites.set(id, { record, published: record });
    // People may delete the files of a site that they have retired.
    const isTidiedUp = ids === undefined && record.retired === true && !names.includes(`${id}.json`);
    if (!isTidiedUp) faults.set(id, error);
  }
  return { sites: [...sites.values()], faults };
}

async function readPublishedRecords(
  repository: Repository,
  ids: readonly string[],
): Promise<Map<string, SignedDocument>> {
  const branches = [...Map.groupBy(ids, (id) => recordBranch(sha256Hex(id)))].map(async ([branch, sites]) => {
    const head = await branchHead(repository, branch);
    const paths = sites.map((id) => `sites/${id}.json`);
    return head === null ? [] : [...(await documentsAt(repository.folder, head, paths))];
  });
  return new Map((await Promise.all(branches)).flat());
}

/** Returns the changes that the sites do not have yet. */
export function pendingChanges(changes: readonly RecordChange[]): RecordChange[] {
  return changes.filter(
    ({ record, published, next }) => !equalJson(next, record) || record.number !== published.number,
  );
}

/** Returns a text such as `s-1, s-2 and 798 more`. */
export function nameSites(changes: readonly SignedSite[]): string {
  return listFirst(
    changes.map(({ record }) => record.id),
    NAMED_SITES,
  );
}

/**
 * The command commits the drafts, so they must have no uncommitted edits. A committed edit stays
 * for `skerry apply` to sign, unless the command sets the same field.
 */
export async function requireNoDraftEdits(
  { context, checkout }: SigningContext,
  changes: readonly (RecordChange | DraftChange)[],
): Promise<void> {
  const { folder } = checkout.repository;
  const edited = new Set(await checkout.changedFiles(["sites"]));
  const replaced: string[] = [];
  for (const change of context.progress.over("checking drafts", changes)) {
    const next = "draft" in change ? change.draft : draftOf(change.next);
    const where = `sites/${next.id}.yaml`;
    const text = await readTextOrEmpty(join(folder, where));
    const written = await draftContent(text);
    if (edited.has(where)) {
      const [committed] = await findBlobs(folder, [`HEAD:${where}`]);
      // An interrupted command leaves only its own change behind.
      if (hasChange(next, await draftContent(String(committed ?? "")), written)) continue;
      throw new AppError("usage", "the file has changes that are not committed", {
        where,
        fix: "sign it with `skerry site sign` and commit it, or put the changes aside with `git stash`",
      });
    }
    if (text === "" || change.record === undefined) continue;
    const signed = signedDraftOf(change.record);
    if (written === null && !equalJson(signed, next))
      throw new AppError("schema", "the file is not valid YAML, so its edits would be lost", {
        where,
        fix: "correct it; `skerry plan` shows the line",
      });
    if (!hasChange(withChange(written, signed, next), signed, written)) replaced.push(where);
  }
  if (replaced.length === 0) return;
  context.printNotes("warning", [
    `this command replaces committed edits of the same fields that nobody has signed, in ${listFirst(replaced, NAMED_SITES)}`,
  ]);
}

function signedDraftOf(record: SiteRecord): SiteDraft {
  return { ...draftOf(record), ...(record.retired === true && { retired: true }) };
}

/**
 * A new record takes its number and its group keys from the record's file. The file must therefore
 * hold the signed record, or the next record that another signer has begun to sign.
 */
async function restoreRecords({ context, checkout }: SigningContext, changes: readonly DraftChange[], root: number) {
  for (const { record, draft } of changes) {
    if (record === undefined) continue;
    const file = join(checkout.repository.folder, "sites", `${record.id}.json`);
    const present = await readSiteRecord(file).catch(() => null);
    const hasKeys = draft.box !== record.box || equalJson(present?.groups, record.groups);
    const isNext = present?.number === record.number + 1 && present.root === root && hasKeys;
    if (!isNext && !equalJson(present, record)) await writeUnsigned(file, canonicalJson(record), context.journal);
  }
}

/**
 * Calls `publishDrafts` for records that keep their keys. `command` is what other signers must run.
 */
export function publishRecords(
  signing: SigningContext,
  changes: readonly RecordChange[],
  subject: string,
  command: string,
): Promise<void> {
  const secrets = new Map(changes.map(({ next }) => [next.id, secretsOf(next)]));
  const drafts = changes.map(({ record, next }) => ({ record, draft: draftOf(next) }));
  return publishDrafts(signing, drafts, {
    subject,
    nextSigner: signing.checkout.continuation(command),
    groupKeys: new Map(),
    secretsOf: ({ id }) => Promise.resolve(secrets.get(id) ?? NO_SECRETS),
  });
}

export interface DraftOptions extends RecordSecrets {
  /** This is the subject of the Git commit. */
  subject: string;
  /** These are the commands that the next signer runs. */
  nextSigner: readonly string[];
  /** Names the key, if its name differs from the one in the root. */
  as?: string | undefined;
}

/**
 * Signs, commits, pushes and publishes the records. Throws `threshold` after the push if other
 * people must sign them too. Each step is idempotent, so an interrupted call can be repeated.
 */
export async function publishDrafts(
  signing: SigningContext,
  changes: readonly DraftChange[],
  { subject, nextSigner, ...options }: DraftOptions,
): Promise<void> {
  const { context, checkout, keys } = signing;
  const { repository } = checkout;
  const roots = await readRootChain(repository.folder);
  const root = roots.newest.document;
  const rule = { root, role: root.roles.site, namespace: SITE_NAMESPACE };
  await restoreRecords(signing, changes, root.number);
  const drafts = changes.map(({ draft }) => draft);
  const keyFiles = await keys.filesFor(rule);
  const signedDrafts = new Map(changes.flatMap(({ record }) => (record ? [[record.id, signedDraftOf(record)]] : [])));
  const sign = () =>
    signSites(context, repository.folder, roots.newest, drafts, { ...options, keyFiles, signedDrafts });
  const incomplete = await context.progress.during("signing", sign, { mayPrompt: true });
  const ids = new Set(drafts.map(({ id }) => id));
  // This includes the deleted signatures of the previous records.
  const files = (await checkout.changedFiles(["sites"])).filter((file) => ids.has(file.split(/[/.]/)[1] ?? ""));
  if (files.length > LOOSE_FILES) {
    const contents = await Promise.all(files.map((file) => readBytesOrNull(join(repository.folder, file))));
    await packBlobs(
      repository.folder,
      contents.filter((bytes) => bytes !== null),
    );
  }
  await checkout.commit(files, subject);
  await checkout.push();
  const path = `sites/${incomplete[0]}.json`;
  const first = incomplete.length === 0 ? null : await readSignedDocument(join(repository.folder, path));
  const missing = first && missingSigners(first, rule);
  if (missing !== null) throw waitsForSigner(path, missing, nextSigner);
  if (signing.publishes === "nothing") context.print("not published: `skerry apply` does that after the merge");
  if (signing.publishes !== "all") return;
  const publish = () => publishToGit(repository, roots, null, context.journal);
  const { branches, leftOut } = await context.progress.during("publishing", publish, { mayPrompt: true });
  context.print(branches.length === 0 ? "already published" : `published ${branches.join(", ")}`);
  context.printNotes("left out", leftOut);
  warnOfEarlyDocuments(signing, branches);
}
