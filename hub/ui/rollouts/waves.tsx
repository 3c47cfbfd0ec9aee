import type { RunView, WaveView } from "../../common/contract/fleet.ts";
import { CODE_TEXT } from "../../common/texts/code-text.ts";
import { waveState } from "../../common/texts/gate-text.ts";
import { outcomeLabel, STAGES } from "../../common/texts/labels.ts";
import { siteHref } from "../../common/texts/links.ts";
import { Icon } from "../parts/icon.tsx";

/** A larger wave shows only numbers, and so does one that has not begun. */
const MAX_NAMED = 20;

/** One row per wave, and a column for each step. The sites of a small wave move through them. */
export function Waves({ run }: { run: RunView }) {
  return (
    <ol class="lanes" aria-label="Sites of each wave by step">
      {run.waves.map((wave) => (
        <Wave key={wave.name} run={run} wave={wave} />
      ))}
    </ol>
  );
}

function Wave({ run, wave }: { run: RunView; wave: WaveView }) {
  const { name, state } = wave;
  return (
    <li class={`lane lane-${state}`}>
      <div class="lane-head">
        <b>{name}</b> <span class="lane-state">{waveState(run, wave)}</span>
      </div>
      <dl class="stages">
        {STAGES.map((stage) => (
          <Stage key={stage.title} stage={stage} wave={wave} />
        ))}
      </dl>
    </li>
  );
}

function Stage({ stage, wave }: { stage: (typeof STAGES)[number]; wave: WaveView }) {
  const sites = wave.sites.filter(({ outcome }) => stage.outcomes.includes(outcome));
  return (
    <div class={`stage ${sites.length === 0 ? "stage-empty" : ""}`}>
      <dt>{stage.title}</dt>
      <dd>
        <span class="stage-count">{sites.length.toLocaleString("en")}</span>
        {sites.length > 0 && wave.sites.length <= MAX_NAMED && wave.state !== "waiting" && (
          <ul class="dots">
            {sites.map(({ site, outcome, code, note }) => {
              const { tone, icon, text } = outcomeLabel({ outcome, code, note });
              const title = `${site} ${text}${code === null ? "" : `: ${CODE_TEXT[code]}`}`;
              return (
                <li key={site}>
                  <a class={`dot tone-${tone}`} href={siteHref(site)} title={title} aria-label={title}>
                    <Icon name={icon} />
                    {site}
                  </a>
                </li>
              );
            })}
          </ul>
        )}
      </dd>
    </div>
  );
}
