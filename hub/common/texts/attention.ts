import type { SiteOutcome } from "../../../shared/documents/rollout.ts";
import { listFirst } from "../../../shared/list-first.ts";
import type { DependencyView } from "../contract/dependencies.ts";
import type { FleetView, RunView, SiteCause, SiteView } from "../contract/fleet.ts";
import type { BehindView, RolloutWarningCode } from "../contract/standing.ts";
import { behindGroups } from "./behind-groups.ts";
import { dependencyText, needsPerson, usedDependencies } from "./dependency-text.ts";
import { pauseText, RESTORED_ADVICE, RESTORED_TITLE } from "./freeze-text.ts";
import {
  failedFirst,
  formatCount,
  hasFailed,
  type IconName,
  type Label,
  PHASE,
  phaseLabel,
  SITE_STATE,
  type SiteState,
} from "./labels.ts";
import { rolloutHref, runHref, siteHref, sitesHref } from "./links.ts";
import { RECONNECT_ADVICE } from "./network-text.ts";
import { causesOf, isBroken } from "./site-health.ts";
import { reasonsOf } from "./site-reason.ts";
import { shownCondition, sitesByState } from "./site-warnings.ts";
import { blockersOf, judgeRun, verdictOf } from "./verdict.ts";
import type { WaitingMachine } from "./waiting-machines.ts";

export interface AttentionItem {
  key: string;
  sign: Pick<Label, "tone" | "icon">;
  title: string;
  reason: string;
  /** Says what a person can do about the item, if the hub knows. */
  next?: string | undefined;
  since: string | null;
  href: string;
}

/** Each text follows a number of sites, as in "3 sites with a wrong clock". */
const SITE_STATES = [
  ["failed", "failed"],
  ["unhealthy", "unhealthy"],
  ["rolledBack", "rolled back after a failed update"],
  ["refused", "refused an update"],
  ["node", "with a node that is not ready or under pressure"],
  ["disk", "with a nearly full disk"],
  ["kubeCertificate", "with a certificate of Kubernetes that ends soon"],
  ["clock", "with a wrong clock"],
  ["reconnecting", "reconnecting all the time"],
  ["unknown", "without a recent report"],
  ["barred", "blocked, because the root does not accept the site record"],
  ["withheld", "may not see the newest versions"],
  ["held", "held from the hub"],
  ["suspended", "suspended"],
  ["flagged", "running a version that the root no longer accepts"],
  ["ahead", "with a newer version than the rollout"],
] as const satisfies readonly (readonly [SiteState, string])[];
/** Sites with one of these causes get an item for the cause instead of one for their condition. */
const SITE_CAUSES: ReadonlyMap<string, string> = new Map<SiteCause, string>([
  ["cloned", "with a copied disk"],
  ["storage", "with a disk that cannot be written"],
  ["cycle", "with an agent that cannot reconcile"],
  ["not-reverted", "with a reverted version, and no way back"],
  ["missing", "without a bundle that the fleet has"],
]);
const CATCH_UP_PAUSED: RolloutWarningCode = "catch-up-paused";
const FAILED_OUTCOMES: ReadonlySet<SiteOutcome> = new Set(["failed", "reverted", "timedOut"]);
const MAX_ALARMS = 5;
const BAD = { tone: "bad", icon: "cross" } as const satisfies { tone: string; icon: IconName };
const WARN = { tone: "warn", icon: "bang" } as const satisfies { tone: string; icon: IconName };
const WAITING = { tone: "moving", icon: "clock" } as const satisfies { tone: string; icon: IconName };

/**
 * Returns what needs a person's attention, most urgent first. Offline sites are not listed, because
 * being offline is normal.
 */
export function attentionItems(fleet: FleetView, machines: readonly WaitingMachine[]): AttentionItem[] {
  const byState = sitesByState(fleet.sites);
  const alarms = new Set(machines.flatMap(({ alarm }) => alarm ?? []));
  const byCause = Map.groupBy(fleet.sites, (site) => causesOf(site).find(({ code }) => SITE_CAUSES.has(code))?.code);
  const told = toldFailures(fleet, byState.get("behind") ?? []);
  return [
    ...usedDependencies(fleet).filter(needsPerson).map(dependencyItem),
    ...restoredHub(fleet),
    ...[...alarms].slice(0, MAX_ALARMS).map((alarm): AttentionItem => {
      const reason = "find out which one is right before you accept one";
      return { key: alarm, sign: BAD, title: alarm, reason, since: null, href: "#waiting" };
    }),
    ...failedFirst(fleet.runs, (run) => run)
      .filter((run) => verdictOf(run).needsPerson && !waitsOnlyForFleet(run, fleet))
      .map(runItem),
    ...rolloutWarnings(fleet),
    ...pausedFleet(fleet),
    ...refusedRollouts(fleet),
    ...[...SITE_CAUSES].flatMap(([code, text]) => {
      const sites = byCause.get(code) ?? [];
      const [first] = sites;
      if (first === undefined) return [];
      const next = first.behind?.find((entry) => isCause(first, entry))?.next ?? undefined;
      return { ...sitesItem(shownCondition(first), text, sites), key: `cause ${code}`, next };
    }),
    ...SITE_STATES.flatMap(([state, text]) => {
      const sites = (byState.get(state) ?? []).filter(
        (site) => !isSaidByCause(site, state) && !isSaidByRun(site, state, told),
      );
      return sites.length === 0 ? [] : [sitesItem(state, text, sites)];
    }),
    ...behindItems(byState.get("behind") ?? [], told),
    ...joinItem(machines),
  ];
}

