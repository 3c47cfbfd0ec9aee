import { precedingOf } from "../facts/blockers.ts";
import { hasPause, openWave, type Run, withPause } from "../model/run.ts";
import type { GateVerdict } from "./wave-gate.ts";

/**
 * A version without Pods is always healthy, so a person must say that the application may stop.
 * The run pauses once, as soon as its first wave has the version. With `after`, another rollout was
 * that first wave, so the run pauses before it begins.
 */
export function pausedWithoutPods(run: Run, verdict: GateVerdict | null): Run {
  if (!run.stopsPods || hasPause(run, "gate")) return run;
  const { waves } = run.plan;
  const isUpdated = verdict?.kind === "pass" || verdict?.because.kind === "soaking";
  const isPlanned = run.stage.kind === "planned";
  if (!(isPlanned ? precedingOf(run).length > 0 : isUpdated && openWave(run) === 0 && waves.length > 1)) return run;
  const because = {
    kind: "nobody",
    wave: isPlanned ? null : (waves[0]?.name ?? null),
    sites: 0,
    stopsPods: true,
  } as const;
  return withPause({ ...run, stopsPods: undefined }, { kind: "gate", verdict: because });
}
