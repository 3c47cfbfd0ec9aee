import { durationMs } from "../../../shared/contract/documents/schema-types.ts";
import type { Assigned } from "../../fleet/site.ts";
import type { BundleFacts } from "../facts/bundle-facts.ts";
import { hasAcknowledged, isDownloading, isSent, type SiteState } from "../facts/evidence.ts";
import { offlineWithoutAnswerAt } from "../facts/offline.ts";
import type { Revision } from "../model/revision.ts";
import { type Run, rulesOf, servesOnlyLateSites } from "../model/run.ts";
import type { SiteProgress } from "../model/site-progress.ts";
import type { Wait } from "../model/wait.ts";
import type { TakeSlot } from "./pace.ts";

/** Returns null if the site has a slot in the run's pace, or can take one. */
export function waitForPace(
  run: Run | undefined,
  kind: Assigned["kind"],
  revision: Revision,
  site: SiteState,
  { now }: BundleFacts,
  takeSlot: TakeSlot,
): Wait | null {
  if (site.asOffer !== undefined) return null;
  const hasIt = isSent(revision, kind, site);
  const afterStartOfHub: Wait | null = hasIt || takeSlot !== null ? null : { reason: "pace" };
  if (run === undefined || rulesOf(run).pace === undefined) return afterStartOfHub;
  const found = run.sites.get(site.member.id);
  // The slot of an update does not serve for its rollback.
  const progress = (found?.rollbackTo != null) === (kind === "rollback") ? found : undefined;
  // A site that once had the stable version needs a new slot to catch up to it again.
  const isAgain = servesOnlyLateSites(run) && progress?.outcome === "succeeded" && !hasIt;
  const assignedAt = isAgain ? null : (progress?.assignedAt ?? null);
  const offlineAfter = durationMs(rulesOf(run).site.offlineAfter);
  if (assignedAt === null) {
    return checkConnected(progress, site, offlineAfter, now) ?? (takeSlot?.(run) === true ? null : { reason: "pace" });
  }
  // A site that falls silent before it has accepted its assignment gives up its slot, and needs a
  // new one when it reconnects.
  const isSilent = now >= offlineWithoutAnswerAt(site.member.site, assignedAt, offlineAfter);
  return isSilent && !(hasIt && worksOnAssignment(site)) ? { reason: "offline" } : afterStartOfHub;
}

/** A disconnected site gets no slot, because it would start later than the slot allows for. */
function checkConnected(
  progress: SiteProgress | undefined,
  { member }: SiteState,
  offlineAfter: number,
  now: number,
): Wait | null {
  const { heardAt, presence } = member.site;
  if (progress?.outcome === "offline" && heardAt <= progress.since) return { reason: "offline" };
  if (presence !== "offline") return null;
  const until = Math.max(heardAt, progress?.outcome === "pending" ? progress.since : 0) + offlineAfter;
  return now < until ? { reason: "pace", until } : { reason: "offline" };
}

function worksOnAssignment({ member, sent }: SiteState): boolean {
  return sent !== undefined && (hasAcknowledged(member.site, sent) || isDownloading(member.site, sent.digest));
}