function dependencyItem({ name, state, message }: DependencyView): AttentionItem {
  const { title, next } = dependencyText(name);
  const sign = state === "warning" ? WARN : BAD;
  return { key: `hub ${name}`, sign, title, reason: message, next, since: null, href: "#hub" };
}

function restoredHub({ restored: reason }: FleetView): AttentionItem[] {
  if (reason === undefined) return [];
  return [
    {
      key: "restored",
      sign: BAD,
      title: RESTORED_TITLE,
      reason,
      next: RESTORED_ADVICE,
      since: null,
      href: "/rollouts",
    },
  ];
}

/** A paused or restored fleet has one item, however many runs wait for it. */
function waitsOnlyForFleet(run: RunView, { paused, restored }: FleetView): boolean {
  const others = blockersOf(run, paused).filter(
    ({ kind }) => kind !== "fleet" && (kind !== "restore" || restored === undefined),
  );
  return !judgeRun({ status: run.because, blockers: others }).needsPerson;
}

export function pausedFleet({ paused, freezes = [] }: FleetView): AttentionItem[] {
  if (paused == null) return [];
  const ends = freezes.filter(({ hasBegun }) => hasBegun).map(({ until }) => until);
  const isFrozen = paused.by.every(({ isFreeze }) => isFreeze);
  const end = isFrozen && ends.every((until) => until !== null) ? ends.toSorted().at(-1) : undefined;
  return [
    {
      key: "paused",
      sign: { icon: PHASE.paused.icon, tone: "away" },
      title: `The fleet is ${isFrozen ? "frozen" : "paused"}`,
      reason: `All rollouts were paused ${pauseText(paused)}`,
      next:
        end === undefined
          ? "To continue, run `skerry fleet resume --reason TEXT`."
          : `The freeze ends by itself at ${end}.`,
      since: paused.since,
      href: "/rollouts",
    },
  ];
}

export function rolloutWarnings({ rollouts }: FleetView): AttentionItem[] {
  return rollouts.flatMap(({ name, warnings = [] }) =>
    warnings.map(({ code, title, message, next }) => {
      const sign = code === CATCH_UP_PAUSED ? BAD : WARN;
      return { key: `${code} ${name}`, sign, title, reason: message, next, since: null, href: rolloutHref(name) };
    }),
  );
}

/** Returns the sites whose failure is told by the item of a run or of a rollout. */
function toldFailures({ runs, rollouts }: FleetView, behind: readonly SiteView[]): ReadonlySet<string> {
  const inRuns = runs
    .filter((run) => blockersOf(run).some(({ kind }) => kind === "gate") && hasFailed(run))
    .flatMap(({ waves }) => waves.flatMap(({ sites }) => sites.filter(({ outcome }) => FAILED_OUTCOMES.has(outcome))));
  const paused = new Set(
    rollouts.flatMap(({ name, warnings }) => (warnings?.some(({ code }) => code === CATCH_UP_PAUSED) ? name : [])),
  );
  const late = behind.filter((site) =>
    site.behind?.some(({ rollout, reason }) => reason === "failed" && paused.has(rollout)),
  );
  return new Set([...inRuns.map(({ site }) => site), ...late.map(({ id }) => id)]);
}

/** A site that has a second problem, or is stuck, needs more than a decision about the run. */
function isSaidByRun(site: SiteView, state: SiteState, told: ReadonlySet<string>): boolean {
  if (!told.has(site.id) || state !== shownCondition(site)) return false;
  const causes = causesOf(site).filter(({ code }) => code !== "offline");
  return causes.length <= 1 && site.bundles.every((bundle) => bundle.state !== "stuck");
}

