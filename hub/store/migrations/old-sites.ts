/** This file gives the stored sites what later hubs have come to store about a site. */
import { BLOCK_CODES, BLOCK_REASONS, type BlockedVersion } from "../../../shared/contract/messages/blocked.ts";
import { stateSince } from "../../fleet/bundle-health.ts";
import type { Outage, Site, Span } from "../../fleet/site.ts";
import type { TroubleTimes } from "../../fleet/trouble-times.ts";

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

type SiteWithTimes = Site & { report: { unhealthySince?: Record<string, number> } | null };

/** Hubs before 0.13.0 noted beside each report since when its bundles were unhealthy. */
export function withAllOutages(site: SiteWithTimes): Site {
  if (site.report?.unhealthySince === undefined) return site;
  const { unhealthySince, ...report } = site.report;
  const { outages = [] } = site;
  const missing = Object.entries(unhealthySince)
    .filter(([bundle]) => outages.every((outage) => outage.bundle !== bundle))
    .map(([bundle, since]): Outage => ({ bundle, since, wasNeverHealthy: true }));
  return { ...site, report, outages: [...outages, ...missing] };
}

export type OldTroubleTimes = TroubleTimes & {
  stoppedAt?: number;
  absences?: Record<string, readonly [since: number, offlineSince?: number | true]>;
};

/** Their `silences` left out the time in which no hub ran, and `absences` had the real times. */
export function withRealSilences(old: OldTroubleTimes): TroubleTimes {
  const { absences = {}, stoppedAt: _stoppedAt, ...times } = old;
  const real = Object.entries(absences).map(([id, [since, noted]]) => [id, typeof noted === "number" ? noted : since]);
  return { ...times, silences: { ...times.silences, ...Object.fromEntries(real) } };
}
