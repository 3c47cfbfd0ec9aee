/** This part of the table of reasons has those for which a gate lets a run wait. */
import { soonerAdvice } from "../../../shared/texts/forecast-text.ts";
import { formatCount } from "../../../shared/texts/labels.ts";
import { isOrAre, sitesOf } from "../../../shared/texts/site-health.ts";
import { formatProgress } from "../../../shared/texts/time-text.ts";
import { mayAuthorApprove } from "../model/own-values.ts";
import { allOf, type Reason, type ReasonKind } from "../model/reason.ts";
import type { Run } from "../model/run.ts";
import { UNAVAILABLE, UNDECIDED } from "../model/site-progress.ts";
import { command, type Details, leastNeeded, type OwnView, type Rows } from "./reason-row.ts";
import type { Sentence } from "./sentences.ts";
import {
  aboutSample,
  firstOf,
  notCounted,
  sitesAre,
  updatedSites,
  waitingFor,
  withCode,
  withNote,
} from "./site-texts.ts";
import { describeBaseline, describeTrouble, limitTrouble, stepPastSites, stepPastTrouble } from "./trouble-texts.ts";

type WaveProgress = Reason<"updating" | "conflict" | "soaking" | "broken" | "too-few-healthy">;

const GOES_ON = "The run goes on by itself when these sites recover";

