/** This file publishes the roots and site records that key holders have signed on a branch. */

import { join } from "node:path";
import { parseDocument } from "yaml";
import { equalJson } from "../../shared/contract/documents/canonical-json.ts";
import type { SiteRecord } from "../../shared/contract/documents/site-record.ts";
import { secretsOf } from "../../shared/contract/documents/site-secrets.ts";
import { AppError, formatError } from "../../shared/errors.ts";
import { formatCount } from "../../shared/texts/labels.ts";
import { rootPath } from "../../shared/verify/root.ts";
import { withDetails } from "../error-details.ts";
import { variableOf } from "../features/secrets/values-file.ts";
import { commitsOf } from "../git/document-history.ts";
import { type CommittedFile, filesAt, findBlobs, lastChange } from "../git/repository.ts";
import { type ChangeLine, fieldChanges, formatChange, weighted } from "../inspect/field-changes.ts";
import { draftOf } from "../join/site-drafts.ts";
import { publishToGit } from "../publish/publish-to-git.ts";
import { unpublishedBranches } from "../publish/trust-branches.ts";
import { readSites, type SignedSite } from "../records/change-records.ts";
import { RECORD_BRANCHES } from "../sign/lost-documents.ts";
import { TRUST_BRANCH } from "../sign/newer-in-history.ts";
import { readSiteRecord } from "../sign/write-site-records.ts";
import { attempt, type Comparison, NAMED, someOf, touches } from "./comparison.ts";
import { objectsOfRecords } from "./site-moves.ts";

/** Describes a site that has a signed record in the checkout. */
export interface RecordState {
  /** This record was published when the command began. A new site has none. */
  before: SiteRecord | null;
  /** This record is published after the steps so far. */
  record: SiteRecord;
  /** If a step seals other values for the site, this has the ids of their entries. */
  entries?: EntryIds;
  /** This edit is merged, but this command has not published it. */
  waiting?: { record: SiteRecord; entries: EntryIds };
}

/** Maps names such as `pos/DB_PASSWORD` to the entries of `sealed/values.json`. */
export type EntryIds = Readonly<Record<string, string>>;

/** Each rollout asks for these ids, and parsing them again for thousands of sites would be slow. */
const knownIds = new WeakMap<SiteRecord, EntryIds>();

export function entryIdsOf(record: SiteRecord): EntryIds {
  const ids =
    knownIds.get(record) ??
    Object.fromEntries(
      Object.entries(secretsOf(record).bundles).flatMap(([bundle, { values }]) =>
        Object.entries(values).map(([name, { entry }]) => [variableOf({ bundle, name }), entry]),
      ),
    );
  knownIds.set(record, ids);
  return ids;
}

export async function compareRoots(comparison: Comparison): Promise<void> {
  const { signing, roots, changed, notice } = comparison;
  if (roots.pending !== undefined)
    notice(roots.pending.code === "threshold" ? "waiting" : "error", ["root"], formatError(roots.pending));
  const isEdited = comparison.catchesUp ? await isDraftAhead(comparison) : changed.has("root.yaml");
  if (isEdited && !touches(changed, ["root"])) {
    const commands = "`skerry root rotate --from root.yaml` and `skerry root sign`";
    notice(
      "waiting",
      ["root.yaml"],
      `the change of root.yaml has no effect until a holder of the root key runs ${commands}`,
    );
  }
  const { repository } = signing.checkout;
  if ((await unpublishedBranches(repository, roots, (path) => path === "root")).length === 0) return;
  const published = await findBlobs(
    repository.folder,
    roots.chain.map(({ document }) => `${TRUST_BRANCH}:${rootPath(document.number)}`),
  );
  const before = roots.chain.findLast((_, index) => published[index] !== null)?.document;
  const after = roots.newest.document;
  await comparison.step({
    title: before === after ? "publish the signed head, and new signatures of roots" : `publish root ${after.number}`,
    effects: ["all sites, at once"],
    changes: weighted(
      "object",
      before
        ? fieldChanges({ ...before, number: after.number, createdAt: after.createdAt }, after).flatMap(formatChange)
        : [],
    ),
    paths: ["root", "head.json"],
    take: () => publishDocuments(comparison, ["root"]),
  });
}

/** A fleet may have an outdated root.yaml, so only an edit after the newest root counts. */
async function isDraftAhead({ signing, roots }: Comparison): Promise<boolean> {
  const { repository } = signing.checkout;
  const { commit } = await lastChange(repository, [rootPath(roots.newest.document.number)]);
  const texts = await findBlobs(repository.folder, [`${commit}:root.yaml`, "HEAD:root.yaml"]);
  const [signed, present] = texts.map((text) => text && parseDocument(String(text)).toJSON());
  return signed !== null && present !== null && !equalJson(signed, present);
}

