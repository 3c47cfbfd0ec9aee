import type { CrashesView } from "../../../shared/contract/api/crashes.ts";
import type { HealthCounts, RunView } from "../../../shared/contract/api/fleet.ts";
import { shortenDigest } from "../../../shared/contract/documents/schema-types.ts";
import { healthOfState } from "../../../shared/findings/site-state.ts";
import { hasNotStarted } from "../../../shared/texts/code-text.ts";
import { stopText } from "../../../shared/texts/fate-text.ts";
import { targetName } from "../../../shared/texts/labels.ts";
import { countHealth, type Health, isBroken, sitesOf } from "../../../shared/texts/site-health.ts";
import { displacedBy, isUnhealthy } from "../../fleet/bundle-health.ts";
import { commitsOf, versionKey } from "../../fleet/commits.ts";
import type { FleetMember } from "../../fleet/site.ts";
import { itemOf } from "../../rollout/facts/evidence.ts";
import type { AnyRun } from "../../rollout/model/archived-run.ts";
import type { RunOutlook, SiteSummary } from "../../rollout/model/outlook.ts";
import { guardsOwnValues } from "../../rollout/model/own-values.ts";
import { keepsVersions } from "../../rollout/model/purpose.ts";
import { allOf, type Reason } from "../../rollout/model/reason.ts";
import { isFinal, isPausedByRestore, type Run } from "../../rollout/model/run.ts";
import { FAILURES, isFailure } from "../../rollout/model/site-progress.ts";
import { stateIdOf } from "../../rollout/requests/seen-state.ts";
import { unapprovedSites } from "../../rollout/requests/takeover.ts";
import type { Details } from "../../rollout/status/reason-row.ts";
import {
  blamesVersion,
  describePause,
  isPause,
  judgeRun,
  rowOf,
  waitsForApproval,
} from "../../rollout/status/reasons.ts";
import { describeRevert, describeSuccessor, statusSentences } from "../../rollout/status/run-status.ts";
import {
  aboutSites,
  finishSentences,
  joinSentences,
  MAX_NAMES,
  type Sentence,
} from "../../rollout/status/sentences.ts";
import { stepForTakeovers } from "../../rollout/status/wait-reasons.ts";
import { fateView, VersionAccounts, versionAccounts } from "../bundles/version-accounts.ts";
import { forbidsLogs, getsOtherValuesOnResume } from "../bundles/version-traits.ts";
import { crashesOfRun, crashViews } from "../failures/crash-views.ts";
import { fleetContext } from "../findings/detector.ts";
import { siteFindings } from "../findings/site-findings.ts";
import type { RunSnapshot, Snapshot } from "../snapshot.ts";
import { describeDowngrades } from "./downgrades.ts";
import { excusedSentences } from "./gate-advice.ts";
import { heldByView } from "./reason-view.ts";
import { type ForecastFacts, runForecast } from "./run-forecast.ts";
import { interruptedSoak, reachOfVersion, whatSitesWaitFor } from "./site-sentences.ts";
import { nextOpening } from "./window-openings.ts";

/**
 * People read these fields of a run first, in this order: how healthy its sites are, what happened
 * and why, and what to do next.
 */
type RunSummary = Pick<
  RunView,
  | "health"
  | "unhealthy"
  | "heldBy"
  | "words"
  | "sentences"
  | "unapproved"
  | "opensAt"
  | "forecast"
  | "crashes"
  | "next"
  | "stateId"
>;

/** Holds what the summaries of all runs share, so that it is computed only once for a snapshot. */
export interface FleetFacts extends ForecastFacts, Pick<Snapshot, "bundles" | "rollouts" | "mainCommits"> {
  /** Maps short digests to version names. */
  versions: ReadonlyMap<string, string>;
  accounts: VersionAccounts;
  crashes: readonly CrashesView[];
  /** Returns null for a site that is retired or has left the fleet. */
  healthOf(site: string): Health | null;
}

/** `known` has the health of sites that the caller has computed already. */
export function fleetFacts(snapshot: Snapshot, known = new Map<string, Health | null>()): FleetFacts {
  const members = new Map(snapshot.members.map((member) => [member.id, member]));
  const context = fleetContext(snapshot);
  const compute = (member: FleetMember | undefined) =>
    member ? healthOfState(siteFindings(member, context).state, member.site.report?.body.items ?? []) : null;
  return {
    ...snapshot,
    members,
    versions: context.versions,
    accounts: versionAccounts(snapshot),
    crashes: crashViews(snapshot),
    healthOf: (site) => {
      let health = known.get(site);
      if (health === undefined) known.set(site, (health = compute(members.get(site))));
      return health;
    },
  };
}

