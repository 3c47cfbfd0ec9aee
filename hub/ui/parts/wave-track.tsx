import type { RunView, WaveView } from "../../../shared/api/fleet.ts";
import { formatExactDuration } from "../../../shared/format-duration.ts";
import { waveState } from "../../../shared/texts/gate-text.ts";
import { formatCount, releaseName } from "../../../shared/texts/labels.ts";
import { fleetView } from "../state/hub-stream.ts";
import { crashingSites, waveParts } from "./wave-parts.ts";

/** Shows the waves side by side, each with its gate. The colours end where the run has got to. */
export function WaveTrack({ run }: { run: RunView }) {
  const crashing = crashingSites(run, fleetView.value?.sites ?? []);
  return (
    <ol class="track" aria-label={`Waves of ${releaseName(run)}`}>
      {run.waves.map((wave) => (
        <TrackWave key={wave.name} run={run} wave={wave} crashing={crashing} />
      ))}
    </ol>
  );
}

function TrackWave({ run, wave, crashing }: { run: RunView; wave: WaveView; crashing: ReadonlySet<string> }) {
  const { name, state, success, soakSeconds, sites } = wave;
  const parts = waveParts(wave, crashing);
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
