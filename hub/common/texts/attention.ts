import { listFirst } from "../../../shared/list-first.ts";
import type { FleetView, HubCause, RunView, SiteCause, SiteView } from "../contract/fleet.ts";
import {
  failedFirst,
  formatCount,
  hasFailed,
  type IconName,
  type Label,
  phaseLabel,
  SITE_STATE,
  type SiteState,
} from "./labels.ts";
import { rolloutHref, runHref, sitesHref } from "./links.ts";
import { causesOf, isBroken } from "./site-health.ts";
import { reasonsOf } from "./site-reason.ts";
import { shownCondition, sitesByState } from "./site-warnings.ts";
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
const HUB_CAUSES: ReadonlyMap<string, string> = new Map<HubCause, string>([
  ["database", "The hub cannot write to its database"],
  ["repository", "The hub cannot read the fleet repository"],
  ["broker", "The hub cannot connect to the MQTT broker"],
]);
const MAX_ALARMS = 5;
const BAD = { tone: "bad", icon: "cross" } as const satisfies { tone: string; icon: IconName };
const WAITING = { tone: "moving", icon: "clock" } as const satisfies { tone: string; icon: IconName };

/**
 * Returns what needs a person's attention, most urgent first. Offline sites are not listed, because
 * being offline is normal.
 */
export function attentionItems(fleet: FleetView, machines: readonly WaitingMachine[]): AttentionItem[] {
  const byState = sitesByState(fleet.sites);
  const alarms = new Set(machines.flatMap(({ alarm }) => alarm ?? []));
  const byCause = Map.groupBy(fleet.sites, (site) => causesOf(site).find(({ code }) => SITE_CAUSES.has(code))?.code);
  return [
    ...(fleet.problems ?? []).map(({ code, message }): AttentionItem => {
      const title = HUB_CAUSES.get(code) ?? "The hub has a problem";
      return { key: `hub ${code}`, sign: BAD, title, reason: message, since: null, href: "/events" };
    }),
    ...[...alarms].slice(0, MAX_ALARMS).map((alarm): AttentionItem => {
      const reason = "find out which one is right before you accept one";
      return { key: alarm, sign: BAD, title: alarm, reason, since: null, href: "#waiting" };
    }),
    ...failedFirst(fleet.runs, (run) => run)
      .filter((run) => run.phase === "paused" && (hasFailed(run) || !isFrozen(run, fleet)))
      .map((run) => runItem(run, "is paused", hasFailed(run) ? BAD : phaseLabel(run))),
    ...fleet.runs
      .filter(({ because }) => because.kind === "approval")
      .map((run) => runItem(run, "needs an approval", WAITING)),
    ...refusedRollouts(fleet),
    ...[...SITE_CAUSES].flatMap(([code, text]) => {
      const sites = byCause.get(code) ?? [];
      return sites[0] === undefined
        ? []
        : [{ ...sitesItem(shownCondition(sites[0]), text, sites), key: `cause ${code}` }];
    }),
    ...SITE_STATES.flatMap(([state, text]) => {
      const sites = (byState.get(state) ?? []).filter((site) => !isSaidByCause(site, state));
      return sites.length === 0 ? [] : [sitesItem(state, text, sites)];
    }),
    ...joinItem(machines),
  ];
}

/** A freeze is planned, so a run that only waits for its end needs no person. */
function isFrozen({ because }: RunView, { paused }: FleetView): boolean {
  if (because.kind !== "paused" || because.why.kind !== "person") return false;
  const { who, reason } = because.why;
  return paused?.by.some((entry) => entry.isFreeze && entry.who === who && entry.reason === reason) === true;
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

function runItem(run: RunView, text: string, sign: AttentionItem["sign"]): AttentionItem {
  const title = `${run.bundle} ${run.version} ${text}`;
  return { key: run.id, sign, title, reason: run.words, next: run.next, since: run.since, href: runHref(run) };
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
