/**
 * The API's status has a closed list of kinds, because released versions of `skerry` refuse a kind
 * that they do not know. This file says under which of them each reason appears. A reason that it
 * does not name appears as a wave that waits, or as a pause by the hub.
 */

import type { Failure, NotCounted, PauseReason, RunStatus } from "../../../shared/contract/api/run-status.ts";
import { namesExcusedSites } from "../../../shared/contract/api/run-status.ts";
import type { GateStatus } from "../model/gate-status.ts";
import { allOf, type Figures, idsOf, NO_SITES, type Reason, WHOLE_RUN } from "../model/reason.ts";
import { whoPaused } from "./blocker-reasons.ts";
import { describePause, isPause } from "./reasons.ts";

const ALL_COUNTED: NotCounted = { offline: NO_SITES, held: NO_SITES, deferred: NO_SITES };

export function apiStatus(status: GateStatus): RunStatus {
  if (status.kind === "completed") {
    const { stopped, ...rest } = status;
    return { ...rest, ...(stopped && { stopped: apiReason(stopped) }) };
  }
  if ("why" in status) return { ...status, why: apiReason(status.why) };
  if (status.kind !== "held") return status;
  const { kind: _, heldBy, excused, ...ofPause } = status;
  const [first, ...others] = heldBy;
  const also = others.filter(isPause);
  const wait = releasedWait(heldBy);
  const shown: RunStatus = isPause(first)
    ? {
        kind: "paused",
        why: apiReason(first),
        ...(also.length > 0 && { also: also.map(apiReason) }),
        ...ofPause,
        ...([first, ...also].some(countsOwnSites) && { partial: true }),
      }
    : { ...apiWait(wait), ...(countsOwnSites(wait) && { partial: true }) };
  return excused !== undefined && namesExcusedSites(shown) ? { ...shown, excused } : shown;
}

/** Scripts rely on the fields `broken` and `conflict`, so a suspicion must not hide them. */
function releasedWait(heldBy: readonly [Reason, ...Reason[]]): Reason {
  const [first] = heldBy;
  const hasNoField = first.kind === "rolling-back" || (first.kind === "suspect" && first.trouble !== "harm");
  return (hasNoField && heldBy.find(({ kind }) => kind === "broken" || kind === "conflict")) || first;
}

/** These kinds only hide a name from a limited role, and were released without `partial`. */
function countsOwnSites({ kind, partial }: Reason): boolean {
  return partial === true && kind !== "after" && kind !== "stopped" && kind !== "staging";
}

function apiWait(reason: Reason): RunStatus {
  const { wave, sites } = reason;
  const moving = ({ healthy, of, needed, absent }: Figures["updating"]) =>
    ({ kind: "moving", wave: wave as string, healthy, of, needed, waitingFor: sites, ...absent }) as const;
  const quorum = ({ counted, of, needed }: { counted: number; of: number; needed: number }, absent: NotCounted) =>
    ({ kind: "quorum", wave, counted, of, needed, ...absent }) as const;
  switch (reason.kind) {
    case "preparing": {
      const { ready, of, needed, notReady, absent } = reason;
      return { kind: "preparing", ready, of, needed, waitingFor: sites, notReady, ...absent };
    }
    case "updating":
    case "too-few-healthy":
      return moving(reason);
    case "conflict":
      return { ...moving(reason), conflict: true };
    case "broken":
      return { ...moving(reason), broken: true };
    case "suspect": {
      const { trouble, of } = reason;
      const [counted, needed] = [of - sites.count, of - sites.count + 1];
      if (trouble === "silence")
        return { ...quorum({ counted, of, needed }, { ...ALL_COUNTED, offline: sites }), silent: true };
      const status = moving({ healthy: counted, of, needed, absent: ALL_COUNTED });
      return trouble === "harm" ? { ...status, harm: harmOf(reason) } : status;
    }
    case "soaking":
      return {
        ...moving(reason),
        kind: "soaking",
        shortestSeconds: reason.shortestSeconds,
        soakSeconds: reason.soakSeconds,
      };
    case "quorum":
      return quorum(reason, reason.absent);
    case "reconnecting":
      return { ...quorum(reason, { ...ALL_COUNTED, offline: sites }), returning: true };
    case "silent":
      return { ...quorum(reason, { ...ALL_COUNTED, offline: sites }), silent: true };
    case "drives":
      return { ...quorum({ counted: 0, of: 0, needed: 1 }, reason.absent), byDrive: reason.visits };
    case "approval":
      return { kind: "approval", wave, given: reason.given, needed: reason.needed, notBy: reason.notBy };
    case "takeovers":
      return { kind: "approval", wave: null, takeovers: true, given: [], needed: 1, notBy: reason.notBy };
    case "after":
      return { kind: "after", rollout: reason.rollout, forSeconds: reason.forSeconds, soakSeconds: reason.soakSeconds };
    case "queued":
      return { kind: "queued", ...reason.first };
    default:
      return moving({ healthy: 0, of: sites.count, needed: sites.count, absent: ALL_COUNTED });
  }
}

