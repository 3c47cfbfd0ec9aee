import { type BundleManifest } from "../../../shared/documents/bundle-manifest.ts";
import { type Labels, type VariableValues, type VersionOrder } from "../../../shared/documents/schema-types.ts";
import { type ReportItem } from "../../../shared/messages/report.ts";

/** A site as the planner sees it: its signed record, and what it has reported last. */
export interface PlanSite {
  id: string;
  labels: Labels;
  /** Patterns of the bundles that the record allows. */
  bundles: readonly string[];
  floors: Readonly<Record<string, VersionOrder>>;
  /** By bundle: the variables that the record sets. They take precedence over values of the hub. */
  sets?: Readonly<Record<string, readonly string[]>> | undefined;
  /** Why it gets no new assignments: it is retired, or its record is no longer valid. */
  barred?: string | undefined;
  site: { report: { body: { items: readonly Running[] } } | null };
}

type Running = Pick<ReportItem, "bundle" | "digest" | "marks" | "previous" | "jobs" | "flags">;

/** What the site runs of this bundle. */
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
  /** The values of the rollout file. */
  given: VariableValues;
  /** The hash of these values. */
  values: string;
  /** The version has a phase with `noReturn`. */
  noReturn?: true;
  /** As it is signed. Left out where it includes all sites, and by hubs before 0.4.0. */
  scope?: BundleManifest["scope"];
  /** Set where the scope lets some sites start only some time after the version was made. */
  delays?: Pick<BundleManifest, "scope" | "createdAt">;
  requires?: NonNullable<BundleManifest["requires"]>;
  /** The version deletes the bundle. */
  removes?: true;
}

/** Does not change during the run. Each site that the file selects is in one wave, or in `left`. */
export interface Plan {
  seed: string;
  waves: readonly PlannedWave[];
  left: readonly ExcludedSite[];
  /** Sites that match the labels of several waves. They are in the first of these. */
  doubly: readonly { site: string; waves: readonly string[] }[];
  /**
   * Sites whose own record sets some of the variables that the file sets. There the record wins.
   */
  own?: readonly { site: string; names: readonly string[] }[];
  /** Sites that had committed the target before this change began, each with its record then. */
  had?: Readonly<Record<string, number>>;
}

export interface PlannedWave {
  name: string;
  sites: readonly string[];
  soakSeconds: number;
  /** A percentage, as in the file. */
  success: string;
}

/** A selected site that cannot have the target. */
export interface ExcludedSite {
  site: string;
  /**
   * `record`: its site record forbids it. `floor`: the target is too old. `not-found`: its old
   * version is unknown. `scope`: the target is not signed for it. `requires`: another bundle needs
   * the version that it runs.
   */
  code: "record" | "floor" | "not-found" | "scope" | "requires";
  why: string;
}
