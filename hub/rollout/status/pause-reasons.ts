/** This part of the table of reasons has those for which a gate pauses a run. */

import type { SentenceView, SiteSample } from "../../../shared/contract/api/run-status.ts";
import { describeLoss, keyOfLoss, MAX_LOSSES } from "../../../shared/contract/messages/losses.ts";
import { hasNotStarted, resultText } from "../../../shared/texts/code-text.ts";
import { sitesOf } from "../../../shared/texts/site-health.ts";
import { ALL_PODS, atSites, sitesWith, withLossesAccepted } from "../model/losses.ts";
import { allOf, idsOf, type Reason, type ReasonKind } from "../model/reason.ts";
import { type Run, withTroubleAccepted } from "../model/run.ts";
import { FAILURES, isFailure, NEVER_COUNTED } from "../model/site-progress.ts";
import { command, leastNeeded, type OwnView, type PauseRow, type Rows } from "./reason-row.ts";
import { allowsNoRollback } from "./revert-facts.ts";
import { aboutSites } from "./sentences.ts";
import { describeBaseline, describeTrouble, limitTrouble, stepPastSites, stepPastTrouble } from "./trouble-texts.ts";

const BY_GATE = { effect: "pauses", finding: "run-failed" } as const;

const FAILED_WAVE = {
  ...BY_GATE,
  blamesVersion: true,
  briefly: ({ wave }) => `because too many sites failed in wave "${wave}"`,
  sites: ({ sites }) => byCode(sites),
  remedy: ({ sites: { first: failed } }, run) => {
    if (failed.length > 0 && failed.every(({ site }) => run.sites.has(site) && !isFailure(run.sites.get(site))))
      return `These sites no longer count as failures. To go on, run ${command("resume", run)}`;
    if (run.target.removes)
      return `Repair these sites and run ${command("retry", run)}, or bring the bundle back with ${command("revert", run)}`;
    return failed.length > 0 && failed.every(hasNotStarted)
      ? `Remove what keeps the sites from starting, and run ${command("retry", run)}`
      : fixOrRevert(run);
  },
} satisfies Partial<PauseRow<"failures" | "cannot-pass">>;

function fixOrRevert(run: Run): string {
  return allowsNoRollback(run.target)
    ? `Release a fix, because the bundle allows no rollback from ${run.target.version}`
    : `Release a fix, or run ${command("revert", run)}`;
}

const BY_COMPARISON = { ...BY_GATE, blamesVersion: true, remedy: afterTrouble, accept: acceptTrouble } as const;

