/** These detectors find what keeps a site from being healthy. */

import { formatTimestamp, shortenDigest } from "../../../shared/contract/documents/schema-types.ts";
import { describeBlocked, runningProblem } from "../../../shared/contract/messages/blocked.ts";
import { suspensionsOf } from "../../../shared/contract/messages/suspension.ts";
import { type Finding } from "../../../shared/findings/causes.ts";
import { groupOf } from "../../../shared/findings/state-groups.ts";
import { ownValue } from "../../../shared/own-value.ts";
import { codeText } from "../../../shared/texts/code-text.ts";
import { isMoving } from "../../../shared/texts/site-health.ts";
import { obstacleOf } from "../../fleet/blocked.ts";
import { displacedBy, isUnhealthy } from "../../fleet/bundle-health.ts";
import { versionKey } from "../../fleet/commits.ts";
import type { Assigned, FleetMember, Site } from "../../fleet/site.ts";
import { offlineSince, unhealthySince } from "../../fleet/trouble-record.ts";
import { failureOf, holdReason, itemOf } from "../../rollout/facts/evidence.ts";
import { siteExplanation } from "../failures/failure-reasons.ts";
import { withEarlierTrouble } from "../runs/gate-advice.ts";
import { assignedBundles, missingBundle } from "../sites/behind.ts";
import { furtherFailures, siteCrashesView } from "../sites/site-crashes.ts";
import { troubledNodes } from "../sites/site-facts.ts";
import { isForOtherSites, wantedRefusals } from "../sites/wanted-refusals.ts";
import { type Detector, NOTHING, releaseOf, type SiteFacts } from "./detector.ts";
import { hasCrashedToday } from "./notable-bundles.ts";
import { takeoverWords } from "./takeover-words.ts";

/** The order is that of a site's findings, and the first finding decides in the metrics. */
export const STATE_DETECTORS: readonly Detector[] = [
  twoMachines,
  agentProblem,
  noRollback,
  failures,
  silence,
  ofTheLastReport(unfinishedUpdates),
  ofTheLastReport(unhealthyObjects),
  ofThePresent(missingBundles),
  ofThePresent(withheldBundles),
  troubledNode,
  ofThePresent(delayedUpdate),
  crashes,
  otherRefusals,
];

const SILENCES: ReadonlySet<string> = new Set(["offline", "visited", "never-connected", "no-report", "starting"]);

/** The list ends with the site's silence, because an old report says nothing about the present. */
export function untilSilence(findings: readonly Finding[]): readonly Finding[] {
  const index = findings.findIndex(isSilence);
  return index === -1 ? findings : findings.slice(0, index + 1);
}

export function isSilence({ cause }: { cause: string }): boolean {
  return SILENCES.has(cause);
}

/** An old report says nothing about the present. */
function ofThePresent(detect: Detector): Detector {
  return (site) => (site.found.some(isSilence) ? NOTHING : detect(site));
}

/** A site that is served by drive has no newer report, so what its visitor saw stays. */
function ofTheLastReport(detect: Detector): Detector {
  const ifPresent = ofThePresent(detect);
  return (site) => (site.member.site.report?.imported ? detect(site) : ifPresent(site));
}

function twoMachines({ member: { site } }: SiteFacts): readonly Finding[] {
  return site.cloned === undefined ? NOTHING : [{ cause: "cloned", since: formatTimestamp(site.cloned.since) }];
}

function agentProblem({ member, connection }: SiteFacts): readonly Finding[] {
  const problem = member.site.report?.body.problem;
  if (problem === undefined || (connection === "offline" && !member.site.report?.imported)) return NOTHING;
  // A kind that this hub does not know could have the name of another cause.
  return [{ cause: problem.kind === "storage" ? "storage" : "cycle", words: problem.message }];
}

function noRollback({ member, context }: SiteFacts): readonly Finding[] {
  for (const { target, alsoReverted, sites } of context.rollbacks) {
    const { rollbackTo, why } = sites.get(member.id) ?? {};
    if (rollbackTo !== null) continue;
    // A revert in Git also reverts the versions that it passes, and the site may run one.
    const running = itemOf(member.site, target.bundle)?.digest;
    const { version, removes } =
      alsoReverted.find((each) => shortenDigest(each.target.digest) === running)?.target ?? target;
    return [
      { cause: "no-rollback", bundle: target.bundle, words: why, facts: { version, ...(removes && { removes }) } },
    ];
  }
  return NOTHING;
}

interface FailedVersion {
  bundle: string;
  digest: string;
}

/** Finds at most one version of each bundle. Bundles that no longer work come first. */
function failures(site: SiteFacts): readonly Finding[] {
  const all = [
    ...site.notable.filter(({ state }) => state === "failed" || state === "stuck"),
    ...wantedRefusals(site.member),
    ...(site.member.site.report?.imported ? failedByDrive(site) : failedAssignments(site)),
  ];
  return all
    .filter((version) => version === all.find(({ bundle }) => bundle === version.bundle))
    .map((version) => failure(version, site));
}

