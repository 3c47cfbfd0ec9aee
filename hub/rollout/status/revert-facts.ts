import type { RevertFacts } from "../../../shared/texts/revert-advice.ts";
import type { AnyRun } from "../model/archived-run.ts";
import { isAboutRecords, isRollbackRun, keepsVersions } from "../model/purpose.ts";

/** Returns the fields of a run's view that decide which command reverts the run. */
export function revertFactsOf(run: AnyRun): RevertFacts {
  const { rollout, target, revertsTo } = run;
  return {
    rollout,
    bundle: target.bundle,
    back: isRollbackRun(run),
    ...(keepsVersions(run) && { recordsOnly: true }),
    ...((run.keepsContent || isAboutRecords(run)) && { keepsContent: true }),
    ...(target.removes && { removes: true }),
    ...(revertsTo !== undefined && { revertsTo }),
  };
}
