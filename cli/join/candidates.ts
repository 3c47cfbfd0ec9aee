import { parseStatement } from "../../shared/crypto/join-secret.ts";
import { joinWords } from "../../shared/crypto/join-words.ts";
import { AppError } from "../../shared/errors.ts";
import type { TrustedRoot } from "../../shared/verify/root.ts";
import { type CheckedRequests, checkRequests, type ListedRequest, requireOwnFleet } from "./check-requests.ts";
import type { JoinBatch } from "./join-files.ts";
import type { ListedSite } from "./site-list.ts";

/** Holds the listed sites, and the machines that may become those sites. */
export interface Candidates extends CheckedRequests {
  sites: readonly ListedSite[];
  /** Is true if the machines used a shared join file. */
  isShared: boolean;
}

export function candidatesOfBatch(
  batch: JoinBatch,
  requests: readonly ListedRequest[],
  roots: readonly TrustedRoot[],
): Candidates {
  const isShared = batch.files.some(({ site }) => site === undefined);
  return { sites: batch.sites, isShared, ...checkRequests(batch, requests, roots) };
}

/**
 * Finds a machine without a join file. A person has read the eight words at the machine, which
 * proves that nothing between the machine and the operator has changed its keys. Throws
 * `not-found`.
 */
export function candidateByWords(
  row: ListedSite,
  words: string,
  requests: readonly ListedRequest[],
  roots: readonly TrustedRoot[],
): Candidates {
  const { site } = row;
  const asking = requests.flatMap(({ batch, request, firstSeen }) => {
    if (batch !== null) return [];
    const statement = parseStatement(request);
    return statement.site === site ? [{ statement, firstSeen }] : [];
  });
  const spoken = words
    .toLowerCase()
    .split(/[^a-z]+/)
    .filter((word) => word !== "")
    .join(" ");
  const boxes = asking.filter(({ statement }) => joinWords({ ...statement, site }) === spoken);
  for (const { statement } of boxes) requireOwnFleet(statement, undefined, roots);
  if (boxes.length > 0) return { sites: [row], isShared: false, boxes, rejected: [] };
  throw new AppError("not-found", `none of the ${asking.length} machines that ask to be ${site} has these words`, {
    fix: "read them again at the machine: `skerry-agent status`; if they are right, somebody changed its keys on the way",
  });
}
