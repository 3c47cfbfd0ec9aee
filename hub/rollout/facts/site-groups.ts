import { awaitsRetry, NEVER_COUNTED, type SiteProgress } from "../model/site-progress.ts";

export type Group = "marked" | "broken" | "silent" | "updated" | "inherits" | "exposed";

/**
 * The gates must know more about some sites than their outcome, so each wave lists these groups.
 */
export const GROUPS: Record<Group, (progress: SiteProgress) => boolean> = {
  marked: (progress) => {
    const { isWaived, isExcusable, hasLostClaim, hasLosses, waitsFor } = progress;
    return isWaived || isExcusable || hasLostClaim || hasLosses || waitsFor === "conflict" || awaitsRetry(progress);
  },
  broken: ({ isBroken }) => isBroken === true,
  silent: (progress) => progress.silentSince !== undefined && isUpdated(progress),
  updated: isUpdated,
  /** These sites had the version of an earlier run that has not completed. */
  inherits: (progress) => progress.exposedAt !== undefined && isWitness(progress),
  exposed: (progress) => (progress.exposedAt ?? progress.updatedAt) !== undefined && isWitness(progress),
};

function isUpdated(progress: SiteProgress): boolean {
  return progress.updatedAt !== undefined && isWitness(progress);
}

/**
 * A site says nothing about the version once it has rolled back, or while its reports are in doubt.
 */
function isWitness({ outcome }: SiteProgress): boolean {
  return outcome !== "reverted" && outcome !== "held" && !NEVER_COUNTED.has(outcome);
}
