import type { VariableValues } from "../../shared/contract/documents/schema-types.ts";
import { recordFloor } from "../../shared/contract/documents/site-secrets.ts";
import type { BundleFlag } from "../../shared/contract/messages/report.ts";
import { AppError, isRefusal, type RefusalCode } from "../../shared/errors.ts";
import { type RenderedBundle, render } from "../../shared/render/render.ts";
import { currentFlags, type VerifiedBundle, verifyManifest } from "../../shared/verify/bundle.ts";
import type { VerifiedSiteRecord } from "../../shared/verify/site-record.ts";
import type { AgentStore, Revision, StoredVersion } from "../store/store.ts";
import { loadFiles } from "./accept-version.ts";
import { loadRecord, type Trust, type Unseal } from "./trust.ts";

/** A verified version, rendered with the site record and the values of one revision. */
export type BundleContent = { manifest: VerifiedBundle["manifest"]; flags: readonly BundleFlag[] } & (
  | { rendered: RenderedBundle; recordFloor?: number }
  /** The version cannot be rendered with this site record and these values. */
  | { renderError: { code: RefusalCode; message: string } }
);

/** This is enough for the running, committed, previous and desired revision. */
const MAX_RENDERED = 4;

export type RevisionKey = Pick<Revision, "digest" | "record" | "values" | "given">;

/** Verifies and renders versions from disk, and keeps the most recently used results in memory. */
export class RenderedBundleCache {
  private readonly store: AgentStore;
  private readonly site: string;
  private readonly unseal: Unseal;
  private readonly entries = new Map<string, BundleContent>();
  private root: Trust["root"] = null;

  constructor(store: AgentStore, site: string, unseal: Unseal) {
    this.store = store;
    this.site = site;
    this.unseal = unseal;
  }

  /**
   * Returns null if the version or its site record is not on disk. Throws a refusal if the stored
   * content is damaged.
   */
  get(revision: RevisionKey, trust: Trust): BundleContent | null {
    // The flags of a version depend on the current root.
    if (trust.root !== this.root) this.entries.clear();
    this.root = trust.root;
    const key = revisionKey(revision);
    const cached = this.entries.get(key);
    if (cached !== undefined) {
      // The entry moves to the end, because the first entries are evicted.
      this.entries.delete(key);
      this.entries.set(key, cached);
      return cached;
    }
    const version = this.store.versions().find(({ digest }) => digest === revision.digest);
    const stored = this.store.recordByNumber(revision.record);
    if (version === undefined || stored === null || trust.root === null) return null;
    const record = loadRecord(stored, this.site, trust);
    if (record === null) return null;
    const content = this.load(version, trust, record, revision.given);
    const surplus = Math.max(0, this.entries.size + 1 - MAX_RENDERED);
    for (const oldest of [...this.entries.keys()].slice(0, surplus)) this.entries.delete(oldest);
    this.entries.set(key, content);
    return content;
  }

  evictAllBut(revision: RevisionKey): void {
    for (const key of this.entries.keys()) if (key !== revisionKey(revision)) this.entries.delete(key);
  }

  private load(
    version: StoredVersion,
    trust: Trust,
    record: VerifiedSiteRecord,
    hubValues: VariableValues,
  ): BundleContent {
    const { store, unseal } = this;
    const document = store.manifest(version.digest);
    const root = trust.roots.get(version.root);
    if (document === null || root === undefined) {
      throw new AppError("digest", "the manifest or its root is missing on disk", {
        where: `${version.bundle} ${version.version}`,
      });
    }
    // The version is verified with the root that accepted it, and without the clock, because a
    // committed bundle must keep running.
    const bundle = loadFiles(store, verifyManifest(document, version.bundle, root));
    const { manifest } = bundle;
    const flags = currentFlags(manifest, document, trust.root ?? root);
    try {
      const rendered = render(bundle, { record, hubValues, secrets: unseal(bundle, record) });
      return { manifest, flags, rendered, recordFloor: recordFloor(record, manifest.name) };
    } catch (error) {
      if (!isRefusal(error)) throw error;
      const message = error.where === undefined ? error.message : `${error.message} (${error.where})`;
      return { manifest, flags, renderError: { code: error.code, message } };
    }
  }
}

export function revisionKey({ digest, record, values }: RevisionKey): string {
  return `${digest} ${record} ${values}`;
}
