import type { Failure, FinishedJob, NotCounted, RunStatus, SiteSample } from "../../../shared/api/run-status.ts";
import { downloadsImages, UNAPPROVED } from "../../../shared/documents/rollout.ts";
import { listFirst } from "../../../shared/list-first.ts";
import { formatCount } from "../../../shared/texts/labels.ts";
import { isOrAre, sitesOf } from "../../../shared/texts/site-health.ts";
import { formatProgress } from "../../../shared/texts/time-text.ts";
import type { Revert, Run } from "../model/run.ts";
import { NO_PODS } from "../model/site-progress.ts";
import { NO_SUCCESSOR } from "./api-status.ts";
import { describeHarm, describePause, describeRevert, pauseDetails } from "./pause-text.ts";
import { aboutSites, joinSentences, MAX_NAMES, type Sentence } from "./sentences.ts";

type StatusOf<Kind> = Extract<RunStatus, { kind: Kind }>;

/** Holds what the sentences say beyond the status itself. */
export interface StatusDetails {
  version?: string;
  /** Lists the versions to which sites have rolled back. */
  rolledBackTo?: readonly string[];
  /** Is true if a revert covers sites that may never have applied the version. */
  hasUnchangedSites?: boolean;
  /** Is true if the run removes its bundle. */
  removes?: boolean;
  /** Is true if an updated site is offline, or has trouble that the run does not count. */
  hasOtherTrouble?: boolean;
  /** Counts the sites that have finished the update, and have become unhealthy since. */
  unhealthy?: number;
}
type Details = Required<StatusDetails>;

/**
 * Builds the sentences for each status of a run. A `partial` status is for a person who may see
 * only some of the sites, so its sentences leave out the numbers of the gate.
 */
const SENTENCES: { [Kind in RunStatus["kind"]]: (status: StatusOf<Kind>, details: Details) => Sentence[] } = {
  preparing: ({ ready, of, needed, partial, ...sites }) => [
    partial && "Too few sites are ready for the first wave to open",
    `${partial ? "In your part of the fleet, " : ""}${sitesOf(ready, of)} ${isOrAre(ready)} ready${partial ? "" : gateNeeds(needed, of)}`,
    waitingFor(sites.waitingFor),
    sitesAre(sites.notReady, withCode, "not ready"),
    ...notCounted(sites),
  ],
  moving: (status, details) => (status.harm ? harmedSites : status.broken ? brokenWave : openWave)(status, details),
  soaking: (status, details) => [
    `Wave "${status.wave}" has soaked for ${formatProgress(status.shortestSeconds, status.soakSeconds)}`,
    ...waveProgress(status, "", details),
  ],
  quorum: ({ wave, counted, of, needed, returning, silent, byDrive, partial, ...sites }, { version }) => {
    if (silent) {
      return [
        `In the earlier wave "${wave}", ${partial ? "too many sites" : sitesOf(of - counted, of)} fell silent with ${version}`,
        `No further wave opens, and the run does not complete, until the hub hears from ${partial ? "enough sites" : formatCount(needed, "site")} of that wave`,
        sitesAre(sites.offline, withNote, "silent"),
      ];
    }
    if (byDrive) {
      return [
        `Wave "${wave}" is open for USB drives`,
        atLastVisit(byDrive),
        "When their reports are good, go on with `skerry rollout promote`",
      ];
    }
    if (returning) {
      return [
        "The hub has just started, and waits up to 1 min for the sites that were connected before",
        !partial && `${sitesOf(counted, of)} ${isOrAre(counted)} back`,
        !partial && sitesAre(sites.offline, withNote, "missing"),
      ];
    }
    const counts = `${sitesOf(counted, of)} ${isOrAre(counted)} available, and the gate needs ${needed}`;
    const cause = sites.deferred.first.some(waitsForWindow)
      ? "sites wait for their window"
      : "too few sites are available";
    return [`${inWave(wave)}, ${cause}`, !partial && counts, ...notCounted(sites)];
  },
  approval: ({ wave, takeovers, given, needed, notBy }) => [
    takeovers
      ? "The run waits for an approval"
      : `${wave === null ? "The start of the run" : `Wave "${wave}"`} has ${given.length} of ${needed} approvals${given.length === 0 ? "" : `, from ${firstOf(given)}`}`,
    notBy !== null && `${notBy} started the run and cannot approve it`,
  ],
  after: ({ rollout, forSeconds, soakSeconds }) => [
    forSeconds === null
      ? `The run waits for rollout ${rollout} to complete with this version`
      : `The run waits for rollout ${rollout}, which has soaked for ${formatProgress(forSeconds, soakSeconds)}`,
  ],
  queued: ({ run, rollout, site, sites, partial }) => [
    partial
      ? `The run waits for ${run === rollout ? "another run" : run}, which updates some of the same sites`
      : `The run waits for ${run} of rollout ${rollout}, which updates the same sites`,
    !partial && { text: `They share ${firstOf([site], sites)}`, sites: [site] },
  ],
  paused: ({ why, also = [], finishing, keeping, partial }, { version }) => [
    `Paused ${describePause(why, { version, partial })}`,
    ...pauseDetails(why),
    ...also.map((other) => `It is also paused ${describePause(other, { version, partial })}`),
    keepingIt(keeping),
    finishing && aboutSample(finishing, withOutcome, (names) => `${names} may still finish`),
  ],
  reverting: (status, details) => rollback("Reverting", status, details),
  reverted: (status, details) => rollback("Reverted", status, details),
  completed: ({ healthy, of, behind, fleetPaused, stopped, keeping, excused, byDrive, partial }, details) => [
    // The run may have completed months ago, so it does not vouch for the health of its sites.
    byDrive
      ? `Completed, and ready for USB drives. ${atLastVisit(byDrive)}`
      : `Completed${healthy + details.unhealthy === 0 && of > 0 ? ", but now" : ":"} ${updated(healthy + details.unhealthy, of, { ...details, hasOtherTrouble: true })}`,
    sitesBehind(notUpdated(without(behind, excused), details), fleetPaused || stopped ? null : details.version),
    fleetPaused && "The fleet is paused",
    stopped && `The version is stopped ${describePause(stopped, { version: details.version, partial })}`,
    keepingIt(keeping),
    partial && ONLY_OWN,
  ],
  aborted: ({ who, reason }) => [`Aborted by ${who}: ${reason}`],
  superseded: ({ by }) => [describeSuccessor(by)],
};

