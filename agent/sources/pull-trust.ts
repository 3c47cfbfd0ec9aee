import { AppError } from "../../shared/errors.ts";
import type { Source } from "../../shared/source/source.ts";
import { acceptNewHead, acceptNewRecord, acceptNewRoots } from "./accept-trust.ts";
import type { RefusalSink } from "./record-refusal.ts";
import type { SiteIdentity, Trust } from "./trust.ts";

/**
 * Fetches the new roots and the head. Throws `not-found` if the source does not have the pinned
 * root.
 */
export async function pullRoots(
  refusals: RefusalSink,
  source: Source,
  identity: SiteIdentity,
  trust: Trust,
  ref: string,
): Promise<Trust> {
  // The newest known root is fetched again, because a different root with the same number reveals a
  // fork of the chain.
  const after = Math.max(0, (trust.root?.document.number ?? 0) - 1);
  const next = acceptNewRoots(refusals, identity, trust, await source.roots(ref, after));
  if (next.root === null) {
    throw new AppError("not-found", "the source has no root with the pinned digest", {
      where: `${source.address} trust`,
      fix: "compare `root.digest` of the configuration with `skerry root show`",
    });
  }
  if (next.root.document.roles.head === undefined) return next;
  const head = await source.fleetHead(ref);
  return head === null ? next : acceptNewHead(refusals, next, head);
}

export async function pullRecord(
  refusals: RefusalSink,
  source: Source,
  identity: SiteIdentity,
  trust: Trust,
  ref: string,
): Promise<Trust> {
  const document = await source.record(ref, identity.site);
  return document === null ? trust : acceptNewRecord(refusals, identity, trust, document);
}
