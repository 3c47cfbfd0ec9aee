import type { AgeIdentity } from "../../shared/crypto/age-key.ts";
import { sealValue } from "../../shared/crypto/sealed-value.ts";
import { equalJson } from "../../shared/documents/canonical-json.ts";
import type { SiteRecord } from "../../shared/documents/site-record.ts";
import { NO_SECRETS, type SiteSecrets, secretsOf } from "../../shared/documents/site-secrets.ts";
import { AppError } from "../../shared/errors.ts";
import { ownValue } from "../../shared/own-value.ts";
import { decryptEntry, type EntryContent, type OpenEntry, valueAt } from "./entry-content.ts";
import { type Entry, entriesFor, type SelectedSite, selects, VALUES_PATH, type ValuesFile } from "./values-file.ts";

/** This leaves space for the rest of the record, which may have 64 KiB in total. */
const SECRETS_MAX_BYTES = 48 * 1024;

/** Gives sites the values that a verified file has for them. */
export class Sealer {
  readonly #file: ValuesFile;
  readonly #readKeys: () => Promise<readonly AgeIdentity[]>;
  #keys: Promise<readonly AgeIdentity[]> | undefined;
  readonly #contents = new Map<Entry, EntryContent>();

  /** `readKeys` is called only if a value must be decrypted. */
  constructor(file: ValuesFile, readKeys: () => Promise<readonly AgeIdentity[]>) {
    this.#file = file;
    this.#readKeys = readKeys;
  }

  async open(entry: Entry): Promise<EntryContent> {
    this.#keys ??= this.#readKeys();
    const content = this.#contents.get(entry) ?? decryptEntry(entry, await this.#keys);
    this.#contents.set(entry, content);
    return content;
  }

  /** Returns the entries that the user can decrypt. The others may be encrypted for a lost key. */
  async openReadable(entries: readonly Entry[]): Promise<OpenEntry[]> {
    const opened: OpenEntry[] = [];
    for (const entry of entries) {
      try {
        opened.push({ entry, content: await this.open(entry) });
      } catch (error) {
        if (!(error instanceof AppError) || error.code !== "key") throw error;
      }
    }
    return opened;
  }

  async #isLost(entry: Entry): Promise<boolean> {
    return entry.knownTo !== undefined && (await this.openReadable([entry])).length === 0;
  }

  /**
   * Returns the secrets for the record that follows `before`, which must be signed. Values that
   * still apply are kept, unless `checksAll` is set. A site without a box key gets no values.
   */
  async secretsFor(
    site: SelectedSite & Pick<SiteRecord, "box">,
    before: SiteRecord | null,
    checksAll = false,
  ): Promise<SiteSecrets> {
    const { id, box } = site;
    const { number } = this.#file;
    const had = before === null ? NO_SECRETS : secretsOf(before);
    if (had.number > number) {
      throw new AppError("rollback", `the record of ${id} has values of a newer file than this one`, {
        where: VALUES_PATH,
        fix: "run `git pull`; if the file stays the same, restore the newest one from another clone",
      });
    }
    if (box === undefined) return NO_SECRETS;
    // A new machine has no older record to return to.
    const kept = before?.box === box ? had.bundles : {};
    const bundles = new Map<string, SiteSecrets["bundles"][string]>();
    for (const [bundle, { floor }] of Object.entries(kept)) if (floor) bundles.set(bundle, { floor, values: {} });
    for (const entry of entriesFor(this.#file, site)) {
      const { bundle, name } = entry;
      const part = bundles.get(bundle) ?? { values: {} };
      bundles.set(bundle, part);
      const present = ownValue(kept, bundle)?.values[name];
      const isNew = present?.entry !== entry.id;
      if (present !== undefined && !isNew && (!checksAll || (await this.#isLost(entry)))) {
        part.values[name] = present;
        continue;
      }
      const content = await this.open(entry);
      const seed = Buffer.from(content.seed, "hex");
      const sealed = sealValue(valueAt(entry, content, id), { site: id, bundle, name }, box, seed);
      part.values[name] = { entry: entry.id, sealed };
      // A site that gets this entry only through new labels never had the leaked value, so it needs
      // no floor.
      if (entry.noReturn && isNew && before?.box === box && selects(entry, before)) part.floor = before.number + 1;
    }
    const next = Object.fromEntries(bundles);
    if (equalJson(next, had.bundles)) return had;
    if (JSON.stringify(next).length <= SECRETS_MAX_BYTES) return { number, bundles: next };
    throw new AppError("too-large", `the encrypted values of ${id} have more than ${SECRETS_MAX_BYTES} bytes`, {
      fix: "remove values with `skerry secret unset`, or put large ones into a file that SOPS encrypts",
    });
  }
}
