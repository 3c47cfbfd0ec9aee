/** `sealed/values.json` holds the values of all secret variables, encrypted for the operators. */

import * as z from "zod/mini";
import { equalJson } from "../../../shared/contract/documents/canonical-json.ts";
import { formatSelector } from "../../../shared/contract/documents/format-selector.ts";
import { matchesLabels } from "../../../shared/contract/documents/label-selector.ts";
import { isNetworkSetting } from "../../../shared/contract/documents/network-settings.ts";
import {
  dnsLabel,
  type LabelSelector,
  labelSelector,
  matchesAnyPattern,
  positiveInteger,
  siteId,
  textPattern,
  timestamp,
  variableName,
} from "../../../shared/contract/documents/schema-types.ts";
import { boxKeyLine, type SiteRecord } from "../../../shared/contract/documents/site-record.ts";
import { sealedValuesOf } from "../../../shared/contract/documents/site-secrets.ts";
import { listFirst } from "../../../shared/list-first.ts";

export const VALUES_FOLDER = "sealed";
export const VALUES_PATH = `${VALUES_FOLDER}/values.json`;
/** The role `site` signs the file, and also signs the records that get the values. */
export const VALUES_NAMESPACE = "skerry-values@v1";

export const readerName = textPattern("must be a name such as ada or ada@example.com", /^[A-Za-z0-9][\w.+@-]{0,99}$/);

const common = {
  id: z.string(),
  bundle: dnsLabel,
  name: variableName,
  setAt: timestamp,
  /** If this is set, a site that has received this value does not roll back to older values. */
  noReturn: z.optional(z.literal(true)),
  /** Names the former readers who could decrypt the entry. */
  knownTo: z.optional(z.array(readerName)),
  /** This is an age file, encrypted for the readers. */
  encrypted: z.string(),
};

const entry = z.discriminatedUnion("kind", [
  /**
   * A `shared` entry has one value for all selected sites, and a `random` entry has one for each
   * site.
   */
  z.strictObject({ ...common, kind: z.enum(["shared", "random"]), selector: labelSelector }),
  /** `repeats` is set if some of the entry's sites have the same value. */
  z.strictObject({ ...common, kind: z.literal("list"), sites: z.array(siteId), repeats: z.optional(z.literal(true)) }),
]);

export const valuesFile = z.strictObject({
  fleet: dnsLabel,
  /** The number increases with every change. */
  number: z.union([z.literal(0), positiveInteger]),
  /** Maps the readers' names to their public age keys. */
  readers: z.record(readerName, boxKeyLine),
  /**
   * The oldest entry comes first. For each variable, a site gets the last entry that selects the
   * site.
   */
  entries: z.array(entry),
});

/** Has the selectors of each bundle's scope. A bundle without a bundle.yaml or version has none. */
export type Scopes = ReadonlyMap<string, readonly LabelSelector[]>;

/** `scopes` is not stored. The file that is current has it, and those of the history do not. */
export type ValuesFile = z.infer<typeof valuesFile> & { scopes?: Scopes };
export type Entry = z.infer<typeof entry>;
export type Variable = Pick<Entry, "bundle" | "name">;
export type SelectedSite = Pick<SiteRecord, "id" | "labels" | "bundles"> & {
  values?: SiteRecord["values"] | undefined;
};

export function isOf({ bundle, name }: Variable, other: Variable): boolean {
  return bundle === other.bundle && name === other.name;
}

export function selects(entry: Entry, { id, labels, bundles }: SelectedSite): boolean {
  if (!isNetworkSetting(entry.bundle, entry.name) && !matchesAnyPattern(bundles, entry.bundle)) return false;
  return entry.kind === "list" ? entry.sites.includes(id) : matchesLabels(entry.selector, labels);
}

/**
 * Returns one entry for each variable that has a value at this site. A site outside the bundle's
 * scope gets no value. It keeps one that it already has, because it may still run the bundle.
 */
export function entriesFor(file: ValuesFile, site: SelectedSite): Entry[] {
  const selected = file.entries.filter((each) => selects(each, site));
  const newest = [...new Map(selected.map((each) => [variableOf(each), each])).values()];
  return newest.filter((each) => isInScopeOf(file, each, site) || hasEntry(site, each));
}

/** Until a bundle has a scope, only the sites whose records name it count, and `*` does not. */
export function isInScopeOf({ scopes }: ValuesFile, { bundle, name }: Variable, site: SelectedSite): boolean {
  if (scopes === undefined || isNetworkSetting(bundle, name)) return true;
  const scope = scopes.get(bundle);
  return scope === undefined ? site.bundles.includes(bundle) : scope.some((each) => matchesLabels(each, site.labels));
}

function hasEntry({ values = {} }: SelectedSite, { bundle, name, id }: Entry): boolean {
  return sealedValuesOf({ values }, bundle)[name]?.entry === id;
}

/** Removes what the new entry replaces, so that no later change of labels brings it back. */
export function withEntry(file: ValuesFile, added: Entry, sites: readonly SelectedSite[]): ValuesFile {
  const covered = new Set(
    added.kind === "list" ? added.sites : sites.flatMap((site) => (selects(added, site) ? site.id : [])),
  );
  const isForAll = added.kind !== "list" && formatSelector(added.selector) === "";
  const kept = file.entries.flatMap((each): Entry[] => {
    if (!isOf(each, added)) return [each];
    if (isForAll) return [];
    if (each.kind !== "list") return added.kind !== "list" && equalJson(each.selector, added.selector) ? [] : [each];
    const left = each.sites.filter((id) => !covered.has(id));
    return left.length === 0 ? [] : [{ ...each, sites: left }];
  });
  return { ...file, entries: [...kept, added] };
}

export function withKnownTo(known: Entry, formerReaders: readonly string[]): Entry {
  const knownTo = [...new Set([...(known.knownTo ?? []), ...formerReaders])];
  return knownTo.length === 0 ? known : { ...known, knownTo };
}

/** In `knownTo`, this name stands for the key that a reader has replaced. */
export function formerName(reader: string): string {
  return `old-key-of-${reader}`.slice(0, 100);
}

/** Returns a name such as `pos/DB_PASSWORD`. */
export function variableOf({ bundle, name }: Variable): string {
  return `${bundle}/${name}`;
}

export const NAMED_SITES = 5;

/** Returns a text such as `a random value for each site with region=north`. */
export function describeEntry(entry: Entry): string {
  if (entry.kind === "list") {
    const { sites } = entry;
    return `${sites.length === 1 ? "a value" : "values"} for ${listFirst(sites, NAMED_SITES)}`;
  }
  const selector = formatSelector(entry.selector);
  const labels = selector === "" ? "" : ` with ${selector}`;
  return entry.kind === "random" ? `a random value for each site${labels}` : `one value for all sites${labels}`;
}
