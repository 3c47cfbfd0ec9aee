/** This file groups all findings into entries, so that the status tells each fact once. */

import type { FindingView } from "../../contract/api/finding.ts";
import type { SiteView } from "../../contract/api/fleet.ts";
import { listFirst } from "../../list-first.ts";
import { formatCount, releaseName } from "../../texts/labels.ts";
import { revertCommand } from "../../texts/revert-advice.ts";
import { isOrAre } from "../../texts/site-health.ts";
import { type Card, cardOf, cardsOf, sitesInTitle } from "../cards.ts";
import type { Step } from "../cause.ts";
import { siteRowOf } from "../causes.ts";
import { type Entry, type EntryContext, entryOf, siteEntry } from "./entry.ts";
import { silenceEntries } from "./silence.ts";

export const BROKEN_SITES = "broken-sites";
/** The entry of such a cause stands for its version in all rollouts that are paused with it. */
export const PAUSE_CAUSES: ReadonlySet<string> = new Set(["run-failed", "run-paused"]);
const MIN_BUNDLES = 3;
const MIN_ROLLOUTS = 3;
const MAX_NAMES = 3;

export interface StatusSite extends Pick<SiteView, "id" | "displayName" | "labels" | "state" | "findings"> {
  unproven?: boolean;
  bundles: readonly { digest: string | null }[];
}

/** `ofFleet` holds the findings that are not about a site. */
export function entriesOf(
  ofFleet: readonly FindingView[],
  sites: readonly StatusSite[],
  context: EntryContext,
): Entry[] {
  const own = sites.flatMap(ownFindings);
  const broken = new Set(sites.flatMap(failuresOfBrokenSite));
  const { slow = [], others = [] } = Object.groupBy(
    own.filter((finding) => !broken.has(finding) && !finding.known),
    (finding) => (isSlowUpdate(finding) && finding.explainedBy === undefined ? "slow" : "others"),
  );
  const cards = cardsOf([...ofFleet, ...others], context.fleet, null, context);
  const ofSites = Map.groupBy(
    cards.filter((card) => card.sites.length > 0),
    ({ cause }) => cause,
  );
  return [
    ...fleetEntries(
      onePerPausedVersion(
        cards.filter((card) => card.sites.length === 0),
        context,
      ),
      sites,
      context,
    ),
    ...silenceEntries(sites, context),
    ...(broken.size === 0 ? [] : [brokenSites([...broken], context)]),
    ...[...ofSites.values()]
      .flatMap((same) => entriesOfCause(same, context))
      .map((entry) => withIncident(entry, context)),
    ...Array.from(Map.groupBy(slow, ({ cause }) => cause).values(), (same) => slowUpdates(same, context)),
    ...knownEntries(own, context),
  ];
}

function withIncident(entry: Entry, { fleet }: EntryContext): Entry {
  const found = fleet.incidents?.findLast(({ cause, bundle }) => cause === entry.cause && bundle === entry.bundle);
  return found === undefined ? entry : { ...entry, incident: { since: found.since, total: found.total } };
}

/** Whether the finding is an update that has outlasted `alerts.stuck`. */
export function isSlowUpdate({ cause, facts }: FindingView): boolean {
  return cause !== "offline" && facts?.["isOverdue"] === true;
}

/** What delays one update at a site often delays all, so the bundles share an entry. */
function slowUpdates(findings: readonly FindingView[], context: EntryContext): Entry {
  return siteEntry(findings, context, ({ cause, title, sites, findings: shown }) => {
    const bundles = new Set(shown.map(({ bundle }) => bundle)).size;
    return {
      key: `slow ${cause}`,
      severity: "warning",
      title: bundles > 1 ? `The updates of ${bundles} bundles take too long at ${sitesInTitle(sites, context)}` : title,
      ...(bundles > 1 && { bundle: undefined, rollout: undefined }),
      next: `To see what the update waits for, run \`skerry site show ${sites[0]}\`.`,
    };
  });
}

