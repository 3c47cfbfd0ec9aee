import type { SiteOutcome } from "../../../shared/documents/rollout.ts";
import { formatExactDuration } from "../../../shared/format-duration.ts";
import type { RunView, WaveView } from "../../common/contract/fleet.ts";
import { STATE_LABELS } from "../../common/findings/site-state.ts";
import { waveState } from "../../common/texts/gate-text.ts";
import { formatCount, type Tone } from "../../common/texts/labels.ts";

const UPDATING: readonly SiteOutcome[] = ["notified", "applying", "verifying"];

/** These parts fill a wave's bar from left to right. The rest of the bar is the pending sites. */
const PARTS: readonly { tone: Tone; text: string; outcomes: readonly SiteOutcome[] }[] = [
  { tone: "good", text: "succeeded", outcomes: ["succeeded"] },
  { tone: "moving", text: "updating", outcomes: UPDATING },
  { tone: "bad", text: "failed", outcomes: ["failed", "timedOut"] },
  { tone: "warn", text: "rolled back", outcomes: ["reverted"] },
  { tone: "away", text: "not counted", outcomes: ["offline", "held", "deferred", "ahead", "skipped", "ineligible"] },
];

/** Shows the waves side by side, each with its gate. The colours end where the run has got to. */
export function WaveTrack({ run }: { run: RunView }) {
  return (
    <ol class="track" aria-label={`Waves of ${run.bundle} ${run.version}`}>
      {run.waves.map((wave) => (
        <TrackWave key={wave.name} run={run} wave={wave} />
      ))}
    </ol>
  );
}

function TrackWave({ run, wave }: { run: RunView; wave: WaveView }) {
  const { name, state, success, soakSeconds, sites } = wave;
  const noted = (wanted: string) =>
    sites.filter(({ note, outcome }) => note === wanted && UPDATING.includes(outcome)).length;
  const parts = PARTS.flatMap(({ tone, text, outcomes }): { tone: Tone; text: string; count: number }[] => {
    const count = countOf(wave, outcomes);
    if (tone !== "moving") return [{ tone, text, count }];
    const [unhealthy, offline] = [noted("unhealthy"), noted("disconnected")];
    return [
      { tone, text, count: count - unhealthy - offline },
      { ...STATE_LABELS.unhealthy, count: unhealthy },
      { ...STATE_LABELS.offline, count: offline },
    ];
  }).filter(({ count }) => count > 0);
  const soak = soakSeconds === 0 ? "" : ` for ${formatExactDuration(soakSeconds)}`;
  return (
    // A wave of 5,000 sites is drawn wider than a wave of 5, but not a thousand times as wide.
    <li class={`track-wave track-${state}`} style={{ flexGrow: 2 + Math.log10(Math.max(1, sites.length)) }}>
      <span class="track-name">
        <b>{name}</b> <span class="track-state">{waveState(run, wave)}</span>
      </span>
      <span class="track-bar" aria-hidden="true">
        {parts.map(({ tone, text, count }) => (
          <span key={text} class={`track-part tone-${tone}`} style={{ width: `${(100 * count) / sites.length}%` }} />
        ))}
      </span>
      <span class="track-counts">
        {parts.map(({ tone, text, count }) => (
          <span key={text} class={`track-count tone-${tone}`}>
            {count.toLocaleString("en")} {text}
          </span>
        ))}
        <span>
          {parts.length > 0 && "of "}
          {formatCount(sites.length, "site")}
        </span>
      </span>
      <span class="track-gate">
        The gate needs {success} healthy{soak}
        {wave.approvals !== undefined && `, with ${formatCount(wave.approvals, "approval")}`}
      </span>
    </li>
  );
}

function countOf({ counts }: WaveView, outcomes: readonly SiteOutcome[]): number {
  return outcomes.reduce((sum, outcome) => sum + (counts[outcome] ?? 0), 0);
}
