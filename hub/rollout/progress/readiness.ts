import { DOWNLOADING, type SiteOutcome } from "../../../shared/contract/documents/rollout.ts";
import { ownValue } from "../../../shared/own-value.ts";
import { waitForHold } from "../desired/wait-for-hold.ts";
import type { RunFacts } from "../facts/bundle-facts.ts";
import { answerOf, isReady, preparesFirst } from "../facts/dry-run.ts";
import { isDownloading, recordOfRun, type SiteState } from "../facts/evidence.ts";
import { isStopped } from "../model/run.ts";
import type { SiteProgress, SiteVerdict } from "../model/site-progress.ts";
import { verdictOfWait } from "../status/site-waits.ts";
import type { SiteContext } from "./site-context.ts";

/** A site that did not answer gets this error code. */
const NO_ANSWER = "unreachable";
const KEPT_WHILE_PAUSED: ReadonlySet<SiteOutcome> = new Set(["preparing", "offline", "held"]);

/**
 * Decides from the newest report whether the site can run the target. A site that does not answer
 * by the deadline is not ready. An offline site does not count as a failure, because nothing was
 * changed there.
 */
export function readiness(before: SiteProgress, site: SiteState, context: SiteContext): SiteVerdict {
  const { run, timeouts, now, takeSlot } = context;
  const { member } = site;
  const { heardAt, presence } = member.site;
  const answer = answerOf(run, before, site);
  if (typeof answer === "string") return notReady(answer);
  if (isReady(run, before, site)) return { outcome: "ready", code: null };
  const hasGivenUp = before.notReady === true && before.code === NO_ANSWER;
  const hold = waitForHold(site);
  if (context.isBlocked) {
    // A site cannot answer for a newer record, or if the pause began before its request was sent.
    // It is asked after the pause, with a new deadline.
    const request = ownValue(member.prepares, run.target.bundle);
    const isAsked = request === undefined ? before.outcome !== "preparing" : request.record >= recordOfRun(run, site);
    const isKept = isAsked && (KEPT_WHILE_PAUSED.has(before.outcome) || hasGivenUp);
    if (!isKept) return { outcome: "pending", code: null };
    // A hold may end or change during the pause.
    return before.outcome === "held" ? { ...before, waitsFor: hold?.reason } : before;
  }
  if (hold !== null) return verdictOfWait(hold);
  if (isDownloading(member.site, run.target.digest)) {
    const isGone = presence === "offline" || now - heardAt >= timeouts.deadline;
    return isGone ? { outcome: "offline", code: null } : { outcome: "preparing", code: DOWNLOADING };
  }
  const isStillOffline = before.outcome === "offline" && heardAt <= before.since;
  if (hasGivenUp || isStillOffline) return before;
  const waitedMs = before.outcome === "preparing" ? now - before.since : 0;
  if (waitedMs >= timeouts.offlineAfter && heardAt < before.since) return { outcome: "offline", code: null };
  // Preparing downloads the version, so the pace applies here too.
  if (before.outcome === "pending" && takeSlot?.(run) !== true) return { outcome: "pending", code: null };
  if (waitedMs < timeouts.deadline) return { outcome: "preparing", code: null };
  return presence === "offline" ? { outcome: "offline", code: null } : notReady(NO_ANSWER);
}

function notReady(code: SiteVerdict["code"]): SiteVerdict {
  return { outcome: "ineligible", code, notReady: true };
}

/** The run will not update sites with these outcomes, so they need not prepare. */
const LEFT_OUT: ReadonlySet<SiteOutcome> = new Set(["ahead", "skipped", "ineligible"]);

/**
 * Decides whether the site should prepare the run's target. `keep` means that an existing request
 * stays, but that the site gets no new one.
 */
export function preparation({ run, blockers }: RunFacts, progress: SiteProgress): "ask" | "keep" | null {
  const { outcome, assignedAt, notReady: isNotReady = false } = progress;
  const isOver = isStopped(run) || run.stage.kind === "planned";
  if (!preparesFirst(run) || isOver || assignedAt !== null || (LEFT_OUT.has(outcome) && !isNotReady)) return null;
  const isAsked = isNotReady || outcome === "preparing" || outcome === "ready" || outcome === "offline";
  return isAsked && blockers.length === 0 ? "ask" : "keep";
}
