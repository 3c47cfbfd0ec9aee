import type { Failure, FinishedJob, SiteSample } from "../../../shared/contract/api/run-status.ts";
import { formatCount } from "../../../shared/texts/labels.ts";
import { isOrAre, sitesOf } from "../../../shared/texts/site-health.ts";
import type { Completion, Rollback, RunOutlook, SiteSummary } from "../model/outlook.ts";
import type { Reason } from "../model/reason.ts";
import { authorOfRevert, NO_SUCCESSOR, type Phase, type Revert, type Run } from "../model/run.ts";
import { type Details, NO_DETAILS } from "./reason-row.ts";
import { describePause, isPause, pauseDetails, reasonSentences } from "./reasons.ts";
import { aboutSites, joinSentences, type Sentence } from "./sentences.ts";
import {
  aboutSample,
  firstOf,
  hasBegun,
  sitesAre,
  updatedSites,
  waitingFor,
  withNote,
  withOutcome,
} from "./site-texts.ts";
import { atLastVisit } from "./wait-reasons.ts";

/** The sentences about a run follow from its phase and its outlook. */
export type DescribedRun = RunOutlook & { run: Pick<Run, "phase"> };

export function describeSuccessor(by: string | null = null): string {
  return by === null || by === NO_SUCCESSOR
    ? "The rollout has ended, because its file was deleted"
    : `Superseded by ${by}`;
}

const ONLY_OWN = "Only your sites are counted";

/** Says what has happened to a run and what it waits for, in whole sentences on one line. */
export function describeStatus(described: DescribedRun, details: Partial<Details> = {}): string {
  return joinSentences(statusSentences(described, details));
}

export function statusSentences({ run, heldBy, siteSummary }: DescribedRun, known: Partial<Details>): Sentence[] {
  const details = { ...NO_DETAILS, ...known };
  const [first, ...others] = heldBy;
  if (first === undefined) return endSentences(run.phase, siteSummary, details);
  // The further reasons of a wave have the same sites, so one sentence is enough for each.
  if (!isPause(first))
    return [...reasonSentences(first, details), ...others.map((other) => also(reasonSentences(other, details)[0]))];
  const { finishing, keeping } = siteSummary;
  return [
    ...reasonSentences(first, details),
    ...others.filter(isPause).map((other) => `It is also paused ${describePause(other, details)}`),
    keepingIt(keeping),
    finishing && aboutSample(finishing, withOutcome, (names) => `${names} may still finish`),
  ];
}

/** Builds the sentences for a run that nothing holds. */
function endSentences(phase: Phase, summary: SiteSummary, details: Details): Sentence[] {
  const { completion, rollback } = summary;
  if (completion !== undefined) return completionSentences(completion, summary, details);
  if (rollback !== undefined) return rollbackSentences(phase.kind === "reverting", rollback, summary, details);
  if (phase.kind === "aborted") return [`Aborted by ${phase.who}: ${phase.reason}`];
  return phase.kind === "superseded" ? [describeSuccessor(phase.by)] : [];
}

function completionSentences(
  { healthy, of, behind, fleetPaused, stopped, byDrive, partial }: Completion,
  { excused, keeping }: SiteSummary,
  details: Details,
): Sentence[] {
  return [
    // The run may have completed months ago, so it does not vouch for the health of its sites.
    byDrive
      ? `Completed, and ready for USB drives. ${atLastVisit(byDrive)}`
      : `Completed${healthy + details.unhealthy === 0 && of > 0 ? ", but now" : ":"} ${updatedSites(healthy + details.unhealthy, of, { ...details, hasOtherTrouble: true })}`,
    sitesBehind(notUpdated(without(behind, excused), details), fleetPaused || stopped ? null : details.version),
    fleetPaused && "The fleet is paused",
    stopped && `The version is stopped ${describePause(stopped, { version: details.version })}`,
    keepingIt(keeping),
    partial && ONLY_OWN,
  ];
}

function also(sentence: Sentence): Sentence {
  if (!sentence) return null;
  const { text, ...named } = typeof sentence === "string" ? { text: sentence } : sentence;
  return { text: `Also, ${text.charAt(0).toLowerCase()}${text.slice(1)}`, ...named };
}

/** A file pauses a run when it cannot be used, but reverts a run when it names a lower version. */
export function describeRevert(why: Reason, options?: Parameters<typeof describePause>[1]): string {
  return why.kind === "file" ? `because ${why.message}` : describePause(why, options);
}

