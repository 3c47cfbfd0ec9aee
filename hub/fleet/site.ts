import type { SiteDescription } from "../../shared/contract/documents/site-details.ts";
import type { Report } from "../../shared/contract/messages/report.ts";
import type { PlanSite, Target } from "../../shared/waves/plan.ts";
import type { PastRequest } from "./requests.ts";

/**
 * Holds what a site has reported in signed messages, and whether people hold the site. Times are in
 * ms on the hub's clock.
 */
export interface Site {
  id: string;
  boot: string | null;
  agent: string | null;
  /** Says when the last signed message arrived, or is 0 before the first message. */
  heardAt: number;
  presence: "online" | "offline" | "unknown";
  /** Says when the last connection ended, or when the hub that had it stopped. */
  offlineAt?: number;
  /**
   * A hub that has started has not heard from the site yet, and counts its silence from this time.
   */
  missingSince?: number | undefined;
  /** Is set from the hello of a connection until its first report. */
  awaitsFirstReport?: true;
  /**
   * Holds the newest report and the time at which it was stored. With `isShort`, a missing field
   * may be unknown (see `complete-report.ts`). With `imported`, a person has brought it on a USB
   * drive, so it says what the site ran, and proves nothing about the present.
   */
  report: {
    body: Report;
    at: number;
    isShort?: true;
    imported?: true;
  } | null;
  /**
   * Lists by bundle what the site committed before its newest report, oldest first. Use `commitsOf`
   * to read the complete list.
   */
  commits?: Readonly<Record<string, readonly Commit[]>>;
  /**
   * Lists by bundle what runs have put on USB drives for the site, oldest first. No report ends an
   * entry, because its drive may still be in the post.
   */
  onDrives?: Readonly<Record<string, readonly DriveEntry[]>>;
  /** Keeps the replaced site records that a USB drive may still have to bring, oldest first. */
  earlierRecords?: readonly EarlierRecord[] | undefined;
  /** Keeps by bundle the crash counts of earlier versions. Use `earlierCrashesOf` to read them. */
  earlierCrashes?: Readonly<Record<string, readonly StoredCrashCounts[]>>;
  /** Lists the bundles that are not healthy. Use `trouble-record.ts` to read them. */
  outages?: readonly Outage[] | undefined;
  /** Keeps the trouble that has ended. Use `troubleOf` to read it with the trouble that lasts. */
  trouble?: TroubleRecord;
  /** Keeps by bundle the seconds of earlier healthy periods. Use `healthySeconds` to read them. */
  healthyBefore?: Readonly<Record<string, number>> | undefined;
  /** This is the highest event number that is stored. */
  event: number;
  /**
   * Keeps the explanations from events for versions that the newest report lists as refused or
   * failed.
   */
  refusals?: readonly Refusal[];
  /** Counts the rows that the site added to its history on `day`, a UTC day counted from 1970. */
  today?: { day: number; events: number; connections: number };
  /** Holds the last password from each recent start of the agent, newest last. */
  passwords?: readonly UsedPassword[];
  /** Lists the boot nonces of recent hellos, newest last. A nonce is added each time it changes. */
  boots?: readonly string[];
  /** Says when the site has connected recently, newest last. */
  connects?: readonly number[];
  /** Says when the agent has recently started again, newest last. */
  restarts?: readonly number[];
  /** Is set if two machines connect as this site. The site is held until a person releases it. */
  cloned?: { since: number; connectedAt: number };
  /** Is set if people hold the site from the hub. It gets no new version until they release it. */
  hold?: Hold;
  /** Other people have held the site too, after `hold`. */
  laterHolds?: readonly Hold[];
  /** Lists the trouble that people have marked as known. No decision reads it. */
  known?: readonly KnownMark[] | undefined;
  /** Holds, by bundle, what people have requested for this site alone. */
  asked?: Readonly<Record<string, Asked>>;
  /** Keeps, by bundle, who last asked for a change at this site alone. No decision reads it. */
  orders?: Readonly<Record<string, SiteOrder>>;
  requests?: readonly PastRequest[];
  /** Gives for each bundle the number of the site record in which its values last changed. */
  valuesSince?: Readonly<Record<string, number>>;
  /** The site records from the number `from` to the number `to` have the same labels. */
  sameLabels?: { from: number; to: number };
  /** Says for each bundle when the hub saw that change. Hubs before 0.6.0 did not keep the time. */
  valuesChangedAt?: Readonly<Record<string, number>>;
  /** Lists for each bundle the last few sets of values before the newest. */
  earlierValues?: Readonly<Record<string, readonly EarlierValues[]>>;
}

/** The site records from the number `from` had these values, and the record `until` has others. */
export interface EarlierValues {
  hash: string;
  from: number;
  until: number;
  /** Is true if the newest site record has the same values again. */
  areBack: boolean;
}

export interface KnownMark {
  cause: string;
  bundle?: string | undefined;
  /** The mark covers only these objects, versions or nodes. Without any, it covers all. */
  subjects?: readonly string[];
  who: string;
  reason: string;
  /** A mark that is extended keeps the time at which it was first set. */
  at: number;
  until: number;
}

