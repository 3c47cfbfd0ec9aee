import { allowedVerbs, type Verb } from "../../shared/run-verbs.ts";
import type { Fleet } from "../fleet/site.ts";
import { openWave } from "./phase.ts";
import { type RollbackPlan, rollbackPlan } from "./rollback.ts";
import type { Run } from "./run.ts";
import { BY_PERSON } from "./sites/site-return.ts";
import { approvalsFor, verbBlocker } from "./verb-rules.ts";

/** What people may ask of a run now. */
export interface AvailableVerbs {
  /** Index of the wave that is open, also while the run is paused; null if no wave is. */
  openWave: number | null;
  /** `blocker` says why a verb that the phase allows cannot be used now. */
  verbs: readonly { verb: Verb; blocker: string | null }[];
}

export function availableVerbs(run: Run): AvailableVerbs {
  const open = openWave(run);
  const needsApproval = approvalsFor(run, (open ?? -1) + 1).needed > 0;
  const verbs = allowedVerbs(run.phase.kind).map((verb) => {
    const isIdle = verb === "approve" && !needsApproval;
    return { verb, blocker: isIdle ? "no approval is required now" : verbBlocker(run, verb) };
  });
  return { openWave: open, verbs };
}

/** What `revert` does, for people who decide about it. */
export type RollbackPreview = RollbackPlan;

export function rollbackPreview(run: Run, fleet: Fleet): RollbackPreview {
  if (run.back) return { sites: run.sites.size, left: run.plan.left, jobs: run.ran ?? [] };
  return rollbackPlan(run, fleet, BY_PERSON);
}