/** Returns nothing for an archived run, which takes no command. */
function stateIdField({ run, blockers }: RunSnapshot, { rollouts, members }: FleetFacts): { stateId?: string } {
  const file = rollouts.find(({ name }) => name === run.rollout);
  return blockers === undefined ? {} : { stateId: stateIdOf({ run, blockers, file, members }) };
}

export function isFinished({ phase }: Run): boolean {
  return ["completed", "reverted", "aborted"].includes(phase.kind);
}

export function runSummary(
  seen: RunSnapshot,
  fleet: FleetFacts,
  { olderValues: older = [], revertedValues = [] }: Pick<RunView, "olderValues" | "revertedValues"> = {},
): RunSummary {
  const { run, siteSummary } = seen;
  const reverted = new Set(revertedValues);
  const olderValues = older.filter((site) => !reverted.has(site));
  const heldBy = seen.heldBy.map((reason) => withPresentFailures(reason, siteSummary, run));
  const [first] = heldBy;
  const lacksValues = isFinished(run) && olderValues.length > 0;
  const health = runHealth(run, fleet);
  const details = detailsOf(run, health, fleet);
  const opensAt = fleet.wrongClock ? null : nextOpening(run, fleet.members, fleet.now);
  const forecast = runForecast(seen, fleet);
  const unapproved = unapprovedSites(run);
  const crashes = crashesOfRun(run, fleet.crashes);
  const pausing = crashes.find(({ pausedRuns }) => pausedRuns.includes(run.id));
  const sentences = finishSentences([
    ...(run.superseded !== undefined && run.abort === undefined
      ? [describeSuperseded(run, fleet.accounts)]
      : statusSentences({ run, heldBy, siteSummary }, details)),
    ...(first && blamesVersion(first) ? recoveredSites(first, seen, run, fleet) : []),
    ...crashes.map((each) => each !== pausing && each.verdict !== "watched" && each.title),
    whatSitesWaitFor(first, run, fleet.members),
    interruptedSoak(first, run, fleet.members, fleet.now),
    reachOfVersion(seen, fleet),
    ...excusedSentences(seen, run, fleet.versions),
    ...takeoverSentences(run, unapproved),
    describeRevertInGit(run, fleet),
    describeLaterRevert(run, fleet),
    describeDowngrades(run, fleet),
    keepsVersions(run) && "This run only brings new site records, and each site keeps its version",
    lacksValues && aboutSites(olderValues, (names) => `The newest values are not at ${names}`),
    aboutSites(revertedValues, (names) => `The newest values were reverted, so no release brings them to ${names}`),
    warningBeforeResume(run, fleet),
  ]);
  const next = joinSentences([
    pausing !== undefined && first?.kind === "crashes" ? pausing.next : nextStep(seen, fleet),
    unapproved.length > 0 && !waitsForApproval(heldBy) && stepForTakeovers(run),
    first && blamesVersion(first) && adviceForFailure(first, run, fleet),
    lacksValues &&
      `To bring the newest values, run \`skerry rollout start ${run.rollout} --records-only --reason TEXT\``,
  ]);
  return {
    health,
    unhealthy: health.unhealthy === 0 ? [] : unhealthyByBundle(run, fleet),
    ...(heldBy.length > 0 && { heldBy: heldBy.map((reason) => heldByView(reason, details)) }),
    words: joinSentences(sentences),
    sentences,
    ...(unapproved.length > 0 && { unapproved }),
    ...(opensAt !== null && { opensAt }),
    ...(forecast !== null && { forecast }),
    ...(crashes.length > 0 && { crashes }),
    ...(next !== "" && { next }),
    ...stateIdField(seen, fleet),
  };
}

/**
 * A revert in Git moves sites even while its own run waits. Those rollbacks belong to the
 * superseded run, whose status people no longer see.
 */
function describeRevertInGit(run: Run, { runs }: FleetFacts): Sentence {
  if (run.stage.kind === "completed" || run.revert !== undefined || isFinal(run)) return null;
  const before = runs.find((seen) => seen.run.superseded?.by === run.id)?.run;
  if (before?.revert?.because.kind !== "file") return null;
  const rolledBack = [...before.sites].filter(
    ([, { outcome, rollbackTo }]) => outcome === "reverted" && rollbackTo != null,
  );
  const sites = rolledBack.map(([site]) => site).toSorted();
  const versions = new Set(rolledBack.map(([, { rollbackTo }]) => rollbackTo?.version));
  const result = `rolled back to ${[...versions].join(" or ")}, because ${before.revert.because.message}`;
  return aboutSites(sites, (names) => `${names} ${sites.length === 1 ? "has" : "have"} ${result}`);
}

