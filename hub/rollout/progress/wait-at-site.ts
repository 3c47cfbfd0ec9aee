import type { ErrorCode } from "../../../shared/errors.ts";
import { type Obstacle, waitsForUncordon } from "../../fleet/blocked.ts";
import { mayReplaceValues } from "../model/own-values.ts";
import type { Run } from "../model/run.ts";
import type { Wait, WaitReason } from "../model/wait.ts";

const BY_CODE: Partial<Record<ErrorCode, WaitReason>> = {
  rushed: "signed-delay-at-site",
  requires: "required-bundle-at-site",
};

/**
 * Says what a site waits for that has its assignment from this run. Returns null if the site
 * reports no obstacle, or one for which its deadline applies.
 */
export function waitAtSite(obstacle: Obstacle | null, run: Run, site: string): Wait | null {
  if (obstacle?.kind !== "waits") return null;
  const { reason, code, message } = obstacle;
  if (reason === "takeover") return mayReplaceValues(run, site) ? null : { reason: "own-values", why: message };
  if (waitsForUncordon(obstacle)) return { reason: "cordoned" };
  return code === undefined ? { reason: "other-bundle" } : { reason: BY_CODE[code] ?? "other-bundle", code };
}
