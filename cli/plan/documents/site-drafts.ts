/** This file plans the signatures for what people have edited in `sites/ID.yaml`. */

import { equalJson } from "../../../shared/contract/documents/canonical-json.ts";
import { withDescription } from "../../../shared/contract/documents/site-details.ts";
import type { SiteRecord } from "../../../shared/contract/documents/site-record.ts";
import { secretsOf, withSecrets } from "../../../shared/contract/documents/site-secrets.ts";
import { AppError } from "../../../shared/errors.ts";
import { formatCount } from "../../../shared/texts/labels.ts";
import { requireValuesFit } from "../../checks/changed-values.ts";
import { entriesFor, type ValuesFile, variableOf } from "../../features/secrets/values-file.ts";
import type { DeclaredVersion } from "../../inspect/declared-versions.ts";
import { draftOf } from "../../join/site-drafts.ts";
import { effectsOfLabels } from "../../records/label-effects.ts";
import { RESERVED_VALUES } from "../../records/set-values.ts";
import { hasChange } from "../../sign/keep-edits.ts";
import { formatStaleDrafts, STALE_DRAFTS_FILE } from "../../sign/stale-drafts.ts";
import { differingKeys, type SiteDraft } from "../../sign/write-site-records.ts";
import { objectsOfRecords } from "../describe/site-moves.ts";
import { type FleetFiles, historyOf, type RecordState } from "../fleet-state.ts";
import { keyForSites, keyOfReader } from "../needed-keys.ts";
import { type PlanWriter, type RecordEdit, type Step, someOf } from "../plan.ts";
import { findPublished } from "../versions/tracked-rollout.ts";
import { describeRecords } from "./describe-records.ts";
import { entryIdsOf } from "./record-values.ts";

/** The other keys say who a site is and what it accepts, so only a key holder may change them. */
const EDITABLE: ReadonlySet<string> = new Set(["labels", "values", "bundles", "displayName", "address"]);

export interface Drafts {
  values: ValuesFile;
  /** Has the drafts that differ from their records, by site. An invalid draft is null. */
  edited: ReadonlyMap<string, SiteDraft | null>;
  /** These sites have a record, but no draft. */
  missing: readonly string[];
  /** These files are drafts without a record. */
  unsigned: readonly string[];
  /** These drafts are listed as stale. It is null if there is no such list yet. */
  stale: readonly string[] | null;
  /** New values must fit these versions. */
  declared: readonly DeclaredVersion[];
}

export function draftPath(id: string): string {
  return `sites/${id}.yaml`;
}

export function editedKeys(record: SiteRecord, draft: SiteDraft): string[] {
  return differingKeys({ ...draftOf(record), retired: record.retired === true }, draft);
}

/** Returns all edits that are merged, also those whose step waits for a key. */
export function planDrafts(
  plan: PlanWriter,
  files: FleetFiles,
  drafts: Drafts,
  states: ReadonlyMap<string, RecordState>,
): RecordEdit[] {
  const { values, edited, declared } = drafts;
  noteLoneFiles(plan, files, drafts);
  const stale = listStaleDrafts(plan, drafts);
  const edits: RecordEdit[] = [];
  for (const [id, { record: before, before: published }] of states) {
    const draft = edited.get(id);
    if (draft === null || stale.has(draftPath(id))) continue;
    const record = plan.attempt([draftPath(id), `sites/${id}.json`], () => {
      if (draft === undefined) return before;
      const isOutdated = !hasChange(draft, draftOf(published ?? before), draftOf(before));
      if (isOutdated && files.changed.has(`sites/${id}.json`)) throw outdatedRecord(id);
      requireValuesFit(declared, [{ record: before, draft }]);
      return withDraft(before, draft);
    });
    if (record === null || record.retired === true) continue;
    // One pull request may rotate a region's secret, while another moves the site to that region.
    const selected = record.box === undefined ? [] : entriesFor(values, record);
    const entries = Object.fromEntries(selected.map((entry) => [variableOf(entry), entry.id]));
    if (record !== before || !equalJson(entries, entryIdsOf(before))) edits.push({ before, record, entries });
  }
  for (const group of Map.groupBy(edits, needsReader).values()) plan.step(signingStep(files, values, group));
  return edits;
}

/** What this branch has signed has since changed in the draft on `main`. */
function outdatedRecord(id: string): AppError {
  return new AppError("record", `the new record of ${id} does not have what ${draftPath(id)} says now`, {
    where: `sites/${id}.json`,
    fix: "sign it again from the newest main, or edit the draft in a later pull request",
  });
}

function noteLoneFiles(plan: PlanWriter, { changed }: FleetFiles, { missing, unsigned }: Drafts): void {
  for (const id of missing.filter((each) => changed.has(draftPath(each)))) {
    const advice = `To close it, run \`skerry site retire ${id} --reason TEXT\``;
    plan.notice("waiting", [draftPath(id)], `${id} keeps running without ${draftPath(id)}. ${advice}`);
  }
  if (unsigned.length > 0)
    plan.notice(
      "waiting",
      unsigned,
      `a draft alone adds no site: ${someOf(unsigned)}. A holder of the key for sites runs \`skerry site accept --branch NAME --no-publish\``,
    );
}

/** Returns those of the edited drafts that must not be signed, and keeps their list up to date. */
function listStaleDrafts(plan: PlanWriter, drafts: Drafts): Set<string> {
  const edited = [...drafts.edited.keys()].map(draftPath);
  const listed = new Set(drafts.stale ?? edited);
  const stale = edited.filter((path) => listed.has(path));
  if (stale.length > 0)
    plan.notice(
      "waiting",
      stale,
      `\`skerry apply\` does not sign ${someOf(stale)}. Somebody changed these files before you began to use \`skerry apply\`, and nobody signed the change, so it may be unwanted. If a file is right, delete its line in ${STALE_DRAFTS_FILE}. If not, undo the change in the file`,
    );
  if (drafts.stale === null || stale.length < listed.size)
    plan.step({
      title: `list ${formatCount(stale.length, "stale draft")} in ${STALE_DRAFTS_FILE}`,
      effects: [],
      paths: [STALE_DRAFTS_FILE],
      action: {
        kind: "commit",
        subject: "List the drafts that are not to be signed",
        edits: new Map([[STALE_DRAFTS_FILE, formatStaleDrafts(stale)]]),
        rollouts: [],
        trailers: [],
      },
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

function needsReader({ before, entries }: RecordEdit): boolean {
  const had = entryIdsOf(before);
  return Object.entries(entries).some(([name, id]) => had[name] !== id);
}

function signingStep(files: FleetFiles, values: ValuesFile, edits: readonly RecordEdit[]): Step {
  const relabelled = edits.filter(({ before, record }) => !equalJson(before.labels, record.labels));
  const moved = relabelled.map(({ before, record }) => ({ record: before, published: before, next: record }));
  const deployed = files.rollouts.flatMap(({ name, spec, atBase }) => {
    const manifest = findPublished(historyOf(files, spec.bundle), atBase?.version)?.manifest;
    return manifest === undefined ? [] : { name, sites: spec.sites, manifest };
  });
  return {
    title: `sign the records of ${formatCount(edits.length, "site")}`,
    changes: [...describeRecords(edits), ...objectsOfRecords(files, edits)],
    effects: effectsOfLabels(deployed, moved, { isDelivered: true }),
    paths: ["sites", "sealed", STALE_DRAFTS_FILE],
    keys: [keyForSites(files.root), ...(edits.some(needsReader) ? [keyOfReader(Object.keys(values.readers))] : [])],
    action: { kind: "sign-records", edits },
  };
}
