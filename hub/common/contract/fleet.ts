import * as z from "zod/mini";
import {
  count,
  dnsLabel,
  labels,
  positiveInteger,
  sha256,
  shortDigest,
  siteId,
  timestamp,
  valuesHash,
  variableValues as valuesOf,
  version,
} from "../../../shared/documents/schema-types.ts";
import { ERROR_CODES } from "../../../shared/errors.ts";
import { BLOCK_REASONS } from "../../../shared/messages/blocked.ts";
import { EVENT_KINDS } from "../../../shared/messages/event.ts";
import { BUNDLE_FLAGS, IMAGE_STATES, REPORTED_STATES } from "../../../shared/messages/report.ts";
import { reportedSuspension } from "../../../shared/messages/suspension.ts";
import { RUN_PHASES, VERBS, type Verb } from "../../../shared/run-verbs.ts";
import { factsView } from "./facts.ts";
import { note, outcome, ranJob, runStatus } from "./run-status.ts";

/**
 * The answers of the hub's API, for validation, the web page and `skerry`. Times are RFC 3339 in
 * UTC, durations are whole seconds, and unknown values are null. The page imports only the types.
 */

/** `never`: no signed message was received. `unknown`: the broker has not reported it yet. */
export const CONNECTIONS = ["online", "offline", "unknown", "never"] as const;

/** The first that applies is the condition of the site. */
export const CONDITIONS = [
  "retired", // by its site record: it keeps what it runs, and nothing there counts as a failure
  "failed", // it failed or refused what it should run, or is stuck until a person acts
  "offline", // not connected; it continues to run what it has
  "unknown", // no report, or only a stale one
  "empty", // it runs nothing, and should run nothing
  "moving", // changing to what it should run
  "unhealthy", // not all that it runs is healthy, or it lacks a bundle
  "healthy",
] as const;

/** Why a site is not healthy. Later hubs may have more, so the schemas take any text. */
export const SITE_CAUSES = [
  "cloned", // two machines connect as this site
  "storage", // its agent cannot write to its disk
  "cycle", // the last reconcile cycle of its agent failed
  "failed", // it failed or refused a version, or is stuck
  "not-reverted", // it has a version that was reverted, and cannot go back
  "offline",
  "no-report", // none yet, none of this start of its agent, or only a stale one
  "missing", // it lacks a bundle that the fleet has
  "updating",
  "objects", // objects are not healthy
  "node", // a node is not ready, or under pressure
  "delayed", // it waits for the signed delay of a version
] as const;

/** What a hub needs and cannot use. Later hubs may have more, too. */
export const HUB_CAUSES = ["database", "repository"] as const;

const cause = z.object({ code: z.string(), message: z.string() });

/** As the site reports it; `none`: the bundle is assigned or refused, and does not run. */
export const BUNDLE_STATES = [...REPORTED_STATES, "none"] as const;

const code = z.enum(ERROR_CODES);

const suspension = z.object(reportedSuspension.shape);

const refusedState = z.object({
  digest: shortDigest,
  version: z.nullable(version),
  code,
  /** The explanation of the site, if it sent one. */
  words: z.nullable(z.string()),
});
const failedState = z.extend(refusedState, {
  values: valuesHash,
  /** Number of the site record. Left out where the site or the hub is too old to name it. */
  record: z.optional(positiveInteger),
});

