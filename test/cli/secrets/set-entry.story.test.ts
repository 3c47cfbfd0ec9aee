import { expect, test } from "vitest";
import { decryptEntry, type EntryContent } from "../../../cli/features/secrets/entry-content.ts";
import { setEntry } from "../../../cli/features/secrets/set-entry.ts";
import { type Entry, entriesFor, type ValuesFile } from "../../../cli/features/secrets/values-file.ts";
import { generateAgeIdentity } from "../../../shared/crypto/age-key.ts";

const KEY = generateAgeIdentity();
const EMPTY: ValuesFile = { fleet: "demo", number: 1, readers: { ada: KEY.recipient }, entries: [] };
const SITES = Object.entries({ "s-1": "south", "s-2": "north" }).map(([id, region]) => ({
  id,
  labels: { region },
  bundles: ["pos"],
}));

/** A text is one value for the selected sites, and an object has a value for each site. */
function set(file: ValuesFile, id: string, given: string | Record<string, string>, more: object = {}) {
  const common = { id, bundle: "pos", name: "PIN", setAt: "2026-01-01T00:00:00Z", encrypted: "" };
  const [entry, content]: [Entry, EntryContent] =
    typeof given === "string"
      ? [
          { ...common, kind: "shared", selector: {}, ...more },
          { seed: "00", value: given },
        ]
      : [
          { ...common, kind: "list", sites: Object.keys(given), ...more },
          { seed: "00", values: given },
        ];
  const opened = file.entries.map((each) => ({ entry: each, content: decryptEntry(each, [KEY]) }));
  return setEntry(file, opened, { entry, content }, SITES);
}

const idsAtSites = (file: ValuesFile): string[] => SITES.flatMap((site) => entriesFor(file, site).map(({ id }) => id));
const NORTH = { selector: { region: "north" } };

test("the same value changes nothing, unless it replaces an exception or first asks for --no-return", () => {
  const { file } = set(EMPTY, "a", "one");
  expect(set(file, "b", "one").file).toBe(file);
  expect(idsAtSites(set(file, "b", "two").file)).toEqual(["b", "b"]);
  const overridden = set(set(file, "b", "two", NORTH).file, "c", "one");
  expect([idsAtSites(overridden.file), overridden.same]).toEqual([["a", "a"], ["s-1"]]);
  const final = set(file, "b", "one", { noReturn: true }).file;
  expect(idsAtSites(final)).toEqual(["b", "b"]);
  expect(set(final, "c", "one", { noReturn: true }).file).toBe(final);
});

test("a list changes only the sites whose value differs", () => {
  const { file } = set(EMPTY, "a", { "s-1": "one", "s-2": "two", "s-9": "later" });
  expect(set(file, "b", { "s-1": "one", "s-9": "later" }).file).toBe(file);
  expect(idsAtSites(set(file, "b", { "s-1": "one", "s-2": "new" }).file)).toEqual(["a", "b"]);
});

test("a list with passwords for a thousand sites can be decrypted again", () => {
  const values = Object.fromEntries(
    Array.from({ length: 1000 }, (_, index) => [`s-${index}`, `${index}`.padEnd(36, "x")]),
  );
  const { file } = set(EMPTY, "a", values);
  expect(Object.assign({}, ...file.entries.map((entry) => decryptEntry(entry, [KEY]).values))).toEqual(values);
  expect(new Set(file.entries.map(({ id }) => id)).size).toBe(file.entries.length);
  expect(set(file, "b", values).file).toBe(file);
});

test("a former reader still knows a value that is set again in another way", () => {
  const { file } = set(EMPTY, "a", "one", { knownTo: ["bob"] });
  const knownTo = (...args: [string | Record<string, string>, object?]) =>
    set(file, "b", ...args).file.entries.at(-1)?.knownTo;
  expect([knownTo("one", NORTH), knownTo({ "s-1": "one" }), knownTo("two")]).toEqual([["bob"], ["bob"], undefined]);
});
