import type { BundleManifest } from "../../shared/contract/documents/bundle-manifest.ts";
import { type Delegation, delegationFor, type RootDocument } from "../../shared/contract/documents/root.ts";
import {
  compareVersionOrder,
  duration,
  durationMs,
  type VersionOrder,
} from "../../shared/contract/documents/schema-types.ts";
import { AppError } from "../../shared/errors.ts";
import { allVersions, type SignedHistory, type VersionEntry } from "../git/bundle-history.ts";
import type { BundleSource } from "./bundle-source.ts";

export type HistoryPosition = Pick<BundleManifest, "epoch" | "seq" | "floor" | "prev"> & { from?: VersionOrder };

/**
 * A published version keeps its number, so that a new build gives the same bytes. A new version
 * skips the reserved numbers, but follows origin's newest version, because most sites run that one.
 * `committedAt` is the version's signed date, in seconds.
 */
export function positionInHistory(
  source: BundleSource,
  delegation: Delegation,
  history: SignedHistory,
  committedAt: number,
): HistoryPosition {
  const published = allVersions(history);
  const taken = [...published, ...history.reserved];
  const highest = Math.max(published[0]?.pair[1] ?? 0, history.reserved[0]?.pair[1] ?? 0);
  const existing = taken.find(({ version }) => version === source.version);
  const seq = existing?.pair[1] ?? highest + 1;
  const isOlder = ({ pair }: VersionEntry): boolean => pair[1] < seq;
  const previous = published.find(isOlder);
  const epoch = source.epoch ?? delegation.epoch;
  if (epoch < delegation.epoch) {
    throw new AppError("floor", `epoch ${epoch} is too low: the root requires ${delegation.epoch}`, {
      where: source.where("/epoch"),
      fix: "remove the key, or raise it",
    });
  }
  const own: VersionOrder = [epoch, seq];
  const pairOf = (version: string, pointer: string): VersionOrder => {
    if (version === source.version) return own;
    const entry = taken.find((other) => other.version === version);
    if (entry !== undefined) return entry.pair;
    throw new AppError("not-found", `version ${version} of ${source.name} is not published`, {
      where: source.where(pointer),
      fix: "run `git fetch`, or name a published version",
    });
  };
  const floorOf = (text: string): VersionOrder => {
    if (text === "previous") return taken.find(isOlder)?.pair ?? own;
    if (text === "this") return own;
    // A version may have a name such as `30d`.
    const isAge = duration.safeParse(text).success && [source, ...taken].every(({ version }) => version !== text);
    if (!isAge) return pairOf(text, "/floor");
    return existing?.signed?.floor ?? floorByAge(taken.filter(isOlder), committedAt * 1000 - durationMs(text)) ?? own;
  };
  const floor = floorOf(source.floor);
  if (compareVersionOrder(floor, own) > 0) {
    throw new AppError("floor", `floor ${source.floor} is later than this version, ${source.version}`, {
      where: source.where("/floor"),
      fix: "name this version or an older one",
    });
  }
  const position = { epoch, seq, floor, prev: previous?.digest ?? null };
  if (source.from === undefined) return position;
  const from = pairOf(source.from, "/from");
  if (compareVersionOrder(from, own) < 0) return { ...position, from };
  throw new AppError("schema", `from ${source.from} is not older than this version, ${source.version}`, {
    where: source.where("/from"),
    fix: "name the oldest version that a site may be upgraded from",
  });
}

/**
 * Returns the newest of the `older` versions that was signed by this time, but no less than the
 * floor of the previous version. A version that has left the branch counts as old enough.
 */
function floorByAge(older: readonly VersionEntry[], time: number): VersionOrder | undefined {
  const aged = older.filter(({ signed }) => signed === undefined || Date.parse(signed.createdAt) <= time);
  const candidates = [...aged.map(({ pair }) => pair), older[0]?.signed?.floor];
  return candidates
    .filter((pair) => pair !== undefined)
    .toSorted(compareVersionOrder)
    .at(-1);
}

/**
 * Works like `positionInHistory` before a release has chosen the version. Until then, the source
 * has the name of a published version, which `from` or `floor` of the next one may name too.
 */
export function positionOfDraft(
  source: BundleSource,
  delegation: Delegation,
  history: SignedHistory,
  committedAt: number,
): HistoryPosition {
  try {
    return positionInHistory(source, delegation, history, committedAt);
  } catch (error) {
    if (![...allVersions(history), ...history.reserved].some(({ version }) => version === source.version)) throw error;
    return positionInHistory({ ...source, version: "the next one" }, delegation, history, committedAt);
  }
}

/** Throws `undelegated` if the root has no delegation for the name of the bundle. */
export function requireDelegation(root: RootDocument, name: string, where: string): Delegation {
  const delegation = delegationFor(root, name);
  if (delegation !== undefined) return delegation;
  throw new AppError("undelegated", `the root has no delegation for a bundle named ${name}`, {
    where,
    fix: "the first `skerry release` of a bundle adds one, and checks the bundle with --dry-run; or use a name that one covers",
  });
}
