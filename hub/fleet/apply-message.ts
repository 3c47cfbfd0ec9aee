import type { EventBatch, EventKind, SiteEvent } from "../../shared/contract/messages/event.ts";
import type { Answer, Hello, Presence } from "../../shared/contract/messages/protocol.ts";
import type { Report } from "../../shared/contract/messages/report.ts";
import { rememberCommits } from "./commits.ts";
import { completeReport, isShortReport } from "./complete-report.ts";
import { rememberCrashes } from "./earlier-crashes.ts";
import { rememberHealthyTime } from "./healthy-time.ts";
import { hasNewFailure } from "./requests.ts";
import type { Refusal, Site } from "./site.ts";
import { rememberOutages, rememberTrouble } from "./trouble-record.ts";

/** A report names at most this many refusals. */
const MAX_REFUSALS = 16;
const EXPLAINED_BY_CODE: ReadonlySet<EventKind> = new Set(["failed", "reverting", "prepared"]);

export type SiteMessage =
  | { kind: "hello"; body: Hello }
  | { kind: "report"; body: Report }
  | { kind: "event"; body: EventBatch }
  | { kind: "answer"; body: Answer }
  | { kind: "presence"; body: Presence };

export function newSite(id: string): Site {
  return { id, boot: null, agent: null, heardAt: 0, presence: "unknown", report: null, event: 0 };
}

/**
 * Returns the site's state after one of its messages. A repeated or late message only changes when
 * the site was last heard. Presence messages come from the broker, and an "offline" for an earlier
 * start of the agent is ignored. A new report proves that the site is connected.
 */
export function applyMessage(site: Site, message: SiteMessage, at: number): Site {
  const isBack = site.missingSince !== undefined && (message.kind !== "presence" || message.body.online);
  return rememberTrouble(withMessage(isBack ? { ...site, missingSince: undefined } : site, message, at), site, at);
}

function withMessage(site: Site, message: SiteMessage, at: number): Site {
  switch (message.kind) {
    case "presence":
      if (!message.body.online && site.boot !== null && message.body.boot !== site.boot) return site;
      if (message.body.online) return { ...site, presence: "online" };
      return site.presence === "offline"
        ? site
        : { ...site, presence: "offline", offlineAt: endOfConnection(site, at) };
    case "hello": {
      const { boot, agent } = message.body;
      const greeted: Site = { ...site, boot, agent, heardAt: at, presence: "online" };
      return confirmsReport(message.body, site) ? greeted : { ...greeted, awaitsFirstReport: true };
    }
    case "report":
      if (!isNewer(message.body, site)) return { ...site, heardAt: at };
      return applyReport(site, message.body, at);
    case "event": {
      const newEvents = message.body.events.filter(({ number }) => number > site.event);
      if (newEvents.length === 0) return { ...site, heardAt: at };
      const event = Math.max(...newEvents.map(({ number }) => number));
      const refusals = [...(site.refusals ?? []), ...newEvents.flatMap(refusalOf)];
      const heard = { ...site, boot: message.body.boot, heardAt: at, event };
      return withRefusals(heard, refusals);
    }
    case "answer":
      return { ...site, boot: message.body.boot, heardAt: at };
  }
}

/** Returns true if the hello says that the stored report is still true, so that none follows. */
export function confirmsReport({ unchangedAt, boot, report }: Hello, site: Site): boolean {
  const stored = site.report?.body;
  return unchangedAt !== undefined && stored?.number === report && stored.boot === boot;
}

/** A separate broker may tell a new hub of an end that the previous hub knew already. */
function endOfConnection({ missingSince = Number.POSITIVE_INFINITY, offlineAt }: Site, now: number): number {
  return missingSince <= now ? (offlineAt ?? now) : now;
}

function applyReport(site: Site, sent: Report, at: number): Site {
  const body = completeReport(sent, site, at);
  const report = { body, at, ...(isShortReport(sent, site) && { isShort: true as const }) };
  const refusals = (site.refusals ?? []).filter((refusal) => isStillReported(refusal, body));
  const withHealth = rememberHealthyTime(rememberOutages(site, body, at), body);
  const withHistory = rememberCrashes(rememberCommits(withHealth, body), body, at);
  const { awaitsFirstReport: _, ...known } = withoutOutdatedRequest(withHistory, body);
  // A connected site needs no drive, and each of its reports would write these records again.
  const connected = known.earlierRecords === undefined ? known : { ...known, earlierRecords: undefined };
  return withRefusals({ ...connected, boot: body.boot, heardAt: at, presence: "online", report }, refusals);
}

/** After a new failure, the same request is a response to that failure, and not a repetition. */
function withoutOutdatedRequest(site: Site, report: Report): Site {
  return site.requests?.length && hasNewFailure(report, site.report?.body) ? { ...site, requests: [] } : site;
}

/** Keeps the newest explanation for each version. */
function withRefusals(site: Site, refusals: readonly Refusal[]): Site {
  const next = { ...site };
  delete next.refusals;
  if (refusals.length === 0) return next;
  const newest = new Map(refusals.map((refusal) => [`${refusal.bundle} ${refusal.digest}`, refusal]));
  return { ...next, refusals: [...newest.values()].slice(-MAX_REFUSALS) };
}

/**
 * Extracts the explanation from an event about a version that was refused, failed or is not ready.
 */
function refusalOf({ kind, bundle, digest, code, words }: SiteEvent): Refusal[] {
  if (bundle === undefined || digest === undefined || words === undefined) return [];
  const isExplanation = kind === "refused" || (EXPLAINED_BY_CODE.has(kind) && code !== undefined);
  return isExplanation ? [{ bundle, digest, words }] : [];
}

function isStillReported({ bundle, digest }: Refusal, report: Report): boolean {
  const { refused = [], prepared = [], blocked = [], items } = report;
  // A refusal can pause the run. The site then reports only that its assignment has ended.
  if (blocked.some((each) => each.reason === "ended" && each.bundle === bundle && (each.digest ?? digest) === digest))
    return true;
  // If that was its first version, the hub withdraws it, and the site no longer names the bundle.
  if (![...items, ...blocked, ...refused, ...prepared].some((each) => each.bundle === bundle)) return true;
  const isSame = (entry: { bundle: string; digest: string }) => entry.bundle === bundle && entry.digest === digest;
  const isFailed = items.some((item) => item.bundle === bundle && item.failed?.digest === digest);
  return isFailed || refused.some(isSame) || prepared.some((entry) => isSame(entry) && entry.code !== undefined);
}

/** Report numbers keep rising across restarts of the agent, so the number alone decides. */
function isNewer(report: Report, { report: last }: Site): boolean {
  return last === null || report.number > last.body.number;
}