/** A run of site records stays the last one, even if the version is reverted afterwards. */
function describeLaterRevert(run: Run, { accounts }: FleetFacts): Sentence {
  const fate = accounts.revertSince(run);
  if (fate === undefined) return null;
  const keeping = accounts.sitesOf(run.target.bundle, run.target.digest).filter(({ id }) => run.sites.has(id));
  const stop = `${targetName(run.target)} was reverted ${stopText(fateView(fate))}`;
  return `Since this run began, ${stop}. It now runs at ${sitesOf(keeping.length, run.sites.size)}`;
}

function rollbackProgress({ sites }: Run): Sentence {
  const covered = [...sites].flatMap(([, progress]) => (progress.rollbackTo === undefined ? [] : progress));
  const back = covered.filter(({ outcome }) => outcome === "reverted").length;
  return covered.length > 0 && `${sitesOf(back, covered.length)} ${back === 1 ? "has" : "have"} rolled back`;
}

function detailsOf({ target, purpose, revert, sites }: Run, health: HealthCounts, fleet: FleetFacts): Details {
  let unhealthy = 0;
  for (const [id, { outcome }] of sites) {
    const member = outcome === "verifying" || outcome === "timedOut" ? fleet.members.get(id) : undefined;
    const item = member && itemOf(member.site, target.bundle);
    if (item?.digest === shortenDigest(target.digest) && isUnhealthy(item)) unhealthy += 1;
  }
  const hasOtherTrouble =
    fleet.crashes.some(({ bundle }) => bundle === target.bundle) ||
    (health.unhealthy + health.silent > 0 &&
      [...sites].some(
        ([site, { outcome }]) =>
          outcome === "succeeded" && ["unhealthy", "offline"].includes(fleet.healthOf(site) ?? ""),
      ));
  const versions = new Set<string>();
  for (const [, { outcome, rollbackTo }] of revert === undefined ? [] : sites) {
    if (outcome === "reverted" && rollbackTo != null) versions.add(rollbackTo.version);
  }
  const version = purpose.kind === "records" ? "the new site records" : targetName(target);
  const hasUnchangedSites =
    revert !== undefined &&
    [...sites].some(([site, { outcome }]) => outcome === "reverted" && !hasRun(fleet.members.get(site), target));
  return {
    version,
    removes: target.removes === true,
    hasOtherTrouble,
    unhealthy,
    rolledBackTo: [...versions],
    hasUnchangedSites,
  };
}

/** A revert also covers the sites that refused their assignment, or never started it. */
function hasRun(member: FleetMember | undefined, { bundle, digest }: Run["target"]): boolean {
  if (member === undefined) return false;
  const versions = [...commitsOf(member.site, bundle), itemOf(member.site, bundle)?.failed];
  return versions.some((each) => each?.digest === shortenDigest(digest));
}

/** A site at which several bundles are unhealthy is listed under each of them. */
export function unhealthyByBundle(
  { sites, target }: Run,
  { members, healthOf }: FleetFacts,
): NonNullable<RunView["unhealthy"]> {
  const found: { site: string; bundle: string | null }[] = [];
  const displaced = new Set<string | null>();
  for (const [site, { outcome }] of sites) {
    if (healthOf(site) !== "unhealthy") continue;
    const items = members.get(site)?.site.report?.body.items ?? [];
    const bundles = items.filter(isBroken).map(({ bundle }) => bundle);
    for (const item of items) if (displacedBy(item, items) === target.bundle) displaced.add(item.bundle);
    // The site has refused the bundle's first version, so it has no item for that bundle.
    if (FAILURES.has(outcome) && items.every(({ bundle }) => bundle !== target.bundle)) bundles.push(target.bundle);
    for (const bundle of bundles.length === 0 ? [null] : bundles) found.push({ site, bundle });
  }
  return [...Map.groupBy(found, ({ bundle }) => bundle)].map(([bundle, group]) => ({
    bundle,
    ...(displaced.has(bundle) && { isDisplaced: true as const }),
    sites: group.length,
    first: group
      .map(({ site }) => site)
      .toSorted()
      .slice(0, MAX_NAMES),
  }));
}

export function runHealth({ sites }: Run, fleet: FleetFacts): HealthCounts {
  return countHealth(Array.from(sites, ([site]) => fleet.healthOf(site)));
}

