import { NO_SITES, type Reason, WHOLE_RUN } from "../../../hub/rollout/model/reason.ts";
import { pendingProgress } from "../../../hub/rollout/model/site-progress.ts";
import { reasonOfPause } from "../../../hub/rollout/status/api-status.ts";
import { rowOf } from "../../../hub/rollout/status/reasons.ts";
import type { RunOutlook } from "../../../hub/rollout/status/run-status.ts";
import type { PauseReason, RunStatus } from "../../../shared/contract/api/run-status.ts";
import { memberOf, runOf } from "./samples.ts";

/** Many tests state a run by its status in the API. This adds the reasons behind such a status. */
export function outlookOf(status: RunStatus): RunOutlook {
  const partial = "partial" in status ? ({ partial: true } as const) : {};
  return { status, heldBy: reasonsOf(status).map((reason) => ({ ...reason, ...partial })) };
}

function reasonsOf(status: RunStatus): Reason[] {
  switch (status.kind) {
    case "paused":
      return [status.why, ...(status.also ?? [])].map(reasonOfPause);
    case "after":
      return [{ ...WHOLE_RUN, ...status }];
    case "queued": {
      const { run, rollout, site, sites } = status;
      return [{ kind: "queued", ...WHOLE_RUN, first: { run, rollout, site, sites } }];
    }
    case "approval":
      return [{ ...status, kind: status.takeovers ? "takeovers" : "approval", sites: NO_SITES } as Reason];
    case "preparing":
    case "moving":
    case "soaking":
    case "quorum": {
      const { offline, held, deferred } = status;
      const figures = { wave: null, ...status, absent: { offline, held, deferred } };
      if (status.kind === "quorum") {
        const kind = status.returning
          ? "reconnecting"
          : status.silent
            ? "silent"
            : status.byDrive
              ? "drives"
              : "quorum";
        return [{ ...figures, kind, sites: offline, visits: status.byDrive } as Reason];
      }
      if (status.kind !== "moving") return [{ ...figures, sites: status.waitingFor } as Reason];
      const kind = status.conflict ? "conflict" : status.broken ? "broken" : status.harm ? "suspect" : "updating";
      return [
        {
          ...figures,
          ...(status.harm && { ...status.harm, trouble: "harm", since: Date.now() }),
          kind,
          sites: status.waitingFor,
        } as Reason,
      ];
    }
    default:
      return [];
  }
}

/** Returns the advice for a run of this rollout that has this pause. */
export function adviceFor(why: PauseReason, rollout: string): string | null | undefined {
  const reason = reasonOfPause(why);
  const run = runOf([memberOf("a")]);
  const sites = run.sites.with(
    reason.sites.first.map(({ site, ...result }) => [site, { ...pendingProgress(0, 0), ...result }]),
  );
  return rowOf(reason).remedy?.(reason, { ...run, rollout, sites }, [reason]);
}
