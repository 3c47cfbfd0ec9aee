import type { RunView, WaveView } from "../api/fleet.ts";
import { formatExactDuration } from "../format-duration.ts";
import { formatCount, formatDuration } from "./labels.ts";
import { isOrAre } from "./site-health.ts";

type Away = { count: number };

/** Explains the numbers at the gate that the run waits for, with one sentence for each number. */
export function gateSentences(run: Pick<RunView, "because" | "waves">): string[] {
  const { because } = run;
  if ("offline" in because && because.partial) {
    return ["The gate also counts sites of others, so its figures are not shown.", ...notCounted(because)];
  }
  switch (because.kind) {
    case "preparing":
      return [
        `${because.ready} of ${formatCount(because.of, "site")} passed the dry run; ${because.needed} must.`,
        ...notCounted(because),
      ];
    case "moving":
    case "soaking": {
      const { wave, healthy, of, needed } = because;
      if ("conflict" in because)
        return [
          `Wave ${wave} cannot pass while its sites have the same objects in another bundle.`,
          ...notCounted(because),
        ];
      if ("harm" in because)
        return [
          `${because.harm.bundle ?? "Another bundle"} must be healthy again at ${formatCount(needed - healthy, "more site")} before the run goes on.`,
        ];
      if ("broken" in because) {
        return [
          `Wave ${wave} had passed, but now has only ${formatCount(healthy, "healthy site")} of the ${of} that count.`,
          `${needed - healthy} more must be healthy again before the run goes on.`,
        ];
      }
      const next = nextWave(run, wave);
      const then = next === null ? "the run completes" : `wave ${next} opens`;
      return [
        `${healthy} of the ${formatCount(of, "site")} that ${of === 1 ? "counts" : "count"} in wave ${wave} ${isOrAre(healthy)} healthy.`,
        healthy < needed
          ? `${needed - healthy} more must be healthy before ${then}.`
          : `That is enough: ${needed} ${isOrAre(needed)} needed.`,
        ...(because.kind === "soaking"
          ? [
              `The newest of them has been healthy for ${formatDuration(because.shortestSeconds)}; after ${formatExactDuration(because.soakSeconds)}, ${then}.`,
            ]
          : []),
        ...notCounted(because),
      ];
    }
    case "quorum":
      if (because.silent)
        return [
          `Wave ${because.wave} had passed, but the hub now hears only ${because.counted} of its ${formatCount(because.of, "updated site")}, and needs ${because.needed}.`,
        ];
      if (because.byDrive) return ["Reports from USB drives pass no gate, so a person must promote the wave."];
      return [
        `${because.counted} of ${formatCount(because.of, "site")} can be counted now; ${because.needed} ${isOrAre(because.needed)} needed to decide.`,
        ...notCounted(because),
      ];
    case "approval": {
      const missing = because.needed - because.given.length;
      const given = because.given.length === 0 ? "" : ` Given: ${because.given.join(", ")}.`;
      const notBy = because.notBy === null ? "" : ` ${because.notBy} started the run, and cannot approve it.`;
      return [`${formatCount(missing, "approval")} missing.${given}${notBy}`];
    }
    default:
      return [];
  }
}

function notCounted({ offline, held, deferred }: { offline: Away; held: Away; deferred: Away }): string[] {
  const parts = [
    [offline.count, "offline"],
    [held.count, "held or suspended"],
    [deferred.count, "waiting for their window, a delay, an approval, another bundle or a stopped workload"],
  ] as const;
  const present = parts.filter(([count]) => count > 0).map(([count, text]) => `${count} ${text}`);
  return present.length === 0 ? [] : [`Not counted: ${present.join(", ")}.`];
}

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
  return step === null ? "" : `: wave ${wave} ${STEPS[step]}`;
}

export function nextWave({ waves }: Pick<RunView, "waves">, name: string | null): string | null {
  const index = name === null ? -1 : waves.findIndex((wave) => wave.name === name);
  return waves[index + 1]?.name ?? null;
}