/** Every old run is superseded in the end, so the text first says how the run had ended. */
export function describeSuperseded(run: AnyRun, accounts: VersionAccounts): string {
  const { revert, milestones, pauses, superseded } = run;
  if (revert !== undefined) {
    return joinSentences([
      `Reverted ${describeRevert(revert.because, { partial: true })}`,
      "sites" in run && rollbackProgress(run),
      superseded?.by ? `The next run of the rollout is ${superseded.by}` : describeSuccessor(),
    ]);
  }
  const failure = pauses.find((pause) => pause.kind === "gate")?.verdict;
  return joinSentences([
    milestones?.completed !== undefined && "Completed",
    failure && `Paused ${describePause(failure, { partial: true })}`,
    describeSuccessor(superseded?.by),
    describeRevertOfVersion(run, accounts),
  ]);
}

/** A revert also reverts the versions that it passes, but only the last run records it. */
function describeRevertOfVersion(run: AnyRun, accounts: VersionAccounts): Sentence {
  const fate = accounts.isReverted(run) ? accounts.fateOf(run) : undefined;
  return fate !== undefined && `Later, ${targetName(run.target)} was reverted ${stopText(fateView(fate))}`;
}

/** Returns what a person should do next, or null if there is no advice to add. */
export function nextStep(seen: RunSnapshot, { runs, rollouts }: Pick<Snapshot, "runs" | "rollouts">): string | null {
  const { run, heldBy } = seen;
  const { rollout } = run;
  const [first] = heldBy;
  if (first !== undefined) {
    if (first.kind === "file" && rollouts.some(({ name, sha256 }) => name === rollout && sha256 === null))
      return stepAfterDeletion(run, runs);
    const { effect, remedy } = rowOf(first);
    // The run does not go on by itself after this pause if another one follows.
    return effect === "suspends" && judgeRun(seen).needsPerson ? null : (remedy?.(first, run, heldBy) ?? null);
  }
  if (run.phase.kind !== "reverted" && run.phase.kind !== "aborted") return null;
  if (keepsVersions(run)) return "Correct the site records before you roll them out again";
  // `start` would try the version in the file, which is no longer this run's.
  if (run.revert?.because.kind === "file")
    return `Release a fix. \`skerry rollout ls\` says why rollouts/${rollout}.yaml starts no run`;
  const start = `\`skerry rollout start ${rollout} --reason TEXT\``;
  return joinSentences([
    run.target.removes
      ? `To try the removal again, run ${start}`
      : `Release a fix, or try this version again with ${start}`,
    `Until then, rollouts/${rollout}.yaml can stay as it is`,
  ]);
}

/**
 * A run that inherits nothing from a deleted file waits for that file's run. Aborting the old run
 * stops its version, so a new run with the same version then needs `start`.
 */
function stepAfterDeletion({ id, rollout, target }: Run, runs: Snapshot["runs"]): string {
  const abort = `\`skerry rollout abort ${rollout} --reason TEXT\``;
  const waiting = runs.find(({ heldBy: [first] }) => first?.kind === "queued" && first.first.run === id)?.run;
  if (waiting === undefined) return `Restore rollouts/${rollout}.yaml, or end the run with ${abort}`;
  const isSame = versionKey(waiting.target) === versionKey(target);
  const start = isSame ? `, and then \`skerry rollout start ${waiting.rollout} --reason TEXT\`` : "";
  return `To continue in rollout ${waiting.rollout}, run ${abort}${start}`;
}

function adviceForFailure(
  why: Reason,
  { target, rollout, sites }: Run,
  { members, bundles }: FleetFacts,
): string | null {
  const [failure] = why.sites.first;
  const member = failure && members.get(failure.site);
  if (failure === undefined || member === undefined) return null;
  const { site, code } = failure;
  if (why.kind === "harmed" || why.kind === "restarted")
    return `To see what is wrong, run \`skerry site show ${site}\``;
  if (hasNotStarted(failure)) return `To see what ${site} waits for, run \`skerry site show ${site}\``;
  // Without its image, the version has not started, so it has no logs.
  if (code === "image")
    return `Once the sites can pull the image, run \`skerry rollout retry ${rollout} --reason TEXT\``;
  const version = bundles.get(target.bundle)?.get(target.version);
  // A broken site has not given the version up, so it has kept no log of a failed version.
  const which = sites.get(site)?.isBroken ? "--previous" : "--failed";
  return version?.kind === "accepted" && forbidsLogs(version, member)
    ? `To see the logs, run \`skerry-agent status\` at ${site}`
    : `To see the logs, run \`skerry site logs ${site} ${which}\``;
}

