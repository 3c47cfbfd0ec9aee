import type { BundleDetails } from "../../../../shared/contract/api/bundle.ts";
import type { RunView } from "../../../../shared/contract/api/fleet.ts";
import type { PageView, RunPage } from "../../../../shared/contract/api/pages.ts";
import type { RolloutDetails } from "../../../../shared/contract/api/rollout.ts";
import type { StatusEntry } from "../../../../shared/contract/api/status.ts";
import { bundleHref, rolloutHref } from "../../../../shared/findings/status/links.ts";
import { forecastSentence } from "../../../../shared/texts/forecast-text.ts";
import { stepText } from "../../../../shared/texts/gate-text.ts";
import { formatCount, phaseLabel, runVersion, standingText } from "../../../../shared/texts/labels.ts";
import { otherTrouble } from "../../../../shared/texts/run-headline.ts";
import { waveSize } from "../../../../shared/texts/verb-effect.ts";
import { BehindList } from "../parts/behind.tsx";
import { Advice, Cards } from "../parts/cards.tsx";
import { hubNow, TimeAgo } from "../parts/clock.tsx";
import { Commit } from "../parts/commit.tsx";
import { Fold } from "../parts/fold.tsx";
import { Badge, Icon } from "../parts/icon.tsx";
import { PageTitle } from "../parts/page-title.tsx";
import { Properties, Section } from "../parts/section.tsx";
import { SiteChips, SiteLink } from "../parts/site-link.tsx";
import { Stages } from "../parts/stages.tsx";
import { Incomplete, Loading, Notice, Refused } from "../parts/states.tsx";
import { Headline, Prose } from "../parts/summary.tsx";
import { VersionPlot } from "../parts/version-plot.tsx";
import { cards } from "../state/cards.ts";
import { useHub } from "../state/hub-answer.ts";
import { fleetStatus, selection } from "../state/hub-stream.ts";
import { Changes } from "./changes.tsx";
import { Preview } from "./preview.tsx";
import { RunButtons } from "./run-buttons.tsx";
import { RunSites } from "./run-sites.tsx";
import { RunTable, shownRuns } from "./run-table.tsx";
import { WaveTable } from "./wave-table.tsx";

type Props = { name: string; id: string | undefined } & NonNullable<PageView["rollout"]>;

/** Shows the run with this `id`, or the rollout's last run if `id` is undefined. */
export function RolloutPage({ name, id, file, run }: Props) {
  const archived = useHub<RunPage>(
    run === null && id !== undefined ? `/api/ui/rollouts/${name}/runs/${id}?${selection.value}` : null,
  );
  const page = run ?? archived.data;
  if (page !== null) return <Run page={page} />;
  if (archived.refusal !== null) return <Refused refusal={archived.refusal} />;
  if (id !== undefined) return <Loading what="the run" />;
  return (
    <>
      <PageTitle title={name} above={<a href="/applications">Applications</a>} />
      {file === undefined ? (
        <Notice title="There is no such rollout">
          The fleet repository has no <code>rollouts/{name}.yaml</code>, or you may not see it.
        </Notice>
      ) : (
        <Notice title="This rollout has no run">{file.refused ?? "It starts soon."}</Notice>
      )}
    </>
  );
}

function Run({ page }: { page: RunPage }) {
  const { run, isNewest, behind } = page;
  const remark = otherTrouble(run);
  const row = fleetStatus.value?.bundles.find((each) => each.bundle === run.bundle);
  const ownCards = cards.value
    .filter((card) => isNewest && isAbout(card, run))
    .map((card) => ({ ...card, explains: card.explains.filter((explained) => explained.run !== run.id) }));
  const bundle = useHub<BundleDetails>(`/api/v1/bundles/${run.bundle}${isNewest ? "?last=20" : ""}`).data;
  const published = bundle?.versions.find((version) => version.published?.digest === run.digest)?.published;
  return (
    <>
      <PageTitle
        title={`${run.bundle} ${run.recordsOnly ? run.version : runVersion(run)}`}
        above={
          <>
            <a href="/applications">Applications</a> / <a href={bundleHref(run.bundle)}>{run.bundle}</a> / {run.id}
          </>
        }
      >
        <Badge sign={phaseLabel(run)} detail={run.recordsOnly ? "new site records" : stepText(run)} />
        {run.isEmergency && <Badge sign={{ text: "Emergency", tone: "warn", icon: "bang" }} />}
        {run.isFast && <Badge sign={{ text: "Fast lane", tone: "moving", icon: "arrow" }} />}
        <Commit published={published} />
      </PageTitle>
      {isNewest && row !== undefined && row.stages.flat().length > 1 && (
        <Stages row={row} current={run.rollout} isLarge />
      )}
      <div class="columns">
        <div>
          <State page={page} canRevertBundle={(bundle?.revertTargets?.length ?? 0) > 0} />
          <Cards cards={ownCards} hasButtons={false} />
          <Section id="waves" title="Waves">
            <WaveTable {...page} />
            <Gate run={run} />
          </Section>
          <RunSites {...page} />
          {run.recordsOnly !== true && <Changes key={run.id} run={run} />}
          <div class="folds">
            <Preview run={run} />
            <LeftOut {...page} />
          </div>
          <History run={run} bundle={bundle} />
        </div>
        <div>
          <Section id="details" title="Details">
            <Details {...page} keys={published?.signedBy ?? []} />
          </Section>
          {isNewest && behind.count > 0 && (
            <Section id="behind" title="Sites that are behind">
              <BehindList {...behind} hasAdvice />
            </Section>
          )}
          {remark !== null && (
            <Fold name="other-trouble" class="notices" summary="Other trouble at these sites">
              <p class="quiet">
                <Prose text={remark} />
              </p>
            </Fold>
          )}
        </div>
      </div>
    </>
  );
}

