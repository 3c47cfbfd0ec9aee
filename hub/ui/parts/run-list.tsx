import type { FleetView, RolloutView, RunView } from "../../../shared/api/fleet.ts";
import { forecastSentence } from "../../../shared/texts/forecast-text.ts";
import { stepText } from "../../../shared/texts/gate-text.ts";
import { failedFirst, formatCount, hasFailed, PHASE, phaseLabel, runVersion } from "../../../shared/texts/labels.ts";
import { withLocalTimes } from "../../../shared/texts/time-text.ts";
import { cards, withExplained } from "../state/cards.ts";
import { hubNow, TimeAgo } from "./clock.tsx";
import { RolloutsHead } from "./fleet-pause.tsx";
import { Fold } from "./fold.tsx";
import { Badge, Icon } from "./icon.tsx";
import { runHref } from "./links.ts";
import { Standing, WithCode } from "./summary.tsx";
import { WaveTrack } from "./wave-track.tsx";

const ENDED: ReadonlySet<RunView["phase"]> = new Set<RunView["phase"]>([
  "completed",
  "aborted",
  "superseded",
  "reverted",
]);

/** A longer list of ended runs is folded while other runs are under way. */
const MAX_ENDED = 5;

/** Shows the runs in progress with their waves, followed by the latest runs that have ended. */
export function RunList({ fleet }: { fleet: FleetView }) {
  const onCards = new Set(withExplained(cards.value).map(({ run }) => run));
  const runs = failedFirst(fleet.runs.toReversed(), (run) => run);
  const open = runs.filter(({ phase }) => !ENDED.has(phase));
  const ended = runs.filter(({ phase }) => ENDED.has(phase));
  return (
    <section aria-labelledby="runs-title">
      <RolloutsHead isHidden />
      {open.map((run) => (
        <article
          key={run.id}
          class={`run phase-${run.phase} ${hasFailed(run) ? "has-failed" : ""}`}
          aria-labelledby={`title-${run.id}`}
        >
          <div class="run-head">
            <RunTitle run={run} />
            <Badge sign={phaseLabel(run)} detail={stepText(run)} />
            <span class="quiet">
              started <TimeAgo at={run.startedAt} />
            </span>
            <Standing file={fileOfNewest(run, fleet)} />
          </div>
          {!onCards.has(run.id) && (
            <p class="because">
              <WithCode text={withLocalTimes(run.words, hubNow())} />
            </p>
          )}
          <Forecast run={run} />
          <WaveTrack run={run} />
        </article>
      ))}
      {ended.length > 0 && (
        <Fold
          name="ended"
          class="notices"
          summary={`${formatCount(ended.length, "rollout")} without a run under way`}
          isOpenAtFirst={open.length === 0 || ended.length <= MAX_ENDED}
        >
          <ul class="ended-runs">
            {ended.map((run) => (
              <li key={run.id}>
                <RunTitle run={run} />
                <Badge sign={PHASE[run.phase]} />
                <span class="quiet ended-words">{run.words}</span>
                <span class="quiet">
                  <TimeAgo at={run.since} />
                </span>
                <Standing file={fileOfNewest(run, fleet)} />
              </li>
            ))}
          </ul>
        </Fold>
      )}
    </section>
  );
}

/** Says when the next wave can open, and when the run can end. */
export function Forecast({ run }: { run: RunView }) {
  const text = forecastSentence(run, hubNow());
  return text === null ? null : (
    <p class="forecast">
      <Icon name="clock" /> {text}
    </p>
  );
}

/** Returns the run's rollout, or undefined if that rollout has a newer run. */
export function fileOfNewest({ id, rollout }: RunView, { runs, rollouts }: FleetView): RolloutView | undefined {
  const isNewest = runs.findLast((run) => run.rollout === rollout)?.id === id;
  return isNewest ? rollouts.find(({ name }) => name === rollout) : undefined;
}

function RunTitle({ run }: { run: RunView }) {
  return (
    <h3 id={`title-${run.id}`}>
      <a href={runHref(run)}>
        {run.bundle} <span class="version">{runVersion(run)}</span>
      </a>
      {run.back && <span class="back"> (return)</span>}
    </h3>
  );
}
