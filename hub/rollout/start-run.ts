import { createPlan } from "../common/waves/create-plan.ts";
import { jobsOfDowngrades } from "../common/waves/finished-jobs.ts";
import type { Plan } from "../common/waves/plan.ts";
import type { FleetMember } from "../fleet/site.ts";
import type { Run } from "./run.ts";
import { ProgressMap } from "./sites/progress-map.ts";
import { pendingProgress, type SiteProgress } from "./sites/site-progress.ts";
import { firstUnchangedWave } from "./unchanged-waves.ts";

type Given =
  | "id"
  | "rollout"
  | "commit"
  | "committedAt"
  | "spec"
  | "target"
  | "back"
  | "highest"
  | "takenBack"
  | "aborted"
  | "repeats"
  | "startedBy"
  | "author"
  | "reason"
  | "place"
  | "known";
export type NewRun = Pick<Run, Given> & { seed: string };

/** A run before its first step, with its plan. Throws what `createPlan` throws. */
export function startRun({ seed, ...run }: NewRun, fleet: readonly FleetMember[], now: number): Run {
  const plan = createPlan(run.spec, run.target, fleet, seed);
  const ran = run.back ? jobsOfDowngrades(plan, fleet, run.target) : [];
  return {
    ...run,
    ...(ran.length > 0 && { ran }),
    ...(run.back && { unchangedFrom: firstUnchangedWave(plan, fleet, run.target) }),
    plan,
    startedAt: now,
    phase: { kind: "planned" },
    sites: initialProgress(plan, now),
  };
}

export function initialProgress({ waves }: Plan, startedAt: number): ProgressMap {
  return ProgressMap.of(
    waves.flatMap(({ sites }, wave) =>
      sites.map((site): [string, SiteProgress] => [site, pendingProgress(wave, startedAt)]),
    ),
  );
}
