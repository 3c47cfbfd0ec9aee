import type { BundleStages, Stage } from "../../../shared/api/status.ts";
import {
  leadingStage,
  nextText,
  progressText,
  stageLabel,
  stageName,
} from "../../../shared/findings/status/stage-text.ts";
import { formatCount } from "../../../shared/texts/labels.ts";
import { hubNow, TimeAgo } from "./clock.tsx";
import { Icon } from "./icon.tsx";
import { rolloutHref } from "./links.ts";

/** Draws the way of a version through the rollouts of its bundle, from left to right. */
export function Stages({ row, isLarge = false }: { row: BundleStages; isLarge?: boolean }) {
  const { version } = leadingStage(row);
  const namesWaves = isLarge || row.stages.flat().length === 1;
  return (
    <ol class={isLarge ? "stages stages-large" : "stages"} aria-label={`Stages of ${row.bundle}`}>
      {row.stages.map((level) => (
        <li key={level[0]?.rollout} class={level.every(({ waves }) => waves.length === 0) ? "stages-at-rest" : ""}>
          {level.map((stage) => (
            <a key={stage.rollout} class={`stage tone-${stageLabel(stage).tone}`} href={rolloutHref(stage.rollout)}>
              <span class="stage-head">
                <b>{stageName(stage, row.bundle)}</b>{" "}
                {(isLarge || stage.version !== version) && <code>{stage.version}</code>}{" "}
                <span class="stage-state">
                  <Icon name={stageLabel(stage).icon} /> {progressText(stage)}
                </span>
              </span>
              {stage.waves.length > 0 && <Waves waves={stage.waves} hasNames={namesWaves} />}
              {isLarge && <Details stage={stage} />}
            </a>
          ))}
        </li>
      ))}
    </ol>
  );
}

function Waves({ waves, hasNames }: Pick<Stage, "waves"> & { hasNames: boolean }) {
  return (
    <span class="stage-waves">
      {waves.map(({ name, isOpen, all, done, failed }) => (
        <span key={name} class={isOpen ? "stage-open" : ""} style={{ flexGrow: 2 + Math.log10(Math.max(1, all)) }}>
          <span class="track-bar" aria-hidden="true">
            {done > 0 && <span class="track-part tone-good" style={{ width: `${(100 * done) / all}%` }} />}
            {failed > 0 && <span class="track-part tone-bad" style={{ width: `${(100 * failed) / all}%` }} />}
          </span>
          {hasNames && `${name}: ${done.toLocaleString("en")} of ${all.toLocaleString("en")}`}
        </span>
      ))}
    </span>
  );
}

function Details({ stage }: { stage: Stage }) {
  const { since, behind, state } = stage;
  const next = nextText([stage], hubNow());
  if (since === undefined) return null;
  return (
    <span class="quiet">
      {state === "done" ? "completed" : "last step"} <TimeAgo at={since} />
      {next !== null && `, ${next}`}
      {behind > 0 && `, ${formatCount(behind, "site")} behind`}
    </span>
  );
}
