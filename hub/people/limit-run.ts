import { covers, coversLabels, type Grant, grantsFor, isLimited } from "../../shared/grants/grant.ts";
import type { Verb } from "../../shared/run-verbs.ts";
import { type Preview, previewOf } from "../features/preview/preview.ts";
import { SiteGroups } from "../features/preview/site-groups.ts";
import type { FleetMember } from "../fleet/site.ts";
import type { Blocker } from "../rollout/facts/blockers.ts";
import type { RunOutlook } from "../rollout/model/outlook.ts";
import { ProgressMap } from "../rollout/model/progress-map.ts";
import type { Run } from "../rollout/model/run.ts";
import type { AvailableVerbs } from "../rollout/requests/verb-rules.ts";
import { type FleetStop, whyNotDuringPause } from "./limit-pause.ts";
import { limitStatus } from "./limit-status.ts";

export interface RunWithStatus extends AvailableVerbs, RunOutlook {
  run: Run;
  blockers?: readonly Blocker[];
  preview?: Preview;
  isPartial?: true;
}

export interface RunLimits {
  grants: readonly Grant[];
  /** All sites of the fleet, including those that the person may not see. */
  members: ReadonlyMap<string, FleetMember>;
  runs: readonly { run: Run }[];
  stop: FleetStop;
  isVisibleRollout(name: string): boolean;
}

/** Returns the run as a person may see it, or null if they may not see it at all. */
export function limitRun(seen: RunWithStatus, limits: RunLimits): RunWithStatus | null {
  const { grants, members, isVisibleRollout } = limits;
  const { run, verbs } = seen;
  if (!isVisibleRun(run, limits)) return null;
  const isVisible = (site: string) => coversSite(grants, run, members.get(site));
  const sites = [...run.sites].filter(([site]) => isVisible(site));
  const left = run.plan.left.filter(({ site }) => isVisible(site));
  const isWhole = sites.length === run.sites.size && left.length === run.plan.left.length;
  const whyNot = (verb: Verb) =>
    whyNotAllowed(verb, run, limits) ??
    (grantsFor(grants, verb).every(isLimited) ? whyNotDuringPause(verb, limits.stop) : null);
  const allowed = { verbs: verbs.map(({ verb, blocker }) => ({ verb, blocker: blocker ?? whyNot(verb) })) };
  const labelsOf = (site: string) => members.get(site)?.labels ?? null;
  const statusOf = (visible: Run) =>
    limitStatus(seen, {
      whole: run,
      run: visible,
      runs: limits.runs,
      seesRollout: isVisibleRollout,
      seesSite: (site) => grants.some((grant) => coversLabels(grant, labelsOf(site))),
      seesBundle: (bundle, site) => grants.some((grant) => covers(grant, { bundle, labels: labelsOf(site) })),
      seesWholeBundle: isVisible(""),
    });
  if (isWhole) return { ...seen, ...allowed, ...statusOf(run) };
  const ids = new Set(sites.map(([site]) => site));
  const { plan } = run;
  const limited: Run = {
    ...run,
    sites: ProgressMap.of(sites),
    plan: {
      ...plan,
      waves: plan.waves.map((wave) => ({ ...wave, sites: wave.sites.filter((site) => ids.has(site)) })),
      left,
      doubly: plan.doubly.filter(({ site }) => ids.has(site)),
      ...(plan.passedOver && { passedOver: plan.passedOver.filter((site) => ids.has(site)) }),
      ...(plan.own && { own: plan.own.filter(({ site }) => ids.has(site)) }),
    },
  };
  const { preview: _, ...rest } = seen;
  const preview = limitPreview(limited, members);
  return { ...rest, ...allowed, run: limited, ...statusOf(limited), isPartial: true, ...(preview && { preview }) };
}

/** A person may see a run if it concerns one of their sites, or if they may see all sites. */
export function isVisibleRun(run: Run, { grants, members }: Pick<RunLimits, "grants" | "members">): boolean {
  const isVisible = (site: string) => coversSite(grants, run, members.get(site));
  if (isVisible("")) return true;
  return [...run.sites].some(([site]) => isVisible(site)) || run.plan.left.some(({ site }) => isVisible(site));
}

/** Returns the reason why a person's limits forbid a verb for this run, or null if they do not. */
export function whyNotAllowed(verb: Verb, run: Run, { grants, members }: Pick<RunLimits, "grants" | "members">) {
  const allowing = grantsFor(grants, verb);
  const sites = [...run.sites].map(([site]) => site);
  const isAllowed = (site: string) => coversSite(allowing, run, members.get(site));
  if (isAllowed("") || (verb === "skip" ? sites.some(isAllowed) : sites.length > 0 && sites.every(isAllowed)))
    return null;
  return `${verb} needs a role for all sites of the run`;
}

function coversSite(grants: readonly Grant[], { target }: Run, member: FleetMember | undefined): boolean {
  return grants.some((grant) => covers(grant, { bundle: target.bundle, labels: member?.labels ?? null }));
}

/** The hub's own preview groups all sites of a run. This preview groups only the visible sites. */
function limitPreview({ target, sites }: Run, members: ReadonlyMap<string, FleetMember>): Preview | null {
  const groups = new SiteGroups();
  for (const [site] of sites) groups.update(site, members.get(site)?.site.report?.body.prepared ?? []);
  return previewOf(groups.groupsFor(target), (site) => sites.has(site));
}
