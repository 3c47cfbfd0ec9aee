import { releaseName } from "../../shared/texts/labels.ts";
import { approvalWarnings } from "../../shared/waves/approvals.ts";
import { zoneWarnings } from "../../shared/waves/time-zone.ts";
import type { Fleet } from "../fleet/site.ts";
import type { HubFacts } from "../rollout/facts/bundle-facts.ts";
import { jobsOfRollbackRun, keepsVersions } from "../rollout/model/purpose.ts";
import type { Run } from "../rollout/model/run.ts";
import type { SeenRollout } from "../rollout/model/seen-rollout.ts";
import type { RolloutChange } from "../rollout/requests/apply-file.ts";
import { applyChange, withRuns } from "../rollout/requests/apply-file.ts";
import { describeJobs } from "../rollout/status/run-status.ts";
import { notice } from "../store/notice.ts";
import type { Notice } from "../store/store.ts";

export interface AppliedChanges {
  hub: HubFacts;
  /** The hub must remember these facts about the files. */
  rollouts: readonly SeenRollout[];
  notices: readonly Notice[];
}

/** Turns changed rollout files into facts: new runs, reverts, and files that are refused. */
export function applyChanges(
  changes: readonly RolloutChange[],
  hub: HubFacts,
  fleet: Fleet,
  now: number,
): AppliedChanges {
  let applied: AppliedChanges = { hub, rollouts: [], notices: [] };
  for (const change of changes) {
    const { runs, result } = applyChange(change, applied.hub, fleet, now);
    const { seen } = result;
    const before = applied.hub.files.get(seen.name);
    // A refused file is tried again whenever the fleet repository changes.
    const isRepeated = result.kind === "stopped" && before?.sha256 === seen.sha256 && before.refused === seen.refused;
    const refusal =
      result.kind === "stopped" && !isRepeated
        ? [notice(now, "refused", `rollout ${seen.name}: ${result.message}`, result)]
        : [];
    const isStored = isRepeated && before.move?.number === seen.move?.number && before.waitsFor === seen.waitsFor;
    applied = {
      hub: {
        ...withRuns(applied.hub, runs),
        files: new Map(applied.hub.files).set(seen.name, seen),
      },
      rollouts: isStored ? applied.rollouts : [...applied.rollouts, seen],
      notices: [...applied.notices, ...refusal, ...(result.kind === "start" ? startNotices(runs.at(-1) as Run) : [])],
    };
  }
  return applied;
}

export function startNotices(run: Run): Notice[] {
  const { id, spec, plan, startedAt, startedBy } = run;
  const warnings = [...approvalWarnings(spec, plan), ...zoneWarnings(spec)].map((warning) =>
    notice(startedAt, "run", `${id}: ${warning}`),
  );
  return [notice(startedAt, "run", describeStart(run), { who: startedBy }), ...warnings];
}

/** Returns a text such as `pos-2 planned: pos 1.1.0 for 3 sites in 2 waves; committed by ada`. */
function describeStart(run: Run): string {
  const { id, target, plan, sites, startedBy, reason } = run;
  const { waves, left } = plan;
  const excluded = left.length === 0 ? "" : `, ${left.length} left out`;
  const count = `${sites.size} ${sites.size === 1 ? "site" : "sites"}`;
  const size = `${count} in ${waves.length} ${waves.length === 1 ? "wave" : "waves"}`;
  const starter = startedBy === undefined ? "" : `; ${reason === undefined ? "committed" : "started"} by ${startedBy}`;
  const why = reason === undefined ? "" : `: ${reason}`;
  const what = keepsVersions(run) ? "new site records" : releaseName(target);
  return `${id} planned: ${what} for ${size}${excluded}${starter}${why}${describeJobs(jobsOfRollbackRun(run))}`;
}