function rollbackSentences(
  isUnderWay: boolean,
  { because, back, of, behind, left, jobs, partial }: Rollback,
  { keeping }: SiteSummary,
  { version, rolledBackTo, hasUnchangedSites }: Details,
): Sentence[] {
  // The run also waits for the answer of a site that had already rolled back by itself.
  const done = behind.count > 0 ? "confirmed the rollback" : "rolled back";
  const versions = rolledBackTo.join(" or ");
  // The cause of a revert in Git names the file's version, but sites may roll back to another one.
  const destination = because.kind === "file" && versions !== "" ? ` to ${versions}` : "";
  const result =
    hasUnchangedSites && behind.count === 0
      ? `${isOrAre(back)} on ${versions || "an earlier version"}`
      : `${back === 1 ? "has" : "have"} ${done}${destination}`;
  return [
    `${isUnderWay ? "Reverting" : "Reverted"} ${describeRevert(because, { version, partial })}`,
    ...pauseDetails(because),
    of === 0 ? "No site has to roll back" : `${sitesOf(back, of)} ${result}`,
    isUnderWay
      ? waitingFor(behind)
      : aboutSample(
          behind,
          withOutcome,
          (names) => `${names} ${behind.count === 1 ? "has" : "have"} not rolled back yet`,
        ),
    aboutSites(left, (names) => `${names} cannot roll back`),
    keepingIt(keeping),
    jobs.length > 0 && `A rollback does not undo ${jobNames(jobs)}`,
    partial && ONLY_OWN,
  ];
}

/** For example: `pos 1.2.0 was reverted in run pos-3 by ada: wrong prices`. */
export function describeStop(run: Pick<Run, "id" | "target" | "revert" | "alsoReverted" | "abort">): string {
  const { id, target, abort } = run;
  const revert = authorOfRevert(run, target);
  const cause = revert ? describeRevert(revert.because, { partial: true }) : `by ${abort?.who}: ${abort?.reason}`;
  return `${target.bundle} ${target.version} was ${revert ? "reverted" : "aborted"} in run ${id} ${cause}`;
}

/**
 * Returns the message of the event that starts a rollback. The caller puts the run's id before it.
 */
export function describeRollback({ covers, because, jobs }: Revert, run: Pick<Run, "plan" | "sites">): string {
  const sites = typeof covers === "number" ? `wave ${run.plan.waves[covers]?.name}` : "all sites";
  const left = [...run.sites].flatMap(([site, { why, rollbackTo }]) =>
    rollbackTo === null ? [`${site} (${why})`] : [],
  );
  const staying = left.length === 0 ? "" : `; ${firstOf(left)} cannot roll back`;
  return `is being reverted at ${sites} ${describeRevert(because)}${staying}${describeJobs(jobs)}`;
}

/** Returns a clause to append to the text of an event, or nothing if no Job has run. */
export function describeJobs(jobs: readonly FinishedJob[]): string {
  return jobs.length === 0 ? "" : `; a rollback does not undo ${jobNames(jobs)}`;
}

function jobNames(jobs: readonly FinishedJob[]): string {
  return firstOf(jobs.map(({ job, sites }) => `Job ${job}${sites === 1 ? "" : ` (${sites} sites)`}`));
}

/** A completed run waits for nothing, so these sentences only say where its other sites stand. */
function sitesBehind(sites: SiteSample, promise: string | null): Sentence {
  const all = (is: (site: Failure) => boolean) => sites.first.length > 0 && sites.first.every(is);
  const isOne = sites.count === 1;
  const isKnown = sites.count === sites.first.length;
  if (isKnown && all(({ outcome, note }) => outcome === "offline" || note === "disconnected")) {
    const later =
      promise === null || sites.first.some(hasBegun)
        ? ""
        : `, and ${isOne ? "gets" : "get"} ${promise} when ${isOne ? "it connects" : "they connect"}`;
    return sitesAre(sites, ({ site }) => site, `offline${later}`);
  }
  if (sites.count > 0 && sites.first.length === 0)
    return `${formatCount(sites.count, "site")} ${isOrAre(sites.count)} behind`;
  return sitesAre(sites, withOutcome, "behind");
}

/**
 * A site that has become unhealthy since its update is not behind, and has a finding of its own.
 */
function notUpdated(sites: SiteSample, { unhealthy }: Details): SiteSample {
  const first = sites.first.filter(({ note }) => note !== "unhealthy");
  const updated = Math.max(unhealthy, sites.first.length - first.length);
  return { count: Math.max(first.length, sites.count - updated), first };
}

/** Returns the whole sample if it would otherwise count sites without naming any. */
function without(sample: SiteSample, sites: readonly string[] = []): SiteSample {
  const [count, first] = [sample.count - sites.length, sample.first.filter(({ site }) => !sites.includes(site))];
  return count > 0 && first.length === 0 ? sample : { count, first };
}

function keepingIt(sites: SiteSample | undefined): Sentence {
  return sites && sitesAre(sites, withNote, "still on the reverted version");
}
