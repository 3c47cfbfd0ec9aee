/** This file says when one site gets a commit. */

import type { CommitList, CommitStage } from "../../../shared/contract/api/commits.ts";
import { formatTimestamp } from "../../../shared/contract/documents/schema-types.ts";
import { openingsOf } from "../../../shared/waves/start-times.ts";
import type { FleetMember } from "../../fleet/site.ts";
import { runSchedules } from "../runs/run-schedules.ts";
import type { Snapshot } from "../snapshot.ts";
import { sitesWithCommit } from "./find-commits.ts";

export function commitsAtSite({ now, commits }: CommitList, member: FleetMember, snapshot: Snapshot): CommitList {
  const scheduleOf = runSchedules(snapshot);
  const atSite = (commit: string, { rollout, state, waiting }: CommitStage): CommitStage["atSite"] => {
    const seen = snapshot.runs.findLast(({ run }) => run.rollout === rollout);
    const progress = seen?.run.sites.get(member.id);
    if (seen === undefined || progress === undefined || progress.outcome === "ineligible") return undefined;
    if (sitesWithCommit(commit, rollout, snapshot).has(member.id)) return { hasIt: true };
    const { plan, spec } = seen.run;
    // The hub chooses the waves of a version that waits only when it starts.
    const wave = state === "rolling" ? plan.waves[progress.wave]?.name : undefined;
    const ofWave = scheduleOf(seen)?.waves.find(({ name }) => name === wave)?.at;
    const turn = waiting?.startsAt === undefined ? ofWave : Date.parse(waiting.startsAt);
    if (turn === undefined || !Number.isFinite(turn)) return { hasIt: false, wave };
    const isEmergency = state === "rolling" && spec.lane === "emergency";
    const opening = isEmergency ? turn : openingsOf(spec.windows, snapshot.freezes ?? [])(member.labels, turn).from;
    return { hasIt: false, wave, startsAt: Number.isFinite(opening) ? formatTimestamp(opening) : undefined };
  };
  return {
    now,
    commits: commits.map((commit) => ({
      ...commit,
      stages: commit.stages.map((stage) => ({ ...stage, atSite: atSite(commit.id, stage) })),
    })),
  };
}
