import type { FleetView, RunView } from "../../common/contract/fleet.ts";
import { failedFirst, hasFailed, PHASE, phaseLabel } from "../../common/texts/labels.ts";
import { runHref } from "../../common/texts/links.ts";
import { TimeAgo } from "./clock.tsx";
import { FleetPauses, PauseButtons } from "./fleet-pause.tsx";
import { Badge } from "./icon.tsx";
import { WithCode } from "./summary.tsx";
import { WaveTrack } from "./wave-track.tsx";

const ENDED: ReadonlySet<RunView["phase"]> = new Set<RunView["phase"]>([
  "completed",
  "aborted",
  "superseded",
  "reverted",
]);

/** Shows the runs in progress with their waves, followed by the latest runs that have ended. */
export function RunList({ fleet, isHeading = true }: { fleet: FleetView; isHeading?: boolean }) {
  const runs = failedFirst(fleet.runs.toReversed(), (run) => run);
  const open = runs.filter(({ phase }) => !ENDED.has(phase));
  const ended = runs.filter(({ phase }) => ENDED.has(phase));
  return (
    <section aria-labelledby="runs-title">
      <div class="section-head">
        <h2 id="runs-title" class={isHeading ? "" : "hidden"}>
          Rollouts
        </h2>
        <PauseButtons fleet={fleet} />
      </div>
      <FleetPauses fleet={fleet} />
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
            <Badge sign={phaseLabel(run)} detail={run.step === null ? "" : `: ${run.step}`} />
            <span class="quiet">
              <TimeAgo at={run.since} />
            </span>
          </div>
          <p class="because">
            <WithCode text={run.words} />
          </p>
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
            </li>
          ))}
        </ul>
      )}
    </section>
  );
}

function RunTitle({ run }: { run: RunView }) {
  return (
    <h3 id={`title-${run.id}`}>
      <a href={runHref(run)}>
        {run.bundle} <span class="version">{run.version}</span>
      </a>
      {run.back && <span class="back"> (rollback)</span>}
    </h3>
  );
}