/**
 * Updates the stored counts of a pause, because sites that were already updating can fail later.
 */
function withPresentFailures(why: Reason, { excused }: SiteSummary, { plan, sites }: Run): Reason {
  if (why.kind !== "failures" && why.kind !== "cannot-pass") return why;
  const wave = plan.waves.findIndex(({ name }) => name === why.wave);
  const isLeftOut = (site: string) => sites.get(site)?.isWaived === true || excused?.includes(site) === true;
  const results = [...sites].filter(([site, progress]) => progress.wave === wave && !isLeftOut(site));
  const failed = results.flatMap(([site, each]) =>
    isFailure(each) ? { site, outcome: each.outcome, code: each.code } : [],
  );
  if (failed.length < why.sites.count) return why;
  if (why.kind === "cannot-pass") return { ...why, sites: allOf(failed) };
  const ended = failed.length + results.filter(([, { outcome }]) => outcome === "succeeded").length;
  // If the share of failures has fallen, it may be below `over`, so the stored counts are kept.
  const hasFallen = failed.length * why.ended < why.sites.count * ended && why.over !== "0%";
  return hasFallen ? why : { ...why, sites: allOf(failed), ended };
}

/** Says which of the failed sites work again, and with which version. */
function recoveredSites(
  { sites: { first: failures } }: Reason,
  { heldBy, siteSummary: { finishing, keeping } }: RunOutlook,
  { target }: Run,
  { members, versions, healthOf }: FleetFacts,
): Sentence[] {
  const failed = failures.map(({ site }) => site);
  // "Both" would point at other sites if the sentence before names any.
  const followsFailed = !heldBy.slice(1).some(isPause) && finishing === undefined && keeping === undefined;
  const rolledBack = new Set(failures.flatMap(({ site, outcome }) => (outcome === "reverted" ? site : [])));
  const digestAt = (site: string) => {
    const member = healthOf(site) === "healthy" ? members.get(site) : undefined;
    return member && itemOf(member.site, target.bundle)?.digest;
  };
  const stateOf = (digest: string, sites: readonly string[]): string => {
    const [has, is] = sites.length === 1 ? ["has", "is"] : ["have", "are"];
    if (digest === shortenDigest(target.digest)) return `${is} healthy again`;
    const version = versions.get(digest) ?? "the previous version";
    if (sites.some((site) => !rolledBack.has(site))) return `${is} healthy on ${version}`;
    return `${has} rolled back to ${version} and ${is} healthy`;
  };
  return [...Map.groupBy(failed, digestAt)].map(([digest, sites]) => {
    if (digest === undefined) return null;
    const isAll = followsFailed && sites.length === failed.length && sites.length > 1;
    const all = sites.length === 2 ? "Both" : "All of them";
    return aboutSites(sites, (names) => `${isAll ? all : names} ${stateOf(digest, sites)}`);
  });
}

/**
 * Warns that resuming after a restore may change values. Git still has the values of a reverted
 * secret rotation, and a restored hub does not know about the revert.
 */
function warningBeforeResume(run: Run, { members }: FleetFacts): Sentence {
  if (!isPausedByRestore(run)) return null;
  const sites = [...members.values()].filter((member) => getsOtherValuesOnResume(run, member)).map(({ id }) => id);
  const check = `\`skerry secret revert ${run.target.bundle} --dry-run\` compares the secret ones`;
  return aboutSites(
    sites.toSorted(),
    (names) => `A resume gives ${names} newer site records, which may have other values; ${check}`,
  );
}

/** Sites that were set up alike name the same keys, so a few sentences cover a large fleet. */
function takeoverSentences(run: Run, sites: readonly string[]): Sentence[] {
  const ofDryRuns = sites.filter((site) => !guardsOwnValues(run.sites.get(site)));
  const waiting = sites.filter((site) => guardsOwnValues(run.sites.get(site)));
  const groups = [...Map.groupBy(waiting, (site) => run.sites.get(site)?.why ?? "")];
  const others = groups.slice(MAX_NAMES).flatMap(([, same]) => same);
  return [
    aboutSites(ofDryRuns, (names) => `The takeover may change values or restart Pods at ${names}`),
    ...groups
      .slice(0, MAX_NAMES)
      .map(([what, same]) => aboutSites(same, (names) => `At ${names}, the version would replace values in ${what}`)),
    aboutSites(others, (names) => `It would replace other values at ${names}`),
  ];
}
