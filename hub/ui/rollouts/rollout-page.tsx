import type { BundleDetails } from "../../common/contract/bundle.ts";
import type { FleetView, RunView } from "../../common/contract/fleet.ts";
import type { RolloutDetails } from "../../common/contract/rollout.ts";
import { gateSentences } from "../../common/texts/gate-text.ts";
import { formatCount, PHASE, VERB } from "../../common/texts/labels.ts";
import { bundleHref, rolloutHref } from "../../common/texts/links.ts";
import { TimeAgo } from "../parts/clock.tsx";
import { Fold } from "../parts/fold.tsx";
import { Badge } from "../parts/icon.tsx";
import { PageTitle } from "../parts/page-title.tsx";
import { Loading, Notice, Refused } from "../parts/states.tsx";
import { openRunVerb } from "../parts/verb-dialog.tsx";
import { VersionPlot } from "../parts/version-plot.tsx";
import { WaveTrack } from "../parts/wave-track.tsx";
import { useHub } from "../state/hub-answer.ts";
import { Preview } from "./preview.tsx";
import { RunSites } from "./run-sites.tsx";
import { RunTable } from "./run-table.tsx";
import { Waves } from "./waves.tsx";

/** Without `id` the last run of the rollout. */
export function RolloutPage({ fleet, name, id }: { fleet: FleetView; name: string; id: string | undefined }) {
  const current = fleet.runs.findLast((run) => run.rollout === name && (id === undefined || run.id === id));
  const older = useHub<RunView>(
    current === undefined && id !== undefined ? `/api/v1/rollouts/${name}/runs/${id}` : null,
    null,
  );
  const run = current ?? older.data;
  if (run !== null) return <Run run={run} />;
  if (older.refusal !== null) return <Refused refusal={older.refusal} />;
  if (id !== undefined) return <Loading what="the run" />;
  const file = fleet.rollouts.find((rollout) => rollout.name === name);
  return (
    <>
      <PageTitle title={name} above={<a href="/rollouts">Rollouts</a>} />
      <Notice title="This rollout has no run">
        {file === undefined
          ? `There is no rollouts/${name}.yaml in the fleet repository.`
          : (file.refused ?? "It starts soon.")}
      </Notice>
    </>
  );
}

function Run({ run }: { run: RunView }) {
  const sites = run.waves.reduce((sum, wave) => sum + wave.sites.length, 0);
  return (
    <div class={`rollout phase-${run.phase}`}>
      <PageTitle
        title={`${run.bundle} ${run.version}`}
        above={
          <>
            <a href="/rollouts">Rollouts</a> / <a href={rolloutHref(run.rollout)}>{run.rollout}</a> /{" "}
            <code>{run.id}</code>
          </>
        }
      >
        <Badge sign={PHASE[run.phase]} detail={run.step === null ? "" : `: ${run.step}`} />
        <p class="facts">
          {run.back && "Rollback. "}
          {formatCount(sites, "site")} in {formatCount(run.waves.length, "wave")}, started{" "}
          <TimeAgo at={run.startedAt} />
          {run.since !== run.startedAt && (
            <>
              , {PHASE[run.phase].text} <TimeAgo at={run.since} />
            </>
          )}
          . <a href={bundleHref(run.bundle)}>All versions of {run.bundle}</a>
        </p>
      </PageTitle>
      <RunActions run={run} />
      <p class="because">{run.words}</p>
      <Reasons reasons={run.reasons} />
      {run.inCommon?.map(({ trait, words }) => (
        <p key={trait} class="because">
          <b>In common:</b> {words}
        </p>
      ))}
      <section aria-labelledby="waves-title">
        <h2 id="waves-title">Waves</h2>
        <WaveTrack run={run} />
        <Gate run={run} />
        <Waves run={run} />
      </section>
      <RunSites run={run} />
      <History run={run} />
      <div class="folds">
        <Preview run={run} />
        {run.left.length > 0 && (
          <Fold name="left" summary={`${formatCount(run.left.length, "site")} left out`}>
            <ul class="left">
              {run.left.map(({ site, why }) => (
                <li key={site}>
                  <code>{site}</code> {why}
                </li>
              ))}
            </ul>
          </Fold>
        )}
      </div>
    </div>
  );
}

/** The share of the fleet on each version, and the other runs of the rollout. */
function History({ run }: { run: RunView }) {
  const bundle = useHub<BundleDetails>(`/api/v1/bundles/${run.bundle}`, run).data;
  const rollout = useHub<RolloutDetails>(`/api/v1/rollouts/${run.rollout}`, run.phase).data;
  const others = (rollout?.runs ?? []).filter(({ id }) => id !== run.id);
  return (
    <>
      {bundle !== null && bundle.history.times.length > 0 && (
        <section aria-labelledby="history">
          <h2 id="history">Sites on each version</h2>
          <VersionPlot history={bundle.history} />
        </section>
      )}
      {others.length > 0 && (
        <section aria-labelledby="others">
          <h2 id="others">Other runs</h2>
          <RunTable rollout={run.rollout} runs={others} />
        </section>
      )}
    </>
  );
}

function Gate({ run }: { run: RunView }) {
  const sentences = gateSentences(run);
  if (sentences.length === 0) return null;
  return (
    <div class="gate">
      <h3>The gate</h3>
      <ul>
        {sentences.map((text) => (
          <li key={text}>{text}</li>
        ))}
      </ul>
    </div>
  );
}

/** Why sites failed or are not ready. */
function Reasons({ reasons }: Pick<RunView, "reasons">) {
  if (reasons.length === 0) return null;
  return (
    <ul class="reasons">
      {reasons.map(({ code, words, sites, first }) => (
        <li key={`${code} ${words}`}>
          <code>{first.join(" ")}</code>
          {sites > first.length && ` and ${formatCount(sites - first.length, "more site")}`}: {words}
        </li>
      ))}
    </ul>
  );
}

/** What is possible now, and why the rest is not. */
function RunActions({ run }: { run: RunView }) {
  return (
    <>
      {run.verbs.length > 0 && (
        <div class="verbs">
          {run.verbs.map((verb) => (
            <button key={verb} type="button" class={`verb verb-${verb}`} onClick={() => openRunVerb(run, verb)}>
              {VERB[verb]}
            </button>
          ))}
        </div>
      )}
      {run.notNow.length > 0 && (
        <Fold name="not-now" class="not-now" summary="Not possible now">
          <ul>
            {run.notNow.map(({ verb, why }) => (
              <li key={verb}>
                <b>{VERB[verb]}</b>: {why}
              </li>
            ))}
          </ul>
        </Fold>
      )}
    </>
  );
}
