import { waitLabel } from "../../../hub/features/metrics/wait-label.ts";
import type { Reason } from "../../../hub/rollout/model/reason.ts";
import type { SiteProgress } from "../../../hub/rollout/model/site-progress.ts";
import { durationMs } from "../../../shared/contract/documents/schema-types.ts";
import { isHealthy } from "../../../shared/contract/messages/report.ts";
import type { Hosts } from "../hub/hub-host.ts";
import type { MemoryStore } from "../hub/memory-store.ts";
import type { SimContext } from "../sim-context.ts";
import type { SimSite } from "../site/sim-site.ts";
import type { InvariantChecker } from "./invariant-checker.ts";

interface End {
  context: SimContext;
  disk: MemoryStore;
  hosts: Hosts;
  sites: readonly SimSite[];
}

/** A wave may wait for these without end: people, other rollouts, and offline sites. */
const WAITS_FOR_PEOPLE: ReadonlySet<string> = new Set(["approval", "after", "quorum"]);
const OVER: ReadonlySet<string> = new Set(["completed", "reverted", "aborted", "superseded"]);
const UNFINISHED: ReadonlySet<string> = new Set(["notified", "applying", "verifying"]);

/** A run that has not started must wait for something that exists. */
function checkPlanned(checker: InvariantChecker, id: string, [because]: readonly Reason[]): void {
  if (because?.kind === "after" || because?.kind === "approval") return;
  if (because?.kind === "queued") {
    const ahead = checker.runs.get(because.first.run);
    if (ahead !== undefined && !OVER.has(ahead.phase.kind) && ahead.sites.has(because.first.site)) return;
  }
  checker.fail("settled", `${id} has not begun: ${JSON.stringify(because)}`, [id]);
}

/** A run may wait without end for sites that really are silent or unhealthy, or have restarted. */
function waitsForTrouble([first]: readonly Reason[], { heard }: InvariantChecker, sites: readonly SimSite[]): boolean {
  if (first?.kind === "suspect" && first.trouble === "restarts") return true;
  if (first?.kind !== "suspect" && first?.kind !== "broken" && first?.kind !== "too-few-healthy") return false;
  return first.sites.first.every(({ site }) => {
    const items = heard.get(site)?.report?.body.items ?? [];
    const isSick = items.some((item) => item.state === "stuck" || !isHealthy(item));
    return isSick || sites.find(({ id }) => id === site)?.connected === false;
  });
}

/** After the faults have ended and the fleet had time to settle. */
export function checkFinalState({ context, disk, hosts, sites }: End): void {
  const { checker, queue } = context;
  const hub = hosts.leading?.hub ?? null;
  if (hub === null) return checker.fail("settled", "the hub did not come back", []);
  const { runs, members } = hub.read();
  for (const { run, heldBy, siteSummary } of runs) {
    const { phase } = run;
    const about = [run.id];
    if (phase.kind === "planned") checkPlanned(checker, run.id, heldBy);
    // Each window assigns the version to an offline site again, which is offline again later.
    const silentFor = durationMs(run.spec.site.offlineAfter);
    const isAsked = ({ outcome, since }: SiteProgress) => outcome === "notified" && queue.now - since < silentFor;
    if (run.spec.windows !== undefined && [...run.sites].some(([, progress]) => isAsked(progress))) continue;
    const mayWait = WAITS_FOR_PEOPLE.has(waitLabel(phase, heldBy) ?? "");
    if (phase.kind === "rolling" && !mayWait && !waitsForTrouble(heldBy, checker, sites))
      checker.fail("settled", `${run.id} is rolling still: ${JSON.stringify(heldBy)}`, about);
    if (phase.kind === "reverting")
      checker.fail("settled", `${run.id} is reverting still: ${JSON.stringify(siteSummary)}`, about);
    if (phase.kind === "aborted" || phase.kind === "superseded") continue;
    for (const [site, { outcome }] of run.sites)
      if (UNFINISHED.has(outcome)) checker.fail("settled", `${site} is ${outcome} still in ${run.id}`, [site, run.id]);
  }
  const assigned = new Map(members.map((member) => [member.id, member]));
  for (const { id, site } of members)
    if (site.cloned !== undefined) checker.fail("oneMachine", `the hub holds ${id} as a clone`, [id]);
  for (const site of sites) {
    const stored = disk.holds.set(site.id);
    const held = site.set();
    // The hub does not listen to a retired site.
    const deaf = !site.connected || checker.barred.has(site.id);
    if (deaf || stored === undefined) continue;
    const number = (set: { term: number; number: number } | null) =>
      set === null ? "none" : `${set.term}.${set.number}`;
    if (number(held) !== number(stored))
      checker.fail("heard", `${site.id} holds set ${number(held)}, and ${number(stored)} is stored`, [site.id]);
    if (held !== null && Date.parse(held.expires) <= queue.now)
      checker.fail("lapsed", `${site.id} holds set ${number(held)}, which ran out at ${held.expires}`, [site.id]);
    const counters = site.cache.counters();
    // One report may be on its way.
    if (counters.reportAcked < counters.report - 1)
      checker.fail("heard", `report ${counters.report} of ${site.id} was not confirmed`, [site.id]);
    if (site.cache.nextEventBatch(1).length > 0)
      checker.fail("heard", `events of ${site.id} were not confirmed`, [site.id]);
    const known = assigned.get(site.id)?.site.report?.body.number;
    if (known !== undefined && known < counters.report - 1)
      checker.fail("heard", `the hub has report ${known} of ${site.id}, which sent ${counters.report}`, [site.id]);
  }
}
