/** This file gives the stored sites what later hubs have come to store about a site. */
import { BLOCK_CODES, BLOCK_REASONS, type BlockedVersion } from "../../../shared/messages/blocked.ts";
import { stateSince } from "../../fleet/outages.ts";
import type { Site, Span } from "../../fleet/site.ts";

const WAITS = new Set(["rushed", "not-before", "requires"]);

/** Agents before 0.4.0 said only in a text why they did not start a version. */
export function withBlockCodes(site: Site): Site {
  const { report } = site;
  if (report === null || report.body.blocked !== undefined) return site;
  const blocked = report.body.items.flatMap(({ bundle, waitingOn = "" }) => parseBlocked(bundle, waitingOn));
  if (blocked.length === 0) return site;
  return { ...site, report: { ...report, body: { ...report.body, blocked } } };
}

function parseBlocked(bundle: string, text: string): BlockedVersion[] {
  const [, name, message = ""] = /^([a-z-]+)(?:: (.*))?$/s.exec(text) ?? [];
  const reason = BLOCK_REASONS.find((known) => known === name);
  if (reason === undefined) return [];
  const entry: BlockedVersion = { bundle, reason };
  const code = BLOCK_CODES[reason];
  const isTemporaryConflict = reason === "claimed" && / until (its update has started|that has moved)$/.test(message);
  if (code && !isTemporaryConflict) entry.code = code;
  if (message !== "") entry.message = message;
  const [until] = /\d{4}-\d\d-\d\dT[\d:]{8}Z$/.exec(message) ?? [];
  if (until !== undefined && WAITS.has(reason)) entry.until = until;
  return [entry];
}

/**
 * Hubs before 0.12.0 kept no record of trouble, but held a run for repeated restarts after a site's
 * update. The record begins with these, so that the upgrade does not release such a run.
 */
export function withRestartsInRecord(site: Site): Site {
  const { trouble, report, restarts = [], heardAt } = site;
  if (trouble !== undefined || report === null || restarts.length < 2) return site;
  const updatedAt = Math.max(...report.body.items.map(({ bundle }) => stateSince(site, bundle) ?? 0));
  const later = restarts.filter((at) => at > updatedAt).map((at): Span => [at, 0]);
  return later.length < 2 ? site : { ...site, trouble: { since: heardAt, ended: { restarts: later } } };
}