/** Known trouble needs nobody, so each cause gets one notice for all its bundles. */
function knownEntries(findings: readonly FindingView[], { fleet }: EntryContext): Entry[] {
  const marked = findings.filter(({ known, cause }) => known !== undefined && cause !== "behind-offline");
  return Array.from(
    Map.groupBy(marked, ({ cause }) => cause),
    ([cause, same]): Entry => {
      const card = cardOf(same, { explains: [], fleet, now: null });
      const [known] = same.flatMap((each) => each.known ?? []).toSorted((a, b) => a.until.localeCompare(b.until));
      const bundles = new Set(same.map(({ bundle }) => bundle)).size;
      const title = `${formatCount(bundles, "bundle")} at ${formatCount(card.sites.length, "site")} have the finding "${siteRowOf({ cause }).label}"`;
      return {
        ...entryOf(card, { fleet }),
        ...(bundles > 1 && { title, bundle: undefined, rollout: undefined }),
        key: `known ${cause}`,
        severity: "notice",
        known,
      };
    },
  );
}

/**
 * Leaves out the findings that only follow from another one. The API still has them, because
 * scripts select sites by their causes.
 */
export function ownFindings({ findings = [] }: Pick<SiteView, "findings">): FindingView[] {
  return findings.filter((finding) => !findings.some((other) => followsFrom(finding, other)));
}

function followsFrom(finding: FindingView, other: FindingView): boolean {
  const { cause, bundle } = finding;
  if (isSlowUpdate(finding)) return siteRowOf(other).isOfAgent === true;
  if (cause === "reconnecting") return other.cause === "restarting";
  const isLag = cause.startsWith("behind-");
  if (isLag && other.cause === "offline-reverted") return bundle === other.bundle;
  // With these two reasons, the hub waits for a person, whether or not the site returns.
  const isOfSilence = cause === "long-offline" || (isLag && cause !== "behind-restore" && cause !== "behind-upgrade");
  // A long silence has an entry of its own.
  return (
    isOfSilence &&
    ((other.cause === "offline" && other.facts?.["isOverdue"] === true) ||
      other.cause === "long-offline" ||
      other.cause === "never-connected")
  );
}

/**
 * If most bundles of a site fail at once, the cause is probably the site. Otherwise this is empty.
 */
export function failuresOfBrokenSite({
  findings = [],
  bundles,
}: Pick<StatusSite, "findings" | "bundles">): FindingView[] {
  const failures = findings.filter(({ cause, explainedBy, known }) => cause === "unhealthy" && !explainedBy && !known);
  return failures.length >= MIN_BUNDLES && 2 * failures.length > bundles.filter(({ digest }) => digest !== null).length
    ? failures
    : [];
}

function brokenSites(failures: readonly FindingView[], context: EntryContext): Entry {
  // The newest failure stands for its site, because the site as a whole broke no earlier.
  const about = (some: readonly FindingView[]): Entry =>
    siteEntry(
      [...Map.groupBy(some, ({ site }) => site).values()].flatMap((ofSite) =>
        ofSite.toSorted((a, b) => (a.since ?? "").localeCompare(b.since ?? "")).slice(-1),
      ),
      context,
      ({ sites }) => ({
        key: BROKEN_SITES,
        bundle: undefined,
        title: `Most bundles are unhealthy at ${sitesInTitle(sites, context)}`,
        next: `Look for a fault of the site itself with \`skerry site show ${sites[0]}\`.`,
      }),
    );
  return { ...about(failures), findings: failures, about };
}

/** A site that waits for its window or for a visit does so in every rollout. */
function entriesOfCause(cards: readonly Card[], context: EntryContext): Entry[] {
  const isOneWait =
    cards.length >= MIN_ROLLOUTS &&
    cards.every(({ cause, severity }) => cause.startsWith("behind-") && severity === "notice");
  if (!isOneWait) return cards.map(({ findings }) => siteEntry(findings, context));
  return [
    siteEntry(
      cards.flatMap(({ findings }) => findings),
      context,
      ({ cause, sites, findings }) => ({
        key: cause,
        bundle: undefined,
        rollout: undefined,
        title: `${sitesInTitle(sites, context)} ${isOrAre(sites.length)} behind in ${formatCount(new Set(findings.map(({ rollout }) => rollout)).size, "rollout")}`,
      }),
    ),
  ];
}

