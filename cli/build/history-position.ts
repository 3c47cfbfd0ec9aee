import type { BundleManifest } from "../../shared/documents/bundle-manifest.ts";
import { type Delegation, delegationFor, type RootDocument } from "../../shared/documents/root.ts";
import { compareVersionOrder, type VersionOrder } from "../../shared/documents/schema-types.ts";
import { AppError } from "../../shared/errors.ts";
import { allVersions, type SignedHistory, type VersionEntry } from "../git/bundle-history.ts";
import type { BundleSource } from "./bundle-source.ts";

export type HistoryPosition = Pick<BundleManifest, "epoch" | "seq" | "floor" | "prev"> & { from?: VersionOrder };

/**
 * A published version keeps its number, so that a new build gives the same bytes. A new version
 * skips the reserved numbers, but follows origin's newest version, because most sites run that one.
 */
export function positionInHistory(
  source: BundleSource,
  delegation: Delegation,
  history: SignedHistory,
): HistoryPosition {
  const published = allVersions(history);
  const taken = [...published, ...history.reserved];
  const highest = Math.max(published[0]?.pair[1] ?? 0, history.reserved[0]?.pair[1] ?? 0);
  const seq = taken.find(({ version }) => version === source.version)?.pair[1] ?? highest + 1;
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
  const previousPair = taken.find(isOlder)?.pair ?? own;
  const floor =
    source.floor === "previous" ? previousPair : source.floor === "this" ? own : pairOf(source.floor, "/floor");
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
 * Works like `positionInHistory` before a release has chosen the version. Until then, the source
 * has the name of a published version, which `from` or `floor` of the next one may name too.
 */
export function positionOfDraft(source: BundleSource, delegation: Delegation, history: SignedHistory): HistoryPosition {
  try {
    return positionInHistory(source, delegation, history);
  } catch (error) {
    if (![...allVersions(history), ...history.reserved].some(({ version }) => version === source.version)) throw error;
    return positionInHistory({ ...source, version: "the next one" }, delegation, history);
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
