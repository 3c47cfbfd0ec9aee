import type { BundleDetails } from "../../../shared/api/bundle.ts";
import type { FleetView, RunView } from "../../../shared/api/fleet.ts";
import type { RolloutDetails } from "../../../shared/api/rollout.ts";
import type { StatusEntry } from "../../../shared/api/status.ts";
import { behindGroups } from "../../../shared/texts/behind-groups.ts";
import { gateSentences, stepText } from "../../../shared/texts/gate-text.ts";
import { formatCount, hasFailed, PHASE, phaseLabel, runVersion } from "../../../shared/texts/labels.ts";
import { otherTrouble, runHeadline } from "../../../shared/texts/run-headline.ts";
import { withLocalTimes } from "../../../shared/texts/time-text.ts";
import { BehindList } from "../parts/behind.tsx";
import { Advice, Cards } from "../parts/cards.tsx";
import { hubNow, TimeAgo } from "../parts/clock.tsx";
import { Commit } from "../parts/commit.tsx";
import { Fold } from "../parts/fold.tsx";
import { Badge } from "../parts/icon.tsx";
import { bundleHref, rolloutHref } from "../parts/links.ts";
import { PageTitle } from "../parts/page-title.tsx";
import { Forecast, fileOfNewest } from "../parts/run-list.tsx";
import { Incomplete, Loading, Notice, Refused } from "../parts/states.tsx";
import { Headline, Standing, WithCode } from "../parts/summary.tsx";
import { VersionPlot } from "../parts/version-plot.tsx";
import { WaveTrack } from "../parts/wave-track.tsx";
import { cards } from "../state/cards.ts";
import { useHub } from "../state/hub-answer.ts";
import { Changes } from "./changes.tsx";
import { Preview } from "./preview.tsx";
import { RunButtons } from "./run-buttons.tsx";
import { RunSites } from "./run-sites.tsx";
import { RunTable } from "./run-table.tsx";