export const bundleView = z.object({
  bundle: dnsLabel,
  /** Of what runs; null where no run of this hub has its digest. */
  version: z.nullable(version),
  digest: z.nullable(shortDigest),
  /** It was rendered with the hub's values of this hash, and the site record of this number. */
  values: z.nullable(valuesHash),
  record: z.nullable(positiveInteger),
  state: z.enum(BUNDLE_STATES),
  since: z.nullable(timestamp),
  /** Seconds, at the time of the report. */
  healthyFor: count,
  objects: z.nullable(z.object({ total: count, healthy: count, drifted: count })),
  /** What is wrong with the running version, or else the reason and message of `blocked`. */
  waitingOn: z.nullable(z.string()),
  /** Why the site does not start the assigned version. Hubs before 0.4.0 leave it out. */
  blocked: z.optional(
    z.object({
      reason: z.enum(BLOCK_REASONS),
      code: z.optional(code),
      message: z.optional(z.string()),
      /** When time alone ends it. */
      until: z.optional(timestamp),
    }),
  ),
  /** Left out where the site has all images, and keeps them. */
  images: z.optional(z.object({ state: z.enum(IMAGE_STATES), message: z.string() })),
  /** The assignment; null where there is none. */
  wanted: z.nullable(
    z.object({
      version: z.nullable(version),
      digest: shortDigest,
      values: valuesHash,
      record: positiveInteger,
      run: dnsLabel,
    }),
  ),
  /** The last version that failed here. */
  failed: z.nullable(failedState),
  /** Versions that the site refuses. */
  refused: z.array(refusedState),
  /** Why the running version would be refused if it were new, by its keys or its epoch. */
  flags: z.array(z.enum(BUNDLE_FLAGS)),
  /** Of the delegation in the newest root; null where there is none for this bundle. */
  epoch: z.nullable(positiveInteger),
  /** A run that the site ignores, because it has a newer version; null where there is none. */
  ahead: z.nullable(z.object({ version, run: dnsLabel })),
});

export const siteView = z.object({
  id: siteId,
  /** This and the address are left out where the site record has none. */
  displayName: z.optional(z.string()),
  address: z.optional(z.string()),
  labels,
  condition: z.enum(CONDITIONS),
  /** Null for a healthy, empty or retired site. Hubs before 0.3.0 leave it out. */
  cause: z.optional(z.nullable(cause)),
  connection: z.enum(CONNECTIONS),
  /** When the last signed message was received. */
  lastHeard: z.nullable(timestamp),
  agent: z.nullable(z.string()),
  reportAgeSeconds: z.nullable(count),
  /** The last report is too old to be relied on. */
  stale: z.boolean(),
  /** Why it begins no update now: people hold it, at the site or from the hub. */
  held: z.nullable(z.string()),
  /** Since when people hold it from the hub; null where they do not. */
  heldSince: z.optional(z.nullable(timestamp)),
  /** Left out where no bundle is suspended, and by hubs before 0.4.0. */
  suspended: z.optional(z.array(suspension)),
  /** Why it gets no new assignments, unless it is retired. */
  barred: z.nullable(z.string()),
  /** Number of its newest root. Left out before its first report, and by hubs before 0.4.0. */
  root: z.optional(positiveInteger),
  /** Number of the newest signed head that it has. */
  head: z.nullable(positiveInteger),
  /** Since when its sources may withhold news from it. */
  withheld: z.nullable(timestamp),
  /** It has connected without a proof that it is this site. */
  unproven: z.optional(z.boolean()),
  /** Issuer of the certificate with which a proxy opens TLS between site and hub. */
  proxy: z.optional(z.nullable(z.string())),
  /** Its clock is synchronized; otherwise it cannot tell whether a head is old. */
  synced: z.boolean(),
  /** Number of its newest stored event; 0 before the first. */
  event: count,
  /** Left out for agents and hubs before 0.4.0. */
  facts: z.optional(factsView),
  bundles: z.array(bundleView),
});

export const waveView = z.object({
  name: dnsLabel,
  /** `open`: its sites get the version, and its gate is evaluated. */
  state: z.enum(["waiting", "open", "passed"]),
  soakSeconds: z.number(),
  /** Percentage of the counted sites that must be healthy. */
  success: z.string(),
  /** How many people must approve it before the next wave opens; left out for none. */
  approvals: z.optional(positiveInteger),
  /** Sites by outcome, without zeros. */
  counts: z.partialRecord(outcome, count),
  /** In the order of the plan, followed by those that joined later. */
  sites: z.array(z.object({ site: siteId, outcome, since: timestamp, code: z.nullable(code), note })),
});

const verb = z.enum(Object.keys(VERBS) as [Verb, ...Verb[]]);

