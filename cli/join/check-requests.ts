import type { JoinRequest, JoinStatement } from "../../shared/contract/messages/join.ts";
import { openJoinRequest, parseStatement } from "../../shared/crypto/join-secret.ts";
import { AppError, formatError } from "../../shared/errors.ts";
import type { TrustedRoot } from "../../shared/verify/root.ts";
import type { JoinBatch } from "./join-files.ts";
import type { JoiningBox } from "./match-boxes.ts";

/** Holds a request as the hub lists it. The hub could have changed the request. */
export interface ListedRequest {
  batch: string | null;
  request: JoinRequest;
  firstSeen: string;
}

export interface CheckedRequests {
  boxes: readonly JoiningBox[];
  /** These requests were not made with the operator's join files, or are for another fleet. */
  rejected: readonly { request: ListedRequest; reason: string }[];
}

/** Checks the requests of a batch with the batch's secrets, which the hub does not have. */
export function checkRequests(
  batch: JoinBatch,
  requests: readonly ListedRequest[],
  roots: readonly TrustedRoot[],
): CheckedRequests {
  const secrets = new Map(batch.files.map(({ site, secret }) => [site, secret]));
  const boxes: JoiningBox[] = [];
  const rejected: CheckedRequests["rejected"][number][] = [];
  for (const request of requests) {
    if (request.batch !== batch.name) continue;
    try {
      const { site } = parseStatement(request.request);
      const secret = secrets.get(site) ?? secrets.get(undefined);
      if (secret === undefined)
        throw new AppError("record", `the batch has no join file for ${site ?? "this machine"}`);
      const statement = openJoinRequest(request.request, secret);
      requireOwnFleet(statement, batch.name, roots);
      boxes.push({ statement, firstSeen: request.firstSeen });
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      rejected.push({ request, reason: formatError(error) });
    }
  }
  return { boxes, rejected };
}

/**
 * Throws `fleet` if the machine asks for another fleet or batch, and `root-chain` if it has an
 * unknown root.
 */
export function requireOwnFleet(
  { fleet, batch, root }: JoinStatement,
  expectedBatch: string | undefined,
  roots: readonly TrustedRoot[],
): void {
  const own = roots.at(-1)?.document.fleet;
  if (fleet !== own || batch !== expectedBatch) {
    throw new AppError("fleet", `the machine asks for the fleet ${fleet} and the batch ${batch ?? "(none)"}`);
  }
  if (roots.some(({ digest }) => digest === root)) return;
  throw new AppError("root-chain", `the machine begins with the root ${root.slice(0, 12)}, which is none of yours`, {
    fix: "install it again with a join file of yours",
  });
}
