import type { HubCause } from "../common/contract/fleet.ts";

/** Each failure is in the words of whoever refused; null where the last attempt worked. */
export interface HubFacts {
  pollFailure: string | null;
  writeFailure: string | null;
  isLeaseValid: boolean;
}

export interface HubProblem {
  code: HubCause;
  message: string;
}

/** Empty only for a hub that reads the fleet repository and writes its database. */
export function hubProblems({ pollFailure, writeFailure, isLeaseValid }: HubFacts): HubProblem[] {
  const problems: HubProblem[] = [];
  if (writeFailure !== null || !isLeaseValid)
    problems.push({ code: "database", message: writeFailure ?? "the database does not answer" });
  if (pollFailure !== null) problems.push({ code: "repository", message: pollFailure });
  return problems;
}
