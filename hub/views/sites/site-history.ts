import type { SiteDetails } from "../../../shared/contract/api/site.ts";
import { obstacleKindOf } from "../../fleet/blocked.ts";
import type { FleetMember } from "../../fleet/site.ts";
import type { StoredEvent } from "../../store/store.ts";
import { type KnownVersions, versionOf } from "../bundles/known-versions.ts";
import { isForOtherSites } from "./wanted-refusals.ts";

type BundleDetails = SiteDetails["bundles"][number];

const FAILURE_KINDS: ReadonlySet<string> = new Set(["failed", "reverting", "refused", "prepared"]);

/** Returns the versions that a site has run. Both `events` and the result are newest first. */
export function pastVersions(
  events: readonly StoredEvent[],
  bundle: string,
  known: KnownVersions,
): BundleDetails["history"] {
  const history: BundleDetails["history"] = [];
  let until: string | null = null;
  for (const { event } of events) {
    const { kind, digest, at } = event;
    if (event.bundle !== bundle || digest === undefined || (kind !== "committed" && kind !== "reverted")) continue;
    history.push({ ...versionOf(digest, known), how: kind, from: at, until });
    until = at;
  }
  return history;
}

/**
 * Returns the newest event that says why a version of the bundle does not run. An event about
 * waiting does not count as a failure.
 */
export function lastFailure(
  events: readonly StoredEvent[],
  bundle: string,
  known: KnownVersions,
  member: FleetMember,
): BundleDetails["lastFailure"] {
  const own = events.filter(({ event }) => event.bundle === bundle);
  const lastStart = own.findIndex(({ event }) => event.kind === "applying");
  const found = own.find(({ event }, index) => {
    const { kind, code, digest = "" } = event;
    if (code === undefined || !FAILURE_KINDS.has(kind)) return false;
    const obstacle = obstacleKindOf(event);
    const hasPassed = obstacle === "passes" && lastStart !== -1 && lastStart < index;
    return obstacle !== "waits" && !hasPassed && !isForOtherSites(member, { bundle, digest, code });
  });
  if (found === undefined) return null;
  const { at, digest, code = null, object = null, words: message = null } = found.event;
  const version = digest === undefined ? { version: null, digest: null } : versionOf(digest, known);
  return { at, ...version, code, object, message };
}