export const PAUSE_REASONS = {
  failures: {
    ...FAILED_WAVE,
    meaning: "More than `failure.over` of a wave's finished sites have failed",
    cause: ({ wave, sites, ended, over }, version) =>
      `because ${version} failed at ${sitesOf(sites.count, ended)} in wave "${wave}"${over === "0%" ? "" : `, which is more than ${over}`}`,
    limited: ({ wave, over }, own) => {
      const part = own.part(wave);
      return part && { ended: part.of("succeeded", ...FAILURES).count, over };
    },
  },
  "cannot-pass": {
    ...FAILED_WAVE,
    meaning: "So many sites of the open wave have failed that it cannot reach its `success`",
    cause: ({ wave, sites, counted, needed }, version) =>
      `because ${version} failed at ${sitesOf(sites.count, counted)} in wave "${wave}", whose gate needs ${needed} healthy`,
    limited: limitShortfall,
  },
  "stayed-broken": {
    ...BY_COMPARISON,
    meaning: "Far more updated sites than is usual have stayed unhealthy, or all sites of the first wave",
    cause: ({ wave, sites, counted }, version) =>
      `because ${sitesOf(sites.count, counted)} in wave "${wave}" became unhealthy with ${version}, and did not recover in time`,
    briefly: ({ wave }) => `because too many sites stayed unhealthy in wave "${wave}"`,
    sites: ({ sites }) => [aboutSites(idsOf(sites), (names) => `${names} stayed unhealthy`)],
    limited: limitShortfall,
  },
  harmed: {
    ...BY_COMPARISON,
    meaning: "Another bundle has stayed unhealthy at far more updated sites than is usual",
    cause: (reason, version) =>
      `because ${describeTrouble({ ...reason, trouble: "harm", of: reason.counted }, version)}`,
    briefly: () => "because another bundle turned unhealthy at too many updated sites",
    sites: (reason) => [
      describeBaseline(reason),
      aboutSites(idsOf(reason.sites), (names) => `It was unhealthy at ${names}`) ?? "Your role does not show where",
    ],
    limited: (reason, own) => {
      const seen = limitTrouble(reason, own);
      return seen && { ...seen, counted: seen.sites.count, needed: 0 };
    },
  },
  restarted: {
    ...BY_COMPARISON,
    meaning: "Far more updated sites than is usual keep restarting",
    cause: (reason, version) =>
      `because ${describeTrouble({ ...reason, trouble: "restarts", of: reason.counted }, version)}`,
    briefly: () => "because too many updated sites kept restarting",
    sites: (reason) =>
      [describeBaseline(reason), aboutSites(idsOf(reason.sites), (names) => `The agent restarted at ${names}`)].filter(
        Boolean,
      ),
    limited: (reason, own) => {
      const seen = limitTrouble(reason, own);
      return seen && { sites: seen.sites, counted: seen.sites.count };
    },
  },
  "not-ready": {
    ...BY_GATE,
    meaning: "So many sites have failed the dry run that `prepare.ready` cannot be reached",
    cause: ({ sites, counted, needed }) =>
      `because ${sitesOf(sites.count, counted)} ${wasOrWere(sites)} not ready, and the first wave needs ${needed} ready`,
    briefly: () => "because too many sites were not ready",
    sites: ({ sites }) => byCode(sites),
    remedy: (_, run) => `Release a fix, or repair these sites and run ${command("retry", run)}`,
    limited: (reason, own) => {
      const part = own.part(null);
      if (part === null) return null;
      const counted = part.counted + part.among(reason.sites).count;
      return { counted, needed: leastNeeded({ needed: reason.needed, of: reason.counted }, counted) };
    },
  },
  "no-sites": {
    ...BY_GATE,
    meaning: "All sites of the open wave are ahead, skipped or ineligible",
    cause: ({ wave }) =>
      `because no site can show that the version works: all sites ${wave === null ? "of the run" : `in wave "${wave}"`} are ahead, skipped or ineligible`,
    remedy: ({ wave }, run) => `Correct rollouts/${run.rollout}.yaml, or go on with ${command("promote", run, wave)}`,
    limited: limitLeftOut,
  },
  "unhealthy-before": {
    ...BY_GATE,
    meaning: "A wave cannot have its `quorum` without sites that were unhealthy before the update",
    cause: ({ wave }, version) => `because too few sites in wave "${wave}" can show whether ${version} will work`,
    sites: ({ sites }) => [
      aboutSites(idsOf(sites), (names) => `${names} ${wasOrWere(sites)} unhealthy before the update`),
    ],
    remedy: (_, run) => `When these sites are healthy again, run ${command("resume", run)}. ${stepPastSites(run)}`,
    limited: limitLeftOut,
  },
  "lost-claims": {
    ...BY_GATE,
    meaning: "A site of the open wave has lost a volume claim",
    cause: ({ wave }, version) =>
      `because a volume claim was deleted with its data while wave "${wave}" ran ${version}`,
    sites: ({ sites }) => [aboutSites(idsOf(sites), (names) => `The claim was lost at ${names}`)],
    remedy: ({ sites }, run) =>
      `To see which claim it was, run \`skerry fleet events --site ${idsOf(sites)[0] ?? "SITE"}\`, and restore its data. If the version did not cause the loss, run ${command("resume", run)}`,
    limited: ({ wave }, own) => own.part(wave) && {},
    // The loss cannot be repaired, so each site pauses the run only once.
    accept: (run, { sites }) => ({ ...run, passes: [...run.passes, ...idsOf(sites).map(passOfLostClaim)] }),
  },
  "no-pods": {
    ...BY_GATE,
    meaning: "The version has no Pods, although the stable version has some",
    cause: ({ wave }, version) =>
      `because ${version} has no Pods, and ${wave === null ? "would stop the application" : `has stopped the application in wave "${wave}"`}`,
    remedy: (_, run) =>
      `If that is a mistake, run ${command("revert", run)}. To stop the application at all sites, run ${command("resume", run)}`,
    limited: ({ wave }, own) => own.part(wave) && {},
    accept: (run) => withLossesAccepted({ ...run, stopsPods: undefined }, [ALL_PODS]),
  },
  losses: {
    ...BY_GATE,
    meaning: "An updated site reports a loss that nobody has accepted",
    cause: ({ wave, losses: [first], hasEnded }, version) =>
      hasEnded
        ? `because the update to ${version} caused a loss in wave "${wave}", which has ended since`
        : `because after the update to ${version} in wave "${wave}", ${first ? describeLoss(first) : "something no longer works"}`,
    briefly: ({ wave }) => `because sites in wave "${wave}" have lost something in the update`,
    sites: ({ sites, losses, partial }) => [
      ...losses.slice(partial ? 0 : 1, MAX_LOSSES).map((loss) => `${partial ? "" : "Also, "}${describeLoss(loss)}`),
      losses.length > MAX_LOSSES && `The sites report ${losses.length} losses in all`,
      aboutSites(idsOf(sites), (names) => `That happened at ${names}`),
    ],
    remedy: ({ hasEnded }, run) =>
      hasEnded
        ? `When the other sites also have what has ended the loss, run ${command("resume", run)}`
        : `If that is a mistake, release a fix, or run ${command("revert", run)}. To accept it at all sites, run ${command("resume", run)}`,
    limited: ({ wave, losses, hasEnded }, own) => {
      const seen = losses.flatMap((loss) => {
        const sees = (site: string) =>
          own.seesSite(site) && (loss.bundle === undefined || own.seesBundle(loss.bundle, site));
        return atSites(loss, sitesWith(loss).filter(sees));
      });
      const seesAll = own.part(wave) === null && seen.flatMap(sitesWith).length === losses.flatMap(sitesWith).length;
      return seesAll ? null : { losses: seen, ...(hasEnded && { hasEnded }) };
    },
    accept: (run, { losses }) => withLossesAccepted(run, losses.map(keyOfLoss)),
  },
  "too-many-offline": {
    ...BY_GATE,
    meaning: "More than `offlineAtMost` of the run's sites are offline",
    cause: ({ sites, of, atMost }) =>
      `because ${sitesOf(sites.count, of)} ${wasOrWere(sites)} offline, which is more than ${atMost}`,
    briefly: ({ atMost }) => `because more than ${atMost} of the sites were offline`,
    sites: ({ sites }) => [aboutSites(idsOf(sites), (names) => `The hub did not hear from ${names}`)],
    remedy: (_, run) => `When the sites are back, run ${command("resume", run)}`,
    limited: ({ atMost }, own) => {
      const part = own.part(null);
      return part && { of: part.where(({ outcome }) => outcome !== "ineligible").count, atMost };
    },
  },
} satisfies Partial<Rows<ReasonKind>>;

