import { equalJson } from "../../shared/documents/canonical-json.ts";
import { ERROR_CODES, type ErrorCode } from "../../shared/errors.ts";
import { supports } from "../../shared/features.ts";
import { cutWaitingText } from "../../shared/messages/blocked.ts";
import { type EventKind, MAX_EVENT_TEXT, type SiteEvent } from "../../shared/messages/event.ts";
import { describeKept } from "../../shared/messages/kept-objects.ts";
import { type PreparedRevision, type ReportedImages, type ReportItem } from "../../shared/messages/report.ts";
import { describeSuspensions } from "../../shared/messages/suspension.ts";
import { isAtLeast } from "../../shared/semver.ts";
import { shortenMessage } from "../../shared/shorten-message.ts";
import { VERSION } from "../../shared/version.ts";
import type { EventAudience } from "../store/store.ts";
import { type UnnumberedReport, withoutHealth } from "./report.ts";

/**
 * A hub refuses a whole message if it does not know one of its fields or codes. So messages are
 * converted for the hub when they are sent. They are not converted when they are stored, because
 * the hub's version may change before they are sent.
 */

/** The version that the hub of this connection has announced. Hubs before 0.3.0 announce none. */
export type HubVersion = string | null;

/** Returns `report` itself if the hub knows all of its fields. */
export function reportForHub(report: UnnumberedReport, hub: HubVersion): UnnumberedReport {
  let known = hub === null ? withUntestedAsVerifying(report) : report;
  if (!supports(hub, "pastVersions")) known = withoutItemField(known, "earlier");
  if (!supports(hub, "nodeLoad")) known = withoutNodeLoad(known);
  if (!supports(hub, "losses")) known = withoutItemField(known, "losses");
  if (!isAtLeast(hub ?? "", "0.9.0")) known = withoutItemField(known, "lostClaim");
  if (!isAtLeast(hub ?? "", "0.8.0")) known = withoutOwner(itemsBefore080(withoutDiskWaits(known)));
  if (!isAtLeast(hub ?? "", "0.7.0")) known = before070(withoutNetworkCauses(withoutItemField(known, "crashes")));
  if (!isAtLeast(hub ?? "", "0.6.0")) known = before060(known);
  if (!isAtLeast(hub ?? "", "0.4.0")) known = before040(withoutItemField(known, "awaitedNode"));
  if (!isAtLeast(hub ?? "", "0.3.0")) known = before030(known);
  return known;
}

/**
 * The first report of a connection cannot say yet that the Pods of a version have not run, or that
 * something was lost. A wave would pass on that report alone, so it does not call the version
 * committed.
 */
function withUntestedAsVerifying(report: UnnumberedReport): UnnumberedReport {
  const isUntested = ({ state, scaled, lostClaim, losses }: ReportItem) =>
    state === "committed" && ((lostClaim ?? losses) !== undefined || scaled?.some(({ untested }) => untested));
  if (!report.items.some(isUntested)) return report;
  return { ...report, items: report.items.map((item) => (isUntested(item) ? { ...item, state: "verifying" } : item)) };
}

function withoutNodeLoad(report: UnnumberedReport): UnnumberedReport {
  if (!report.facts?.nodes.some(({ memoryUsed, cpuUsed }) => (memoryUsed ?? cpuUsed) !== undefined)) return report;
  const nodes = report.facts.nodes.map(({ memoryUsed: _memory, cpuUsed: _cpu, ...node }) => node);
  return { ...report, facts: { ...report.facts, nodes } };
}

function itemsBefore080(report: UnnumberedReport): UnnumberedReport {
  const items = report.items.map(({ crashes, failed, unhealthy: _unhealthy, scaled: _scaled, ...item }) => {
    const known: ReportItem = item;
    if (crashes !== undefined) {
      const { further: _, ...own } = crashes;
      known.crashes = own;
    }
    if (failed !== undefined) {
      const { unhealthy: _, isLate: _isLate, ...failure } = failed;
      known.failed = failure;
    }
    return known;
  });
  return equalJson(items, report.items) ? report : { ...report, items };
}

/** Hubs before 0.8.0 assign versions as usual, and see only that the site holds them back. */
function withoutOwner(report: UnnumberedReport): UnnumberedReport {
  const { owner, ...known } = report;
  return owner === undefined ? report : known;
}

/** Hubs before 0.7.0 learn of the first kept object of each bundle from `waitingOn`. */
function before070(report: UnnumberedReport): UnnumberedReport {
  const { kept, ...known } = report;
  if (kept === undefined) return report;
  const items = known.items.map((item) => {
    const first = item.waitingOn === undefined ? kept.find(({ bundle }) => bundle === item.bundle) : undefined;
    return first === undefined ? item : { ...item, waitingOn: cutWaitingText(describeKept(first)) };
  });
  return { ...known, items };
}

/** Hubs before 0.7.0 read from the message of `images` that a node needs to be set up. */
function withoutNetworkCauses(report: UnnumberedReport): UnnumberedReport {
  let known = report;
  if (report.network?.proxyProblem !== undefined) {
    const { proxyProblem: _, ...network } = report.network;
    known = { ...known, network };
  }
  if (report.images?.some(({ needsSetUp }) => needsSetUp))
    known = { ...known, images: report.images.map(withoutNeedsSetUp) };
  return known;
}

