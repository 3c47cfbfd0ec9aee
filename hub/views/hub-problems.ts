import type { HubCause } from "../common/contract/fleet.ts";

/** Each failure is the message of the error, or null if the last attempt succeeded. */
export interface HubFacts {
  pollFailure: string | null;
  writeFailure: string | null;
  brokerFailure: string | null;
  isLeaseValid: boolean;
}

export interface HubProblem {
  code: HubCause;
  message: string;
}

/** Returns an empty list only if the hub can use its database, repository and MQTT broker. */
export function hubProblems({ pollFailure, writeFailure, brokerFailure, isLeaseValid }: HubFacts): HubProblem[] {
  const problems: HubProblem[] = [];
  if (writeFailure !== null || !isLeaseValid)
    problems.push({ code: "database", message: writeFailure ?? "the database does not answer" });
  if (pollFailure !== null) problems.push({ code: "repository", message: pollFailure });
  if (brokerFailure !== null) problems.push({ code: "broker", message: brokerFailure });
  return problems;
}