export interface Outage {
  bundle: string;
  /** If the bundle turned unhealthy during an update or a suspension, this is when that ended. */
  since: number;
  /** Is set while an update, a rollback or a suspension at the site explains the outage. */
  isOwn?: true;
  /** Is set if the hub has not seen the bundle healthy at this site. */
  wasNeverHealthy?: true;
}

export type TroubleKind = "silence" | "restarts" | `bundle ${string}`;

/** This form is short, because every report rewrites its whole site in the store. */
export type Span = readonly [since: number, ms: number];

export interface TroubleRecord {
  /** The record has all trouble that has ended since this time. */
  since: number;
  /** The oldest span comes first. A restart has no length. */
  ended: Readonly<Partial<Record<TroubleKind, readonly Span[]>>>;
}

export interface SiteOrder {
  verb: "revert" | "retry" | "redeploy";
  who: string;
  reason: string;
  /** Identifies the assignment set that carries the order out. */
  set: readonly [term: number, number: number];
}

export interface Asked {
  pin?: Pin;
  /**
   * The rules of a newer hub would give the site this version (a `versionKey`) in the name of
   * `run`, which the previous hub would not have done. The site waits until a person resumes.
   */
  upgrade?: { run: string; version: string };
  /**
   * Records a `site retry` or `site redeploy` of the version (a `versionKey`) that `run` assigned.
   */
  again?: { run: string; version: string; record: number; retry?: number };
}

export interface Hold {
  who: string;
  reason: string;
  at: number;
}

/** Records that `site revert` has rolled the site back to this target and site record. */
export interface Pin {
  /** This was the last run of the site's rollout when the pin was set. */
  run: string;
  /** This is the `versionKey` of the version that the site left. */
  from: string;
  target: Target;
  record: number;
  at: number;
  /** This was the hub's term. After a restore, a pin from an earlier term waits for a person. */
  term: number;
  /** An ended pin is kept, because the site must not catch up to the version that it left. */
  ended?: true;
}

/** A site commits a version once the version has been healthy for long enough. */
export interface Commit {
  /** This is the short form of the digest. */
  digest: string;
  values: string;
  /** This is left out if the hub knows the commit only from `previous` in a later report. */
  record?: number;
}

export interface DriveEntry extends Required<Commit> {
  run: string;
}

export interface EarlierRecord extends Pick<Site, "valuesChangedAt"> {
  number: number;
  replacedAt: number;
  /** This is the signed record as a mirror has it, in base64. */
  file: string;
}

/** This form is short, because every report rewrites its whole site in the store. */
export type StoredCrashCounts = readonly [
  version: string,
  whole: readonly [crashes: number, watched: number],
  lastDay: readonly [crashes: number, watched: number, hours: number],
  before: readonly [crashes: number, watched: number, hours: number],
  wasRolledBack?: boolean,
  hadFurther?: boolean,
];

/** Identifies an MQTT password that the hub has accepted. */
export interface UsedPassword {
  boot: string;
  number: number;
}

export interface Refusal {
  bundle: string;
  /** This is the short form of the digest. */
  digest: string;
  words: string;
}

/** The keys are site ids. */
export type Fleet = ReadonlyMap<string, FleetMember>;

/** Combines a site's signed record with what the site reported and what is assigned to it. */
export interface FleetMember extends PlanSite {
  description?: SiteDescription;
  /** This is the number of the site record. */
  record: number;
  /**
   * Gives a record number for each bundle. Once the site runs that record or a later one, it may
   * not roll back to an earlier record.
   */
  recordFloors?: Readonly<Record<string, number>>;
  /** This is the `settingsId` of the network settings in the site record. */
  networkSettings?: string;
  /** Is set if the site record retires the site. A retired site keeps what it runs. */
  retired?: true;
  site: Site;
  /** The keys are bundle names. */
  assigned: Readonly<Record<string, Assigned>>;
  /** Says for each bundle what the site has to prepare. */
  prepares?: Readonly<Record<string, Prepares>>;
}

export interface Prepares {
  /** The site was asked under this run name. Each retry has a name of its own. */
  run: string;
  digest: string;
  record: number;
  /** Identifies the site's newest assignment set. */
  set: readonly [term: number, number: number];
}

/** Describes what the hub last sent to a site for one bundle. */
export interface Assigned {
  run: string;
  digest: string;
  /** This is the hash of the hub's values. */
  values: string;
  /** The version is rendered with the site record of this number. */
  record: number;
  /** Identifies the assignment set that introduced this assignment. */
  introduced: readonly [term: number, number: number];
  /** Says when the introducing set was stored, in ms. */
  at: number;
  /**
   * `rollback` takes the site back to an earlier version, and `repeat` only names what the site
   * already has. Without a kind, the run gives the site its target.
   */
  kind?: "rollback" | "repeat";
  /** Identifies a person's request to try the version again. */
  retry?: number;
  /**
   * The target is kept here if no run has this version, so that the hub knows it without the fleet
   * repository.
   */
  target?: Target;
  /**
   * Names, by `versionKey`, the rollouts from which the site took versions before this run's
   * rollout served it. All its other versions came from this run's rollout.
   */
  origins?: Readonly<Record<string, string>>;
  /** From this assignment set on, the site may not start the version. */
  ended?: readonly [term: number, number: number];
}
