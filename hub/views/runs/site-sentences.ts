import { isHealthy, isSettled } from "../../../shared/contract/messages/report.ts";
import { formatCount } from "../../../shared/texts/labels.ts";
import { isOrAre } from "../../../shared/texts/site-health.ts";
import { isSameVersion } from "../../fleet/commits.ts";
import type { Fleet } from "../../fleet/site.ts";
import { itemOf } from "../../rollout/facts/evidence.ts";
import { unusualBreaks } from "../../rollout/facts/unusual-break.ts";
import { isAboutRecords } from "../../rollout/model/purpose.ts";
import type { Reason } from "../../rollout/model/reason.ts";
import type { Run } from "../../rollout/model/run.ts";
import { isPausedByFailures } from "../../rollout/status/reasons.ts";
import { aboutSites, type Sentence } from "../../rollout/status/sentences.ts";
import { VersionAccounts } from "../bundles/version-accounts.ts";
import type { RunSnapshot } from "../snapshot.ts";

/** These sentences add to the status of a run what only the reports of its sites can tell. */

/** Quotes the site that has been updating for the longest time, long before its deadline. */
export function whatSitesWaitFor(reason: Reason | undefined, { sites, target }: Run, members: Fleet): Sentence {
  if (reason?.kind !== "updating") return null;
  let slowest: { site: string; since: number; words: string } | undefined;
  for (const [site, { outcome, since }] of sites) {
    const member = outcome === "applying" || outcome === "verifying" ? members.get(site) : undefined;
    const item = member && itemOf(member.site, target.bundle);
    if (item?.waitingOn === undefined || isSettled(item) || isHealthy(item) || !isSameVersion(item, target)) continue;
    if (slowest === undefined || since < slowest.since) slowest = { site, since, words: item.waitingOn };
  }
  return slowest && aboutSites([slowest.site], (name) => `${name} reports: ${slowest.words}`);
}

/** Names the sites whose unusual break has restarted the soak. */
export function interruptedSoak(reason: Reason | undefined, run: Run, members: Fleet, now: number): Sentence {
  const interrupted = reason?.kind === "soaking" ? unusualBreaks(run, members, now).map(({ site }) => site) : [];
  return aboutSites(interrupted, (names) => `The soak has begun again at ${names}, because the bundle was unhealthy`);
}

/** Whoever decides about a failed version must know how far other rollouts have taken it. */
export function reachOfVersion(
  { run, blockers = [] }: RunSnapshot,
  { accounts, healthOf }: { accounts: VersionAccounts; healthOf(site: string): string | null },
): Sentence {
  const hasFailed = isPausedByFailures(run) || blockers.some(({ kind }) => kind === "elsewhere");
  if (run.phase.kind !== "paused" || !hasFailed || isAboutRecords(run)) return null;
  const { bundle, version, digest } = run.target;
  const sites = accounts.sitesOf(bundle, digest);
  if (sites.every(({ id }) => run.sites.has(id))) return null;
  const offline = sites.filter(({ id }) => healthOf(id) === "offline").length;
  const where = accounts.isPartial(bundle) ? "Among the sites of your role" : "In all rollouts";
  return `${where}, ${version} runs at ${formatCount(sites.length, "site")}${offline === 0 ? "" : `, of which ${offline} ${isOrAre(offline)} offline`}`;
}