/** Hubs before 0.8.0 show the message of `images`, which also says what the site waits for. */
function withoutDiskWaits(report: UnnumberedReport): UnnumberedReport {
  if (!report.images?.some(({ needsDiskSpace }) => needsDiskSpace)) return report;
  const images = report.images.map((entry) => {
    const { needsDiskSpace: _, ...known } = entry;
    return known;
  });
  return { ...report, images };
}

function withoutNeedsSetUp(images: ReportedImages): ReportedImages {
  const { needsSetUp: _, ...known } = images;
  return known;
}

function before060(report: UnnumberedReport): UnnumberedReport {
  const { network, ...known } = report;
  if (known.prepared?.some(({ harmless }) => harmless))
    return { ...known, prepared: known.prepared.map(withoutHarmless) };
  return network === undefined ? report : known;
}

function withoutHarmless(revision: PreparedRevision): PreparedRevision {
  const { harmless: _, ...known } = revision;
  return known;
}

/**
 * Hubs before 0.4.0 read the reason for a block from `waitingOn`, `failed` and `refused`. They see
 * a suspended site as a held site, which all rollouts leave out.
 */
function before040(report: UnnumberedReport): UnnumberedReport {
  const { facts, blocked, suspended, ...known } = report;
  if (suspended !== undefined)
    return { ...known, held: cutWaitingText([describeSuspensions(suspended), known.held].filter(Boolean).join("; ")) };
  return facts === undefined && blocked === undefined ? report : known;
}

function withoutItemField(
  report: UnnumberedReport,
  field: "awaitedNode" | "crashes" | "earlier" | "lostClaim" | "losses",
): UnnumberedReport {
  if (report.items.every((item) => item[field] === undefined)) return report;
  const items = report.items.map((item) => {
    const { [field]: _, ...known } = item;
    return known;
  });
  return { ...report, items };
}

/** Hubs before 0.3.0 learn of a problem only from the items, which are reported as not healthy. */
function before030(report: UnnumberedReport): UnnumberedReport {
  const { images, problem, ...known } = report;
  if (problem !== undefined) return { ...known, items: withoutHealth(known.items, problem) };
  return images === undefined ? report : known;
}

/**
 * The first hub version that accepts each kind of event. A new kind does not compile without an
 * entry here.
 */
const KIND_SINCE: Readonly<Record<EventKind, string>> = {
  started: "0.1.0",
  assigned: "0.1.0",
  applying: "0.1.0",
  committed: "0.1.0",
  failed: "0.1.0",
  reverting: "0.1.0",
  reverted: "0.1.0",
  drift: "0.1.0",
  prepared: "0.1.0",
  pruned: "0.1.0",
  recreated: "0.1.0",
  refused: "0.1.0",
  held: "0.1.0",
  released: "0.1.0",
  source: "0.1.0",
  run: "0.1.0",
  crashed: "0.7.0",
  disk: "0.8.0",
};

/** The error codes that all hubs know. */
const FIRST_CODES: ReadonlySet<string> = new Set(
  `too-large malformed schema unsupported signature threshold key root-chain fleet undelegated scope rushed rollback
  floor equivocation claimed requires future digest privilege image record assignment sender variable policy patch
  unreachable not-found kube unhealthy storage config usage busy fenced internal`.split(/\s+/),
);

/** Whether the hub gets the event at all. */
export function isEventForHub({ firstHub }: EventAudience, hub: HubVersion): boolean {
  return firstHub === undefined || isAtLeast(hub ?? "", firstHub);
}

/**
 * One refused event would block the outbox for ever. So a kind or code that the hub may not know is
 * moved into the text. The outbox may also contain events of a newer agent that was rolled back.
 */
export function eventForHub(event: SiteEvent, hub: HubVersion): SiteEvent {
  const { number, at, kind, bundle, digest, code, object, words } = event;
  const isKindKnown = Object.hasOwn(KIND_SINCE, kind) && isAtLeast(hub ?? "0.1.0", KIND_SINCE[kind]);
  const isCodeKnown = code === undefined || knowsCode(hub, code);
  const text = [isKindKnown ? undefined : kind, isCodeKnown ? undefined : code, words].filter(Boolean).join(": ");
  return {
    number,
    at,
    // `source` is a safe substitute, because the hub only stores such events and bases no decision
    // on them.
    kind: isKindKnown ? kind : "source",
    ...(bundle !== undefined && { bundle }),
    ...(digest !== undefined && { digest }),
    ...(code !== undefined && isCodeKnown && { code }),
    ...(object !== undefined && { object }),
    ...(text !== "" && { words: shortenMessage(text, MAX_EVENT_TEXT) }),
  };
}

function knowsCode(hub: HubVersion, code: ErrorCode): boolean {
  return FIRST_CODES.has(code) || (ERROR_CODES.includes(code) && isAtLeast(hub ?? "", VERSION));
}
