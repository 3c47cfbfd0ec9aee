import type { SiteVerb, Verb } from "./run-verbs.ts";

/** The roles that a token can have. Only logs and the audit log need a role for reading. */
export const USER_ROLES = [
  "viewer",
  "operator", // all verbs except approve
  "approver", // approve and pause
  "admin", // all verbs
  "auditor", // no verb, but the audit log
] as const;
export type UserRole = (typeof USER_ROLES)[number];

/**
 * What a role can permit. `join` is managing join files, `logs` is reading a site's logs, and
 * `images` is changing the images in the hub's mirror. `suspend` includes ending a suspension.
 * `run` is running the actions of a bundle, and reading their output. `drive` is writing USB
 * drives for sites, and importing the reports on them.
 */
export type Permission =
  Verb | SiteVerb | "join" | "logs" | "restart" | "run" | "suspend" | "images" | "drive" | "mark-known";

export function isPermitted(roles: readonly UserRole[], verb: Permission): boolean {
  if (roles.includes("admin")) return true;
  if (verb === "approve") return roles.includes("approver");
  return roles.includes("operator") || (verb === "pause" && roles.includes("approver"));
}
