import { equalJson, parseCanonicalJson } from "../contract/documents/canonical-json.ts";
import { type FleetHead, fleetHead, HEAD_MAX_BYTES, HEAD_NAMESPACE } from "../contract/documents/fleet-head.ts";
import { compareVersionOrder, durationMs, type VersionOrder } from "../contract/documents/schema-types.ts";
import { validate } from "../contract/documents/validate.ts";
import { AppError } from "../errors.ts";
import { ownValue } from "../own-value.ts";
import type { SignedDocument } from "../ports.ts";
import { roleSigners, type TrustedRoot } from "./root.ts";
import { requireThreshold } from "./threshold.ts";

declare const verified: unique symbol;
export type VerifiedFleetHead = FleetHead & { readonly [verified]: true };

const WHERE = "head.json";
const DAY = 86_400_000;

/**
 * Throws `rollback` if the head is older than the accepted head, and `equivocation` if it has the
 * same number but other content. After a new root, the accepted head must be verified again, with
 * `accepted` set to null.
 */
export function verifyFleetHead(
  document: SignedDocument,
  root: TrustedRoot,
  accepted: VerifiedFleetHead | null,
): VerifiedFleetHead {
  requireThreshold(document, HEAD_NAMESPACE, roleSigners(root, "head"), WHERE);
  const head = validate(fleetHead, parseCanonicalJson(document.body, WHERE, HEAD_MAX_BYTES), WHERE);
  const { fleet } = root.document;
  if (head.fleet !== fleet) {
    throw new AppError("fleet", `the head is of fleet ${head.fleet}, not ${fleet}`, { where: `${WHERE} /fleet` });
  }
  if (accepted !== null && head.number < accepted.number) {
    throw new AppError("rollback", `head ${head.number} is older than the accepted head ${accepted.number}`, {
      where: `${WHERE} /number`,
    });
  }
  if (accepted !== null && head.number === accepted.number && !equalJson(head, accepted)) {
    throw new AppError("equivocation", `there are two heads ${head.number} with different content`, {
      where: `${WHERE} /number`,
      fix: "find out who signed two heads with the same number",
    });
  }
  return head as VerifiedFleetHead;
}

/** What the sources have shown so far. */
export interface SourceContents {
  /** The number of the newest root. */
  root: number;
  /**
   * For each bundle that the reader follows, the highest version order with valid signatures, or
   * null if there is none.
   */
  newest: ReadonlyMap<string, VersionOrder | null>;
}

/**
 * Decides whether sources may be withholding updates, and since when. If the head names something
 * newer than the sources have, the time is when the head was signed. If the head is older than
 * `freshFor`, the time is when it became stale. Without a head, the root's age counts instead.
 * `now` is in ms.
 *
 * `none` means unknown: the root has no role `head`, the clock is not synchronised, or the head is
 * from the future.
 */
export function freshness(
  head: VerifiedFleetHead | null,
  root: TrustedRoot,
  now: number,
  synced: boolean,
  seen: SourceContents,
): "up-to-date" | "none" | { withheldSince: number } {
  const { head: rule, roles, createdAt } = root.document;
  if (roles.head === undefined || rule === undefined) return "none";
  const signedAt = Date.parse(head?.createdAt ?? createdAt);
  if (head !== null && isAheadOf(head, seen)) return { withheldSince: signedAt };
  if (!synced || signedAt > now + DAY) return "none";
  const staleAt = signedAt + durationMs(rule.freshFor);
  if (now > staleAt) return { withheldSince: staleAt };
  return head === null ? "none" : "up-to-date";
}

function isAheadOf(head: FleetHead, { root, newest }: SourceContents): boolean {
  if (head.root > root) return true;
  return [...newest].some(([bundle, pair]) => {
    const announced = ownValue(head.newest, bundle);
    return announced !== undefined && (pair === null || compareVersionOrder(announced, pair) > 0);
  });
}
