import type { RunView, WaveView } from "../contract/api/fleet.ts";

/**
 * Returns the state to show for a wave. The API still calls a wave `open` if its run has stopped.
 */
export function waveState({ phase }: Pick<RunView, "phase">, { state }: Pick<WaveView, "state">): string {
  if (state === "passed") return state;
  if (phase === "paused") return state === "open" ? "paused" : state;
  if (!["reverting", "reverted", "aborted", "superseded"].includes(phase)) return state;
  return state === "open" ? "stopped" : "not started";
}

const STEPS = { opening: "is being updated", soaking: "soaks", gating: "waits at its gate" } as const;

/** Continues the name of the run's phase, as in `rolling: wave canary soaks`. */
export function stepText({ step, wave }: Pick<RunView, "step" | "wave">): string {
  return step === null ? "" : `: wave ${wave} ${STEPS[step] ?? step}`;
}

export function nextWave({ waves }: Pick<RunView, "waves">, name: string | null): string | null {
  const index = name === null ? -1 : waves.findIndex((wave) => wave.name === name);
  return waves[index + 1]?.name ?? null;
}
