import { compareVersionOrder, shortenDigest } from "../../shared/documents/schema-types.ts";
import { BLOCK_CODES, BLOCK_REASONS, type BlockedVersion, type BlockReason } from "../../shared/messages/blocked.ts";
import type { SiteEvent } from "../../shared/messages/event.ts";
import type { Assigned, Site } from "./site.ts";

/** This file finds out why a site does not start its assigned version. */

export interface Obstacle extends BlockedVersion {
  /**
   * `waits` means that time or another bundle removes the obstacle, which may take days. `refuses`
   * means that only a person or another assignment removes it. `passes` means that the obstacle
   * should go away within the deadline, or that it is a hold or a download, which have their own
   * fields in the report.
   */
  kind: "waits" | "refuses" | "passes";
}

export const OBSTACLE_KINDS: Readonly<Record<BlockReason, Obstacle["kind"]>> = {
  rushed: "waits",
  "not-before": "waits",
  requires: "waits",
  "failed-before": "refuses",
  ahead: "refuses",
  retired: "refuses",
  scope: "refuses",
  rollback: "refuses",
  "no-return": "refuses",
  "below-floor": "refuses",
  from: "refuses",
  claimed: "refuses",
  content: "refuses",
  "not-on-disk": "passes",
  downloading: "passes",
  held: "passes",
  ended: "passes",
  "marks-unread": "passes",
  expired: "passes",
  "no-clock": "passes",
  record: "passes",
};

/**
 * Returns null if the site has not acknowledged this assignment, has already started it, or gives
 * no reason.
 */
export function obstacleOf(
  { report }: Site,
  bundle: string,
  { digest, introduced }: Pick<Assigned, "digest" | "introduced">,
): Obstacle | null {
  const { blocked, assignment } = report?.body ?? {};
  const entry = blocked?.find((each) => each.bundle === bundle);
  if (entry === undefined || assignment === undefined || compareVersionOrder(assignment, introduced) < 0) return null;
  if (entry.digest !== undefined && entry.digest !== shortenDigest(digest)) return null;
  // A `claimed` entry without a code ends when the other bundle is updated.
  return {
    ...entry,
    kind: entry.reason === "claimed" && entry.code === undefined ? "waits" : OBSTACLE_KINDS[entry.reason],
  };
}

/** Agents report this wait as `not-before` without a time, because older hubs know that reason. */
export function waitsForUncordon({ reason, until }: BlockedVersion): boolean {
  return reason === "not-before" && until === undefined;
}

/**
 * Returns the kind of obstacle that an event names, or null for other events. In events, agents
 * send the reason as text.
 */
export function obstacleKindOf({ kind, bundle, words }: SiteEvent): Obstacle["kind"] | null {
  const entry = kind === "refused" && bundle !== undefined ? parseBlocked(bundle, words) : null;
  return entry === null ? null : OBSTACLE_KINDS[entry.reason];
}

export function parseBlocked(bundle: string, text: string | undefined): BlockedVersion | null {
  const [, name, message] = /^([a-z-]+)(?:: (.*))?$/s.exec(text ?? "") ?? [];
  const reason = BLOCK_REASONS.find((known) => known === name);
  if (reason === undefined) return null;
  const isTemporaryConflict =
    reason === "claimed" && / until (its update has started|that has moved)$/.test(message ?? "");
  const code = isTemporaryConflict ? undefined : BLOCK_CODES[reason];
  const until = OBSTACLE_KINDS[reason] === "waits" ? /\d{4}-\d\d-\d\dT[\d:]{8}Z$/.exec(message ?? "")?.[0] : undefined;
  return { bundle, reason, ...(code && { code }), ...(message && { message }), ...(until && { until }) };
}