/** Says how far the run has come, what it waits for, and what a person can do. */
function State({ page, canRevertBundle }: { page: RunPage; canRevertBundle: boolean }) {
  const { run, headline } = page;
  const forecast = forecastSentence(run, hubNow());
  const icon = headline?.tone === "good" ? "check" : headline?.tone === "none" ? "ring" : "bang";
  return (
    <Section id="state" title="State">
      <div class="rollout panel padded">
        {headline !== null && <Headline sign={{ ...headline, icon }} />}
        <div class="because">
          <Prose text={run.words} />
          <Reasons reasons={run.reasons} />
        </div>
        {run.inCommon?.map(({ trait, words }) => (
          <p key={trait}>
            <b>In common:</b> {words}
          </p>
        ))}
        {forecast !== null && (
          <p class="quiet">
            <Icon name="clock" /> {forecast}
          </p>
        )}
        <RunButtons {...{ page, canRevertBundle }} />
        <Advice text={run.next} hasButtons />
      </div>
    </Section>
  );
}

/** The page tells the run's own state, so it needs only the cards of its file and its crashes. */
function isAbout(card: StatusEntry, run: RunView): boolean {
  if (card.run !== undefined || card.sites.count > 0) return false;
  return card.rollout === undefined
    ? card.bundle === run.bundle && run.crashes !== undefined
    : card.rollout === run.rollout || card.steps.some((step) => step.run?.id === run.id);
}

function LeftOut({ run: { left }, leftOut }: RunPage) {
  if (leftOut === 0) return null;
  return (
    <Fold name="left" summary={`${formatCount(leftOut, "site")} left out`}>
      <ul class="left">
        {left.map(({ site, why }) => (
          <li key={site}>
            <SiteLink id={site} /> <Prose text={why} />
          </li>
        ))}
        {leftOut > left.length && <li>and {formatCount(leftOut - left.length, "more site")}</li>}
      </ul>
    </Fold>
  );
}

/** Git does not verify authors, so the signing keys are named too. */
function Details({ run, file, isNewest, keys }: RunPage & { keys: readonly string[] }) {
  const { startedBy, reason, commit, approvals, waves } = run;
  const rows = {
    Rollout: (
      <>
        <a href={rolloutHref(run.rollout)}>{run.rollout}</a>
        <span class="detail">{isNewest && file && standingText(file)}</span>
      </>
    ),
    Purpose: run.back && "rollback to an earlier version",
    Lane:
      (run.isEmergency && "emergency, without windows, soaks and freezes") ??
      (run.isFast && "fast, with soaks of 15 minutes in planned waves"),
    Sites: `${waves.reduce((sum, wave) => sum + waveSize(wave), 0).toLocaleString("en")} in ${formatCount(waves.length, "wave")}`,
    Started: <TimeAgo at={run.startedAt} />,
    "Last step": run.since !== run.startedAt && <TimeAgo at={run.since} />,
    [reason === null ? "Released by" : "Started by"]: startedBy,
    Reason: reason,
    "File's commit": <code title={commit}>{commit.slice(0, 10)}</code>,
    "Signing keys": keys.join(", "),
    "Approved by": approvals.map((each) => `${each.who}: ${each.reason}`).join("; "),
  };
  return <Properties rows={rows} />;
}

/** Shows how many sites ran each version, and the other runs of the rollout. */
function History({ run, bundle }: { run: RunView; bundle: BundleDetails | null }) {
  // The list leaves out this run, and one further run shows that there are more.
  const rollout = useHub<RolloutDetails>(`/api/v1/rollouts/${run.rollout}?last=${shownRuns() + 2}`, {
    changed: `${run.id} ${run.phase}`,
  }).data;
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

/** The state of a paused run names only its pauses, so this lists what the run also waits for. */
function Gate({ run: { phase, heldBy = [] } }: { run: RunView }) {
  const waits = heldBy.filter(({ effect }) => effect !== "pauses" && effect !== "suspends");
  if (phase !== "paused" || waits.length === 0) return null;
  return (
    <ul class="gate quiet" aria-label="What the run also waits for">
      {waits.map(({ words }) => (
        <li key={words}>
          <Prose text={words} />
        </li>
      ))}
    </ul>
  );
}

/** Shows why sites failed or are not ready. */
function Reasons({ reasons }: Pick<RunView, "reasons">) {
  if (reasons.length === 0) return null;
  return (
    <ul class="reasons">
      {reasons.map(({ code, words, sites, first }) => (
        <li key={`${code} ${words}`}>
          <p>{words}</p>
          <SiteChips first={first} count={sites} />
        </li>
      ))}
    </ul>
  );
}
