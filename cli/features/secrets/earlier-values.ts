/** This file reads from the Git history the values that sites had before, or still run. */
import { type SiteRecord, siteRecord } from "../../../shared/contract/documents/site-record.ts";
import { sealedValuesOf } from "../../../shared/contract/documents/site-secrets.ts";
import { AppError } from "../../../shared/errors.ts";
import { listFirst } from "../../../shared/list-first.ts";
import { missingSigners } from "../../checkout/own-keys.ts";
import type { CliContext } from "../../context.ts";
import { documentAt, documentChanges, writtenContents } from "../../git/document-history.ts";
import { HubClient, type HubOptions } from "../../hub-client.ts";
import { querySites } from "../../inspect/site-query.ts";
import { recordsByNumber } from "../../sign/lost-documents.ts";
import type { RootChain } from "../../sign/root-chain.ts";
import { siteRule } from "./read-values-file.ts";
import { NAMED_SITES, VALUES_PATH, type ValuesFile, valuesFile } from "./values-file.ts";

function parseJson(body: Buffer): unknown {
  try {
    return JSON.parse(body.toString());
  } catch {
    return null;
  }
}

/** Returns all records of a site on any branch, without checking their signatures. */
export async function earlierRecords(folder: string, site: string): Promise<SiteRecord[]> {
  const records: SiteRecord[] = [];
  for await (const [, body] of writtenContents(
    folder,
    await documentChanges(folder, ["--all"], [`sites/${site}.json`]),
  )) {
    const { data } = siteRecord.safeParse(parseJson(body));
    if (data !== undefined) records.push(data);
  }
  return records;
}

export interface EarlierFile {
  file: ValuesFile;
  /** Returns true if the current keys of the role `site` have signed this content. */
  isSigned: () => Promise<boolean>;
}

/** Yields each content that `sealed/values.json` has had on any branch, newest first. */
export async function* earlierFiles(folder: string, { newest }: RootChain): AsyncGenerator<EarlierFile> {
  const changes = await documentChanges(folder, ["--all"], [VALUES_PATH]);
  for await (const [change, body] of writtenContents(folder, changes)) {
    const { data: file } = valuesFile.safeParse(parseJson(body));
    if (file?.fleet !== newest.document.fleet) continue;
    const isSigned = async (): Promise<boolean> => {
      // Further signers add their signatures in the commits that follow.
      const later = changes.slice(0, changes.indexOf(change)).toReversed();
      const end = later.findIndex(({ oid }) => oid !== null);
      for (const { commit } of [change, ...(end === -1 ? later : later.slice(0, end))]) {
        const document = await documentAt(folder, commit, VALUES_PATH);
        if (document === null || !body.equals(document.body)) continue;
        if (missingSigners(document, siteRule(newest.document)) === null) return true;
      }
      return false;
    };
    yield { file, isSigned };
  }
}

/** Gives the id of the entry that a site uses, by site and then by variable name. */
export type RunningEntries = Map<string, Record<string, string>>;

/** The hub says which record each site uses, and the signed record names the entries. */
export async function runningEntries(
  context: CliContext,
  options: HubOptions,
  folder: string,
  { newest }: RootChain,
  { bundle, site }: { bundle: string; site?: string | undefined },
): Promise<RunningEntries> {
  const rows = await querySites(new HubClient(context, options), { bundle });
  const numbers = new Map(
    rows.flatMap(({ id, bundles }): [string, number][] => {
      const number = bundles.find((each) => each.bundle === bundle)?.record ?? null;
      return number === null || (site ?? id) !== id ? [] : [[id, number]];
    }),
  );
  if (numbers.size === 0) {
    throw new AppError("not-found", `${site ?? "no site"} has ${site ? "not " : ""}reported that it runs ${bundle}`, {
      fix: "see `skerry site ls`",
    });
  }
  const records = await recordsByNumber(folder, newest, numbers);
  const unknown = [...numbers.keys()].filter((id) => !records.has(id));
  if (unknown.length > 0) {
    const reason = "this clone has no validly signed record with the number that the site runs; run `git pull`";
    context.printNotes("left out", [`${listFirst(unknown, NAMED_SITES)}: ${reason}`]);
  }
  return new Map(
    [...records].map(([id, record]) => [
      id,
      Object.fromEntries(Object.entries(sealedValuesOf(record, bundle)).map(([name, { entry }]) => [name, entry])),
    ]),
  );
}
