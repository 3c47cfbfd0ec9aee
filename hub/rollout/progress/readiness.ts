import { DOWNLOADING, type SiteOutcome } from "../../../shared/documents/rollout.ts";
import { compareVersionOrder, shortenDigest } from "../../../shared/documents/schema-types.ts";
import { type PreparedRevision } from "../../../shared/messages/report.ts";
import { ownValue } from "../../../shared/own-value.ts";
import type { RunFacts } from "../facts/bundle-facts.ts";
import { holdOfBundle, isDownloading, refusalCode, type SiteState } from "../facts/evidence.ts";
import { hasSafeguard } from "../model/purpose.ts";
import { isStopped, type Run, rulesOf } from "../model/run.ts";
import type { SiteProgress, SiteVerdict } from "../model/site-progress.ts";
import type { SiteContext } from "./site-context.ts";

/** An emergency run skips the preparation. */
export function preparesFirst(run: Pick<Run, "spec" | "lateSites" | "purpose">): boolean {
  const { prepare, lane } = rulesOf(run);
  return prepare !== undefined && hasSafeguard(run, "prepare") && lane !== "emergency";
}

/** A site that did not answer gets this error code. */
const NO_ANSWER = "unreachable";
const KEPT_WHILE_PAUSED: ReadonlySet<SiteOutcome> = new Set(["preparing", "offline", "held"]);

export function isReady(run: Run, progress: SiteProgress, site: SiteState): boolean {
  return answerOf(run, progress, site) === null && !isDownloading(site.member.site, run.target.digest);
}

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
  if (context.isBlocked) {
    // A site cannot answer for a newer record, or if the pause began before its request was sent.
    // It is asked after the pause, with a new deadline.
    const request = ownValue(member.prepares, run.target.bundle);
    const isAsked = request === undefined ? before.outcome !== "preparing" : request.record >= member.record;
    const isKept = isAsked && (KEPT_WHILE_PAUSED.has(before.outcome) || hasGivenUp);
    return isKept ? before : { outcome: "pending", code: null };
  }
  if (holdOfBundle(member.site, run.target.bundle) !== null) return { outcome: "held", code: null };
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

/**
 * Returns null if the site is ready, an error code if it is not, and undefined if it has not
 * answered.
 */
function answerOf({ target }: Run, progress: SiteProgress, site: SiteState): SiteVerdict["code"] | undefined {
  const { member, item } = site;
  const digest = shortenDigest(target.digest);
  if (item?.digest === digest && item.values === target.values && item.state === "committed") return null;
  if (awaitsNewDryRun(progress, site)) return undefined;
  const prepared = dryRunOf({ target }, member);
  const refused = refusalCode(member.site, target.bundle, target.digest);
  return prepared === undefined ? refused : (prepared.code ?? (refused === "image" ? refused : null));
}

/** A dry run with an older site record does not count, because it rendered different objects. */
export function dryRunOf({ target }: Pick<Run, "target">, member: SiteState["member"]): PreparedRevision | undefined {
  const prepared = member.site.report?.body.prepared?.find(({ bundle }) => bundle === target.bundle);
  const isOfTarget = prepared?.digest === shortenDigest(target.digest) && prepared.values === target.values;
  return isOfTarget && prepared.record >= member.record ? prepared : undefined;
}

/**
 * After a retry, the site's reports contain the old answer until they acknowledge the new request.
 */
function awaitsNewDryRun({ askedAgain, outcome }: SiteProgress, { member, bundle }: SiteState): boolean {
  if (askedAgain === undefined || outcome === "ready" || outcome === "ineligible") return false;
  const asked = ownValue(member.prepares, bundle);
  const acknowledged = member.site.report?.body.assignment;
  return asked?.run !== retryName(askedAgain) || !acknowledged || compareVersionOrder(acknowledged, asked.set) < 0;
}

/** Agents retry a version once for each run name, so each retry needs a name of its own. */
export function retryName(retry: number): string {
  return `again-${retry.toString(36)}`;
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