/** The card of the rollout in which the version has failed leads, and lists the others. */
function onePerPausedVersion(cards: readonly Card[], { fleet }: EntryContext): Card[] {
  const runOf = (card: Card) =>
    PAUSE_CAUSES.has(card.cause) ? fleet.runs.find(({ id }) => id === card.run) : undefined;
  const byVersion = Map.groupBy(cards, (card) => {
    const run = runOf(card);
    return run === undefined || run.recordsOnly || run.phase !== "paused" ? card : run.digest;
  });
  const isPausedByOthers = (card: Card): number =>
    Number(runOf(card)?.blockers?.some(({ kind }) => kind === "elsewhere"));
  return Array.from(byVersion.values(), (group) => {
    const [first, ...others] = group.toSorted((a, b) => isPausedByOthers(a) - isPausedByOthers(b)) as [Card, ...Card[]];
    if (others.length === 0) return first;
    // A limited role may be able to revert only one of the other runs.
    const revert = [first, ...others].flatMap(({ steps }) => steps).find(isRevert);
    return {
      ...first,
      severity: (group[0] as Card).severity,
      explains: [...first.explains, ...others],
      steps: [...(revert === undefined ? [] : [revert]), ...first.steps.filter((step) => !isRevert(step))],
    };
  });
}

function isRevert(step: Step): boolean {
  return step.kind === "run" && step.verb === "revert";
}

/** A revert stops its version in all rollouts. Those that had completed with it share one entry. */
function fleetEntries(cards: readonly Card[], all: readonly StatusSite[], context: EntryContext): Entry[] {
  const kept = cards.flatMap((notice) => {
    const run = notice.cause === "reverted-in-use" && context.fleet.runs.find(({ id }) => id === notice.run);
    const warning = cards.find(({ cause, rollout }) => cause === "stable-stopped" && rollout === notice.rollout);
    if (!run || !warning || run.phase !== "completed" || !run.verbs.includes("revert")) return [];
    return { notice, warning, run, sites: run.keeping ?? { count: 0, first: [] } };
  });
  const merged = [...Map.groupBy(kept, ({ run }) => releaseName(run))].map(([name, group]): Entry => {
    const { notice, warning, run } = group[0] as (typeof kept)[number];
    const count = group.reduce((sum, each) => sum + each.sites.count, 0);
    // Sites of unfinished runs have the version too, and so do those that have yet to roll back.
    const running = run.removes
      ? []
      : all.filter(({ bundles }) => bundles.some(({ digest }) => digest !== null && run.digest.startsWith(digest)));
    const elsewhere = Math.max(running.length - count, 0);
    const sites = formatCount(count + elsewhere, "site");
    const names = group.flatMap((each) => each.sites.first.map(({ site }) => site));
    const rollouts = listFirst(
      group.map((each) => each.run.rollout),
      MAX_NAMES,
    );
    const card: Card = {
      ...warning,
      bundle: notice.bundle,
      title: run.removes
        ? `The removal of ${run.bundle} was reverted, but not at ${sites}`
        : `${name} was reverted, but still runs at ${sites}`,
      lines: [
        `The revert did not include ${rollouts}, so it did not reach ${listFirst(names, MAX_NAMES, count)}.`,
        ...(elsewhere === 0 ? [] : [`It also runs at ${formatCount(elsewhere, "site")} of other rollouts.`]),
      ],
      explains: group.flatMap((each) => each.warning.explains),
      next: `To revert it there too, run ${revertCommand(run)}.`,
      steps: [...notice.steps, ...warning.steps],
    };
    return entryOf(card, context);
  });
  const others = cards.filter((card) => !kept.some(({ notice, warning }) => card === notice || card === warning));
  return [...merged, ...others.map((card) => entryOf(card, context))];
}
