import { equalJson } from "../../../shared/contract/documents/canonical-json.ts";
import { SITE_MAX_BYTES, type SiteRecord } from "../../../shared/contract/documents/site-record.ts";
import {
  NO_SECRETS,
  type SiteSecrets,
  secretsOf,
  withSecrets,
} from "../../../shared/contract/documents/site-secrets.ts";
import type { AgeIdentity } from "../../../shared/crypto/age-key.ts";
import { sealValue } from "../../../shared/crypto/sealed-value.ts";
import { AppError } from "../../../shared/errors.ts";
import { ownValue } from "../../../shared/own-value.ts";
import { decryptEntry, type EntryContent, type OpenEntry, valueAt } from "./entry-content.ts";
import { type Entry, entriesFor, type SelectedSite, selects, VALUES_PATH, type ValuesFile } from "./values-file.ts";

/** This leaves space for what a record has in addition to its draft, such as group keys. */
const RECORD_MAX_BYTES = SITE_MAX_BYTES - 2048;

type SealedSite = SelectedSite & Pick<SiteRecord, "box">;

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
  async secretsFor(site: SealedSite, before: SiteRecord | null, checksAll = false): Promise<SiteSecrets> {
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
    // A new machine has no older record to roll back to.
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
    const secrets = equalJson(next, had.bundles) ? had : { number, bundles: next };
    requireRoom({ ...site, values: withSecrets(site.values ?? {}, secrets) }, before);
    return secrets;
  }
}

/** A record that does not grow is always allowed, so that people can remove values from it. */
function requireRoom(site: SealedSite, before: SiteRecord | null): void {
  const [size = 0, sizeBefore = 0] = [site, before].map((each) => Buffer.byteLength(JSON.stringify(each)));
  if (size <= Math.max(RECORD_MAX_BYTES, sizeBefore)) return;
  const message = `with its secret values, the record would have ${size} bytes, but there is room for only ${RECORD_MAX_BYTES}`;
  throw new AppError("too-large", message, {
    where: `sites/${site.id}.json`,
    fix: "a password takes about 650 bytes; remove values with `skerry secret unset`, or keep some Secrets as files that SOPS encrypted, as docs/bundles/secrets.md shows",
  });
}
