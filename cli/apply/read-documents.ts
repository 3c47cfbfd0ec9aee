/** This file reads the roots, the site records and their drafts, for the first phase of a plan. */

import { join } from "node:path";
import { parseDocument } from "yaml";
import { equalJson } from "../../shared/contract/documents/canonical-json.ts";
import { AppError } from "../../shared/errors.ts";
import { listFolder } from "../../shared/files/list-folder.ts";
import { ownValue } from "../../shared/own-value.ts";
import { rootPath } from "../../shared/verify/root.ts";
import { readYaml } from "../../shared/yaml/read-yaml.ts";
import { withDetails } from "../error-details.ts";
import { readValuesFile } from "../features/secrets/read-values-file.ts";
import { ownKeys, readerOf } from "../features/secrets/reader-key.ts";
import { commitsOf } from "../git/document-history.ts";
import { type CommittedFile, filesAt, findBlobs, lastChange } from "../git/repository.ts";
import { readDeclaredVersions } from "../inspect/declared-versions.ts";
import { filesAtBase } from "../plan/describe/site-moves.ts";
import type { DocumentState } from "../plan/documents/plan-documents.ts";
import { type Drafts, draftPath, editedKeys } from "../plan/documents/site-drafts.ts";
import type { FleetFiles, RecordState } from "../plan/fleet-state.ts";
import { keyForSites, keyOfReader } from "../plan/needed-keys.ts";
import { fleetFolder } from "../private-folder.ts";
import { unpublishedBranches } from "../publish/trust-branches.ts";
import { readSites, type SignedSite } from "../records/change-records.ts";
import { RECORD_BRANCHES } from "../sign/lost-documents.ts";
import { TRUST_BRANCH } from "../sign/newer-in-history.ts";
import { readBytesOrNull, readText } from "../sign/signed-files.ts";
import { parseStaleDrafts, STALE_DRAFTS_FILE } from "../sign/stale-drafts.ts";
import { readSiteRecord, type SiteDraft, siteDraft } from "../sign/write-site-records.ts";
import { attempt, heldAmong, type Reading, withContents } from "./reading.ts";

export async function readDocuments(reading: Reading, files: FleetFiles): Promise<DocumentState> {
  const { signing, request, roots, changed } = reading;
  const isRootDraftEdited = request.catchesUp ? await isDraftAhead(reading) : changed.has("root.yaml");
  const unpublishedRoot = await attempt(reading, ["root", "head.json"], () => readUnpublishedRoot(reading));
  const { published, signed } = await readRecords(reading);
  const states = new Map([...published, ...signed.map((state) => [state.record.id, state] as const)]);
  const drafts = await attempt(reading, ["sealed", "sites"], () => readDrafts(reading, states));
  const edits = [
    ...signed.flatMap(({ before, record }) => (before === null ? [] : { before, after: record })),
    ...[...(drafts?.edited ?? [])].flatMap(([id, after]) => {
      const before = states.get(id)?.record;
      return before === undefined || after === null ? [] : { before, after };
    }),
  ];
  const concerns = (bundle: string): boolean =>
    edits.some(({ before, after }) => {
      const [old, next] = [before, after].map((site) => [
        site.labels,
        site.bundles,
        ownValue(site.values, bundle) ?? {},
      ]);
      return !equalJson(old, next);
    });
  const bundles = await withContents(reading, files, (bundle) =>
    concerns(bundle) ? filesAtBase(files, bundle).map(({ version }) => version) : [],
  );
  const heldKeys = signing.dryRun ? null : await keysForRecords(reading, drafts);
  const root = { pendingRoot: roots.pending, isRootDraftEdited, unpublishedRoot };
  return { ...files, bundles, heldKeys, ...root, published, signed, drafts };
}

async function keysForRecords(reading: Reading, drafts: Drafts | null): Promise<Set<string>> {
  const { context } = reading.signing;
  const held = await heldAmong(reading, [keyForSites(reading.roots.newest.document)]);
  if (drafts === null || drafts.values.entries.length === 0) return held;
  const { values } = drafts;
  const isReader = async (): Promise<boolean> =>
    fleetFolder(context.env, values.fleet) !== null &&
    readerOf(values, await ownKeys(context, values.fleet)) !== undefined;
  if (await attempt(reading, ["sealed"], isReader)) held.add(keyOfReader(Object.keys(values.readers)).name);
  return held;
}

/** A fleet may have an outdated root.yaml, so only an edit after the newest root counts. */
async function isDraftAhead({ signing, roots }: Reading): Promise<boolean> {
  const { repository } = signing.checkout;
  const { commit } = await lastChange(repository, [rootPath(roots.newest.document.number)]);
  const texts = await findBlobs(repository.folder, [`${commit}:root.yaml`, "HEAD:root.yaml"]);
  const [signed, present] = texts.map((text) => text && parseDocument(String(text)).toJSON());
  return signed !== null && present !== null && !equalJson(signed, present);
}

async function readUnpublishedRoot({ signing, roots }: Reading): Promise<DocumentState["unpublishedRoot"]> {
  const { repository } = signing.checkout;
  if ((await unpublishedBranches(repository, roots, (path) => path === "root")).length === 0) return null;
  const published = await findBlobs(
    repository.folder,
    roots.chain.map(({ document }) => `${TRUST_BRANCH}:${rootPath(document.number)}`),
  );
  return { before: roots.chain.findLast((_, index) => published[index] !== null)?.document };
}

