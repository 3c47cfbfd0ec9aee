/** This file says which kinds of trouble a site has now, and since when. */
import { shortenDigest } from "../../../shared/documents/schema-types.ts";
import { isSettled } from "../../../shared/messages/report.ts";
import { ownValue } from "../../../shared/own-value.ts";
import type { Fleet, Outage, Site } from "../../fleet/site.ts";
import type { UsualTrouble } from "../../fleet/usual-trouble.ts";
import { itemOf } from "../facts/evidence.ts";
import type { Trouble } from "../model/reason.ts";
import type { Run } from "../model/run.ts";
import type { SiteProgress } from "../model/site-progress.ts";
import type { Peer } from "./comparison.ts";

/** Two restarts within this time are trouble. A shop that switches off at night has one a day. */
const RESTART_WINDOW_MS = 12 * 3_600_000;

/** `bundle` is set for an outage. */
export interface Kind {
  trouble: Trouble;
  bundle?: string;
}

export interface SiteTrouble extends Kind {
  since: number;
  /** Says when the trouble ends by itself, if it does. */
  until?: number;
  /** Is true if another bundle was updated after this version, and may be the cause. */
  hasOtherSuspect: boolean;
}

export interface TroubleContext {
  run: Run;
  fleet: Fleet;
  usual: UsualTrouble;
  now: number;
}

/** Lists the trouble of a site that has begun the run's version, whenever that trouble began. */
export function troublesAt(site: Site, { silentSince }: SiteProgress, context: TroubleContext): SiteTrouble[] {
  const { run, usual, now } = context;
  const own = run.target.bundle;
  const troubles = (site.outages ?? [])
    .filter(({ isOwn }) => !isOwn)
    .map(
      (outage): SiteTrouble => ({
        trouble: outage.bundle === own ? "broken" : "harm",
        bundle: outage.bundle,
        since: outage.since,
        hasOtherSuspect: followsLaterUpdate(outage, site, own),
      }),
    );
  if (silentSince !== undefined && !usual.silentAsUsual.has(site.id))
    troubles.push({ trouble: "silence", since: silentSince, hasOtherSuspect: false });
  // An update of the agent or of k3s restarts the agent, so only later restarts count.
  const restarts = repeatedRestarts(site, stateSince(site, own, true), now);
  return restarts === undefined
    ? troubles
    : [...troubles, { trouble: "restarts", ...restarts, hasOtherSuspect: false }];
}

function followsLaterUpdate({ bundle: victim, after }: Outage, site: Site, own: string): boolean {
  if (stateSince(site, victim, false) > stateSince(site, own, false)) return true;
  const item = itemOf(site, own);
  const sinceOwn = item?.state === "stuck" ? 0 : (ownValue(after, own) ?? ageAtOutage(site, victim, own));
  return Object.entries(after).some(([bundle, age]) => bundle !== own && age < sinceOwn);
}

function ageAtOutage(site: Site, victim: string, own: string): number {
  return (site.outages?.find(({ bundle }) => bundle === victim)?.since ?? 0) - stateSince(site, own, false);
}

/** Says on the hub's clock when a bundle reached its state. The site's own clock may be wrong. */
function stateSince(site: Site, bundle: string, mustBeSettled: boolean): number {
  const [{ report }, item] = [site, itemOf(site, bundle)];
  if (report === null || item === undefined || (mustBeSettled && !isSettled(item))) return Number.POSITIVE_INFINITY;
  return report.at - (Date.parse(report.body.at) - Date.parse(item.since));
}

function repeatedRestarts(
  { restarts = [] }: Site,
  from: number,
  now: number,
): { since: number; until: number } | undefined {
  const recent = restarts.filter((at) => at > from && at > now - RESTART_WINDOW_MS);
  const [since, beforeLast] = [recent[1], recent.at(-2)];
  return since === undefined ? undefined : { since, until: (beforeLast as number) + RESTART_WINDOW_MS };
}

/**
 * Lists the sites that could have this kind of trouble, and could have reported it since `from`.
 */
export function peersOf({ trouble, bundle }: Kind, from: number, { run, fleet, usual, now }: TroubleContext): Peer[] {
  const peers: Peer[] = [];
  const digest = shortenDigest(run.target.digest);
  for (const { id, site, retired } of fleet.values()) {
    const { presence, heardAt, offlineAt = heardAt, report } = site;
    const silentSince = presence === "online" ? undefined : presence === "offline" ? offlineAt : heardAt;
    const progress = run.sites.get(id);
    const exposedAt = progress?.exposedAt ?? progress?.updatedAt ?? Number.POSITIVE_INFINITY;
    if (retired || report === null || report.imported || (silentSince ?? now) < from) continue;
    // Another rollout may be doing the same damage, with this version or with another one. That is
    // no reason to excuse this one.
    const item = itemOf(site, run.target.bundle);
    if (progress?.updatedAt === undefined && item?.digest === digest) continue;
    if (progress === undefined && item !== undefined && stateSince(site, run.target.bundle, false) >= from) continue;
    if (trouble === "silence") peers.push({ exposedAt, onset: usual.silentAsUsual.has(id) ? undefined : silentSince });
    else if (trouble === "restarts") peers.push({ exposedAt, onset: repeatedRestarts(site, 0, now)?.since });
    else if (itemOf(site, bundle ?? "") !== undefined) {
      const outage = site.outages?.find((each) => each.bundle === bundle);
      if (!outage?.isOwn) peers.push({ exposedAt, onset: outage?.since });
    }
  }
  return peers;
}
