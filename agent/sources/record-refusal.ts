import { formatTimestamp, shortenDigest, type VersionOrder } from "../../shared/contract/documents/schema-types.ts";
import { AppError, type ErrorCode, isRefusal } from "../../shared/errors.ts";
import type { AgentStore, Refusal } from "../store/store.ts";
import type { Trust } from "./trust.ts";

/**
 * A source can invent content without end. At this limit, a new refusal is stored only by replacing
 * the oldest refusal, once that is an hour old. So neither the database nor the outbox grows.
 */
const MAX_REFUSALS_PER_SOURCE = 256;
/** A source with more refusals in one pull counts as broken. */
const MAX_REFUSALS_PER_PULL = 64;
/**
 * Signatures are stored next to the signed content and may be repaired, so these refusals expire.
 */
const RETRY_AFTER_MS = 3_600_000;
const SIGNATURE_CODES: ReadonlySet<ErrorCode> = new Set(["signature", "threshold", "key", "malformed", "too-large"]);

/** Where refusals are stored and counted during one pull. */
export interface RefusalSink {
  store: AgentStore;
  /** The address of the source. Another source may have valid content under the same id. */
  source: string;
  /** The time of the wall clock in ms. */
  now: number;
  count: number;
}

export interface RefusedItem {
  /** This is empty for a root, a site record or a head. */
  bundle: string;
  /** Id of the version at its source, or of the document. */
  id: string;
  digest: string | null;
  /** This is set only if the signatures of the manifest are valid. */
  pair?: VersionOrder | null;
  trust: Trust;
}

/**
 * Stores a refusal, so that the content is not fetched again, and records one event. Throws
 * `too-large` if one pull has too many refusals.
 */
export function recordRefusal(refusals: RefusalSink, item: RefusedItem, error: AppError): void {
  const { store, source, now } = refusals;
  refusals.count += 1;
  if (refusals.count > MAX_REFUSALS_PER_PULL) {
    throw new AppError("too-large", `more than ${MAX_REFUSALS_PER_PULL} documents of the source were refused`, {
      where: source,
    });
  }
  const { bundle, digest, pair = null, trust } = item;
  const { code } = error;
  const id = `${source} ${item.id}`;
  const root = trust.root?.document.number ?? 0;
  const record = trust.record?.number ?? 0;
  const message = error.where === undefined ? error.message : `${error.message} (${error.where})`;
  const before = store.refusal(bundle, id);
  const isKnown = before?.code === code && before.root === root && before.record === record;
  if (isKnown && isRecent(before, now)) return;
  const ofSource = before === null ? store.refusals().filter((refusal) => refusal.id.startsWith(`${source} `)) : [];
  const isFull = ofSource.length >= MAX_REFUSALS_PER_SOURCE;
  const oldest = isFull ? ofSource.toSorted((a, b) => a.at - b.at)[0] : undefined;
  if (oldest !== undefined && isRecent(oldest, now)) return;
  store.transaction("store.refuse", () => {
    if (oldest !== undefined) store.deleteRefusal(oldest.bundle, oldest.id);
    store.saveRefusal({ bundle, id, digest, pair, code, words: message, root, record, at: now });
    if (isKnown) return;
    store.addEvents([
      {
        at: formatTimestamp(now),
        kind: "refused",
        code,
        words: message,
        ...(bundle === "" ? {} : { bundle }),
        ...(digest === null ? {} : { digest: shortenDigest(digest) }),
      },
    ]);
  });
}

/** Returns the result of a check, or null after recording its refusal. */
export function acceptOrRefuse<T>(refusals: RefusalSink, item: RefusedItem, check: () => T): T | null {
  try {
    return check();
  } catch (error) {
    if (!isRefusal(error)) throw error;
    recordRefusal(refusals, item, error);
    return null;
  }
}

/** Returns true if fetching the content again would only repeat the refusal. */
export function wasRefused(refusals: RefusalSink, { bundle, id, trust }: Omit<RefusedItem, "digest">): boolean {
  const { store, source, now } = refusals;
  const before = store.refusal(bundle, `${source} ${id}`);
  if (before === null || !wasTransferredIntact(before)) return false;
  if (SIGNATURE_CODES.has(before.code) && !isRecent(before, now)) return false;
  return before.root === trust.root?.document.number && before.record === trust.record?.number;
}

/**
 * Returns false if the source lacked a file, or delivered other bytes than were signed. Somebody
 * may repair such a source.
 */
export function wasTransferredIntact({ code }: Pick<Refusal, "code">): boolean {
  return code !== "digest" && code !== "not-found";
}

/** After a jump of the clock, in either direction, no refusal is recent. */
function isRecent({ at }: Refusal, now: number): boolean {
  return Math.abs(now - at) < RETRY_AFTER_MS;
}
