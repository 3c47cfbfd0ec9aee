import { join } from "node:path";
import * as z from "zod/mini";
import { canonicalJson, equalJson, parseCanonicalJson } from "../../shared/contract/documents/canonical-json.ts";
import type { RootDocument } from "../../shared/contract/documents/root.ts";
import { dnsLabel } from "../../shared/contract/documents/schema-types.ts";
import { detailText, withDescription } from "../../shared/contract/documents/site-details.ts";
import { SITE_MAX_BYTES, type SiteRecord, siteRecord } from "../../shared/contract/documents/site-record.ts";
import { NO_SECRETS, type SiteSecrets, withSecrets } from "../../shared/contract/documents/site-secrets.ts";
import { schemaError, validate, validationIssues } from "../../shared/contract/documents/validate.ts";
import { ageEncrypt } from "../../shared/crypto/age-file.ts";
import { type AgeIdentity, formatAgeIdentity } from "../../shared/crypto/age-key.ts";
import { AppError } from "../../shared/errors.ts";
import { listFolder } from "../../shared/files/list-folder.ts";
import type { Journal } from "../../shared/ports.ts";
import { readYaml } from "../../shared/yaml/read-yaml.ts";
import { Progress } from "../output/progress.ts";
import { readBytesOrNull, readText, writeUnsigned } from "./signed-files.ts";
import { parseRecordOnce } from "./verify-once.ts";

const { id, labels, values, bundles, reportKeys, box, floors, retired } = siteRecord.shape;
/** `site.yaml` is a site record without fleet, root, number and date. */
export const siteDraft = z.strictObject({
  id,
  displayName: z.optional(detailText),
  address: z.optional(detailText),
  labels,
  bundles,
  reportKeys: z.pipe(z.pipe(z.array(z.string()), z.transform(withoutComments)), reportKeys),
  values: z.optional(values),
  box,
  /** The draft has only the groups' names, because the operator keeps their keys. */
  groups: z.optional(z.array(dnsLabel)),
  floors: z.optional(floors),
  retired,
});

export type SiteDraft = z.infer<typeof siteDraft>;

/** A `.pub` file has a comment after the key. */
function withoutComments(lines: string[]): string[] {
  return lines.map((line) => line.trim().split(/\s+/).slice(0, 2).join(" "));
}

/** Returns the keys in which two drafts differ. A missing key equals an empty one. */
export function differingKeys(a: SiteDraft, b: SiteDraft): (keyof SiteDraft)[] {
  const complete = (draft: SiteDraft): SiteDraft => {
    return { values: {}, floors: {}, retired: false, ...draft, groups: draft.groups?.toSorted() ?? [] };
  };
  const [first, second] = [complete(a), complete(b)];
  const keys = Object.keys({ ...first, ...second }) as (keyof SiteDraft)[];
  return keys.filter((key) => !equalJson(first[key] ?? null, second[key] ?? null));
}

export type SecretsOfDraft = (draft: SiteDraft) => Promise<SiteSecrets>;

export interface RecordOptions {
  root: RootDocument;
  createdAt: string;
  minNumber: number;
  /** These group keys are encrypted anew. Other groups keep their key from the current record. */
  groupKeys: ReadonlyMap<string, AgeIdentity>;
  /** Provides the values of secret variables, which never come from the draft. */
  secretsOf?: SecretsOfDraft;
}

export interface DraftedRecord {
  file: string;
  /** This is null if the current record has the same content. */
  content: string | null;
  /** This is the record that the file will contain. */
  next: SiteRecord;
  /** This is the record that the file contains now. */
  present: SiteRecord | undefined;
}

/**
 * Creates the record of each draft, without writing it. A record with unchanged content keeps its
 * number and date, so that a second signer signs the same bytes. If several drafts are invalid,
 * throws an `AggregateError` with all reasons.
 */
export async function draftRecords(
  repository: string,
  drafts: readonly string[],
  options: RecordOptions,
  progress: Progress = new Progress(undefined),
): Promise<DraftedRecord[]> {
  const parsed = await runAll(progress.over("reading drafts", drafts), async (from) => {
    return { from, draft: readYaml(await readText(from), from, siteDraft) };
  });
  const unusedKey = [...options.groupKeys.keys()].find(
    (key) => !parsed.some(({ draft }) => draft.groups?.includes(key)),
  );
  if (unusedKey !== undefined) {
    throw new AppError("usage", `--group-key names the group ${unusedKey}, which no draft has`, {
      where: `${drafts.join(", ")} /groups`,
      fix: "add the group to `groups`, or remove the option",
    });
  }
  for (const [site, [first, second]] of Map.groupBy(parsed, ({ draft }) => draft.id)) {
    if (second !== undefined)
      throw new AppError("usage", `two drafts have the site id ${site}`, { where: `${first?.from}, ${second.from}` });
  }
  return runAll(progress.over("preparing site records", parsed), ({ from, draft }) =>
    draftRecord(repository, from, draft, options),
  );
}