/** What the run would change, as its sites reported. Sites with the same diff share one row. */
export const previewView = z.object({
  /** Sites that are not ready come first, then the largest rows. */
  rows: z.array(
    z.object({
      /** Why these sites are not ready; null where they are. */
      code: z.nullable(code),
      /** For `GET .../runs/{id}/diffs/{diff}`; null where nothing was compared. */
      diff: z.nullable(shortDigest),
      sites: count,
      first: z.array(siteId),
    }),
  ),
  /** Number of further rows. */
  more: count,
  /** Sites that have reported, of all sites of the run. */
  sites: count,
  of: count,
});

/** Why sites failed or are not ready. Sites with the same words share one entry. */
export const reasonView = z.object({ code, words: z.string(), sites: count, first: z.array(siteId) });

/** How many of `sites` are in each state now. The others are healthy. Retired sites do not count. */
const healthCounts = z.object({ sites: count, unhealthy: count, silent: count, updating: count });

export const runView = z.object({
  id: dnsLabel,
  rollout: dnsLabel,
  bundle: dnsLabel,
  version,
  digest: sha256,
  /** Variables of the bundle that the rollout sets. */
  values: valuesOf,
  /** The rollout file was changed to an older version. */
  back: z.boolean(),
  startedAt: timestamp,
  phase: z.enum(RUN_PHASES),
  /** Start of the phase, or of its step. */
  since: timestamp,
  /** The open wave, also while the run is paused. */
  wave: z.nullable(dnsLabel),
  step: z.nullable(z.enum(["opening", "soaking", "gating"])),
  waves: z.array(waveView),
  /** Selected sites that are in no wave. */
  left: z.array(z.object({ site: siteId, why: z.string() })),
  because: runStatus,
  /** How the sites of the run are now. Left out for archived runs, and by hubs before 0.5.0. */
  health: z.exactOptional(healthCounts),
  /** What has happened and what the run waits for: `because` in whole sentences. */
  words: z.string(),
  /** What a person can do next. Left out where the run needs nobody, and by hubs before 0.5.0. */
  next: z.exactOptional(z.string()),
  /** Sites that lack the newest values of their site records. Left out where there is none. */
  olderValues: z.exactOptional(z.array(siteId)),
  /** The most sites first. Hubs of version 0.1.0 do not send it. */
  reasons: z._default(z.array(reasonView), []),
  /**
   * What the failed sites have in common, and so few of those that succeeded that chance is
   * unlikely. Left out where there is no such trait, and by hubs before 0.4.0.
   */
  inCommon: z.optional(
    z.array(
      z.object({
        trait: z.string(),
        failed: count,
        allFailed: count,
        others: count,
        allOthers: count,
        words: z.string(),
      }),
    ),
  ),
  /** Its sites where the bundle is suspended now. Left out for none, and by hubs before 0.4.0. */
  suspended: z.optional(z.array(z.extend(suspension, { site: siteId }))),
  /** Verbs that are possible now. */
  verbs: z.array(verb),
  /** Verbs that the phase allows, but something else prevents. */
  notNow: z.array(z.object({ verb, why: z.string() })),
  /** Null where no site prepares the run. */
  preview: z.nullable(previewView),
});

/** `GET .../runs/{id}/return`: what the verb `revert` would do. */
export const returnView = z.object({
  /** How many sites would return to what they ran before. */
  sites: count,
  /** Further sites that had the version, and are back already. Left out where there is none. */
  alreadyBack: z.optional(count),
  /**
   * Of `sites`, those where a phase with `noReturn` has migrated the data. Left out where there is
   * none.
   */
  migrated: z.optional(count),
  /** Sites that have the version and cannot go back. */
  left: z.array(z.object({ site: siteId, why: z.string() })),
  /** Jobs that ran at these sites: a rollback does not undo them. */
  jobs: z.array(ranJob),
});

export const rolloutView = z.object({
  name: dnsLabel,
  commit: z.string(),
  version: z.nullable(version),
  /** The file was deleted from the fleet repository. */
  deleted: z.boolean(),
  /** It has removed its bundle from all sites, so lists leave it out. */
  removed: z.optional(z.boolean()),
  /** Why the current file starts no run. */
  refused: z.nullable(z.string()),
});

export const freezeDates = z.object({
  who: z.string(),
  reason: z.string(),
  from: timestamp,
  /** Null: until a person resumes. */
  until: z.nullable(timestamp),
});