export function describeSuccessor(by: string | null = null): string {
  return by === null || by === NO_SUCCESSOR
    ? "The rollout has ended, because its file was deleted"
    : `Superseded by ${by}`;
}

const ONLY_OWN = "Only your sites are counted";

/** Says what has happened to a run and what it waits for, in whole sentences on one line. */
export function describeStatus(status: RunStatus, details: StatusDetails = {}): string {
  return joinSentences(statusSentences(status, details));
}

export function statusSentences(status: RunStatus, details: StatusDetails): Sentence[] {
  const describe = SENTENCES[status.kind] as (status: RunStatus, details: Details) => Sentence[];
  return describe(status, {
    version: "the version",
    rolledBackTo: [],
    hasUnchangedSites: false,
    removes: false,
    hasOtherTrouble: false,
    unhealthy: 0,
    ...details,
  });
}

/** Every other reason to defer a site has a code. */
export function waitsForWindow({ outcome, code }: Pick<Failure, "outcome" | "code">): boolean {
  return outcome === "deferred" && code === null;
}

function openWave(status: StatusOf<"moving">, details: Details): Sentence[] {
  if (status.conflict)
    return [
      `Wave "${status.wave}" cannot pass, because another bundle has some of the same objects`,
      ...notCounted(status),
    ];
  return [
    status.partial && `In wave "${status.wave}", too few sites are updated and healthy`,
    ...waveProgress(status, gateNeeds(status.needed, status.of), details),
  ];
}

function harmedSites(
  { harm = {}, of, waitingFor: harmed, partial }: StatusOf<"moving">,
  { version }: Details,
): Sentence[] {
  return [
    `The run waits, because ${describeHarm(harm, partial ? "too many sites" : sitesOf(harmed.count, of), version)}`,
    aboutSample(harmed, withNote, (names) => `It is still unhealthy at ${names}`),
  ];
}

function brokenWave(status: StatusOf<"moving">, { version }: Details): Sentence[] {
  const { wave, of, needed, waitingFor: broken, partial } = status;
  const sites = partial ? "too many sites have" : `${sitesOf(broken.count, of)} ${broken.count === 1 ? "has" : "have"}`;
  const enough = partial ? "enough healthy sites" : `${needed} healthy ${needed === 1 ? "site" : "sites"}`;
  return [
    `In the earlier wave "${wave}", ${sites} become unhealthy with ${version}`,
    `No further wave opens, and the run does not complete, until that wave has ${enough} again`,
    waitingFor(broken),
  ];
}

function waveProgress(status: StatusOf<"moving" | "soaking">, needs: string, details: Details): Sentence[] {
  const { kind, wave, healthy, of, partial } = status;
  const where = partial ? "In your part of the fleet, " : kind === "moving" ? `${inWave(wave)}, ` : "";
  return [
    of > 0 && `${where}${updated(healthy, of, details)}${partial ? "" : needs}`,
    waitingFor(status.waitingFor),
    ...notCounted(status),
  ];
}