export const WAIT_REASONS = {
  reconnecting: {
    effect: "waits",
    meaning: "The hub has just started, and waits for the sites that were connected before",
    step: null,
    sentences: ({ counted, of, sites, partial }) => [
      "The hub has just started, and waits up to 1 min for the sites that were connected before",
      !partial && `${sitesOf(counted, of)} ${isOrAre(counted)} back`,
      !partial && sitesAre(sites, withNote, "missing"),
    ],
    limited: ({ sites }, own) => {
      const missing = allOf(sites.first.filter(({ site }) => own.seesSite(site)));
      return own.seesSite("") ? null : { counted: 0, of: missing.count, needed: missing.count, sites: missing };
    },
  },
  preparing: {
    effect: "waits",
    meaning: "Too few sites have passed the dry run of `prepare`",
    sentences: ({ ready, of, needed, partial, sites, notReady, absent }) => [
      partial && "Too few sites are ready for the first wave to open",
      `${partial ? "In your part of the fleet, " : ""}${sitesOf(ready, of)} ${isOrAre(ready)} ready${partial ? "" : gateNeeds(needed, of)}`,
      waitingFor(sites),
      sitesAre(notReady, withCode, "not ready"),
      ...notCounted(absent),
    ],
    limited: (reason, own) => {
      const part = own.part(null);
      if (part === null) return null;
      const [ready, sites] = [part.of("ready").count, part.of("pending", "preparing")];
      const notReady = part.where((progress) => progress.notReady === true);
      const of = ready + notReady.count + sites.count;
      return { ready, of, needed: leastNeeded(reason, of), sites, notReady, absent: part.absent };
    },
  },
  updating: {
    effect: "waits",
    meaning: "Fewer than `success` of the open wave's sites are updated and healthy",
    step: "opening",
    sentences: (reason, details) => [
      reason.partial && `In wave "${reason.wave}", too few sites are updated and healthy`,
      ...waveProgress(reason, gateNeeds(reason.needed, reason.of), details),
    ],
    limited: limitProgress,
  },
  conflict: {
    effect: "asks",
    meaning: "Too many sites refuse the version, because another bundle has some of its objects",
    step: "opening",
    finding: "run-conflict",
    sentences: ({ wave, absent }) => [
      `Wave "${wave}" cannot pass, because another bundle has some of the same objects`,
      ...notCounted(absent),
    ],
    remedy: () => "Remove the objects from one of the bundles, or move them. The run then goes on by itself",
    limited: limitProgress,
  },
  soaking: {
    effect: "waits",
    meaning: "The open wave has not been healthy for its `soak` yet",
    step: "soaking",
    sentences: (reason, details) => [
      `Wave "${reason.wave}" has soaked for ${formatProgress(reason.shortestSeconds, reason.soakSeconds)}`,
      ...waveProgress(reason, "", details),
    ],
    remedy: ({ wave }, { rollout, spec }) =>
      spec.waves === "auto" && wave !== null ? soonerAdvice(rollout, wave) : null,
    limited: (reason, own) => {
      const progress = limitProgress(reason, own);
      return progress && { ...progress, shortestSeconds: reason.shortestSeconds, soakSeconds: reason.soakSeconds };
    },
  },
  quorum: {
    effect: "waits",
    meaning: "Fewer than `quorum` of the sites count, because the others are offline, held or deferred",
    // Sites that wait for their window come by themselves, and the status says when.
    finding: ({ counted, absent, needed }) => (counted + absent.deferred.count < needed ? "run-quorum" : undefined),
    sentences: ({ wave, counted, of, needed, partial, absent }) => [
      `${inWave(wave)}, ${absent.deferred.first.some(({ waitsFor }) => waitsFor === "window") ? "sites wait for their window" : "too few sites are available"}`,
      !partial && `${sitesOf(counted, of)} ${isOrAre(counted)} available, and the gate needs ${needed}`,
      ...notCounted(absent),
    ],
    limited: (reason, own) => {
      const part = own.part(reason.wave);
      if (part === null) return null;
      const of = part.counted + part.of(...UNAVAILABLE).count;
      return { counted: part.counted, of, needed: leastNeeded(reason, of), absent: part.absent };
    },
  },
  drives: {
    effect: "waits",
    meaning: "All sites of the run are updated by USB drive, so a person must promote the wave",
    sentences: ({ wave, visits }) => [
      `Wave "${wave}" is open for USB drives`,
      visits && atLastVisit(visits),
      "When their reports are good, go on with `skerry rollout promote`",
    ],
    // The visits cover all waves, and so may count sites of others.
    limited: ({ wave }, own) => own.part(null) && { absent: own.sites(wave).absent },
  },
  "too-few-healthy": {
    effect: "doubts",
    meaning: "The open wave lacks its `success`, because updated sites are unhealthy or silent",
    step: "opening",
    finding: "run-broken",
    sentences: ({ wave, healthy, of, needed, sites, partial }, { version }) => [
      partial
        ? `In wave "${wave}", too few sites are healthy with ${version}`
        : `In wave "${wave}", ${sitesOf(healthy, of)} ${isOrAre(healthy)} healthy with ${version}${gateNeeds(needed, of)}`,
      waitingFor(sites),
    ],
    remedy: (_, run) => `${GOES_ON}. ${stepPastSites(run)}`,
    limited: limitBroken,
  },
  broken: {
    effect: "doubts",
    meaning: "Sites of a wave that has passed have turned unhealthy",
    finding: "run-broken",
    sentences: ({ wave, of, needed, sites, partial }, { version }) => [
      `In the earlier wave "${wave}", ${partial ? "too many sites have" : `${sitesOf(sites.count, of)} ${sites.count === 1 ? "has" : "have"}`} become unhealthy with ${version}`,
      `No further wave opens, and the run does not complete, until that wave has ${partial ? "enough healthy sites" : `${needed} healthy ${needed === 1 ? "site" : "sites"}`} again`,
      waitingFor(sites),
    ],
    remedy: waitOrAccept,
    limited: limitBroken,
  },
  "rolling-back": {
    effect: "doubts",
    meaning: "Sites have given the version up, and their rollback will show whether it has failed",
    step: null,
    sentences: ({ sites }, { version }) => [
      sitesAre(sites, ({ site }) => site, `rolling back from ${version}`) || `Sites are rolling back from ${version}`,
      "No further site gets the version until the rollback has ended",
    ],
    limited: ({ wave }, own) => own.part(wave) && {},
  },
  suspect: {
    effect: "doubts",
    meaning: "The updated sites of a wave have had more downtime than is usual, so no further site gets the version",
    finding: ({ trouble }) => (trouble === "harm" ? "run-harms" : trouble === "silence" ? "run-silent" : "run-suspect"),
    sentences: (reason, { version }) => [
      `The run waits, because ${describeTrouble(reason, version)}`,
      describeBaseline(reason),
      aboutSample(
        reason.sites,
        ({ site }) => site,
        (names) => `This concerns ${names}`,
      ),
    ],
    remedy: (_, run, heldBy) =>
      `The run goes on by itself when a whole soak time has passed without such downtime. ${revertOrAccept(run, heldBy)}`,
    limited: (reason, own) => {
      const seen = limitTrouble(reason, own);
      const { trouble, since, isInherited } = reason;
      return seen && { ...seen, trouble, of: seen.sites.count, since, ...(isInherited && { isInherited }) };
    },
  },
  silent: {
    effect: "doubts",
    meaning: "Fewer than `quorum` of the updated sites of a wave that has passed still report",
    finding: "run-silent",
    sentences: ({ wave, counted, of, needed, sites, partial }, { version }) => [
      `In the earlier wave "${wave}", ${partial ? "too many sites" : sitesOf(of - counted, of)} fell silent with ${version}`,
      `No further wave opens, and the run does not complete, until the hub hears from ${partial ? "enough sites" : formatCount(needed, "site")} of that wave`,
      sitesAre(sites, withNote, "silent"),
    ],
    remedy: waitOrAccept,
    limited: (reason, own) => {
      const { count } = own.sites(null).among(reason.sites);
      return own.part(reason.wave) && { counted: 0, of: count, needed: count };
    },
  },
  approval: {
    effect: "asks",
    meaning: "A wave with `approve`, or the start of an emergency run, lacks approvals",
    finding: "approval",
    sentences: ({ wave, given, needed, notBy }) => [
      `${wave === null ? "The start of the run" : `Wave "${wave}"`} has ${given.length} of ${needed} approvals${given.length === 0 ? "" : `, from ${firstOf(given)}`}`,
      mayNotApprove(notBy),
    ],
    remedy: ({ wave }, run) => `An approver must run ${command("approve", run, wave)}`,
    limited: () => null,
  },
  takeovers: {
    effect: "asks",
    meaning: "The takeover of some sites lacks an approval",
    finding: "approval",
    sentences: ({ notBy }) => ["The run waits for an approval", mayNotApprove(notBy)],
    remedy: (_, run) => stepForTakeovers(run),
    limited: () => null,
  },
} satisfies Partial<Rows<ReasonKind>>;

