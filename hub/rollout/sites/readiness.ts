import { DOWNLOADING, type SiteOutcome } from "../../../shared/documents/rollout.ts";
import { shortenDigest } from "../../../shared/documents/schema-types.ts";
import type { FleetMember } from "../../fleet/site.ts";
import type { Phase, Run } from "../run.ts";
import { holdOfBundle, isDownloading, itemOf, refusalCode } from "./evidence.ts";
import type { SiteContext, SiteVerdict } from "./site-context.ts";
import type { SiteProgress } from "./site-progress.ts";

/** A return to an older version, and an emergency, skip the preparation. */
export function preparesFirst({ spec, back }: Pick<Run, "spec" | "back">): boolean {
  return spec.prepare !== undefined && !back && spec.lane !== "emergency";
}

/**
 * Sites prepare before the first wave; those that return or join later also while waves are open.
 */
export function canPrepare({ kind }: Phase): boolean {
  return kind === "preparing" || kind === "rolling" || kind === "completed";
}

export function canPrepareOrPaused(phase: Phase): boolean {
  return canPrepare(phase) || (phase.kind === "paused" && phase.resume.before !== "planned");
}

/** Error code of a site that did not answer. */
const NO_ANSWER = "unreachable";
const KEPT_WHILE_PAUSED: ReadonlySet<SiteOutcome> = new Set(["preparing", "offline", "held"]);

/**
 * Whether the site can run the target, by its newest report. A site that does not answer by the
 * deadline is not ready. One that is offline is no failure, because nothing was changed there.
 */
export function readiness(
  before: SiteProgress,
  member: FleetMember,
  { run, timeouts, now, reserveSlot }: SiteContext,
): SiteVerdict {
  const { report, heardAt, presence } = member.site;
  const { askedAgain = Number.NEGATIVE_INFINITY } = before;
  const answer = (report?.at ?? 0) < askedAgain ? undefined : answerOf(member, run);
  const downloads = isDownloading(member.site, run.target.digest);
  if (typeof answer === "string") return notReady(answer);
  if (answer === null && !downloads) return { outcome: "ready", code: null };
  const hasGivenUp = before.notReady === true && before.code === NO_ANSWER;
  if (!canPrepare(run.phase)) {
    return KEPT_WHILE_PAUSED.has(before.outcome) || hasGivenUp ? before : { outcome: "pending", code: null };
  }
  if (holdOfBundle(member.site, run.target.bundle) !== null) return { outcome: "held", code: null };
  if (downloads) {
    const isGone = presence === "offline" || now - heardAt >= timeouts.deadline;
    return isGone ? { outcome: "offline", code: null } : { outcome: "preparing", code: DOWNLOADING };
  }
  const isStillOffline = before.outcome === "offline" && before.assignedAt === null && heardAt <= before.since;
  if (hasGivenUp || isStillOffline) return before;
  const waitedMs = before.outcome === "preparing" ? now - before.since : 0;
  if (waitedMs >= timeouts.offlineAfter && heardAt < before.since) return { outcome: "offline", code: null };
  // A site that prepares downloads the version, so the pace applies here too.
  if (before.outcome === "pending" && !reserveSlot()) return { outcome: "pending", code: null };
  if (waitedMs < timeouts.deadline) return { outcome: "preparing", code: null };
  return presence === "offline" ? { outcome: "offline", code: null } : notReady(NO_ANSWER);
}

function notReady(code: SiteVerdict["code"]): SiteVerdict {
  return { outcome: "ineligible", code, notReady: true };
}

/** Null: the site is ready. An error code: it is not. Undefined: it has not answered. */
function answerOf(member: FleetMember, { target }: Run): SiteVerdict["code"] | undefined {
  const digest = shortenDigest(target.digest);
  const item = itemOf(member.site, target.bundle);
  if (item?.digest === digest && item.values === target.values && item.state === "committed") return null;
  const body = member.site.report?.body;
  const prepared = body?.prepared?.find(({ bundle }) => bundle === target.bundle);
  const refused = refusalCode(member.site, target.bundle, target.digest);
  // With an older site record the site would render something else.
  if (prepared?.digest === digest && prepared.values === target.values && prepared.record >= member.record) {
    return prepared.code ?? (refused === "image" ? refused : null);
  }
  return refused;
}