function rollback(
  phase: string,
  status: StatusOf<"reverting" | "reverted">,
  { version, rolledBackTo, hasUnchangedSites }: Details,
): Sentence[] {
  const { why, back, of, behind, left, jobs, keeping, partial } = status;
  // The run also waits for the answer of a site that had already rolled back by itself.
  const done = behind.count > 0 ? "confirmed the rollback" : "rolled back";
  const versions = rolledBackTo.join(" or ");
  const result =
    hasUnchangedSites && behind.count === 0
      ? `${isOrAre(back)} on ${versions || "the previous version"}`
      : `${back === 1 ? "has" : "have"} ${done}${versions && ` to ${versions}`}`;
  return [
    `${phase} ${describeRevert(why, { version, partial })}`,
    ...pauseDetails(why),
    of === 0 ? "No site has to roll back" : `${sitesOf(back, of)} ${result}`,
    status.kind === "reverting" ? waitingFor(behind) : sitesAre(behind, withOutcome, "still to roll back"),
    aboutSites(left, (names) => `${names} cannot roll back`),
    keepingIt(keeping),
    jobs.length > 0 && `A rollback does not undo ${jobNames(jobs)}`,
    partial && ONLY_OWN,
  ];
}

/** For example: `pos 1.2.0 was reverted in run pos-3 by ada: wrong prices`. */
export function describeStop({ id, target, revert, abort }: Pick<Run, "id" | "target" | "revert" | "abort">): string {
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

function updated(healthy: number, of: number, { removes, hasOtherTrouble }: Details): string {
  const sites = sitesOf(healthy, of);
  return removes
    ? `${sites} ${healthy === 1 ? "has" : "have"} removed the bundle`
    : `${sites} ${isOrAre(healthy)} updated${hasOtherTrouble ? "" : " and healthy"}`;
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
  const updatedSites = Math.max(unhealthy, sites.first.length - first.length);
  return { count: Math.max(first.length, sites.count - updatedSites), first };
}

function atLastVisit(sites: { updated: number; of: number }): string {
  return `${sitesOf(sites.updated, sites.of)} had the update at the last visit`;
}

function inWave(wave: string | null): string {
  return wave === null ? "Before the first wave" : `In wave "${wave}"`;
}

function gateNeeds(needed: number, of: number): string {
  return needed === of ? "" : `, and the gate needs ${needed}`;
}

function waitingFor(sites: SiteSample): Sentence {
  return aboutSample(sites, withOutcome, (names) => `The run waits for ${names}`);
}

/** Returns the whole sample if it would otherwise count sites without naming any. */
function without(sample: SiteSample, sites: readonly string[] = []): SiteSample {
  const [count, first] = [sample.count - sites.length, sample.first.filter(({ site }) => !sites.includes(site))];
  return count > 0 && first.length === 0 ? sample : { count, first };
}

function keepingIt(sites: SiteSample | undefined): Sentence {
  return sites && sitesAre(sites, withNote, "still on the reverted version");
}

function notCounted({ offline, held, deferred }: NotCounted): Sentence[] {
  return [
    sitesAre(offline, withNote, "offline"),
    held.first.every(({ note }) => note === "owner") && held.first.length === held.count
      ? sitesAre(held, ({ site }) => site, `waiting for ${held.count === 1 ? "its owner" : "their owners"}`)
      : sitesAre(held, withNote, "held"),
    sitesAre(deferred, withWait, "deferred"),
  ];
}

function sitesAre(sites: SiteSample, describe: (site: Failure) => string, state: string): Sentence {
  return aboutSample(sites, describe, (names) => `${names} ${isOrAre(sites.count)} ${state}`);
}

function aboutSample(
  { first, count }: SiteSample,
  nameOf: (site: Failure) => string,
  describe: (names: string) => string,
): Sentence {
  const sites = first.slice(0, MAX_NAMES).map(({ site }) => site);
  return count > 0 && { text: describe(firstOf(first.map(nameOf), count)), sites };
}

function withNote({ site, note }: Failure): string {
  return note === undefined ? site : `${site} (${note})`;
}

function withCode({ site, code }: Failure): string {
  return `${site} (${code})`;
}

const AWAITED: Readonly<Record<string, string>> = {
  [UNAPPROVED]: "an approval",
  assignment: "a person after the upgrade of the hub",
  busy: "another update",
  [NO_PODS]: "a stopped workload to run",
  requires: "another bundle or a version in between",
  rushed: "its signed delay",
};

function withWait({ site, code }: Failure): string {
  return code === null ? site : `${site} (waiting for ${AWAITED[code] ?? "another bundle"})`;
}

function hasBegun({ outcome }: Failure): boolean {
  return outcome === "applying" || outcome === "verifying";
}

function withOutcome(progress: Failure): string {
  const { site, note, node, outcome } = progress;
  if (note === "node-down") return `${site} (its node ${node} is not ready)`;
  if (note === "disconnected") return `${site} (not connected${hasBegun(progress) ? "" : ", soon counted as offline"})`;
  if (note === "owner") return `${site} (waiting for its owner)`;
  if (outcome === "timedOut") return `${site} (timed out)`;
  return `${site} (${note ?? (downloadsImages(progress) ? "downloading images" : outcome)})`;
}

function firstOf(items: readonly string[], count: number = items.length): string {
  return listFirst(items, MAX_NAMES, count);
}