const freezeView = z.extend(freezeDates, {
  /** It is one of the pauses in `paused`. */
  hasBegun: z.boolean(),
});

const pauseEntry = z.object({ who: z.string(), reason: z.string(), isFreeze: z.optional(z.literal(true)) });

export const fleetPauseView = z.object({
  /** People paused all rollouts; null where they did not. */
  paused: z.optional(z.nullable(z.object({ since: timestamp, by: z.array(pauseEntry) }))),
  /** Pauses with dates that have not ended, by their start. Hubs before 0.4.0 leave it out. */
  freezes: z.optional(z.array(freezeView)),
});

export const fleetView = z.object({
  fleet: dnsLabel,
  /** The hub's clock. */
  now: timestamp,
  /** Number of the newest root; 0 before the first. */
  root: count,
  /** By id. */
  sites: z.array(siteView),
  /** Oldest first: runs that may still assign something, and the last run of each rollout. */
  runs: z.array(runView),
  /** By name. */
  rollouts: z.array(rolloutView),
  /** By digest: the images of the versions that sites run, as `name:tag@digest`. From 0.4.0 on. */
  images: z.optional(z.record(shortDigest, z.array(z.string()))),
  /** Of the hub itself; empty where it is well. Hubs before 0.3.0 leave it out. */
  problems: z.optional(z.array(cause)),
  ...fleetPauseView.shape,
  /**
   * Requests of machines that want to join, and the time of the newest; null where there is none.
   * `GET /api/v1/joins` has all of them.
   */
  joining: z.optional(z.nullable(z.object({ waiting: positiveInteger, newest: timestamp }))),
});

/** `GET /api/v1/rollouts`: all runs, oldest first. */
export const rolloutList = z.object({
  rollouts: z.array(rolloutView),
  runs: z.array(runView),
  /** With `?commit=SHA`, for a commit of `main`. */
  commit: z.optional(
    z.object({
      /** The hub has processed the rollout files of this commit, or of a later one. */
      read: z.boolean(),
      /** Rollouts whose file a later commit has changed. */
      changedSince: z.array(dnsLabel),
    }),
  ),
});

export const eventView = z.object({
  /** For paging: `before` of the next request. */
  row: positiveInteger,
  /** Empty for events of the hub itself. */
  site: z.string(),
  /** Each site numbers its events without gaps. */
  number: positiveInteger,
  /** By the clock of the site; `storedAt` is by that of the hub. */
  at: timestamp,
  storedAt: timestamp,
  kind: z.enum(EVENT_KINDS),
  bundle: z.nullable(dnsLabel),
  digest: z.nullable(shortDigest),
  version: z.nullable(version),
  code: z.nullable(code),
  object: z.nullable(z.string()),
  words: z.nullable(z.string()),
  /** Who did it; null where it was not a person, and left out by hubs of version 0.1.0. */
  who: z.optional(z.nullable(z.string())),
});

/** `GET /api/v1/events`: newest first. `next` is null on the last page. */
export const eventList = z.object({ events: z.array(eventView), next: z.nullable(positiveInteger) });

export type Connection = (typeof CONNECTIONS)[number];
export type Condition = (typeof CONDITIONS)[number];
export type SiteCause = (typeof SITE_CAUSES)[number];
export type HubCause = (typeof HUB_CAUSES)[number];
export type BundleState = (typeof BUNDLE_STATES)[number];
export type BundleView = z.infer<typeof bundleView>;
export type SiteView = z.infer<typeof siteView>;
export type PreviewView = z.infer<typeof previewView>;
export type ReasonView = z.infer<typeof reasonView>;
export type HealthCounts = z.infer<typeof healthCounts>;
export type WaveView = z.infer<typeof waveView>;
export type RunView = z.infer<typeof runView>;
export type ReturnView = z.infer<typeof returnView>;
export type RolloutView = z.infer<typeof rolloutView>;
export type FreezeView = z.infer<typeof freezeView>;
export type FleetPauseView = z.infer<typeof fleetPauseView>;
export type FleetView = z.infer<typeof fleetView>;
export type RolloutList = z.infer<typeof rolloutList>;
export type EventView = z.infer<typeof eventView>;
export type EventList = z.infer<typeof eventList>;
