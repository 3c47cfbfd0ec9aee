import type { Connection } from "../../../shared/contract/api/fleet.ts";
import type { RootDocument } from "../../../shared/contract/documents/root.ts";
import { type Finding, groupKey } from "../../../shared/findings/causes.ts";
import { crashingVersions } from "../../../shared/findings/fleet-findings.ts";
import type { Release } from "../../../shared/texts/labels.ts";
import type { FleetMember } from "../../fleet/site.ts";
import { isBreak } from "../../fleet/trouble-record.ts";
import { isFinal, type Run } from "../../rollout/model/run.ts";
import { findingOf } from "../../rollout/status/reasons.ts";
import { type KnownVersions, versionsAndRemovals } from "../bundles/known-versions.ts";
import { crashViews } from "../failures/crash-views.ts";
import { type LaggingRollout, laggingRollouts } from "../sites/behind.ts";
import type { RunSnapshot, Snapshot } from "../snapshot.ts";
import type { NotableBundles } from "./notable-bundles.ts";
import { type WithheldBundles, withheldAfterRestore } from "./withheld-bundles.ts";

/** Holds what the detectors of all sites share, so that it is computed once for a snapshot. */
export interface FleetContext extends KnownVersions {
  /** This is the time on the hub's clock, in ms. */
  now: number;
  root: RootDocument | null;
  /** Aborted and superseded runs are left out. */
  runs: readonly RunSnapshot[];
  /** Holds the runs that have been reverted, including superseded runs. */
  rollbacks: readonly Run[];
  lagging: readonly LaggingRollout[];
  /**
   * These two have the rollouts in which a site is behind, and the runs in which it is offline or
   * ahead. Few sites have any, and looking each site up in each run would take much longer.
   */
  laggingAt: ReadonlyMap<string, readonly LaggingRollout[]>;
  unusualAt: ReadonlyMap<string, readonly RunSnapshot[]>;
  withheldAt: WithheldBundles | null;
  connected: Snapshot["connected"];
  trouble: Snapshot["trouble"];
  /** While the hub suspects its own clock, it cannot judge the clocks of sites. */
  suspectsClock: boolean;
  /**
   * Gives the key of the finding that explains trouble at sites. It is looked up by the id of a run
   * that failures have stopped, by the `versionKey` of a version whose crashes have risen, or by
   * `BUNDLE at SITE` for a late site whose failure has paused the catching up, and for a bundle
   * that a run has harmed.
   */
  explanations: ReadonlyMap<string, string>;
}

export interface SiteFacts extends NotableBundles {
  member: FleetMember;
  connection: Connection;
  /** Is true if the last report is too old to be relied on. */
  isStale: boolean;
  context: FleetContext;
  /** Holds what the earlier detectors have found at this site. */
  found: readonly Finding[];
}

export type Detector = (site: SiteFacts) => readonly Finding[];

/** Most detectors find nothing at most sites, so they share this result. */
export const NOTHING: readonly Finding[] = [];

export function fleetContext(snapshot: Snapshot): FleetContext {
  const { now, root, runs, connected } = snapshot;
  const known = versionsAndRemovals(snapshot);
  const live = runs.filter(({ run }) => !isFinal(run));
  const lagging = laggingRollouts(snapshot, known);
  return {
    now,
    root,
    runs: live,
    rollbacks: runs.map(({ run }) => run).filter(({ revert }) => revert !== undefined),
    lagging,
    laggingAt: bySite(lagging, ({ behind }) => behind.keys()),
    unusualAt: bySite(live, offlineOrAhead),
    withheldAt: withheldAfterRestore(snapshot, known),
    connected,
    trouble: snapshot.trouble,
    suspectsClock: snapshot.wrongClock !== undefined,
    ...known,
    explanations: explanationsOf(snapshot),
  };
}

function bySite<T>(items: readonly T[], sitesOf: (item: T) => Iterable<string>): Map<string, T[]> {
  const found = new Map<string, T[]>();
  for (const item of items) {
    for (const site of sitesOf(item)) {
      if (!found.has(site)) found.set(site, []);
      found.get(site)?.push(item);
    }
  }
  return found;
}

function offlineOrAhead({ run }: RunSnapshot): string[] {
  const sites: string[] = [];
  for (let index = 0; index < run.sites.size; index += 1) {
    const { outcome } = run.sites.at(index);
    if (outcome === "offline" || outcome === "ahead") sites.push(run.sites.idAt(index));
  }
  return sites;
}

function explanationsOf(snapshot: Snapshot): Map<string, string> {
  const explanations = new Map<string, string>();
  for (const view of crashViews(snapshot)) {
    const [finding] = crashingVersions({ crashes: [view] });
    if (finding?.cause === "version-crashes") explanations.set(`${view.digest} ${view.values}`, groupKey(finding));
  }
  for (const { rollout, bundle, stable } of snapshot.standings ?? []) {
    if (stable?.pausedBy?.kind !== "gate") continue;
    const key = groupKey({ cause: "catch-up-paused", rollout });
    for (const { site } of stable.pausedBy.verdict.sites.first) explanations.set(`${bundle} at ${site}`, key);
  }
  for (const { run, heldBy, blockers = [] } of snapshot.runs) {
    const cause = findingOf(heldBy);
    const isStoppedBySites = cause === "run-conflict" || blockers.some(({ kind }) => kind === "gate");
    if (cause !== null && isStoppedBySites) explanations.set(run.id, groupKey({ cause, run: run.id }));
    const [first] = heldBy;
    if (cause === null || first === undefined || !("bundle" in first)) continue;
    for (const { id, site } of snapshot.members) {
      const outage = site.outages?.find(({ bundle }) => bundle === first.bundle);
      const { updatedAt = Number.POSITIVE_INFINITY, exposedAt = updatedAt } = run.sites.get(id) ?? {};
      if (outage !== undefined && isBreak(outage) && outage.since >= exposedAt)
        explanations.set(`${outage.bundle} at ${id}`, groupKey({ cause, run: run.id }));
    }
  }
  return explanations;
}

export function releaseOf(digest: string, { versions, removals }: KnownVersions): Release {
  return { version: versions.get(digest) ?? digest.slice(0, 12), ...(removals.has(digest) && { removes: true }) };
}
