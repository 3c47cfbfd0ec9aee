/**
 * The filters `--state failed` and `--state moving`, and the metric `sites`, sort sites more
 * coarsely than their states do.
 */
import type { FindingView } from "../contract/api/finding.ts";
import type { SiteView } from "../contract/api/fleet.ts";
import { type Cause, siteRowOf } from "./causes.ts";

export const STATE_GROUPS = [
  "retired",
  "failed", // the site has failed or refused what it should run, or is stuck until a person acts
  "offline",
  "unknown",
  "empty",
  "moving", // the site is changing to the version that it should run
  "unhealthy",
  "healthy",
] as const;

type StateGroup = (typeof STATE_GROUPS)[number];

const FAILED: ReadonlySet<string> = new Set<Cause>([
  "cloned",
  "storage",
  "cycle",
  "no-rollback",
  "failed",
  "stuck",
  "failing",
  "rolled-back",
  "refused",
]);
const MOVING: ReadonlySet<string> = new Set<Cause>(["rolling-back", "updating", "waiting", "first-version", "delayed"]);

/** Returns null for a finding that does not keep its site from counting as healthy. */
export function groupOf(finding: FindingView): StateGroup | null {
  if (FAILED.has(finding.cause)) return "failed";
  if (MOVING.has(finding.cause)) return "moving";
  const { state } = siteRowOf(finding);
  return state === "offline" || state === "unknown" || state === "unhealthy" ? state : null;
}

/** The first finding that has a group decides. */
export function groupOfSite({ state, findings }: Pick<SiteView, "state" | "findings">): StateGroup {
  for (const finding of findings) {
    const group = groupOf(finding);
    if (group !== null) return group;
  }
  return state === "retired" || state === "empty" ? state : "healthy";
}