/** Runs the items one after the other, and throws their errors only after the last item. */
async function runAll<T, R>(items: Iterable<T>, run: (item: T) => Promise<R>): Promise<R[]> {
  const results: R[] = [];
  const errors: unknown[] = [];
  for (const item of items) {
    try {
      results.push(await run(item));
    } catch (error) {
      errors.push(error);
    }
  }
  if (errors.length > 1) throw new AggregateError(errors);
  if (errors.length === 1) throw errors[0];
  return results;
}

/** `from` names the draft's file in messages. */
export async function draftRecord(
  repository: string,
  from: string,
  draft: SiteDraft,
  { root, createdAt, minNumber, groupKeys, secretsOf }: RecordOptions,
): Promise<DraftedRecord> {
  const file = join(repository, "sites", `${draft.id}.json`);
  const present = await readSiteRecord(file);
  const { displayName, address, ...signed } = draft;
  const values = withSecrets(draft.values ?? {}, (await secretsOf?.(draft)) ?? NO_SECRETS);
  const record: SiteRecord = {
    ...signed,
    fleet: root.fleet,
    root: root.number,
    values: withDescription(values, { ...(displayName && { displayName }), ...(address && { address }) }),
    groups: encryptGroupKeys(draft, present, groupKeys, from),
    floors: draft.floors ?? {},
    number: Math.max((present?.number ?? 0) + 1, minNumber),
    createdAt,
  };
  const isUnchanged = equalJson(record, present, ["number", "createdAt", "root"]);
  if (isUnchanged && present !== null && present.number >= minNumber)
    return { file, content: null, next: present, present };
  const content = canonicalJson(validate(siteRecord, record, from));
  const size = Buffer.byteLength(content);
  if (size <= SITE_MAX_BYTES) return { file, content, next: record, present: present ?? undefined };
  throw new AppError("too-large", `the record would have ${size} bytes, and a site accepts at most ${SITE_MAX_BYTES}`, {
    where: from,
    fix: "remove some of the site's values, secret values or groups",
  });
}

/** `fileNames` lists the files in the folder of the records. */
export async function writeRecord(
  { file, content }: DraftedRecord,
  fileNames: readonly string[],
  journal: Journal,
): Promise<void> {
  if (content !== null) await writeUnsigned(file, content, journal, fileNames);
}

function encryptGroupKeys(
  { box, groups = [] }: SiteDraft,
  present: SiteRecord | null,
  keys: ReadonlyMap<string, AgeIdentity>,
  where: string,
): SiteRecord["groups"] {
  if (groups.length > 0 && box === undefined) {
    throw new AppError("schema", "a site with groups needs `box`: the public key that their keys are encrypted for", {
      where: `${where} /box`,
      fix: "copy the line `age1...` that skerry-agent prints at its first start",
    });
  }
  return Object.fromEntries(
    groups.map((group) => {
      const key = keys.get(group);
      if (key !== undefined) return [group, ageEncrypt(Buffer.from(formatAgeIdentity(key)), box ?? "")];
      const encrypted = present?.box === box ? present?.groups[group] : undefined;
      if (encrypted !== undefined) return [group, encrypted];
      throw new AppError("usage", `the key of the group ${group} is missing`, {
        where: `${where} /groups`,
        fix: `add --group-key ${group}=FILE`,
      });
    }),
  );
}

/** Returns the names of all labels in this checkout's records. */
export async function readFleetLabels(repository: string): Promise<Set<string>> {
  return new Set((await readSiteRecords(repository)).flatMap(({ labels }) => Object.keys(labels)));
}

/** Returns all readable records of this checkout, without checking their signatures. */
export async function readSiteRecords(repository: string): Promise<SiteRecord[]> {
  const folder = join(repository, "sites");
  const records: SiteRecord[] = [];
  for (const file of (await listFolder(folder)).filter((name) => name.endsWith(".json"))) {
    // A damaged record is reported by the commands that need it.
    const record = await readSiteRecord(join(folder, file)).catch(() => null);
    if (record !== null) records.push(record);
  }
  return records;
}

/** Returns null if the site has no record. The record's signatures are not checked. */
export async function readSiteRecord(file: string): Promise<SiteRecord | null> {
  const body = await readBytesOrNull(file);
  return body === null ? null : parseRecordOnce(body, file, parsePresentRecord);
}

/** Many commands read thousands of records, which takes half as long with a compiled schema. */
let compiledRecord: typeof siteRecord | undefined;

function parsePresentRecord(body: Uint8Array, file: string): SiteRecord {
  compiledRecord ??= z.compile(siteRecord);
  const record = compiledRecord.safeParse(parseCanonicalJson(body, file, SITE_MAX_BYTES));
  if (record.success) return record.data;
  // Restoring the file would not help if a newer release has written it.
  const unknown = validationIssues(record.error.issues.filter(({ code }) => code === "unrecognized_keys"));
  if (unknown.length > 0) throw schemaError(unknown, () => file);
  throw new AppError("schema", "cannot read the number of the present record", {
    where: file,
    fix: "restore the file with `git checkout`",
  });
}