/**
 * Verifying thousands of records takes long, so a record whose files equal the published ones is
 * verified only when a step is about to sign its successor.
 */
async function readRecords(reading: Reading): Promise<Pick<DocumentState, "published" | "signed">> {
  const { signing, roots } = reading;
  const { repository } = signing.checkout;
  const { differing, published: ids } = await compareFiles(reading);
  const published = new Map<string, RecordState>();
  for (const id of [...ids].filter((each) => !differing.has(each)).toSorted()) {
    const file = `sites/${id}.json`;
    const record = await attempt(reading, [file, draftPath(id)], () => readSiteRecord(join(repository.folder, file)));
    if (record !== null) published.set(id, { before: record, record });
  }
  const signed: RecordState[] = [];
  if (differing.size === 0) return { published, signed };
  const { sites, faults } = await readSites(repository, roots.newest, differing, signing.context.progress);
  const verified = new Map(sites.map((site) => [site.record.id, site]));
  for (const id of differing) {
    const site = verified.get(id);
    const paths = [draftPath(id), `sites/${id}.json`];
    const isReady = await attempt(reading, paths, () => checkRecord(repository.folder, id, site, faults.get(id)));
    if (isReady && site) signed.push({ before: ids.has(id) ? site.published : null, record: site.record });
  }
  return { published, signed };
}

/** Compares the ids that Git has for the records and their signatures. */
async function compareFiles({
  signing: { checkout },
}: Reading): Promise<Record<"differing" | "published", Set<string>>> {
  const { folder } = checkout.repository;
  const siteOf = (path: string): string[] => /^sites\/([^/]+?)\.json(?:\.[^/]+\.sig)?$/.exec(path)?.slice(1) ?? [];
  const list = (commit: string): Promise<CommittedFile[]> => filesAt(folder, commit, "sites/");
  const theirs = (await Promise.all((await commitsOf(folder, RECORD_BRANCHES)).map(list))).flat();
  const oids = new Map(theirs.map(({ path, oid }) => [path, oid]));
  const ours = await list("HEAD");
  const unequal = ours.filter(({ path, oid }) => oids.get(path) !== oid).map(({ path }) => path);
  for (const { path } of ours) oids.delete(path);
  const deleted = [...oids.keys()].filter((path) => path.endsWith(".json"));
  return {
    differing: new Set([...unequal, ...deleted, ...(await checkout.changedFiles(["sites"]))].flatMap(siteOf)),
    published: new Set(theirs.flatMap(({ path }) => siteOf(path))),
  };
}

/** Returns true if the checkout's record can be published, and false if the site is gone. */
async function checkRecord(folder: string, id: string, site?: SignedSite, fault?: AppError): Promise<boolean> {
  const where = `sites/${id}.json`;
  const present = await readSiteRecord(join(folder, where));
  if (present === null) {
    if (site === undefined || site.record.retired === true) return false;
    throw new AppError(
      "record",
      `the checkout lacks the record of ${id}, but the site keeps running and getting updates`,
      {
        where,
        fix: `restore its files. To close the site, run \`skerry site retire ${id} --reason TEXT\` before you delete them`,
      },
    );
  }
  if (fault?.code === "record")
    throw withDetails(fault, {
      fix: `reverting a signed file undoes nothing, so revert only sites/${id}.yaml, or use \`skerry secret revert\`. Otherwise ${fault.fix}`,
    });
  if (site === undefined || !equalJson(present, site.record)) {
    const fix = `let all signers sign it, or restore it and edit only sites/${id}.yaml`;
    throw new AppError("signature", "the record does not have enough valid signatures", { where, fix });
  }
  if (site.record.number !== site.published.number || equalJson(site.record, site.published)) return true;
  throw new AppError("equivocation", `record ${present.number} is already published with other content`, {
    where,
    fix: `run \`skerry site sign sites/${id}.yaml --number ${present.number + 1}\``,
  });
}

async function readDrafts(reading: Reading, states: ReadonlyMap<string, RecordState>): Promise<Drafts> {
  const { signing, roots } = reading;
  const { folder } = signing.checkout.repository;
  const values = await readValuesFile(folder, roots).catch(explainRevert);
  const names = new Set(await listFolder(join(folder, "sites")));
  const edited = new Map<string, SiteDraft | null>();
  const missing: string[] = [];
  for (const [id, { record }] of signing.context.progress.over("checking drafts", [...states])) {
    const file = draftPath(id);
    if (names.has(`${id}.yaml`)) {
      const read = async () => readYaml(await readText(join(folder, file)), file, siteDraft);
      const draft = await attempt(reading, [file], read);
      if (draft === null || editedKeys(record, draft).length > 0) edited.set(id, draft);
    } else if (record.retired !== true) missing.push(id);
  }
  const unsigned = [...names]
    .filter((name) => /\.ya?ml$/.test(name) && !names.has(name.replace(/\.yaml$|$/, ".json")))
    .map((name) => `sites/${name}`);
  const list = await readBytesOrNull(join(folder, STALE_DRAFTS_FILE));
  const stale = list === null ? null : parseStaleDrafts(String(list));
  const declared = edited.size > 0 ? await readDeclaredVersions(folder) : [];
  return { values, edited, missing, unsigned, stale, declared };
}

function explainRevert(error: unknown): never {
  if (!(error instanceof AppError) || error.code !== "rollback") throw error;
  throw withDetails(error, {
    fix: `reverting a signed file undoes nothing, so use \`skerry secret revert BUNDLE\`. Otherwise ${error.fix}`,
  });
}
