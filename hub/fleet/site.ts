import type { SiteDescription } from "../../shared/documents/site-details.ts";
import type { Report } from "../../shared/messages/report.ts";
import { type PlanSite } from "../common/waves/plan.ts";

/**
 * What a site has reported in signed messages, and whether people hold it. Times are in ms of the
 * hub's clock.
 */
export interface Site {
  id: string;
  boot: string | null;
  agent: string | null;
  /** Time of the last signed message; 0 before the first. */
  heardAt: number;
  presence: "online" | "offline" | "unknown";
  /** The newest report, and when it was stored. */
  report: { body: Report; at: number } | null;
  /**
   * By bundle, oldest first: what it committed before the newest report. Read it with `commitsOf`.
   */
  commits?: Readonly<Record<string, readonly Commit[]>>;
  /** Highest stored event number. */
  event: number;
  /** Explanations from events, for versions that the newest report names as refused or failed. */
  refusals?: readonly Refusal[];
  /** Rows that it added to its history on this day (UTC, counted from 1970). */
  today?: { day: number; events: number; connections: number };
  /** The last password of each of its last starts, the newest last. */
  passwords?: readonly UsedPassword[];
  /** The boot nonces of its last hellos, each time it was another one. The newest last. */
  boots?: readonly string[];
  /** Two machines connect as this site. It is held until a person releases it. */
  cloned?: { since: number; connectedAt: number };
  /** People hold it from the hub: it is assigned nothing new until they release it. */
  hold?: { who: string; reason: string; at: number };
}

/** A version that was healthy at a site for long enough. */
export interface Commit {
  /** Shortened. */
  digest: string;
  values: string;
  /** Left out where the hub knows the commit only as `previous` of a later report. */
  record?: number;
}

/** A password of MQTT that the hub has accepted. */
export interface UsedPassword {
  boot: string;
  number: number;
}

export interface Refusal {
  bundle: string;
  /** Shortened. */
  digest: string;
  words: string;
}

/** By id. */
export type Fleet = ReadonlyMap<string, FleetMember>;

/** A site with a signed record, what it reported, and what is assigned to it. */
export interface FleetMember extends PlanSite {
  description?: SiteDescription;
  /** Number of its record. */
  record: number;
  /**
   * By bundle: once the site runs a record from this number on, it may not return to a lower one.
   */
  recordFloors?: Readonly<Record<string, number>>;
  /** By its record. It keeps what it runs. */
  retired?: true;
  site: Site;
  /** By bundle. */
  assigned: Readonly<Record<string, Assigned>>;
  /** By bundle: what it has to prepare. */
  prepares?: Readonly<Record<string, Prepares>>;
}

/** The target of this run, to be rendered with the site record of this number. */
export interface Prepares {
  run: string;
  record: number;
  /** Also if it failed there before. */
  retry?: true;
}

export interface Assigned {
  run: string;
  digest: string;
  /** Hash of the hub's values. */
  values: string;
  /** Number of the site record with which it is rendered. */
  record: number;
  /** The assignment set that introduced it. */
  introduced: readonly [term: number, number: number];
  /** When that set was stored, ms. */
  at: number;
  /** Assigned again to this site alone, by a person. Its run may have ended before. */
  alone?: true;
  /** A rollback sends the site to its own previous version, which no pause stops. */
  isReturn?: true;
  /** Of such a return: the site takes it also if it has committed a higher version meanwhile. */
  back?: true;
  /**
   * A person has sent this site alone back from this version, as `versionKey`. No run assigns it.
   */
  keptFrom?: string;
  /** It replaces a withdrawn assignment, and only names what the site had settled on. */
  repeatsReport?: true;
  /** The assignment set since which the site may not start it any more. */
  ended?: readonly [term: number, number: number];
}
