import { compareVersionOrder, shortenDigest } from "../../shared/documents/schema-types.ts";
import { BLOCK_CODES, BLOCK_REASONS, type BlockedVersion, type BlockReason } from "../../shared/messages/blocked.ts";
import type { SiteEvent } from "../../shared/messages/event.ts";
import { MAX_BLOCKED_ENTRIES, type Report } from "../../shared/messages/report.ts";
import { isAtLeast } from "../../shared/semver.ts";
import type { Assigned, Site } from "./site.ts";

/** Why a site does not start what it is assigned, for agents of all releases. */

export interface Obstacle extends BlockedVersion {
  /**
   * `waits`: time or another bundle ends it, and that may take days. `refuses`: only a person or
   * another assignment ends it. `passes`: it should end within the deadline, or is a hold or a
   * download, which the report also names in fields of their own.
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

/** Null where the site has not acknowledged this assignment, has started it, or names no reason. */
export function obstacleOf(
  { report }: Site,
  bundle: string,
  { digest, introduced }: Pick<Assigned, "digest" | "introduced">,
): Obstacle | null {
  const { blocked, assignment } = report?.body ?? {};
  const entry = blocked?.find((each) => each.bundle === bundle);
  if (entry === undefined || assignment === undefined || compareVersionOrder(assignment, introduced) < 0) return null;
  if (entry.digest !== undefined && entry.digest !== shortenDigest(digest)) return null;
  // A claim without a code ends with the update of the other bundle.
  return { ...entry, kind: entry.reason === "claimed" && entry.code === undefined ? "waits" : KINDS[entry.reason] };
}

/**
 * Agents before 0.4.0, and newer ones until the hub has announced itself, send the reason only as
 * text. This is the one place that reads it. `last`: the report before this one.
 */
export function withBlockCodes(report: Report, last?: Report): Report {
  if (report.blocked !== undefined) return report;
  const blocked = [
    ...report.items.flatMap(({ bundle, waitingOn }) => parseBlocked(bundle, waitingOn) ?? []),
    ...(last?.blocked ?? []).filter((entry) => isFirstInstallWaiting(entry, report)),
  ];
  return blocked.length === 0 ? report : { ...report, blocked };
}

/** For a site that an older hub has stored. */
export function withStoredBlockCodes(site: Site): Site {
  const { report } = site;
  return report === null ? site : { ...site, report: { ...report, body: withBlockCodes(report.body) } };
}

/**
 * A bundle that does not run yet has no item, so agents before 0.4.0 say only in an event that it
 * waits. The reason counts until the bundle has an item.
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

/** The kind of the reason in an event; null for other events. Agents send it there as text. */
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
  const isTemporaryClaim =
    reason === "claimed" && / until (its update has started|that has moved)$/.test(message ?? "");
  const code = isTemporaryClaim ? undefined : BLOCK_CODES[reason];
  const until = KINDS[reason] === "waits" ? /\d{4}-\d\d-\d\dT[\d:]{8}Z$/.exec(message ?? "")?.[0] : undefined;
  return { bundle, reason, ...(code && { code }), ...(message && { message }), ...(until && { until }) };
}