function harmOf({ bundle, others }: Reason<"suspect" | "harmed">): Pick<Reason<"suspect">, "bundle" | "others"> {
  return { ...(bundle !== undefined && { bundle }), ...(others && { others }) };
}

export function apiReason(reason: Reason): PauseReason {
  const [wave, failed, ids] = [reason.wave as string, reason.sites.first, idsOf(reason.sites)];
  const cannotPass = ({ counted, needed }: { counted: number; needed: number }) =>
    ({ kind: "cannotPass", wave, failed, counted, needed }) as const;
  switch (reason.kind) {
    case "failures":
      return { kind: "failures", wave, failed, ended: reason.ended, over: reason.over };
    case "cannot-pass":
      return cannotPass(reason);
    case "stayed-broken":
      return { ...cannotPass(reason), broken: true };
    case "harmed":
      return { ...cannotPass(reason), harm: harmOf(reason) };
    case "not-ready":
      return { kind: "notReady", failed, counted: reason.counted, needed: reason.needed };
    case "no-sites":
      return { kind: "nobody", wave, sites: reason.leftOut };
    case "unhealthy-before":
      return { kind: "nobody", wave, sites: reason.leftOut, unhealthyBefore: ids };
    case "lost-claims":
      return { kind: "nobody", wave, sites: 0, lostClaims: ids };
    case "no-pods":
      return { kind: "nobody", wave, sites: 0, stopsPods: true };
    case "too-many-offline":
      return { kind: "silent", sites: ids, of: reason.of, atMost: reason.atMost };
    case "file":
      return { kind: "file", words: reason.message };
    case "person":
    case "fleet":
    case "freeze":
      return { kind: "person", who: reason.who, reason: reason.reason };
    case "crashes":
      return { kind: "person", who: "hub", reason: reason.message, crashes: true };
    case "elsewhere":
      return { kind: "person", who: "hub", reason: reason.message, elsewhere: true };
    default: {
      const words = "message" in reason ? reason.message : describePause(reason).replace(/^because /, "");
      return { kind: "person", who: whoPaused(reason) ?? "hub", reason: words };
    }
  }
}

/** Reads a reason from a stored row or from a status, which have it in the form of the API. */
export function reasonOfPause(why: PauseReason): Reason {
  const named = (ids: readonly string[], outcome: Failure["outcome"]) =>
    allOf(ids.map((site) => ({ site, outcome, code: null })));
  switch (why.kind) {
    case "failures":
      return { kind: "failures", wave: why.wave, sites: allOf(why.failed), ended: why.ended, over: why.over };
    case "cannotPass": {
      const figures = { wave: why.wave, sites: allOf(why.failed), counted: why.counted, needed: why.needed };
      if (why.harm) return { kind: "harmed", ...figures, ...why.harm };
      return { kind: why.broken ? "stayed-broken" : "cannot-pass", ...figures };
    }
    case "notReady":
      return { kind: "not-ready", wave: null, sites: allOf(why.failed), counted: why.counted, needed: why.needed };
    case "nobody": {
      const { wave, sites: leftOut, lostClaims, unhealthyBefore } = why;
      if (why.stopsPods) return { kind: "no-pods", wave, sites: NO_SITES };
      if (lostClaims) return { kind: "lost-claims", wave, sites: named(lostClaims, "succeeded") };
      if (unhealthyBefore) return { kind: "unhealthy-before", wave, sites: named(unhealthyBefore, "failed"), leftOut };
      return { kind: "no-sites", wave, sites: NO_SITES, leftOut };
    }
    case "silent":
      return {
        kind: "too-many-offline",
        wave: null,
        sites: named(why.sites, "offline"),
        of: why.of,
        atMost: why.atMost,
      };
    case "file":
      return { kind: "file", ...WHOLE_RUN, message: why.words };
    case "person":
      if (why.crashes || why.elsewhere)
        return { kind: why.crashes ? "crashes" : "elsewhere", ...WHOLE_RUN, message: why.reason };
      return { kind: "person", ...WHOLE_RUN, who: why.who, reason: why.reason };
  }
}

/** The API names this as the successor of a run whose rollout has ended. */
export const NO_SUCCESSOR = "";
