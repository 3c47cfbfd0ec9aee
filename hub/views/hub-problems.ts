import type { HubCause } from "../common/contract/fleet.ts";

/** Each failure is the message of the error, or null if the last attempt succeeded. */
export interface HubFacts {
  pollFailure: string | null;
  writeFailure: string | null;
  isLeaseValid: boolean;
}

export interface HubProblem {
  code: HubCause;
  message: string;
}

/**
 * Returns an empty list only if the hub can read the fleet repository and write to its database.
 */
export function hubProblems({ pollFailure, writeFailure, isLeaseValid }: HubFacts): HubProblem[] {
  const problems: HubProblem[] = [];
  if (writeFailure !== null || !isLeaseValid)
    problems.push({ code: "database", message: writeFailure ?? "the database does not answer" });
  if (pollFailure !== null) problems.push({ code: "repository", message: pollFailure });
  return problems;
}
