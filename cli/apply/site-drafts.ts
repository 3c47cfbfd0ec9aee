/** This file signs what people have edited in `sites/ID.yaml`. */

import { join } from "node:path";
import { equalJson } from "../../shared/contract/documents/canonical-json.ts";
import { withDescription } from "../../shared/contract/documents/site-details.ts";
import { SITE_NAMESPACE, type SiteRecord } from "../../shared/contract/documents/site-record.ts";
import { secretsOf, withSecrets } from "../../shared/contract/documents/site-secrets.ts";
import { AppError } from "../../shared/errors.ts";
import { listFolder } from "../../shared/files/list-folder.ts";
import { formatCount } from "../../shared/texts/labels.ts";
import { readYaml } from "../../shared/yaml/read-yaml.ts";
import { withDetails } from "../error-details.ts";
import { readValuesFile, siteRule } from "../features/secrets/read-values-file.ts";
import { ownKeys, readerOf } from "../features/secrets/reader-key.ts";
import { sealerOf } from "../features/secrets/seal-records.ts";
import { entriesFor, type ValuesFile, variableOf } from "../features/secrets/values-file.ts";
import { draftOf } from "../join/site-drafts.ts";
import { fleetFolder } from "../private-folder.ts";
import { nameSites, publishRecords, type RecordChange, readSites } from "../records/change-records.ts";
import { labelEffects } from "../records/label-effects.ts";
import { RESERVED_VALUES } from "../records/set-values.ts";
import { valueCheck } from "../release/checks/refused-values.ts";
import { hasChange } from "../sign/keep-edits.ts";
import { readBytesOrNull, readText, writeJournaled } from "../sign/signed-files.ts";
import { formatStaleDrafts, parseStaleDrafts, STALE_DRAFTS_FILE } from "../sign/stale-drafts.ts";
import { differingKeys, type SiteDraft, siteDraft } from "../sign/write-site-records.ts";
import { attempt, type Comparison, keysOfRule, type NeededKey, someOf } from "./comparison.ts";
import { describeRecords, type EntryIds, entryIdsOf, publishDocuments, type RecordState } from "./signed-documents.ts";
import { objectsOfRecords } from "./site-moves.ts";

/** The other keys say who a site is and what it accepts, so only a key holder may change them. */
const EDITABLE: ReadonlySet<string> = new Set(["labels", "values", "bundles", "displayName", "address"]);

interface Edit extends RecordState {
  before: SiteRecord;
  entries: EntryIds;
}

const draftPath = (id: string): string => `sites/${id}.yaml`;

/** Updates `states` with the records that are signed and published. */
export async function compareDrafts(comparison: Comparison, states: Map<string, RecordState>): Promise<void> {
  const { folder } = comparison.signing.checkout.repository;
  const values = await readValuesFile(folder, comparison.roots).catch(explainRevert);
  const drafts = await readEditedDrafts(comparison, states);
  const stale = await listStaleDrafts(comparison, [...drafts.keys()].map(draftPath));
  const checkValues = drafts.size > stale.size ? await valueCheck(folder) : null;
  const edits: Edit[] = [];
  for (const [id, { record: before, before: published }] of states) {
    const draft = drafts.get(id);
    if (draft === null || stale.has(draftPath(id))) continue;
    const record = await attempt(comparison, [draftPath(id), `sites/${id}.json`], () => {
      if (draft === undefined) return before;
      const isOutdated = !hasChange(draft, draftOf(published ?? before), draftOf(before));
      if (isOutdated && comparison.changed.has(`sites/${id}.json`)) throw outdatedRecord(id);
      checkValues?.([{ record: before, draft }]);
      return withDraft(before, draft);
    });
    if (record === null || record.retired === true) continue;
    // One pull request may rotate a region's secret, while another moves the site to that region.
    const selected = record.box === undefined ? [] : entriesFor(values, record);
    const entries = Object.fromEntries(selected.map((entry) => [variableOf(entry), entry.id]));
    if (record !== before || !equalJson(entries, entryIdsOf(before))) edits.push({ before, record, entries });
  }
  for (const group of Map.groupBy(edits, needsReader).values()) await signEdits(comparison, values, group, states);
}

