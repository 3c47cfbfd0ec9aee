/** This is the encrypted part of an entry in `sealed/values.json`. */
import { createHmac, createSecretKey } from "node:crypto";
import * as z from "zod/mini";
import { stringifySorted } from "../../../shared/contract/documents/canonical-json.ts";
import { ageDecrypt, ageEncrypt } from "../../../shared/crypto/age-file.ts";
import type { AgeIdentity } from "../../../shared/crypto/age-key.ts";
import { padded } from "../../../shared/crypto/sealed-value.ts";
import { AppError } from "../../../shared/errors.ts";
import { ownValue } from "../../../shared/own-value.ts";
import { withDetails } from "../../error-details.ts";
import { type Entry, VALUES_PATH, type ValuesFile, variableOf } from "./values-file.ts";

const entryContent = z.strictObject({
  /**
   * The seed is random, in hexadecimal. Random values and the keys of `sealValue` derive from it.
   */
  seed: z.string(),
  /** A shared entry has this one value. */
  value: z.optional(z.string()),
  /** A list entry has a value for each site. */
  values: z.optional(z.record(z.string(), z.string())),
});

export type EntryContent = z.infer<typeof entryContent>;

export interface OpenEntry {
  entry: Entry;
  content: EntryContent;
}

/**
 * Returns the first line of the plaintext, which makes the ciphertext useless in any other entry.
 */
function placeOf(entry: Entry): string {
  const { id, bundle, name, kind } = entry;
  return `${JSON.stringify([id, bundle, name, kind, entry.kind === "list" ? "" : stringifySorted(entry.selector)])}\n`;
}

export function encryptEntry(entry: Entry, content: EntryContent, readers: ValuesFile["readers"]): Entry {
  const plaintext = padded(placeOf(entry) + JSON.stringify(content));
  return { ...entry, encrypted: ageEncrypt(plaintext, Object.values(readers)) };
}

/** No error quotes the plaintext. */
export function decryptEntry(entry: Entry, keys: readonly AgeIdentity[]): EntryContent {
  const where = `${VALUES_PATH} ${variableOf(entry)}`;
  const place = placeOf(entry);
  try {
    const text = ageDecrypt(entry.encrypted, keys).toString();
    if (text.startsWith(place)) return entryContent.parse(JSON.parse(text.slice(place.length)));
  } catch (error) {
    const fix = "set the value again; or let a reader who can decrypt it run the line that `skerry secret key` prints";
    if (error instanceof AppError) throw withDetails(error, { where, ...(error.code === "key" && { fix }) });
  }
  throw new AppError("signature", "the value was encrypted for another bundle, variable or selector", {
    where,
    fix: `find out who signed this with \`git log ${VALUES_PATH}\`, and set the value again`,
  });
}

const RANDOM_LENGTH = 32;

/**
 * The value has only letters and digits, so that it needs no quoting in a URL or a configuration
 * file.
 */
export function randomValue(seed: string, site: string): string {
  const text = createHmac("sha512", createSecretKey(seed, "hex")).update(`value ${site}`).digest("base64");
  return text.replaceAll(/[^A-Za-z0-9]/g, "").slice(0, RANDOM_LENGTH);
}

export function valueAt(entry: Entry, { seed, value, values = {} }: EntryContent, site: string): string {
  const found =
    entry.kind === "random" ? randomValue(seed, site) : entry.kind === "list" ? ownValue(values, site) : value;
  if (found !== undefined) return found;
  throw new AppError("signature", `the entry selects ${site}, but has no value for it`, {
    where: `${VALUES_PATH} ${variableOf(entry)}`,
    fix: "set the value again",
  });
}
