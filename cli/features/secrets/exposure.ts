import type { SiteRecord } from "../../../shared/contract/documents/site-record.ts";
import { secretsOf } from "../../../shared/contract/documents/site-secrets.ts";
import { type OpenEntry, valueAt } from "./entry-content.ts";
import { type Entry, entriesFor, type ValuesFile, type Variable, variableOf } from "./values-file.ts";

/** Describes a variable of which a site has had at least one value. */
export interface Exposure extends Variable {
  /**
   * Lists the sites for which Git still has one of these values, which may include the site itself.
   */
  stillAt: string[];
}

/** Returns the sites that get each entry. */
export function sitesByEntry(file: ValuesFile, records: readonly SiteRecord[]): Map<Entry, string[]> {
  const sites = new Map(file.entries.map((entry): [Entry, string[]] => [entry, []]));
  for (const record of records) for (const entry of entriesFor(file, record)) sites.get(entry)?.push(record.id);
  return sites;
}

/**
 * A box key opens every record that was signed for it, so `history` must have all records of the
 * site.
 */
export function entriesInRecords(history: readonly Pick<SiteRecord, "values">[]): (Variable & { id: string })[] {
  return history.flatMap((record) =>
    Object.entries(secretsOf(record).bundles).flatMap(([bundle, { values }]) =>
      Object.entries(values).map(([name, { entry }]) => ({ bundle, name, id: entry })),
    ),
  );
}

export interface KnownToSite {
  had: ReturnType<typeof entriesInRecords>;
  /** Holds the site's values from those entries, as far as the user can decrypt them. */
  values: ReadonlySet<string>;
}

/**
 * Compares values, because the same value can be set again, or for another variable. If the user
 * cannot decrypt an entry, its id is compared instead. `records` are the fleet's current records.
 */
export function exposureOf(
  site: string,
  { had, values }: KnownToSite,
  file: ValuesFile,
  opened: readonly OpenEntry[],
  records: readonly SiteRecord[],
): Exposure[] {
  const exposures = new Map(
    had.map(({ bundle, name }): [string, Exposure] => [variableOf({ bundle, name }), { bundle, name, stillAt: [] }]),
  );
  const concerned = records.filter(({ id, retired }) => id === site || retired !== true);
  for (const [entry, sites] of sitesByEntry(file, concerned)) {
    const content = opened.find((each) => each.entry === entry)?.content;
    const isShared = entry.kind === "shared" || (entry.kind === "list" && entry.repeats === true);
    const wasHere = had.some(({ id }) => id === entry.id);
    const stillAt = sites.filter((id) =>
      content === undefined ? wasHere && (isShared || id === site) : values.has(valueAt(entry, content, id)),
    );
    if (stillAt.length === 0) continue;
    const { bundle, name } = entry;
    const before = exposures.get(variableOf(entry))?.stillAt ?? [];
    exposures.set(variableOf(entry), { bundle, name, stillAt: [...before, ...stillAt] });
  }
  return [...exposures].toSorted(([a], [b]) => (a < b ? -1 : 1)).map(([, exposure]) => exposure);
}
