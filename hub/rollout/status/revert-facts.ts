import { compareVersionOrder } from "../../../shared/contract/documents/schema-types.ts";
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

/** A site that has passed an irreversible phase cannot go below a floor at the version itself. */
export function allowsNoRollback({ noReturn, floor, pair }: AnyRun["target"]): boolean {
  return noReturn === true && compareVersionOrder(floor, pair) === 0;
}