/** Shows the run with this `id`, or the rollout's last run if `id` is undefined. */
export function RolloutPage({ fleet, name, id }: { fleet: FleetView; name: string; id: string | undefined }) {
  const current = fleet.runs.findLast((run) => run.rollout === name && (id === undefined || run.id === id));
  const older = useHub<RunView>(
    current === undefined && id !== undefined ? `/api/v1/rollouts/${name}/runs/${id}` : null,
    null,
  );
  const run = current ?? older.data;
  if (run !== null) return <Run run={run} fleet={fleet} />;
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

function Run({ run, fleet }: { run: RunView; fleet: FleetView }) {
  const file = fileOfNewest(run, fleet);
  const remark = otherTrouble(run);
  const ownCards = cards.value
    .filter((card) => file !== undefined && isAbout(card, run))
    .map((card) => ({ ...card, explains: card.explains.filter((explained) => explained.run !== run.id) }));
  const sites = run.waves.reduce((sum, wave) => sum + wave.sites.length, 0);
  const bundle = useHub<BundleDetails>(`/api/v1/bundles/${run.bundle}`, run).data;
  const rollout = useHub<RolloutDetails>(`/api/v1/rollouts/${run.rollout}`, run.phase).data;
  return (
    <div class={`rollout phase-${run.phase} ${hasFailed(run) ? "has-failed" : ""}`}>
      <PageTitle
        title={`${run.bundle} ${runVersion(run)}`}
        above={
          <>
            <a href="/rollouts">Rollouts</a> / <a href={rolloutHref(run.rollout)}>{run.rollout}</a> /{" "}
            <code>{run.id}</code>
          </>
        }
      >
        <Badge sign={phaseLabel(run)} detail={stepText(run)} />
        <p class="facts">
          {run.back && "Return to an earlier version. "}
          {formatCount(sites, "site")} in {formatCount(run.waves.length, "wave")}, started{" "}
          <TimeAgo at={run.startedAt} />
          {run.since !== run.startedAt && run.phase !== "rolling" && (
            <>
              , {PHASE[run.phase].text} <TimeAgo at={run.since} />
            </>
          )}
          . <a href={bundleHref(run.bundle)}>All versions of {run.bundle}</a>
        </p>
        <Commit published={bundle?.versions.find(({ published }) => published?.digest === run.digest)?.published} />
        <Origin run={run} bundle={bundle} rollout={rollout} />
        <Standing file={file} />
      </PageTitle>
      <RunHeadline run={run} />
      <div class="because">
        <WithCode text={withLocalTimes(run.words, hubNow())} />
        <Reasons reasons={run.reasons} />
      </div>
      <Forecast run={run} />
      <Cards cards={ownCards} hasButtons={false} />
      {run.inCommon?.map(({ trait, words }) => (
        <p key={trait} class="in-common">
          <b>In common:</b> {words}
        </p>
      ))}
      <RunButtons run={run} file={file} />
      <Advice text={run.next} hasButtons />
      {remark !== null && <p class="quiet in-common">{remark}</p>}
      {file && <SitesBehind sites={fleet.sites} rollout={run.rollout} />}
      {run.recordsOnly !== true && <Changes key={run.id} run={run} />}
      <section aria-labelledby="waves-title">
        <h2 id="waves-title">Waves</h2>
        <WaveTrack run={run} />
        <Gate run={run} />
      </section>
      <RunSites run={run} />
      <History run={run} bundle={bundle} rollout={rollout} />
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

function RunHeadline({ run }: { run: RunView }) {
  const headline = runHeadline(run);
  if (headline === null) return null;
  const icon = headline.tone === "good" ? "check" : headline.tone === "none" ? "ring" : "bang";
  return <Headline sign={{ ...headline, icon }} />;
}

/** The page tells the run's own state, so it needs only the cards of its file and its crashes. */
function isAbout(card: StatusEntry, run: RunView): boolean {
  if (card.run !== undefined || card.sites.count > 0) return false;
  return card.rollout === undefined
    ? card.bundle === run.bundle && run.crashes !== undefined
    : card.rollout === run.rollout || card.steps.some((step) => step.run?.id === run.id);
}

function SitesBehind({ sites, rollout }: Pick<FleetView, "sites"> & { rollout: string }) {
  const groups = behindGroups(sites)
    .filter((group) => group.rollout === rollout)
    .map((group) => (group.next === null ? group : { ...group, message: `${group.message}. ${group.next}` }));
  if (groups.length === 0) return null;
  return (
    <section aria-labelledby="behind">
      <div class="section-head">
        <h2 id="behind">Sites that are behind</h2>
      </div>
      <BehindList groups={groups} />
    </section>
  );
}

/** `bundle` and `rollout` are null until the hub has responded. */
interface Surroundings {
  run: RunView;
  bundle: BundleDetails | null;
  rollout: RolloutDetails | null;
}

/**
 * Shows who released the version. Git does not verify authors, so the signing keys are named too.
 */
function Origin({ run, bundle, rollout }: Surroundings) {
  const summary = rollout?.runs.find(({ id }) => id === run.id);
  if (summary === undefined) return null;
  const { startedBy, reason, commit } = summary;
  const published = bundle?.versions.find((version) => version.published?.digest === run.digest)?.published;
  const keys = published?.signedBy ?? [];
  return (
    <p class="facts">
      {reason === null ? "Released" : "Started"}
      {startedBy !== null && (
        <>
          {" "}
          by <b>{startedBy}</b>
        </>
      )}{" "}
      with commit <code title={commit}>{commit.slice(0, 10)}</code>
      {reason !== null && `: ${reason}`}.
      {keys.length > 0 && ` Signed with the ${keys.length === 1 ? "key" : "keys"} ${keys.join(", ")}.`}
    </p>
  );
}

/** Shows how many sites ran each version, and the other runs of the rollout. */
function History({ run, bundle, rollout }: Surroundings) {
  const others = (rollout?.runs ?? []).filter(({ id }) => id !== run.id);
  return (
    <>
      {bundle !== null && bundle.history.times.length > 0 && (
        <section aria-labelledby="history">
          <h2 id="history">Sites on each version</h2>
          <VersionPlot bundle={bundle} since={run.startedAt} />
        </section>
      )}
      {others.length > 0 && (
        <section aria-labelledby="others">
          <h2 id="others">Other runs</h2>
          <RunTable rollout={run.rollout} runs={others} />
        </section>
      )}
      <Incomplete what="runs" since={rollout?.completeSince} />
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

/** Shows why sites failed or are not ready. */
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
