/**
 * This file adds a value to `sealed/values.json`. A value that a site already has does not count as
 * new.
 */
import { equalJson } from "../../../shared/contract/documents/canonical-json.ts";
import { type EntryContent, encryptEntry, type OpenEntry, valueAt } from "./entry-content.ts";
import {
  type Entry,
  entriesFor,
  isOf,
  type SelectedSite,
  selects,
  type ValuesFile,
  withEntry,
  withKnownTo,
} from "./values-file.ts";

/** An entry of more than 16 KiB cannot be decrypted. The rest is room for later readers. */
const LIST_MAX_LENGTH = 12 * 1024;

export interface SetResult {
  /** This is the given file itself if nothing is new. */
  file: ValuesFile;
  /** Lists the selected sites whose value stays the same. */
  same: string[];
}

/** `added` is not encrypted yet. `opened` are the file's entries that the user can decrypt. */
export function setEntry(
  file: ValuesFile,
  opened: readonly OpenEntry[],
  added: OpenEntry,
  sites: readonly SelectedSite[],
): SetResult {
  const { entry, content } = added;
  const own = file.entries.filter((each) => isOf(each, entry));
  const byId = new Map(sites.map((site) => [site.id, site]));
  /** Finds the entry that already gives this site the same value. */
  const sameAt = (id: string): Entry | undefined => {
    const site = byId.get(id);
    const last = own.findLast((each) => (each.kind === "list" ? each.sites.includes(id) : site && selects(each, site)));
    const present = opened.find((each) => each.entry === last);
    return present && valueAt(present.entry, present.content, id) === valueAt(entry, content, id) ? last : undefined;
  };
  const same = sitesOf(entry, sites).filter(sameAt);
  // Only a new entry raises the floor of a site.
  const canStay = (present: Entry): boolean => entry.noReturn === undefined || present.noReturn === true;
  const encrypted = (each: Entry, part: EntryContent = content): Entry =>
    encryptEntry(withKnownTo(each, formerReaders(opened, { entry: each, content }, sites)), part, file.readers);
  if (entry.kind === "list") {
    const changing = entry.sites.filter((id) => {
      const present = sameAt(id);
      return present?.kind !== "list" || !canStay(present);
    });
    /** Halves a long list until each part fits into an entry. */
    const partsOf = (id: string, ids: string[]): Entry[] => {
      const values = Object.fromEntries(ids.map((site) => [site, valueAt(entry, content, site)]));
      const part = encrypted({ ...entry, id, sites: ids }, { ...content, values });
      if (part.encrypted.length <= LIST_MAX_LENGTH || ids.length === 1) return [part];
      const half = Math.ceil(ids.length / 2);
      return [...partsOf(`${id}0`, ids.slice(0, half)), ...partsOf(`${id}1`, ids.slice(half))];
    };
    const parts = changing.length === 0 ? [] : partsOf(entry.id, changing);
    return { file: parts.reduce((next, part) => withEntry(next, part, sites), file), same };
  }
  const twin = opened.find(
    (each) =>
      each.entry.kind === "shared" &&
      isOf(each.entry, entry) &&
      equalJson(each.entry.selector, entry.selector) &&
      each.content.value === content.value &&
      canStay(each.entry),
  )?.entry;
  const next = withEntry(file, twin ?? encrypted(entry), sites);
  const isSame =
    twin !== undefined &&
    next.entries.length === file.entries.length &&
    sites.every((site) => !selects(twin, site) || entriesFor(file, site).includes(twin));
  return { file: isSame ? file : next, same };
}

function sitesOf(entry: Entry, sites: readonly SelectedSite[]): string[] {
  return entry.kind === "list" ? entry.sites : sites.flatMap((site) => (selects(entry, site) ? site.id : []));
}

function valuesOf({ entry, content }: OpenEntry, sites: readonly SelectedSite[]): string[] {
  return content.value === undefined ? sitesOf(entry, sites).map((id) => valueAt(entry, content, id)) : [content.value];
}

/** A former reader who knows a value still knows it after it was set again. */
function formerReaders(opened: readonly OpenEntry[], added: OpenEntry, sites: readonly SelectedSite[]): string[] {
  const values = new Set(valuesOf(added, sites));
  return opened.flatMap((each) =>
    each.entry.knownTo !== undefined && valuesOf(each, sites).some((value) => values.has(value))
      ? each.entry.knownTo
      : [],
  );
}
