import { compareVersionOrder, shortenDigest } from "../../shared/documents/schema-types.ts";
import { BLOCK_CODES, BLOCK_REASONS, type BlockedVersion, type BlockReason } from "../../shared/messages/blocked.ts";
import type { SiteEvent } from "../../shared/messages/event.ts";
import { MAX_BLOCKED_ENTRIES, type Report } from "../../shared/messages/report.ts";
import { isAtLeast } from "../../shared/semver.ts";
import type { Assigned, Site } from "./site.ts";

/**
 * This file finds out why a site does not start its assigned version, for agents of every release.
 */

export interface Obstacle extends BlockedVersion {
  /**
   * `waits` means that time or another bundle removes the obstacle, which may take days. `refuses`
   * means that only a person or another assignment removes it. `passes` means that the obstacle
   * should go away within the deadline, or that it is a hold or a download, which have their own
   * fields in the report.
   */
  kind: "waits" | "refuses" | "passes";
}

const KINDS: Readonly<Record<BlockReason, Obstacle["kind"]>> = {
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
  return { ...entry, kind: entry.reason === "claimed" && entry.code === undefined ? "waits" : KINDS[entry.reason] };
}

/**
 * Fills in `blocked` for agents that send the reason only as text. Agents before 0.4.0 always do
 * so, and newer agents do until the hub has announced its version. Only this file parses that text.
 * `last` is the site's previous report.
 */
export function withBlockCodes(report: Report, last?: Report): Report {
  if (report.blocked !== undefined) return report;
  const blocked = [
    ...report.items.flatMap(({ bundle, waitingOn }) => parseBlocked(bundle, waitingOn) ?? []),
    ...(last?.blocked ?? []).filter((entry) => isFirstInstallWaiting(entry, report)),
  ];
  return blocked.length === 0 ? report : { ...report, blocked };
}

/** Fills in `blocked` for a site that an older hub has stored. */
export function withStoredBlockCodes(site: Site): Site {
  const { report } = site;
  return report === null ? site : { ...site, report: { ...report, body: withBlockCodes(report.body) } };
}

/**
 * A bundle that does not run yet has no item in the report, so agents before 0.4.0 say only in an
 * event that the bundle waits. The hub keeps that reason until the bundle has an item.
 */
export function withBlocksOfEvents(site: Site, events: readonly SiteEvent[]): Site {
  const { report, agent } = site;
  if (report === null || isAtLeast(agent ?? "", "0.4.0")) return site;
  const found = events.flatMap(({ kind, bundle, digest, words }) => {
    const entry = kind === "refused" && bundle !== undefined ? parseBlocked(bundle, words) : null;
    if (entry === null || digest === undefined || !isFirstInstallWaiting(entry, report.body)) return [];
    return [{ ...entry, digest }];
  });
  if (found.length === 0) return site;
  const newest = new Map([...(report.body.blocked ?? []), ...found].map((entry) => [entry.bundle, entry]));
  const blocked = [...newest.values()].slice(-MAX_BLOCKED_ENTRIES);
  return { ...site, report: { ...report, body: { ...report.body, blocked } } };
}

/**
 * Returns the kind of obstacle that an event names, or null for other events. In events, agents
 * send the reason as text.
 */
export function obstacleKindOf({ kind, bundle, words }: SiteEvent): Obstacle["kind"] | null {
  const entry = kind === "refused" && bundle !== undefined ? parseBlocked(bundle, words) : null;
  return entry === null ? null : KINDS[entry.reason];
}

function isFirstInstallWaiting({ bundle, reason }: BlockedVersion, { items }: Report): boolean {
  return KINDS[reason] === "waits" && !items.some((item) => item.bundle === bundle);
}

function parseBlocked(bundle: string, text: string | undefined): BlockedVersion | null {
  const [, name, message] = /^([a-z-]+)(?:: (.*))?$/s.exec(text ?? "") ?? [];
  const reason = BLOCK_REASONS.find((known) => known === name);
  if (reason === undefined) return null;
  const isTemporaryConflict =
    reason === "claimed" && / until (its update has started|that has moved)$/.test(message ?? "");
  const code = isTemporaryConflict ? undefined : BLOCK_CODES[reason];
  const until = KINDS[reason] === "waits" ? /\d{4}-\d\d-\d\dT[\d:]{8}Z$/.exec(message ?? "")?.[0] : undefined;
  return { bundle, reason, ...(code && { code }), ...(message && { message }), ...(until && { until }) };
}