function failure({ bundle, digest }: FailedVersion, { member, context }: SiteFacts): Finding {
  const item = itemOf(member.site, bundle);
  const code = member.site.report?.body.refused?.find((each) => each.digest === digest)?.code;
  const hasRolledBack = code === undefined && item?.failed?.digest === digest;
  const known = code ?? item?.failed?.code;
  // If a rollback is stuck, the site runs a different version from the one that failed.
  const isBroken = item?.state === "stuck" || item?.state === "failed";
  const lastRefusal = isBroken ? member.site.refusals?.findLast((each) => each.bundle === bundle) : null;
  const words =
    withEarlierTrouble(member, bundle, digest, context) ??
    (hasRolledBack ? undefined : whyNotStarted(member, bundle)) ??
    lastRefusal?.words ??
    (known && codeText(known));
  const runsNothing = !member.site.report?.body.items.length && Object.keys(member.assigned).length > 0;
  const running = item && releaseOf(item.digest, context);
  const facts = {
    ...releaseOf(digest, context),
    ...(member.site.report?.imported && { byDrive: true as const }),
    ...(item?.failed?.unhealthy?.startsWith("upgrade.cattle.io/") && { byPlan: true as const }),
    runs: running && !running.removes ? running.version : null,
    code,
  };
  const found = { bundle, words, facts };
  if (item?.state === "stuck") return { ...found, cause: "stuck", since: item.since };
  if (item?.state === "failed") return { ...found, cause: "failed", since: item.since };
  if (item?.state === "reverting") return { ...found, cause: "failing", since: item.since };
  if (runsNothing) return { ...found, cause: "failed" };
  return hasRolledBack ? { ...found, cause: "rolled-back", since: item.since } : { ...found, cause: "refused" };
}

/** As at other sites, the failure of a version that people have reverted needs nobody. */
function failedByDrive({ member: { site }, notable, context }: SiteFacts): FailedVersion[] {
  const rolledBack = notable.flatMap(({ bundle, state, failed }) =>
    failed !== undefined && (state === "reverted" || state === "reverting") ? { bundle, digest: failed.digest } : [],
  );
  const refused = (site.report?.body.refused ?? []).filter(
    ({ bundle, digest }) => ownValue(site.onDrives, bundle)?.at(-1)?.digest === digest,
  );
  return [...rolledBack, ...refused].filter(
    ({ digest }) => !context.rollbacks.some(({ target }) => target.digest.startsWith(digest)),
  );
}

/** A failure counts as long as the failed revision is assigned to the site and is not running. */
function failedAssignments({
  member: { id, site, assigned },
  differing,
  context: { runs },
}: SiteFacts): FailedVersion[] {
  const failed: FailedVersion[] = [];
  for (const bundle of differing) {
    const [item, wanted] = [itemOf(site, bundle), assigned[bundle] as Assigned];
    const obstacle = obstacleOf(site, bundle, wanted);
    // A site that is ahead has not failed, because it runs a version that a person gave it.
    const refuses = obstacle?.kind === "refuses" && obstacle.reason !== "ahead";
    // During a pause, the site stops reporting its refusal, but the run remembers it.
    const hasRefused =
      obstacle?.reason === "ended" &&
      runs.some(({ run }) => run.id === wanted.run && run.sites.get(id)?.outcome === "failed");
    if (refuses || hasRefused || failureOf(item, wanted) !== null)
      failed.push({ bundle, digest: shortenDigest(wanted.digest) });
  }
  return failed;
}

function whyNotStarted(member: FleetMember, bundle: string): string | undefined {
  const { site, assigned } = member;
  const wanted = site.report?.imported ? undefined : ownValue(assigned, bundle);
  const obstacle = wanted === undefined ? null : obstacleOf(site, bundle, wanted);
  return obstacle === null ? undefined : (takeoverWords(member, bundle) ?? describeBlocked(obstacle));
}

/** Says when a person wrote the site's newest report to a drive, or is null if the site sent it. */
export function visitedAt({ report }: Site): string | null {
  if (report?.imported !== true) return null;
  // A site without a network often has no synchronised clock.
  return formatTimestamp(report.body.synced ? Math.min(Date.parse(report.body.at), report.at) : report.at);
}

function silence({ member: { site }, connection, isStale }: SiteFacts): readonly Finding[] {
  const since = visitedAt(site);
  if (since !== null) return [{ cause: "visited", since }];
  if (connection === "offline") return [{ cause: "offline", since: formatTimestamp(offlineSince(site)), facts: {} }];
  if (connection === "never") return [{ cause: "never-connected" }];
  if (site.report !== null && isStale) return [{ cause: "no-report", since: formatTimestamp(site.report.at) }];
  const isOfThisStart = site.report !== null && (site.boot === null || site.report.body.boot === site.boot);
  return isOfThisStart ? NOTHING : [{ cause: "starting" }];
}

