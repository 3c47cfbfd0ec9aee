import type { BundleManifest } from "../contract/documents/bundle-manifest.ts";
import type { Labels, VariableValues, VersionOrder } from "../contract/documents/schema-types.ts";
import type { ReportItem } from "../contract/messages/report.ts";

/** A site as the planner sees it, with its signed record and its last report. */
export interface PlanSite {
  id: string;
  labels: Labels;
  /** The patterns of the bundles that the site's record allows. */
  bundles: readonly string[];
  floors: Readonly<Record<string, VersionOrder>>;
  /**
   * For each bundle, the variables that the record sets. They take precedence over the hub's
   * values.
   */
  sets?: Readonly<Record<string, readonly string[]>> | undefined;
  /** Why the site gets no new assignments: it is retired, or its record is no longer valid. */
  barred?: string | undefined;
  /** Is set if the site has been silent for a day, so that it cannot test a version. */
  isLongSilent?: true | undefined;
  /** Is set if the site is held, needs its owner, has never reported, or has long been silent. */
  isSlow?: boolean | undefined;
  /** Is set if the site is updated by USB drive. */
  isVisited?: boolean | undefined;
  /** Is set if the site is not connected at the moment. */
  isAbsent?: boolean | undefined;
  /** Is set if the site does not run the bundle with its newest site record yet. */
  lacksRecord?: boolean | undefined;
  /** This is the index of the site's wave, if it got a version whose run has not completed. */
  unfinishedWave?: number | undefined;
  site: { report: { body: { items: readonly Running[] } } | null };
}

type Running = Pick<
  ReportItem,
  "bundle" | "digest" | "marks" | "previous" | "earlier" | "jobs" | "flags" | "objects"
> & {
  /** An export of a hub before 0.7.0 lacks this. */
  state?: ReportItem["state"] | undefined;
};

/** Counts the unhealthy objects of a bundle, unless an update or a rollback may explain them. */
export function unhealthyObjects({ state, objects }: Running): number {
  const isAtRest = state === "committed" || state === "reverted" || state === "stuck";
  return isAtRest && objects !== undefined ? objects.total - objects.healthy : 0;
}

/** Returns what the site last reported for this bundle. */
export function runningAt({ site }: PlanSite, bundle: string): Running | undefined {
  return site.report?.body.items.find((item) => item.bundle === bundle);
}

/** A version, with the values that the hub sets for it. */
export interface Target {
  bundle: string;
  version: string;
  digest: string;
  pair: VersionOrder;
  floor: VersionOrder;
  /** The oldest version that a site may upgrade from. Runs from hubs before 0.8.0 lack it. */
  from?: VersionOrder;
  /** The values from the rollout file. */
  given: VariableValues;
  /** The hash of `given`. */
  values: string;
  /** The version has a phase with `noReturn`. */
  noReturn?: true;
  /**
   * The signed scope. It is absent if it includes all sites, and in runs from hubs before 0.4.0.
   */
  scope?: BundleManifest["scope"];
  /** Set if the scope makes some sites wait for a while after the version was created. */
  delays?: Pick<BundleManifest, "scope" | "createdAt">;
  requires?: NonNullable<BundleManifest["requires"]>;
  /** The version deletes the bundle. */
  removes?: true;
  /** Says whether any workload has a Pod. Runs from hubs before 0.10.0 lack it. */
  hasPods?: boolean;
}

/**
 * A plan does not change during its run. Each site that the rollout file selects is either in one
 * wave or in `left`.
 */
export interface Plan {
  seed: string;
  waves: readonly PlannedWave[];
  left: readonly ExcludedSite[];
  /** Sites that match the labels of several waves. Each is placed in the first of those waves. */
  doubly: readonly { site: string; waves: readonly string[] }[];
  /** Sites that `take` or `upTo` has left to a later wave, because they are unhealthy or silent. */
  passedOver?: readonly string[];
  /**
   * Sites whose own record sets some of the same variables as the rollout file. At these sites, the
   * record takes precedence.
   */
  own?: readonly { site: string; names: readonly string[] }[];
  /**
   * Sites that had committed the target before this change began, each with the number of its
   * record at that time.
   */
  had?: Readonly<Record<string, number>>;
  /** Sites whose newest values were reverted, each with the earlier record that it keeps. */
  kept?: Readonly<Record<string, KeptRecord>>;
}

export interface KeptRecord {
  record: number;
  /** This is the number of the first record with the reverted values. */
  since: number;
}

export interface PlannedWave {
  name: string;
  sites: readonly string[];
  soakSeconds: number;
  /** A percentage, as it is written in the rollout file. */
  success: string;
  /** With `waves: auto`, so many sites may fail before `failure.over` applies. */
  toleratedFailures?: number;
  /** With `waves: auto`, the quorum does not wait for so many sites that cannot answer soon. */
  slowSites?: number;
}

/** A selected site that cannot run the target. */
export interface ExcludedSite {
  site: string;
  /**
   * The reason why the site is excluded:
   * - `record`: its site record forbids the bundle.
   * - `floor`: the target is too old.
   * - `not-found`: its old version is unknown.
   * - `scope`: the target is not signed for this site.
   * - `requires`: another bundle needs the version that the site runs.
   */
  code: "record" | "floor" | "not-found" | "scope" | "requires";
  why: string;
}
