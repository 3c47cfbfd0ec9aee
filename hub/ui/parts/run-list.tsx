import type { FleetView, RolloutView, RunView } from "../../common/contract/fleet.ts";
import { stepText } from "../../common/texts/gate-text.ts";
import { failedFirst, hasFailed, PHASE, phaseLabel, runVersion } from "../../common/texts/labels.ts";
import { runHref } from "../../common/texts/links.ts";
import { TimeAgo } from "./clock.tsx";
import { PauseButtons, PlannedFreezes, ResumeButton, resumeButtonName } from "./fleet-pause.tsx";
import { Badge } from "./icon.tsx";
import { withButtonNames } from "./page-words.ts";
import { Standing, WithCode } from "./summary.tsx";
import { WaveTrack } from "./wave-track.tsx";

const ENDED: ReadonlySet<RunView["phase"]> = new Set<RunView["phase"]>([
  "completed",
  "aborted",
  "superseded",
  "reverted",
]);

interface Props {
  fleet: FleetView;
  /** The top of the page already says what has happened in these runs. */
  told?: readonly RunView[];
  isHeading?: boolean;
}

/** Shows the runs in progress with their waves, followed by the latest runs that have ended. */
export function RunList({ fleet, told = [], isHeading = true }: Props) {
  const runs = failedFirst(fleet.runs.toReversed(), (run) => run);
  const open = runs.filter(({ phase }) => !ENDED.has(phase));
  const ended = runs.filter(({ phase }) => ENDED.has(phase));
  return (
    <section aria-labelledby="runs-title">
      <div class="section-head">
        <h2 id="runs-title" class={isHeading ? "" : "hidden"}>
          Rollouts
        </h2>
        <ResumeButton fleet={fleet} />
        <PauseButtons fleet={fleet} />
      </div>
      <PlannedFreezes fleet={fleet} />
      {runs.length === 0 && (
        <p class="quiet">No runs yet. To start one, change the version in a rollout file of the fleet repository.</p>
      )}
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
              <TimeAgo at={run.since} />
            </span>
            <Standing file={fileOfNewest(run, fleet)} />
          </div>
          {!told.includes(run) && (
            <p class="because">
              <WithCode text={withButtonNames(run.words, resumeButtonName(fleet))} />
            </p>
          )}
          <WaveTrack run={run} />
        </article>
      ))}
      {ended.length > 0 && (
        <ul class="ended-runs">
          {ended.map((run) => (
            <li key={run.id}>
              <RunTitle run={run} />
              <Badge sign={PHASE[run.phase]} />
              <span class="quiet ended-words">{run.words.replace(/^Completed: /, "")}</span>
              <span class="quiet">
                <TimeAgo at={run.since} />
              </span>
              <Standing file={fileOfNewest(run, fleet)} />
            </li>
          ))}
        </ul>
      )}
    </section>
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