function waitOrAccept(_reason: Reason, run: Run, heldBy: readonly Reason[]): string {
  return `${GOES_ON}. ${revertOrAccept(run, heldBy)}`;
}

function revertOrAccept(run: Run, heldBy: readonly Reason[]): string {
  return `If the version is the cause, run ${command("revert", run)}. ${stepPastTrouble(run, heldBy)}`;
}

function limitBroken(reason: WaveProgress, own: OwnView): ReturnType<typeof limitProgress> {
  const progress = limitProgress(reason, own);
  return progress && { ...progress, sites: own.sites(reason.wave).among(reason.sites) };
}

export function stepForTakeovers(run: Run): string {
  if (mayAuthorApprove(run))
    return `To replace these values, an approver must run ${command("approve", run)}. To keep them, release a version that lists these keys under \`drift.ignore\`, or has each site's own values`;
  return `Read what the takeover would change. To allow it, an approver must run ${command("approve", run)}`;
}

export function atLastVisit(sites: { updated: number; of: number }): string {
  return `${sitesOf(sites.updated, sites.of)} had the update at the last visit`;
}

function mayNotApprove(notBy: string | null): Sentence {
  return notBy !== null && `${notBy} started the run and cannot approve it`;
}

function waveProgress(reason: WaveProgress, needs: string, details: Details): Sentence[] {
  const { kind, wave, healthy, of, partial } = reason;
  const where = partial ? "In your part of the fleet, " : kind === "updating" ? `${inWave(wave)}, ` : "";
  return [
    of > 0 && `${where}${updatedSites(healthy, of, details)}${partial ? "" : needs}`,
    waitingFor(reason.sites),
    ...notCounted(reason.absent),
  ];
}

function limitProgress(
  reason: WaveProgress,
  own: OwnView,
): Pick<WaveProgress, "healthy" | "of" | "needed" | "absent" | "sites"> | null {
  const part = own.part(reason.wave);
  if (part === null) return null;
  const { counted: of, absent } = part;
  return {
    healthy: part.of("succeeded").count,
    of,
    needed: leastNeeded(reason, of),
    absent,
    sites: part.of(...UNDECIDED),
  };
}

function inWave(wave: string | null): string {
  return wave === null ? "Before the first wave" : `In wave "${wave}"`;
}

function gateNeeds(needed: number, of: number): string {
  return needed === of ? "" : `, and the gate needs ${needed}`;
}
