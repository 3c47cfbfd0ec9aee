import type { SiteVerb, Verb } from "./run-verbs.ts";

/** Roles of a token. Reading needs none, except for logs. */
export const USER_ROLES = [
  "viewer",
  "operator", // all verbs except approve
  "approver", // approve and pause
  "admin", // all verbs
] as const;
export type UserRole = (typeof USER_ROLES)[number];

/**
 * What needs a role. `join` stands for join files, `logs` for reading the logs of a site, and
 * `images` for changing those in the hub's mirror. `suspend` includes its end.
 */
export type Action = Verb | SiteVerb | "join" | "logs" | "restart" | "suspend" | "images";

export function isPermitted(roles: readonly UserRole[], verb: Action): boolean {
  if (roles.includes("admin")) return true;
  if (verb === "approve") return roles.includes("approver");
  return roles.includes("operator") || (verb === "pause" && roles.includes("approver"));
}