/** What this branch has signed has since changed in the draft on `main`. */
function outdatedRecord(id: string): AppError {
  return new AppError("record", `the new record of ${id} does not have what ${draftPath(id)} says now`, {
    where: `sites/${id}.json`,
    fix: "sign it again from the newest main, or edit the draft in a later pull request",
  });
}

function explainRevert(error: unknown): never {
  if (!(error instanceof AppError) || error.code !== "rollback") throw error;
  throw withDetails(error, {
    fix: `reverting a signed file undoes nothing, so use \`skerry secret revert BUNDLE\`. Otherwise ${error.fix}`,
  });
}

/** Returns the drafts that differ from their records, by site. An invalid draft is null. */
async function readEditedDrafts(
  comparison: Comparison,
  states: ReadonlyMap<string, RecordState>,
): Promise<Map<string, SiteDraft | null>> {
  const { signing, changed, notice } = comparison;
  const { folder } = signing.checkout.repository;
  const names = new Set(await listFolder(join(folder, "sites")));
  const edited = new Map<string, SiteDraft | null>();
  for (const [id, { record }] of signing.context.progress.over("checking drafts", [...states])) {
    const file = draftPath(id);
    if (names.has(`${id}.yaml`)) {
      const draft = await attempt(comparison, [file], async () =>
        readYaml(await readText(join(folder, file)), file, siteDraft),
      );
      if (draft === null || editedKeys(record, draft).length > 0) edited.set(id, draft);
    } else if (changed.has(file) && record.retired !== true) {
      notice(
        "waiting",
        [file],
        `${id} keeps running without ${file}. To close it, run \`skerry site retire ${id} --reason TEXT\``,
      );
    }
  }
  const unsigned = [...names]
    .filter((name) => /\.ya?ml$/.test(name) && !names.has(name.replace(/\.yaml$|$/, ".json")))
    .map((name) => `sites/${name}`);
  if (unsigned.length > 0)
    notice(
      "waiting",
      unsigned,
      `a draft alone adds no site: ${someOf(unsigned)}. A holder of the key for sites runs \`skerry site accept --branch NAME --no-publish\``,
    );
  return edited;
}

function editedKeys(record: SiteRecord, draft: SiteDraft): string[] {
  return differingKeys({ ...draftOf(record), retired: record.retired === true }, draft);
}

/** Returns those of the edited drafts that must not be signed, and keeps their list up to date. */
async function listStaleDrafts({ signing, step, notice }: Comparison, edited: readonly string[]): Promise<Set<string>> {
  const { context, checkout } = signing;
  const file = join(checkout.repository.folder, STALE_DRAFTS_FILE);
  const text = await readBytesOrNull(file);
  const listed = new Set(text === null ? edited : parseStaleDrafts(String(text)));
  const stale = edited.filter((path) => listed.has(path));
  if (stale.length > 0)
    notice(
      "waiting",
      stale,
      `\`skerry apply\` does not sign ${someOf(stale)}. Somebody changed these files before you began to use \`skerry apply\`, and nobody signed the change, so it may be unwanted. If a file is right, delete its line in ${STALE_DRAFTS_FILE}. If not, undo the change in the file`,
    );
  const take = async (): Promise<void> => {
    await writeJournaled(file, formatStaleDrafts(stale), context.journal);
    await checkout.commit([STALE_DRAFTS_FILE], "List the drafts that are not to be signed");
    await checkout.push();
  };
  if (text === null || stale.length < listed.size)
    await step({
      title: `list ${formatCount(stale.length, "stale draft")} in ${STALE_DRAFTS_FILE}`,
      effects: [],
      paths: [STALE_DRAFTS_FILE],
      take,
    });
  return new Set(stale);
}

