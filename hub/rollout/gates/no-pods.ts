import { precedingOf } from "../facts/blockers.ts";
import { hasPause, openWave, type Run, withPause } from "../model/run.ts";
import type { GateVerdict } from "./wave-gate.ts";

/**
 * A version without Pods is always healthy, so a person must say that the application may stop.
 * The run pauses once, as soon as its first wave has the version.
 */
export function pausedWithoutPods(run: Run, verdict: GateVerdict | null): Run {
  const [first, second] = run.plan.waves;
  const isUpdated = verdict?.kind === "pass" || verdict?.because.kind === "soaking";
  return first && second && isUpdated && openWave(run) === 0 ? (pauseAt(run, first.name) ?? run) : run;
}

/** With `after`, another rollout was the first wave. Returns null if the run may begin. */
export function pausedBeforeFirstWave(run: Run): Run | null {
  return precedingOf(run).length > 0 ? pauseAt(run, null) : null;
}

function pauseAt(run: Run, wave: string | null): Run | null {
  if (!run.stopsPods || hasPause(run, "gate")) return null;
  const verdict = { kind: "nobody", wave, sites: 0, stopsPods: true } as const;
  return withPause({ ...run, stopsPods: undefined }, { kind: "gate", verdict });
}