export function passOfLostClaim(site: string): string {
  return `lost-claim ${site}`;
}

/** A pause outlasts its cause, and nobody should revert a version for trouble that has ended. */
function afterTrouble(_reason: Reason, run: Run, heldBy: readonly Reason[]): string {
  // A hub that has just started has not compared the sites yet.
  const isCleared = run.suspicion === undefined && !heldBy.some(({ kind }) => kind === "reconnecting");
  if (isCleared) return `The version is no longer suspect. To go on, run ${command("resume", run)}`;
  return `Release a fix, or run ${command("revert", run)}. ${stepPastTrouble(run, heldBy)}`;
}

function acceptTrouble(run: Run, _reason: Reason, now: number): Run {
  return run.suspicion === undefined ? run : withTroubleAccepted(run, now);
}

function limitShortfall(
  { wave, counted, needed }: Reason<"cannot-pass" | "stayed-broken">,
  own: OwnView,
): { counted: number; needed: number } | null {
  const part = own.part(wave);
  return part && { counted: part.counted, needed: leastNeeded({ needed, of: counted }, part.counted) };
}

function limitLeftOut({ wave }: Reason, own: OwnView): { leftOut: number } | null {
  const part = own.part(wave);
  return part && { leftOut: part.of(...NEVER_COUNTED).count };
}

/** A pause lasts after its cause has ended, so its sentences are in the past tense. */
function wasOrWere({ count }: SiteSample): string {
  return count === 1 ? "was" : "were";
}

const MAX_CODES = 3;

function byCode({ first: failed }: SiteSample): (SentenceView | null)[] {
  const groups = [...Map.groupBy(failed, resultText)].toSorted(([, a], [, b]) => b.length - a.length);
  return groups.slice(0, MAX_CODES).map(([text, group]) =>
    // Without "and", the last comma of the list would look like the end of it.
    aboutSites(
      idsOf(allOf(group)),
      (names) => `At ${names.replace(/, (\S+)$/, " and $1")}, ${text ?? "the update failed"}`,
    ),
  );
}
