import type { SiteDescription } from "../../shared/documents/site-details.ts";
import type { Report } from "../../shared/messages/report.ts";
import type { PlanSite, Target } from "../common/waves/plan.ts";
import type { PastRequest } from "./requests.ts";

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
  /** By bundle, what people have asked for this site alone. */
  asked?: Readonly<Record<string, Asked>>;
  requests?: readonly PastRequest[];
  /** By bundle, the number of the record in which the values for it have last changed. */
  valuesSince?: Readonly<Record<string, number>>;
}

export interface Asked {
  pin?: Pin;
  /** `site retry` or `site redeploy`, for the version (as `versionKey`) that this run assigned. */
  again?: { run: string; version: string; record: number; retry?: number };
}

/** `site revert` has sent the site back to this target and record. */
export interface Pin {
  /** The last run of the site's rollout at that time. */
  run: string;
  /** The version that the site left, as `versionKey`. */
  from: string;
  target: Target;
  record: number;
  at: number;
  /** The term of the hub. After a restore, a pin of an earlier term waits for a person. */
  term: number;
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

export interface Prepares {
  /** The name under which the site was asked. Each retry has a name of its own. */
  run: string;
  digest: string;
  record: number;
  /** The site's newest assignment set. */
  set: readonly [term: number, number: number];
}

/** What the hub has last sent to a site for one bundle. */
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
  /**
   * `return` sends the site back to an earlier version, and `repeat` only names what the site has.
   * Left out: the run gives the site its target.
   */
  kind?: "return" | "repeat";
  /** Identifies the request of a person to try the version again. */
  retry?: number;
  /** Kept where no run has this version, so that the hub knows it without the fleet repository. */
  target?: Target;
  /** The assignment set since which the site may not start it any more. */
  ended?: readonly [term: number, number: number];
}
