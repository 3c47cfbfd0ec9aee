import type { BundleStages, Stage } from "../../../../shared/contract/api/status.ts";
import { rolloutHref } from "../../../../shared/findings/status/links.ts";
import {
  leadingStage,
  nextText,
  progressText,
  stageLabel,
  stageName,
} from "../../../../shared/findings/status/stage-text.ts";
import { formatCount } from "../../../../shared/texts/labels.ts";
import { Bar } from "./bar.tsx";
import { hubNow, TimeAgo } from "./clock.tsx";
import { Icon } from "./icon.tsx";

/** Draws the way of a version through the rollouts of its bundle, from left to right. */
export function Stages({ row, isLarge = false, current }: { row: BundleStages; isLarge?: boolean; current?: string }) {
  const { version } = leadingStage(row);

  return (
    <ol class={isLarge ? "stages stages-large" : "stages"} aria-label={`Stages of ${row.bundle}`}>
      {row.stages.map((level) => (
        <li key={level[0]?.rollout} class={level.every(({ waves }) => waves.length === 0) ? "stages-at-rest" : ""}>
          {level.map((stage) => (
            <a
              key={stage.rollout}
              class={`stage tone-${stageLabel(stage).tone}`}
              href={rolloutHref(stage.rollout)}
              aria-current={stage.rollout === current ? "true" : undefined}
            >
              <span class="stage-head">
                <b>{stageName(stage, row.bundle)}</b>{" "}
                {(isLarge || stage.version !== version) && <span class="quiet">{stage.version}</span>}{" "}
                <span class="stage-state">
                  <Icon name={stageLabel(stage).icon} /> {progressText(stage)}
                </span>
              </span>
              {stage.waves.length > 0 && <Progress {...stage} />}
              {isLarge && <Details stage={stage} />}
            </a>
          ))}
        </li>
      ))}
    </ol>
  );
}

function Progress({ waves, state }: Stage) {
  // After a revert, the sites that have rolled back have not failed.
  const isReverted = state === "reverting" || state === "reverted";
  const sum = (key: "all" | "done" | "failed"): number => waves.reduce((count, wave) => count + wave[key], 0);
  return (
    <Bar
      total={sum("all")}
      parts={[
        { tone: isReverted ? "warn" : "good", count: sum("done") },
        { tone: isReverted ? "away" : "bad", count: sum("failed") },
      ]}
    />
  );
}

function Details({ stage }: { stage: Stage }) {
  const { since, behind, state } = stage;
  const next = nextText([stage], hubNow());
  if (since === undefined) return null;
  return (
    <span class="quiet">
      {stage.waves.map(({ name, isOpen }) => isOpen && `wave ${name}, `)}
      {state === "done" ? "completed" : "last step"} <TimeAgo at={since} />
      {next !== null && `, ${next}`}
      {behind > 0 && `, ${formatCount(behind, "site")} behind`}
    </span>
  );
}
