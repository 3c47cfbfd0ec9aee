/**
 * Results are kept for only a day, so that a source that delivered wrong content for a while is
 * read again.
 */
const MAX_AGE_MS = 24 * 3_600_000;
/**
 * This key is stored among the refs. Its value is the time since which they have been collected.
 */
const SINCE_KEY = "@since";

/**
 * These keys are stored among the refs. `@root` has the number of the root that the documents were
 * verified with. `@under` has the numbers of the root and the site record that the bundles were
 * verified with.
 */
type TrustKey = "@root" | "@under";

/** Remembers which refs of a source were processed. An unchanged ref is not read again. */
export class ProcessedRefs {
  private readonly heads: ReadonlyMap<string, string>;
  private readonly stored: ReadonlyMap<string, string>;
  private readonly processed: Map<string, string>;

  constructor(heads: ReadonlyMap<string, string>, stored: ReadonlyMap<string, string>, now: number) {
    this.heads = heads;
    this.stored = stored;
    const isRecent = Math.abs(now - Number(stored.get(SINCE_KEY))) < MAX_AGE_MS;
    const existing = [...stored].filter(([ref]) => heads.has(ref) || ref.startsWith("@"));
    this.processed = new Map(isRecent ? existing : [[SINCE_KEY, String(now)]]);
  }

  isChanged(ref: string): boolean {
    const head = this.heads.get(ref);
    return head !== undefined && head !== this.processed.get(ref);
  }

  markProcessed(ref: string): void {
    const head = this.heads.get(ref);
    if (head !== undefined) this.processed.set(ref, head);
  }

  isVerifiedWith(key: TrustKey, value: string): boolean {
    return this.processed.get(key) === value;
  }

  markVerifiedWith(key: TrustKey, value: string): void {
    this.processed.set(key, value);
  }

  /** Returns what must be stored, or null if nothing has changed. */
  changes(): ReadonlyMap<string, string> | null {
    const { processed, stored } = this;
    const isSame = processed.size === stored.size && [...processed].every(([ref, head]) => stored.get(ref) === head);
    return isSame ? null : processed;
  }
}
