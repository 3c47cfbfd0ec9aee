/** This file lists what is wrong at one site, with one entry for each cause. */
import type { SiteCause, SiteView } from "../contract/fleet.ts";
import type { BehindView } from "../contract/standing.ts";
import type { Told } from "./attention-item.ts";
import { SITE_STATE, type SiteState } from "./labels.ts";
import { type NetworkProblem, networkProblems } from "./network-problems.ts";
import { RECONNECT_ADVICE } from "./network-text.ts";
import { causesOf, isBroken } from "./site-health.ts";
import { isMissingBundle, reasonsOf } from "./site-reason.ts";
import { shownCondition, warningsOf } from "./site-warnings.ts";

export interface SiteProblem {
  /** Problems of the same kind have the same key. */
  key: string;
  /** The problems with the lowest rank are the most urgent. */
  rank: number;
  state: SiteState;
  /** Follows a number of sites, as in "3 sites with a wrong clock". */
  title: string;
  /** Follows the name of the site. */
  reason: string;
  next?: string | undefined;
}

/** Sites with one of these causes get an entry for the cause instead of one for their condition. */
const CAUSE_TITLES: ReadonlyMap<string, string> = new Map<SiteCause, string>([
  ["cloned", "with a copied disk"],
  ["storage", "with a disk that cannot be written"],
  ["cycle", "with an agent that cannot reconcile"],
  ["not-reverted", "with a reverted version, and no way back"],
  ["missing", "without a bundle that the fleet has"],
]);

/** These states need a person. The most urgent state comes first. */
const STATE_TITLES: ReadonlyMap<SiteState, string> = new Map<SiteState, string>([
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
]);

const RANKS: readonly string[] = [...CAUSE_TITLES.keys(), ...STATE_TITLES.keys(), "network", "behind"];

/** Returns the problems that need a person and are not `told` yet, most urgent first. */
export function siteProblems(site: SiteView, told: Told = {}): SiteProblem[] {
  const isFailureTold = told.failed !== undefined;
  const states = [shownCondition(site), ...warningsOf(site)].filter(
    (state) => STATE_TITLES.has(state) && !isSaidByCause(site, state) && !(isFailureTold && isSaidByRun(site, state)),
  );
  const behind = (site.behind ?? []).filter((entry) => entry.needsPerson && !hasOtherCause(site, entry, told));
  return [
    ...causeProblem(site),
    ...states.map((state) => stateProblem(site, state, told)),
    ...(warningsOf(site).includes("network") ? networkProblems(site).map(networkProblem) : []),
    ...behind.map(behindProblem),
  ].toSorted((a, b) => a.rank - b.rank);
}

/** Returns the bundles in which the site is behind for a reason that ends by itself. */
export function delaysOf({ behind = [] }: SiteView): BehindView[] {
  return behind.filter(({ needsPerson }) => !needsPerson);
}

function causeProblem(site: SiteView): SiteProblem[] {
  const cause = causesOf(site).find(({ code }) => CAUSE_TITLES.has(code));
  if (cause === undefined) return [];
  const { code, message: reason } = cause;
  const next = site.behind?.find((entry) => isMissingBundle(site, entry))?.next ?? undefined;
  const title = CAUSE_TITLES.get(code) as string;
  return [{ key: `cause ${code}`, rank: RANKS.indexOf(code), state: shownCondition(site), title, reason, next }];
}

function stateProblem(site: SiteView, state: SiteState, told: Told): SiteProblem {
  const reasons = reasonsOf(site);
  const own =
    reasons.find(({ warning }) => warning === state) ??
    reasons.find(({ bundle }) => bundle !== undefined && bundle !== told.failed) ??
    reasons.find(({ isCause }) => !isCause) ??
    reasons[0];
  return {
    key: state,
    rank: RANKS.indexOf(state),
    state,
    title: STATE_TITLES.get(state) as string,
    reason: own?.text ?? SITE_STATE[state].text,
    ...(state === "reconnecting" && { next: RECONNECT_ADVICE }),
  };
}

function networkProblem({ key, ...texts }: NetworkProblem): SiteProblem {
  return { key: `network ${key}`, rank: RANKS.indexOf("network"), state: "network", ...texts };
}

function behindProblem({ rollout, reason, message, next }: BehindView): SiteProblem {
  return {
    key: `behind ${rollout} ${reason}`,
    rank: RANKS.indexOf("behind"),
    state: "behind",
    title: `behind in rollout ${rollout}`,
    reason: message,
    next: next ?? undefined,
  };
}

/** Returns true if the site's state only follows from a cause that has an entry of its own. */
function isSaidByCause(site: SiteView, state: SiteState): boolean {
  if (state === "held") return site.cause?.code === "cloned";
  if (state !== shownCondition(site)) return false;
  if (CAUSE_TITLES.has(site.cause?.code ?? "")) return true;
  return !site.bundles.some(isBroken) && causesOf(site).some(({ code }) => code === "node" || CAUSE_TITLES.has(code));
}

/** A site that has a second problem, or is stuck, needs more than a decision about the run. */
function isSaidByRun(site: SiteView, state: SiteState): boolean {
  if (state !== shownCondition(site)) return false;
  const causes = causesOf(site).filter(({ code }) => code !== "offline");
  return causes.length <= 1 && site.bundles.every((bundle) => bundle.state !== "stuck");
}

/** Returns true if the site is behind because of something that is reported in its own right. */
function hasOtherCause(site: SiteView, entry: BehindView, told: Told): boolean {
  if (isMissingBundle(site, entry)) return true;
  switch (entry.reason) {
    case "failures":
    case "stopped":
      return told.behindIn === entry.rollout;
    case "failed":
    case "no-rollback":
      return site.condition === "failed" || told.failed === entry.bundle;
    case "held":
      return site.heldSince != null || site.suspended !== undefined;
    case "ahead":
      return site.bundles.some(({ ahead }) => ahead !== null);
    default:
      return site.barred !== null;
  }
}
