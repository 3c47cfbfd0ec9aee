import type { SiteRecord } from "../../shared/documents/site-record.ts";
import { secretsOf } from "../../shared/documents/site-secrets.ts";
import { type Entry, entriesFor, type ValuesFile, type Variable, variableOf } from "./values-file.ts";

/** A variable of which a site has had one value or more. */
export interface Exposure extends Variable {
  /** The sites for which Git still has one of these values: the site itself, or others. */
  stillAt: string[];
}

/** The sites that get each entry. */
export function sitesByEntry(file: ValuesFile, records: readonly SiteRecord[]): Map<Entry, string[]> {
  const sites = new Map(file.entries.map((entry): [Entry, string[]] => [entry, []]));
  for (const record of records) for (const entry of entriesFor(file, record)) sites.get(entry)?.push(record.id);
  return sites;
}

/**
 * A box key opens each record that was signed for it, so `history` has all records of the site.
 * `records`: the present ones of the fleet.
 */
export function exposureOf(
  site: string,
  history: readonly Pick<SiteRecord, "values">[],
  file: ValuesFile,
  records: readonly SiteRecord[],
): Exposure[] {
  const had = history.flatMap((record) =>
    Object.entries(secretsOf(record).bundles).flatMap(([bundle, { values }]) =>
      Object.entries(values).map(([name, { entry }]) => ({ bundle, name, entry })),
    ),
  );
  const inUse = [
    ...sitesByEntry(
      file,
      records.filter(({ id, retired }) => id === site || retired !== true),
    ),
  ];
  const variables = new Map(had.map(({ bundle, name }) => [variableOf({ bundle, name }), { bundle, name }]));
  return [...variables]
    .toSorted(([a], [b]) => (a < b ? -1 : 1))
    .map(([key, variable]) => {
      const known = inUse.filter(([entry]) => variableOf(entry) === key && had.some((each) => each.entry === entry.id));
      const stillAt = known.flatMap(([entry, sites]) => {
        const isShared = entry.kind === "shared" || (entry.kind === "list" && entry.repeats === true);
        return isShared ? sites : sites.filter((id) => id === site);
      });
      return { ...variable, stillAt };
    });
}