/** Throws if the draft changes more than a pull request may. */
function withDraft(record: SiteRecord, draft: SiteDraft): SiteRecord {
  const where = draftPath(record.id);
  const { labels, bundles, values = {}, displayName, address } = draft;
  const signed = draftOf(record).values ?? {};
  const refused = [
    ...editedKeys(record, draft).filter((key) => record.retired === true || !EDITABLE.has(key)),
    ...RESERVED_VALUES.filter((key) => !equalJson(values[key], signed[key])).map((key) => `values.${key}`),
  ];
  if (refused.length > 0) {
    throw new AppError(
      "record",
      `\`skerry apply\` does not take ${refused.join(", ")} from the draft of a ${record.retired ? "retired " : ""}site`,
      {
        where,
        fix: "undo that edit; a key holder makes such changes with `skerry site replace`, `site retire`, `site sign` or `network set`",
      },
    );
  }
  return {
    ...record,
    labels,
    bundles,
    values: withDescription(withSecrets(values, secretsOf(record)), { displayName, address }),
  };
}

function needsReader({ before, entries }: Edit): boolean {
  const had = entryIdsOf(before);
  return Object.entries(entries).some(([name, id]) => had[name] !== id);
}

async function signEdits(
  comparison: Comparison,
  values: ValuesFile,
  edits: readonly Edit[],
  states: Map<string, RecordState>,
): Promise<void> {
  const { signing, roots } = comparison;
  const reader: NeededKey = {
    name: `the key of a reader of the secrets (${Object.keys(values.readers).join(" or ")})`,
    isHeld: async () =>
      fleetFolder(signing.context.env, values.fleet) !== null &&
      readerOf(values, await ownKeys(signing.context, values.fleet)) !== undefined,
  };
  const relabelled = edits.filter(({ before, record }) => !equalJson(before.labels, record.labels));
  const moved = relabelled.map(({ before, record }) => ({ record: before, published: before, next: record }));
  let published = edits;
  const isTaken = await comparison.step({
    title: `sign the records of ${formatCount(edits.length, "site")}`,
    changes: [...describeRecords(edits), ...(await objectsOfRecords(comparison, edits))],
    effects: moved.length === 0 ? [] : await labelEffects(signing, moved, { isDelivered: true }),
    paths: ["sites", "sealed", STALE_DRAFTS_FILE],
    keys: [
      keysOfRule(signing, "sites", siteRule(roots.newest.document, SITE_NAMESPACE)),
      ...(edits.some(needsReader) ? [reader] : []),
    ],
    take: async () => {
      const ids = await signRecords(comparison, values, edits);
      published = edits.filter(({ record }) => ids.has(record.id));
    },
  });
  const done = new Set(isTaken ? published : []);
  for (const edit of edits) {
    const { id } = edit.record;
    const before = states.get(id)?.before ?? null;
    states.set(id, done.has(edit) ? { ...edit, before } : { before, record: edit.before, waiting: edit });
  }
}

/** Returns the sites whose new records are published. */
async function signRecords(comparison: Comparison, values: ValuesFile, edits: readonly Edit[]): Promise<Set<string>> {
  const { signing, roots } = comparison;
  const { context, checkout } = signing;
  const { repository, review } = checkout;
  const { sites, faults } = await readSites(
    repository,
    roots.newest,
    edits.map(({ record }) => record.id),
    context.progress,
  );
  const verified = new Map(sites.map(({ record }) => [record.id, record]));
  const sealer = sealerOf(context, values);
  const changes: RecordChange[] = [];
  for (const { before, record } of context.progress.over("sealing", edits)) {
    await attempt(comparison, [draftPath(record.id)], async () => {
      if (!equalJson(verified.get(record.id), before))
        throw (
          faults.get(record.id) ??
          new AppError("signature", "the record is not the signed one", { where: `sites/${record.id}.json` })
        );
      const next = { ...record, values: withSecrets(record.values, await sealer.secretsFor(record, before)) };
      changes.push({ record: before, published: before, next });
    });
  }
  if (changes.length === 0) return new Set();
  // Until the branch is merged, each job must sign the same bytes, or it would push again.
  const now = review === undefined ? context.now : Math.min(context.now, repository.committedAt * 1000);
  await publishRecords(
    { ...signing, context: { ...context, now } },
    changes,
    `Sign the records of ${nameSites(changes)}`,
    "skerry apply",
  );
  const ids = review === undefined ? changes.map(({ next }) => next.id) : [];
  if (ids.length > 0)
    await publishDocuments(
      comparison,
      ids.map((id) => `sites/${id}.json`),
    );
  return new Set(ids);
}