/** Returns an item for each rollout and reason for which sites stay behind until a person acts. */
function behindItems(sites: readonly SiteView[], told: ReadonlySet<string>): AttentionItem[] {
  const untold = sites.map((site) => ({
    id: site.id,
    behind: site.behind?.filter((entry) => entry.needsPerson && !hasOtherItem(site, entry, told)),
  }));
  const byKey = Map.groupBy(behindGroups(untold), ({ rollout, reason }) => `behind ${rollout} ${reason}`);
  return [...byKey].flatMap(([key, groups]) => {
    const [largest] = groups;
    if (largest === undefined) return [];
    const ids = groups.flatMap((group) => group.sites);
    return {
      key,
      sign: SITE_STATE.behind,
      title: `${formatCount(ids.length, "site")} behind in rollout ${largest.rollout}`,
      reason: `${listNames(ids)}: ${largest.message}${groups.length > 1 ? ` (${largest.sites.length} of them)` : ""}`,
      next: largest.next ?? undefined,
      since: null,
      href: ids.length === 1 ? siteHref(ids.join()) : sitesHref({ is: "behind" }),
    };
  });
}

function isCause(site: SiteView, { message }: BehindView): boolean {
  return causesOf(site).some((cause) => cause.message === message);
}

function hasOtherItem(site: SiteView, entry: BehindView, told: ReadonlySet<string>): boolean {
  if (isCause(site, entry)) return true;
  switch (entry.reason) {
    // The rollout has a warning for each of these two reasons.
    case "failures":
    case "stopped":
      return true;
    case "failed":
    case "no-rollback":
      return site.condition === "failed" || told.has(site.id);
    case "held":
      return site.heldSince != null || site.suspended !== undefined;
    case "ahead":
      return site.bundles.some(({ ahead }) => ahead !== null);
    default:
      return site.barred !== null;
  }
}

function hasOwnItem(site: SiteView): boolean {
  if (SITE_CAUSES.has(site.cause?.code ?? "")) return true;
  return !site.bundles.some(isBroken) && causesOf(site).some(({ code }) => code === "node" || SITE_CAUSES.has(code));
}

function isSaidByCause(site: SiteView, state: SiteState): boolean {
  return (
    hasOwnItem(site) && (state === shownCondition(site) || (state === "held" && site.held === site.cause?.message))
  );
}

/** Returns an item for each rollout file that the hub has refused. */
export function refusedRollouts({ rollouts }: FleetView): AttentionItem[] {
  return rollouts.flatMap(({ name, refused }) => {
    if (refused === null) return [];
    const title = `rollouts/${name}.yaml starts no run`;
    return [{ key: title, sign: BAD, title, reason: refused, since: null, href: rolloutHref(name) }];
  });
}

/** The item of a failed run quotes the most common cause that its sites have reported. */
function runItem(run: RunView): AttentionItem {
  const { id, bundle, version, recordsOnly, because, words, next, since } = run;
  const subject = recordsOnly ? `The run with new site records for ${bundle}` : `${bundle} ${version}`;
  const item = { key: id, reason: words, next, since, href: runHref(run) };
  if (because.kind === "approval") return { ...item, sign: WAITING, title: `${subject} needs an approval` };
  const title = `${subject} is paused`;
  if (!hasFailed(run)) return { ...item, sign: phaseLabel(run), title };
  const [cause] = run.reasons;
  return { ...item, sign: BAD, title, reason: cause ? `${words} ${cause.first[0]} reports: ${cause.words}` : words };
}

/**
 * The item gives the most common reason. It links to the site's page if there is only one site, and
 * otherwise to the list of the sites.
 */
function sitesItem(state: SiteState, text: string, sites: readonly SiteView[]): AttentionItem {
  const [first, second] = sites;
  const title = `${formatCount(sites.length, "site")} ${text}`;
  const [common, count] = mostCommonReason(sites, state);
  const names = listNames(sites.map(({ id }) => id));
  return {
    key: state,
    sign: SITE_STATE[state],
    title,
    reason: common === "" ? names : `${names}: ${common}${count < sites.length ? ` (${count} of them)` : ""}`,
    ...(state === "reconnecting" && { next: RECONNECT_ADVICE }),
    since: null,
    href: first !== undefined && second === undefined ? `/sites/${first.id}` : sitesHref({ is: state }),
  };
}

function mostCommonReason(sites: readonly SiteView[], state: SiteState): [text: string, count: number] {
  const counts = new Map<string, number>();
  for (const site of sites) {
    const reasons = reasonsOf(site);
    const { text } = reasons.find(({ warning }) => warning === state) ?? reasons[0] ?? { text: "" };
    counts.set(text, (counts.get(text) ?? 0) + 1);
  }
  return [...counts].reduce((most, entry) => (entry[1] > most[1] ? entry : most), ["", 0]);
}

function joinItem(machines: readonly WaitingMachine[]): AttentionItem[] {
  if (machines.length === 0) return [];
  const title = `${formatCount(machines.length, "machine")} waiting to join`;
  const batches = [...new Set(machines.flatMap(({ batch }) => batch ?? []))];
  const reason = batches.length === 0 ? "without a join file" : `batch ${listNames(batches)}`;
  return [{ key: "waiting", sign: WAITING, title, reason, since: null, href: "#waiting" }];
}

function listNames(ids: readonly string[]): string {
  return listFirst(ids, 5);
}