export async function publishDocuments({ signing, roots }: Comparison, paths: readonly string[]): Promise<void> {
  const { context, checkout } = signing;
  const wanted = new Set(paths);
  const publish = () => publishToGit(checkout.repository, roots, null, context.journal, (path) => wanted.has(path));
  const { branches, leftOut } = await context.progress.during("publishing", publish, { mayPrompt: true });
  context.print(branches.length === 0 ? "already published" : `published ${branches.join(", ")}`);
  context.printNotes("left out", leftOut);
}

/**
 * Returns the sites by id. Verifying thousands of records takes long, so a record whose files equal
 * the published ones is verified only when a step is about to sign its successor.
 */
export async function compareRecords(comparison: Comparison): Promise<Map<string, RecordState>> {
  const { signing, roots } = comparison;
  const { repository } = signing.checkout;
  const { differing, published } = await compareFiles(comparison);
  const states = new Map<string, RecordState>();
  for (const id of [...published].filter((each) => !differing.has(each)).toSorted()) {
    const file = `sites/${id}.json`;
    const record = await attempt(comparison, [file, `sites/${id}.yaml`], () =>
      readSiteRecord(join(repository.folder, file)),
    );
    if (record !== null) states.set(id, { before: record, record });
  }
  if (differing.size === 0) return states;
  const { sites, faults } = await readSites(repository, roots.newest, differing, signing.context.progress);
  const signed = new Map(sites.map((site) => [site.record.id, site]));
  const ready: RecordState[] = [];
  for (const id of differing) {
    const site = signed.get(id);
    const paths = [`sites/${id}.yaml`, `sites/${id}.json`];
    const isReady = await attempt(comparison, paths, () => checkRecord(repository.folder, id, site, faults.get(id)));
    if (isReady && site) ready.push({ before: published.has(id) ? site.published : null, record: site.record });
  }
  const paths = ready.map(({ record }) => `sites/${record.id}.json`);
  const take = (): Promise<void> => publishDocuments(comparison, paths);
  const title = `publish the signed records of ${formatCount(ready.length, "site")}`;
  const changes = [...describeRecords(ready), ...(await objectsOfRecords(comparison, ready))];
  if (ready.length > 0 && (await comparison.step({ title, effects: [], changes, paths, take })))
    for (const state of ready) states.set(state.record.id, state);
  return states;
}

/** Compares the ids that Git has for the records and their signatures. */
async function compareFiles({
  signing: { checkout },
}: Comparison): Promise<Record<"differing" | "published", Set<string>>> {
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

/** Shows each change once for all of its sites, the most common change first. */
export function describeRecords(states: readonly RecordState[]): ChangeLine[] {
  const changes = states.flatMap((state) => changesOf(state).map((lines) => ({ lines, id: state.record.id })));
  const groups = [...Map.groupBy(changes, ({ lines }) => lines.join("\n")).values()].toSorted(
    (a, b) => b.length - a.length,
  );
  const added = states.flatMap(({ before, record }) => (before === null ? record : []));
  return [
    ...groups.flatMap((same) => {
      const [ids, [first, ...rest] = []] = [same.map(({ id }) => id), same[0]?.lines];
      return [
        ...weighted("object", [`${someOf(ids)}: ${first}`]),
        ...weighted(
          "field",
          rest.map((line) => `    ${line}`),
        ),
        ...weighted("log", ids.length > NAMED ? [`    at ${ids.join(", ")}`] : []),
      ];
    }),
    ...weighted(
      "log",
      added.map((record) => `${record.id}: ${JSON.stringify(draftOf(record))}`),
    ),
  ];
}

function changesOf({ before, record, entries = entryIdsOf(record) }: RecordState): string[][] {
  if (before === null) return [[`a new site with the labels ${JSON.stringify(record.labels)}`]];
  const had = entryIdsOf(before);
  const shown = (each: SiteRecord): object => ({ values: {}, ...draftOf(each), retired: each.retired === true });
  const secrets = Object.keys({ ...had, ...entries }).filter((name) => had[name] !== entries[name]);
  return [
    ...fieldChanges(shown(before), shown(record)).map(formatChange),
    ...secrets.map((name) => [`${name in entries ? "a new" : "no more"} secret value for ${name}`]),
  ];
}