function unfinishedUpdates({ member, notable, differing, found }: SiteFacts): readonly Finding[] {
  const { site, assigned } = member;
  const bundles = notable.filter(isMoving).map(({ bundle }) => bundle);
  for (const bundle of site.report?.imported ? [] : assignedBundles(member, differing)) {
    const [item, wanted] = [itemOf(site, bundle), assigned[bundle] as Assigned];
    const hasBegun = item !== undefined && isMoving(item);
    if (!hasBegun && !isDelayed(site, bundle, wanted)) bundles.push(bundle);
  }
  const hasFailed = (bundle: string): boolean =>
    found.some(
      (finding) => finding.bundle === bundle && groupOf(finding) === "failed" && finding.cause !== "no-rollback",
    );
  return bundles.filter((bundle) => !hasFailed(bundle)).map((bundle) => unfinishedUpdate(member, bundle));
}

function unfinishedUpdate(member: FleetMember, bundle: string): Finding {
  const { site, assigned } = member;
  const item = itemOf(site, bundle);
  if (holdReason(site) !== null && item === undefined) return { cause: "held-empty", bundle };
  const words =
    whyNotStarted(member, bundle) ??
    siteExplanation(member, bundle, shortenDigest(ownValue(assigned, bundle)?.digest ?? "")) ??
    item?.waitingOn;
  if (item === undefined || !isMoving(item)) return { cause: "waiting", bundle, words };
  return { cause: item.state === "reverting" ? "rolling-back" : "updating", bundle, words, since: item.since };
}

/** A crash during a trial concerns only the person who tries the change, and must alert nobody. */
function unhealthyObjects({ member: { site }, notable }: SiteFacts): readonly Finding[] {
  const isTried = (bundle: string) => suspensionsOf(site.report?.body, bundle).some(({ by }) => by === "trial");
  const unhealthy = notable.filter((item) => isUnhealthy(item) && !isTried(item.bundle));
  return unhealthy.map((item) => {
    const { bundle } = item;
    const blocked = site.report?.body.blocked?.find((entry) => entry.bundle === bundle);
    const since = unhealthySince(site, bundle);
    const problem = runningProblem({ ...item, blocked }) ?? undefined;
    const other = displacedBy(item, notable);
    const words = other ? `${other} has failed here, and may have displaced it: ${problem}` : problem;
    return { cause: "unhealthy", bundle, words, ...(since !== undefined && { since: formatTimestamp(since) }) };
  });
}

function missingBundles({ member, context }: SiteFacts): readonly Finding[] {
  return context.laggingAt.get(member.id)?.flatMap((rollout) => missingBundle(member, rollout) ?? []) ?? NOTHING;
}

function withheldBundles({ member, context, found }: SiteFacts): readonly Finding[] {
  return context.withheldAt?.(member).filter(({ bundle }) => !found.some((each) => each.bundle === bundle)) ?? NOTHING;
}

/** An offline site keeps this finding from its last report. */
function troubledNode({ member }: SiteFacts): readonly Finding[] {
  const nodes = troubledNodes(member.site.report?.body.facts);
  return nodes.length === 0 ? NOTHING : [{ cause: "node", facts: { nodes } }];
}

function delayedUpdate({ member }: SiteFacts): readonly Finding[] {
  if (member.site.report?.body.blocked === undefined) return NOTHING;
  const [bundle] = Object.entries(member.assigned).find(([name, wanted]) => isDelayed(member.site, name, wanted)) ?? [];
  return bundle === undefined ? NOTHING : [{ cause: "delayed", bundle, words: whyNotStarted(member, bundle) }];
}

function isDelayed(site: Site, bundle: string, wanted: Assigned): boolean {
  return obstacleOf(site, bundle, wanted)?.until !== undefined;
}

/** Every application crashes now and then, so only a rise of crashes changes the site's state. */
function crashes({ member, notable, context }: SiteFacts): readonly Finding[] {
  return notable.filter(hasCrashedToday).flatMap((item): Finding[] => {
    const view = siteCrashesView(member.site, item, context);
    if (view === null || view.lastDay === 0) return [];
    const facts = { count: view.lastDay, ...(view.last && view.last.version === undefined && { last: view.last }) };
    const explainedBy = context.explanations.get(versionKey(item));
    if (explainedBy !== undefined) return [{ cause: "crashing", bundle: item.bundle, facts, explainedBy }];
    const hidden = furtherFailures(member.site, item, context.now);
    const crashed: Finding = { cause: "crashed", bundle: item.bundle, facts };
    if (hidden === null) return [crashed];
    // A failed Job must not hide that containers have crashed as well.
    return [
      { cause: "hidden-failures", bundle: item.bundle, facts: hidden },
      ...(facts.count > hidden.count ? [crashed] : []),
    ];
  });
}

function otherRefusals({ member, context, found }: SiteFacts): readonly Finding[] {
  return (member.site.report?.body.refused ?? []).flatMap((refused): Finding[] => {
    const { bundle, digest, code } = refused;
    const release = releaseOf(digest, context);
    const isFailure = found.some(
      (each) => each.bundle === bundle && each.facts && "code" in each.facts && each.facts.version === release.version,
    );
    if (isFailure || isForOtherSites(member, refused)) return [];
    const words = siteExplanation(member, bundle, digest) ?? codeText(code);
    return [{ cause: "would-refuse", bundle, words, facts: { ...release, code } }];
  });
}
