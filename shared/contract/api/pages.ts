/**
 * These types describe the answers below `/api/ui/`. Only the hub's own web UI reads them, so they
 * can change with any release. Apart from the map, no answer grows with the number of sites.
 */

import type { SiteVerb } from "../../run-verbs.ts";
import type { EventKind } from "../messages/event.ts";
import type { BundleList } from "./bundle.ts";
import type { CrashesView } from "./crashes.ts";
import type { SiteState } from "./finding.ts";
import type { EventView, RolloutView, SiteView, WaveView } from "./fleet.ts";
import type { RunDetails } from "./rollout.ts";
import type { BehindView } from "./standing.ts";
import type { MapSite, StatusView } from "./status.ts";

/** An open page follows this view. It has only the part that the page has asked for. */
export interface PageView {
  now: string;
  status: StatusView;
  /** Has the display name of each site that the view mentions outside the map. */
  names: Record<string, string>;
  /** The keys are the ids of the sites, so that a new site changes only one entry. */
  map?: Record<string, PlacedSite>;
  sites?: SiteTable;
  applications?: Application[];
  bundle?: { crashes: CrashesView[]; isAtBrokenSite: boolean };
  /** `run` is null if the rollout has no run, or if the run is archived. */
  rollout?: { file: RolloutView | undefined; run: RunPage | null };
  /** This is null if there is no such site. */
  site?: SiteView | null;
}

export type PlacedSite = MapSite & { name: string };

export interface SiteTable {
  /** `total` counts the sites that match the filter, and `of` counts all sites. */
  total: number;
  of: number;
  /** This is the index of the first row among the sites that match. */
  from: number;
  rows: SiteTableRow[];
  /** Counts the sites that match all of the filter but its state. */
  states: { state: SiteState; count: number }[];
  /** These lists have the causes and the bundles of all sites. */
  causes: string[];
  bundles: string[];
}

export const SITES_PER_PAGE = 50;

/** Has for each verb those of the selected sites at which the hub would accept it. */
export type SitesByVerb = Partial<Record<SiteVerb, string[]>>;

export interface SiteTableRow {
  id: string;
  name: string;
  state: SiteState;
  offlineSince: string | null;
  /** In a fleet with many bundles, this lists only those that differ from the other sites. */
  versions: { bundle: string; runs: string; wanted?: string | undefined; state?: SiteState | undefined }[];
  why: string;
  /** Is true if people have marked all of the site's trouble as known. */
  isKnown: boolean;
}

export type Application = BundleList["bundles"][number] & {
  /** Counts the sites with the bundle by their state, without the trouble of other bundles. */
  states: StatusView["states"];
  /** This is the subject of the commit from which the version of the leading stage was built. */
  subject: string | undefined;
};

/** Names the first few of `count` sites that are behind for the same reason. */
export type BehindSample = BehindView & { sites: string[]; count: number };

/** `count` also includes the sites of the groups that are left out. */
export interface SitesBehind {
  count: number;
  groups: BehindSample[];
}

export interface WavePart {
  tone: "good" | "moving" | "bad" | "warn" | "away" | "unknown" | "none";
  text: string;
  count: number;
}

export interface RunPage {
  /** The waves do not list their sites, and other lists of sites have only their first entries. */
  run: RunDetails;
  file: RolloutView | undefined;
  isNewest: boolean;
  headline: Pick<WavePart, "tone" | "text"> | null;
  /** Has the parts of each wave's bar. */
  parts: WavePart[][];
  /** Has one page of the sites that the run has reached or passed over without success. */
  notDone: { total: number; from: number; rows: (WaveView["sites"][number] & { wave: string; why: string })[] };
  /** Counts the sites that the rollout selects, but that are in no wave. */
  leftOut: number;
  behind: SitesBehind;
  /** These sites would get another version if a person resumed the run. */
  resumed: SitesBehind;
}

export const NOT_DONE_PER_PAGE = 20;

export interface EventPage {
  events: EventView[];
  /** This is `before` for the next page. */
  next: number | null;
  /** Is set if the hub has stopped searching at this time, although the page is not full. */
  searchedSince?: string;
}

export interface EventCounts {
  /** Counts the events of the period that match all of the filter but its kind. */
  counts: Partial<Record<EventKind, number>>;
  /** Is set if the hub has stopped counting at this time. */
  countedSince?: string;
  completeSince?: string;
}

/** Says what pausing or resuming all rollouts would do. */
export interface FleetVerbPreview {
  pause: string;
  resumed: SitesBehind;
}
