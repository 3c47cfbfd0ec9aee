import type { BundleDetails } from "../../common/contract/bundle.ts";
import type { FleetView, RunView } from "../../common/contract/fleet.ts";
import type { RolloutDetails } from "../../common/contract/rollout.ts";
import { behindGroups } from "../../common/texts/behind-groups.ts";
import { crashDetails } from "../../common/texts/crash-items.ts";
import { forecastSentence } from "../../common/texts/forecast-text.ts";
import { gateSentences, stepText } from "../../common/texts/gate-text.ts";
import { formatCount, hasFailed, PHASE, phaseLabel, runVersion } from "../../common/texts/labels.ts";
import { bundleHref, rolloutHref, sitesHref } from "../../common/texts/links.ts";
import { otherTrouble, runHeadline } from "../../common/texts/run-headline.ts";
import { BehindList } from "../parts/behind.tsx";
import { TimeAgo } from "../parts/clock.tsx";
import { Fold } from "../parts/fold.tsx";
import { Badge, Icon } from "../parts/icon.tsx";
import { PageTitle } from "../parts/page-title.tsx";
import { withButtonNames } from "../parts/page-words.ts";
import { fileOfNewest } from "../parts/run-list.tsx";
import { Loading, Notice, Refused } from "../parts/states.tsx";
import { Standing, WithCode } from "../parts/summary.tsx";
import { VersionPlot } from "../parts/version-plot.tsx";
import { WaveTrack } from "../parts/wave-track.tsx";
import { useHub } from "../state/hub-answer.ts";
import { Changes } from "./changes.tsx";
import { Preview } from "./preview.tsx";
import { buttonNames, RunButtons } from "./run-buttons.tsx";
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
  const buttons = buttonNames({ run, file });
  const [times, remark] = [forecastSentence(run, Date.parse(fleet.now)), otherTrouble(run)];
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
          {run.since !== run.startedAt && (
            <>
              , {PHASE[run.phase].text} <TimeAgo at={run.since} />
            </>
          )}
          . <a href={bundleHref(run.bundle)}>All versions of {run.bundle}</a>
        </p>
        <Origin run={run} bundle={bundle} rollout={rollout} />
        <Standing file={file} />
      </PageTitle>
      <Headline run={run} />
      <div class="because">
        <WithCode text={withButtonNames(run.words, buttons)} />
        <Reasons reasons={run.reasons} />
      </div>
      {times !== null && <p class="forecast">{times}</p>}
      {run.crashes?.map((each) => (
        <p
          key={`${each.digest} ${each.values}`}
          class={`site-reason run-crashes tone-${each.verdict === "watched" ? "warn" : "bad"}`}
        >
          <span>
            {crashDetails(each)}{" "}
            {!run.next?.includes(each.next) && <WithCode text={withButtonNames(each.next, buttons)} />}
          </span>
          {each.sites > 0 && (
            <a href={sitesHref({ is: "crashing", find: `${each.bundle}@${each.version}` })}>Sites that crash</a>
          )}
        </p>
      ))}
      {run.inCommon?.map(({ trait, words }) => (
        <p key={trait} class="in-common">
          <b>In common:</b> {words}
        </p>
      ))}
      {run.next !== undefined && (
        <p class="next-step">
          <WithCode text={withButtonNames(run.next, buttons)} />
        </p>
      )}
      {file?.warnings?.map(({ code, title, message, next }) => (
        <Notice key={code} title={title}>
          <WithCode text={withButtonNames(`${message} ${next}`, buttons)} />
        </Notice>
      ))}
      {remark !== null && <p class="quiet in-common">{remark}</p>}
      <RunButtons run={run} file={file} />
      {file && <SitesBehind sites={fleet.sites} rollout={run.rollout} buttons={buttons} />}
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

function Headline({ run }: { run: RunView }) {
  const headline = runHeadline(run);
  if (headline === null) return null;
  const { text, tone } = headline;
  return (
    <p class={`health tone-${tone}`}>
      <Icon name={tone === "good" ? "check" : tone === "none" ? "ring" : "bang"} />
      {text}
    </p>
  );
}

interface BehindProps extends Pick<FleetView, "sites"> {
  rollout: string;
  buttons: ReadonlyMap<string, string>;
}

function SitesBehind({ sites, rollout, buttons }: BehindProps) {
  const groups = behindGroups(sites)
    .filter((group) => group.rollout === rollout)
    .map((group) =>
      group.next === null ? group : { ...group, message: `${group.message}. ${withButtonNames(group.next, buttons)}` },
    );
  if (groups.length === 0) return null;
  return (
    <section aria-labelledby="behind">
      <div class="section-head">
        <h2 id="behind">Sites that are behind</h2>
        <a href={sitesHref({ is: "behind" })}>In the whole fleet</a>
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
  const author = published?.commit?.author.name;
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
      {author !== undefined && !startedBy?.includes(author) && ` Content committed by ${author}.`}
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
