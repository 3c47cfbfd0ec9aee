import type { SiteOutcome } from "../../../shared/contract/documents/rollout.ts";
import { minCount, quorumSize } from "../../../shared/waves/percent.ts";
import type { SiteCounts } from "../facts/site-counts.ts";
import { allOf, type Reason, WHOLE_RUN } from "../model/reason.ts";
import type { Run } from "../model/run.ts";
import { NEVER_COUNTED, UNAVAILABLE } from "../model/site-progress.ts";
import { missingTakeovers } from "./approval-gate.ts";
import { notCounted } from "./gate.ts";

const UNDECIDED: readonly SiteOutcome[] = ["pending", "preparing"];

/**
 * Decides whether enough sites have prepared the version for the first wave to open. Sites that are
 * offline, held, ahead, skipped or ineligible for another reason do not count.
 */
export function readyGate(run: Run, counts: SiteCounts): Reason[] {
  const { spec } = run;
  const ready = counts.count(null, ["ready"]);
  const failures = counts.count(null, ["ineligible"], ["notReady"]);
  const counted = ready + failures + counts.count(null, UNDECIDED);
  const reachable = counted + counts.count(null, UNAVAILABLE);
  if (reachable === 0) return [{ kind: "no-sites", ...WHOLE_RUN, leftOut: counts.count(null, NEVER_COUNTED) }];
  const needed = Math.max(1, minCount(spec.prepare?.ready ?? "100%", counted));
  if (counted > 0 && counted - failures < needed) {
    const sites = allOf(counts.list(null, ["ineligible"], ["notReady"]));
    return [{ kind: "not-ready", wave: null, sites, counted, needed }];
  }
  const absent = notCounted(null, counts);
  const reasons: Reason[] = [];
  if (counted > 0 && ready < needed) {
    const [sites, notReady] = [counts.sample(null, UNDECIDED), counts.sample(null, ["ineligible"], ["notReady"])];
    reasons.push({ kind: "preparing", wave: null, sites, ready, of: counted, needed, notReady, absent });
  }
  const quorum = quorumSize(spec.quorum, reachable);
  if (counted >= quorum) return reasons;
  return [
    ...reasons,
    ...missingTakeovers(run, counts),
    { kind: "quorum", wave: null, sites: absent.offline, counted, of: reachable, needed: quorum, absent },
  ];
}
