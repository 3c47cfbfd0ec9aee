import * as z from "zod/mini";
import { ERROR_CODES } from "../../errors.ts";
import { openEnum } from "../../open-enum.ts";
import { RUN_PHASES, VERBS, type Verb } from "../../run-verbs.ts";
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
} from "../documents/schema-types.ts";
import { BLOCK_REASONS } from "../messages/blocked.ts";
import { EVENT_KINDS } from "../messages/event.ts";
import { keptObject } from "../messages/kept-objects.ts";
import { BUNDLE_FLAGS, IMAGE_STATES, REPORTED_STATES } from "../messages/report.ts";
import { scaledWorkload } from "../messages/scaled-workloads.ts";
import { reportedSuspension } from "../messages/suspension.ts";
import { changeOrigin } from "./change-origin.ts";
import { commonTrait, crashesView, siteCrashes } from "./crashes.ts";
import { dependencyView } from "./dependencies.ts";
import { factsView } from "./facts.ts";
import { findingView } from "./finding.ts";
import { forecast } from "./forecast.ts";
import { networkView, settingsView } from "./network.ts";
import { courseView, waitingView } from "./promotion.ts";
import { byDrive, heldByView, keeping, note, outcome, ranJob, sentenceView } from "./run-status.ts";
import { behindView, standingView } from "./standing.ts";

/**
 * These schemas describe the answers of the hub's API. Validation, the web UI and `skerry` all use
 * them, and the web UI imports only the types. Times are RFC 3339 in UTC, durations are whole
 * seconds, and unknown values are null.
 */

/**
 * `never` means that the hub has received no signed message from the site. `unknown` means that the
 * broker has not reported the site's connection yet.
 */
export const CONNECTIONS = ["online", "offline", "unknown", "never"] as const;

/**
 * These are the states that a site reports, plus `none` for a bundle that is assigned or refused
 * but does not run.
 */
export const BUNDLE_STATES = [...REPORTED_STATES, "none"] as const;

const code = openEnum(ERROR_CODES);

const suspension = z.object(reportedSuspension.shape);

/** Is set if `version` is the removal of the bundle. */
export const removes = z.optional(z.literal(true));

const refusedState = z.object({
  digest: shortDigest,
  version: z.nullable(version),
  removes,
  code,
  /** This is the site's explanation, or null if the site sent none. */
  words: z.nullable(z.string()),
});
const failedState = z.extend(refusedState, {
  values: valuesHash,
  /** This is the site record's number. It is left out if the site has not sent it. */
  record: z.optional(positiveInteger),
});

export const bundleView = z.object({
  bundle: dnsLabel,
  /** This is the running version, or null if no run of this hub has its digest. */
  version: z.nullable(version),
  digest: z.nullable(shortDigest),
  removes,
  /**
   * `values` is the hash of the hub's values, and `record` is the number of the site record, with
   * which the running version was rendered.
   */
  values: z.nullable(valuesHash),
  record: z.nullable(positiveInteger),
  /** This is the version that the site had committed before. It is left out if there is none. */
  previous: z.optional(shortDigest),
  state: openEnum(BUNDLE_STATES),
  since: z.nullable(timestamp),
  /** Says for how many seconds the bundle had been healthy at the time of the report. */
  healthyFor: count,
  objects: z.nullable(z.object({ total: count, healthy: count, drifted: count })),
  /**
   * Says what is wrong with the running version, or else gives the reason and message of `blocked`.
   */
  waitingOn: z.nullable(z.string()),
  /** Says why the site does not start the assigned version. */
  blocked: z.optional(
    z.object({
      reason: openEnum(BLOCK_REASONS),
      code: z.optional(code),
      message: z.optional(z.string()),
      /** Says when the wait ends, if it only depends on time. */
      until: z.optional(timestamp),
    }),
  ),
  /** This is left out if the site does not count crashes. */
  crashes: z.optional(siteCrashes),
  /** Names the first object or check that is not healthy. */
  unhealthy: z.optional(z.string()),
  /** Lists the workloads whose number of replicas somebody has changed at the site, if any. */
  scaled: z.optional(z.array(z.object(scaledWorkload.shape))),
  /**
   * This is left out if the site has all images and keeps them. With `needsSetUp`, the download
   * waits until a person sets up a node. With `needsDiskSpace`, it waits for space on a disk.
   */
  images: z.optional(
    z.object({
      state: openEnum(IMAGE_STATES),
      message: z.string(),
      needsSetUp: z.optional(z.literal(true)),
      needsDiskSpace: z.optional(z.literal(true)),
    }),
  ),
  /** Describes the assignment, or is null if there is none. */
  wanted: z.nullable(
    z.object({
      version: z.nullable(version),
      digest: shortDigest,
      removes,
      values: valuesHash,
      record: positiveInteger,
      run: dnsLabel,
    }),
  ),
  /** Describes the last version that failed at the site. */
  failed: z.nullable(failedState),
  /** Lists the versions that the site refuses. */
  refused: z.array(refusedState),
  /**
   * Says why the site would refuse the running version if it were new, because of its signing keys
   * or its epoch.
   */
  flags: z.array(openEnum(BUNDLE_FLAGS)),
  /** This is the epoch of the bundle's delegation in the newest root, or null if there is none. */
  epoch: z.nullable(positiveInteger),
  /** Names a run that the site ignores because the site has a newer version, or is null. */
  ahead: z.nullable(z.object({ version, run: dnsLabel })),
});

export const siteView = z.object({
  id: siteId,
  /** The display name and the address are left out if the site record has none. */
  displayName: z.optional(z.string()),
  address: z.optional(z.string()),
  labels,
  /** This is the word that people see, such as `rolled-back`. Newer hubs may add states. */
  state: z.string(),
  /** Lists all that the hub has noticed about the site. */
  findings: z.array(findingView),
  connection: openEnum(CONNECTIONS),
  /**
   * Says when an offline site's connection ended. If the hub did not see that, this is the time of
   * the site's last message.
   */
  offlineSince: z.nullable(timestamp),
  /** Says when the hub received the site's last signed message. */
  lastHeard: z.nullable(timestamp),
  /** Is set while the site's newest report is one that a person has brought on a USB drive. */
  visitedAt: z.optional(timestamp),
  /** Is set if the site's owner decides when an update starts. */
  owner: z.optional(
    z.object({
      approve: z.boolean(),
      windows: z.array(z.object({ cron: z.string(), for: z.string(), zone: z.string() })),
      /** Lists the last approval of each bundle. */
      approvals: z.array(z.object({ bundle: z.string(), version: z.string(), who: z.string(), at: timestamp })),
    }),
  ),
  agent: z.nullable(z.string()),
  reportAgeSeconds: z.nullable(count),
  /** Is true if the last report is too old to rely on. */
  stale: z.boolean(),
  /** Says why people hold the site, locally or from the hub. A held site starts no update. */
  held: z.nullable(z.string()),
  /** Says since when the site has been held from the hub, or is null if it has no such hold. */
  heldSince: z.nullable(timestamp),
  /** This is left out if no bundle is suspended. */
  suspended: z.optional(z.array(suspension)),
  /** Says why the site gets no new assignments. It is not set for a retired site. */
  barred: z.nullable(z.string()),
  /**
   * This is the number of the site's newest root. It is left out before the site's first report.
   */
  root: z.optional(positiveInteger),
  /** This is the number of the newest signed head that the site has. */
  head: z.nullable(positiveInteger),
  /** Says since when the site's sources may have been withholding updates. */
  withheld: z.nullable(timestamp),
  /** Is true if the client connected without proving that it is this site. */
  unproven: z.boolean(),
  /**
   * If a proxy inspects TLS between the site and the hub, this is the issuer of its certificate.
   */
  proxy: z.nullable(z.string()),
  /** Says how the site was connected at its last report. */
  network: z.optional(networkView),
  networkSettings: z.optional(settingsView),
  /** If the site reconnects all the time, this is the mean time between its last connects. */
  reconnectSeconds: z.optional(count),
  /**
   * Is true if the site's clock is synchronized. Otherwise the site cannot tell that a head is old.
   */
  synced: z.boolean(),
  /** This is the number of the site's newest stored event, or 0 before the first event. */
  event: count,
  /** This is left out until the site has reported the facts of its machines. */
  facts: z.optional(factsView),
  bundles: z.array(bundleView),
  /**
   * Lists the objects that the site keeps although their bundle no longer has them. It is left out
   * if there are none.
   */
  kept: z.optional(z.array(z.object(keptObject.shape))),
  /** Has an entry for each bundle in which the site is behind. */
  behind: z.array(behindView),
});

export const waveView = z.object({
  name: dnsLabel,
  /** While a wave is `open`, its sites get the version and the hub evaluates its gate. */
  state: openEnum(["waiting", "open", "passed"]),
  soakSeconds: z.number(),
  /** This percentage of the counted sites must be healthy. */
  success: z.string(),
  /**
   * Says how many people must approve this wave before the next one opens. It is left out if the
   * wave needs no approval.
   */
  approvals: z.optional(positiveInteger),
  /** Counts the sites by outcome. Outcomes without sites are left out. */
  counts: z.partialRecord(outcome, count),
  /** Counts the sites that wait in this run, but already run its version with other values. */
  haveVersion: z.optional(positiveInteger),
  /** The sites are in the order of the plan, followed by the sites that joined later. */
  sites: z.array(z.object({ site: siteId, outcome, since: timestamp, code: z.nullable(code), note })),
});

const verb = openEnum(Object.keys(VERBS) as [Verb, ...Verb[]]);

/**
 * Describes what the run would change, according to its sites. Sites with the same diff share a
 * row.
 */
export const previewView = z.object({
  /** Rows of sites that are not ready come first, followed by the largest rows. */
  rows: z.array(
    z.object({
      /** Says why these sites are not ready, or is null if they are ready. */
      code: z.nullable(code),
      /** This is the hash for `GET .../runs/{id}/diffs/{diff}`, or null if nothing was compared. */
      diff: z.nullable(shortDigest),
      sites: count,
      first: z.array(siteId),
    }),
  ),
  /** Counts the rows that are left out. */
  more: count,
  /** `sites` counts the sites that have reported, and `of` counts all sites of the run. */
  sites: count,
  of: count,
});

/** Says why sites failed or are not ready. Sites with the same message share an entry. */
export const reasonView = z.object({ code, words: z.string(), sites: count, first: z.array(siteId) });

/**
 * Says how many of the `sites` are in each state. The remaining sites are healthy. Retired sites
 * are not counted.
 */
const healthCounts = z.object({
  sites: count,
  unhealthy: count,
  /** Counts the sites that are offline or have no recent report. */
  silent: count,
  updating: count,
  /** Counts those of the `silent` sites that are not offline, if there are any. */
  unknown: z.exactOptional(count),
  /**
   * Counts the sites that have failed but are not known to be unhealthy, such as those that cannot
   * roll back. It is left out if there are none, and for a run.
   */
  failed: z.exactOptional(count),
});

const verdict = z.object({
  /** Is true if the run was reverted or aborted, or if a gate, a stop or its file has paused it. */
  hasFailed: z.boolean(),
  /** Is true if the run waits, and will not continue until a person acts. */
  needsPerson: z.boolean(),
});

export const runView = z.object({
  id: dnsLabel,
  rollout: dnsLabel,
  bundle: dnsLabel,
  version,
  digest: sha256,
  /** These are the bundle's variables that the rollout sets. */
  values: valuesOf,
  /** Is true if the rollout file was changed to an older version. */
  back: z.boolean(),
  /** Is set if the run is in the emergency lane. */
  isEmergency: z.exactOptional(z.literal(true)),
  /** Is set if the run is in the fast lane. */
  isFast: z.exactOptional(z.literal(true)),
  /**
   * Is set if the run only brings new site records, and each site keeps its version. `version` is
   * then the stable version, which may differ from the version in the rollout file.
   */
  recordsOnly: z.exactOptional(z.literal(true)),
  /** Is set if the run changes only values or site records. */
  keepsContent: z.exactOptional(z.literal(true)),
  /**
   * If the bundle has several rollouts, this is the version for `skerry revert --to` that undoes
   * the run.
   */
  revertsTo: z.exactOptional(version),
  /** Is set if `version` is the removal of the bundle. */
  removes: z.exactOptional(z.literal(true)),
  startedAt: timestamp,
  phase: openEnum(RUN_PHASES),
  /** Says when the phase, or the current step of the phase, started. */
  since: timestamp,
  /** Names the open wave, even while the run is paused. */
  wave: z.nullable(dnsLabel),
  step: z.nullable(openEnum(["opening", "soaking", "gating"])),
  waves: z.array(waveView),
  /** Lists the sites that the rollout selects but that are in no wave. */
  left: z.array(z.object({ site: siteId, why: z.string() })),
  /**
   * Lists everything that holds the run, with the decisive reason first. It is left out if
   * nothing does.
   */
  heldBy: z.exactOptional(z.array(heldByView)),
  /** Is set while the run is reverting or reverted. `back` of `of` sites have rolled back. */
  rollback: z.exactOptional(z.object({ back: count, of: count })),
  /** Is set if the run is superseded, and it or its version was reverted. */
  wasReverted: z.exactOptional(z.literal(true)),
  /** Is set if the run only brings site records, and its version has been reverted since. */
  versionWasReverted: z.exactOptional(z.literal(true)),
  /** For a superseded run, this counts its sites that still report its version. */
  running: z.exactOptional(count),
  /** Is set if the run has further sites, which the caller's role does not cover. */
  isPartial: z.exactOptional(z.literal(true)),
  /** Is set if the bundle forbids a rollback from the run's version. */
  allowsNoRollback: z.exactOptional(z.literal(true)),
  keeping,
  byDrive,
  /**
   * Lists what keeps the run from giving its version to further sites. The kinds are `person`,
   * `gate`, `elsewhere`, `crashes`, `restore`, `fleet`, `freeze`, `file`, `staging`, `stopped`,
   * `stopped-change`, `comparing`, `mirror`, `after` and `queued`, and newer hubs may add kinds. It
   * is left out for archived runs.
   */
  blockers: z.exactOptional(z.array(z.object({ kind: z.string() }))),
  /** A request can send this back as `seen`. It is left out for archived runs. */
  stateId: z.exactOptional(z.string()),
  /** It is left out for archived runs. */
  verdict: z.exactOptional(verdict),
  /**
   * Is set if a person has paused the run, and a new version from `skerry apply` keeps that pause.
   */
  keepsPause: z.exactOptional(z.literal(true)),
  /** Lists the sites whose takeover waits for an approval. It is left out if there are none. */
  unapproved: z.exactOptional(z.array(siteId)),
  /** Says when the next window opens, if sites of the run wait for one. */
  opensAt: z.exactOptional(timestamp),
  /**
   * Says when the next wave can open and when the run can end. It is left out if the run opens no
   * further wave, and for a person who sees only some of its sites.
   */
  forecast: z.exactOptional(forecast),
  /** Has the title of the change and its image tags. It is left out if the hub knows neither. */
  change: z.exactOptional(z.string()),
  /** Describes the current health of the run's sites. It is left out for archived runs. */
  health: z.exactOptional(healthCounts),
  /**
   * Groups the run's unhealthy sites by the bundle that is unhealthy there, or by null if the cause
   * is another one, such as a node. It is left out for archived runs. `isDisplaced` means that its
   * Pods find no room where the run has failed as a first version.
   */
  unhealthy: z.exactOptional(
    z.array(
      z.object({
        bundle: z.nullable(dnsLabel),
        sites: count,
        first: z.array(siteId),
        isDisplaced: z.exactOptional(z.literal(true)),
      }),
    ),
  ),
  /** Says what has happened, and what the run is waiting for. */
  words: z.string(),
  /**
   * Holds the same text sentence by sentence, so that a client can leave out what it has already
   * said. It is left out for an archived run.
   */
  sentences: z.exactOptional(z.array(sentenceView)),
  /** Says what a person can do next. It is left out if nobody needs to act. */
  next: z.exactOptional(z.string()),
  /** Lists the sites that lack the newest values of their site records, if there are any. */
  olderValues: z.exactOptional(z.array(siteId)),
  /** Lists those of them whose newest values were reverted, so that a release leaves them out. */
  revertedValues: z.exactOptional(z.array(siteId)),
  /** The reason with the most sites comes first. */
  reasons: z.array(reasonView),
  /**
   * Lists traits that the failed sites share, and that so few successful sites have that chance is
   * unlikely. It is left out if there is no such trait.
   */
  inCommon: z.optional(z.array(commonTrait)),
  /** Lists the versions that crash more than before at the rollout's sites, if there are any. */
  crashes: z.optional(z.array(crashesView)),
  /** Lists the run's sites at which the bundle is suspended. It is left out if there are none. */
  suspended: z.optional(z.array(z.extend(suspension, { site: siteId }))),
  /** Lists the verbs that can be used at the moment. */
  verbs: z.array(verb),
  /** Lists the verbs that the phase allows but that something else prevents. */
  notNow: z.array(z.object({ verb, why: z.string() })),
  /** This is null if no site prepares the run's version. */
  preview: z.nullable(previewView),
});

/** The hub answers `GET .../runs/{id}/return` with this preview of what `revert` would do. */
export const revertView = z.object({
  /** Counts the sites that would roll back to the version that they ran before. */
  sites: count,
  /**
   * Counts these sites by the version to which they would return, with the most sites first. It is
   * left out if there are none.
   */
  to: z.optional(z.array(z.object({ version, sites: count }))),
  /** Counts further sites that had the version and have already rolled back, if there are any. */
  alreadyBack: z.optional(count),
  /**
   * Says at how many of the `sites` a phase with `noReturn` has migrated the data. It is left out
   * if there are none.
   */
  migrated: z.optional(count),
  /**
   * Says how many of the `sites` would get older values of their site records back, such as a
   * password that was rotated. It is left out if there are none.
   */
  olderValues: z.optional(count),
  /**
   * Says at how many of the `sites` the rollback fails if a `recreate` rule has replaced an object.
   * It is left out if there are none.
   */
  mayFail: z.optional(count),
  /**
   * If no site would move, this lists the versions that the run's sites keep, each with the earlier
   * run that brought it, and the version `to` that had completed before.
   */
  kept: z.optional(
    z.array(z.object({ version: z.string(), sites: count, run: z.optional(z.string()), to: z.optional(version) })),
  ),
  /**
   * Lists the objects, such as `deployment/spooler`, that have moved here from another bundle and
   * that sites would delete. It is left out if there are none.
   */
  deletes: z.optional(
    z.readonly(z.array(z.object({ object: z.string(), movedFrom: z.optional(dnsLabel), sites: count }))),
  ),
  /**
   * Lists what sites would delete although another bundle needs it, such as `ConfigMap shop/proxy`.
   * It is left out if there is nothing.
   */
  needed: z.optional(z.readonly(z.array(z.object({ what: z.string(), neededBy: z.optional(dnsLabel), sites: count })))),
  /**
   * Lists the runs of other rollouts whose sites would keep the version. It is left out if there
   * are none.
   */
  others: z.optional(z.array(z.object({ id: dnsLabel, rollout: dnsLabel, sites: count }))),
  /** Lists the sites that have the version and cannot roll back. */
  left: z.array(z.object({ site: siteId, why: z.string() })),
  /** Lists the Jobs that ran at these sites, because a rollback does not undo them. */
  jobs: z.array(ranJob),
});

export const rolloutView = z.object({
  name: dnsLabel,
  commit: z.string(),
  version: z.nullable(version),
  /** `after` names the rollouts that must have a version first. */
  bundle: z.optional(dnsLabel),
  after: z.optional(z.array(dnsLabel)),
  /** Is true if the file was deleted from the fleet repository. */
  deleted: z.boolean(),
  /**
   * Is true if the rollout has removed its bundle from all sites, or has ended after its file was
   * deleted. Lists then hide the rollout.
   */
  removed: z.optional(z.boolean()),
  /** Says why the current file starts no run. */
  refused: z.nullable(z.string()),
  /** Is set if the refusal ends by itself, once the hub can read the version. */
  isWaiting: z.optional(z.literal(true)),
  ...z.partial(standingView).shape,
  /** Is set if a newer version is published for the rollout, and waits for its turn. */
  waiting: z.optional(waitingView),
  /** Only `GET /api/v1/rollouts` has this, and only for a rollout that has had a run. */
  course: z.optional(courseView),
  /** Is set if the file has a lane that is not for its version, and says what to do. */
  ignoredLane: z.optional(z.string()),
});

export const freezeDates = z.object({
  who: z.string(),
  reason: z.string(),
  from: timestamp,
  /** If this is null, the freeze lasts until a person resumes the fleet. */
  until: z.nullable(timestamp),
});

/** `isCertain` is false if the run needs a person, and may still complete in time. */
const unfinishedRun = z.object({ run: dnsLabel, rollout: dnsLabel, version: z.string(), isCertain: z.boolean() });

const freezeView = z.extend(freezeDates, {
  /** Is true if the freeze is one of the pauses in `paused`. */
  hasBegun: z.boolean(),
  /** Lists the runs that a planned freeze would leave unfinished. */
  unfinished: z.optional(z.array(unfinishedRun)),
});

const pauseEntry = z.object({ who: z.string(), reason: z.string(), isFreeze: z.optional(z.literal(true)) });

export const fleetPauseView = z.object({
  /** Describes the pauses of all rollouts, or is null if the fleet is not paused. */
  paused: z.nullable(z.object({ since: timestamp, by: z.array(pauseEntry) })),
  /** Lists the freezes that have not ended, sorted by their start. */
  freezes: z.array(freezeView),
});

export const fleetView = z.object({
  fleet: dnsLabel,
  /** This is the current time on the hub's clock. */
  now: timestamp,
  /** This is the number of the newest root, or 0 before the hub has read a root. */
  root: count,
  /** The sites are sorted by id. */
  sites: z.array(siteView),
  /**
   * Lists the runs that may still assign a version and the last run of each rollout, oldest first.
   */
  runs: z.array(runView),
  /** The rollouts are sorted by name. */
  rollouts: z.array(rolloutView),
  /** Maps the digest of each version that sites run to its images, as `name:tag@digest`. */
  images: z.optional(z.record(shortDigest, z.array(z.string()))),
  /** Lists the findings that are not about a site. */
  findings: z.array(findingView),
  /** Lists the versions that crash more than before. It is left out if there are none. */
  crashes: z.optional(z.array(crashesView)),
  /** Gives the state of everything that the hub depends on. */
  dependencies: z.array(dependencyView),
  /** Lists the dependencies that have failed. */
  problems: z.array(z.object({ code: z.string(), message: z.string() })),
  ...fleetPauseView.shape,
  /** Says why and since when decisions may have been lost, until a person resumes. */
  restored: z.optional(z.string()),
  /**
   * Gives the number of waiting join requests and the time of the newest one, or is null if none
   * waits. `GET /api/v1/joins` lists the requests.
   */
  joining: z.optional(z.nullable(z.object({ waiting: positiveInteger, newest: timestamp }))),
  /**
   * Lists the open incidents, if any. `sites` still have the trouble that began at `total` sites.
   */
  incidents: z.optional(
    z.array(
      z.object({
        cause: z.string(),
        bundle: z.optional(dnsLabel),
        since: timestamp,
        total: count,
        sites: z.array(siteId),
      }),
    ),
  ),
  /** Is set while the hub has just started, and some of its sites have yet to connect again. */
  justStartedAt: z.optional(timestamp),
});

/** The hub answers `GET /api/v1/rollouts` with this list. It has all runs, oldest first. */
export const rolloutList = z.object({
  rollouts: z.array(rolloutView),
  runs: z.array(runView),
  /** The hub sends this for `?commit=SHA`, if that is a commit of `main`. */
  commit: z.optional(
    z.object({
      /** Is true if the hub has processed the rollout files of this commit or of a later one. */
      read: z.boolean(),
      /** Lists the rollouts whose file a later commit has changed. */
      changedSince: z.array(dnsLabel),
      /** If `read` is false, this is the newest commit that the hub has read, if there is one. */
      newest: z.optional(z.string()),
    }),
  ),
  /** Says which fault of the hub can keep it from reading a push. */
  unread: z.optional(z.string()),
});

export const eventView = z.object({
  /** To get the next page, a client sends this number as `before`. */
  row: positiveInteger,
  /** This is empty for events of the hub itself. */
  site: z.string(),
  /** Each site numbers its events without gaps. */
  number: positiveInteger,
  /** `at` comes from the site's clock, and `storedAt` from the hub's clock. */
  at: timestamp,
  storedAt: timestamp,
  kind: openEnum(EVENT_KINDS),
  bundle: z.nullable(dnsLabel),
  digest: z.nullable(shortDigest),
  version: z.nullable(version),
  removes,
  code: z.nullable(code),
  object: z.nullable(z.string()),
  words: z.nullable(z.string()),
  /** Names the person who caused the event, or is null if no person did. */
  who: z.nullable(z.string()),
  /** Says who asked for the update that a site begins with this event, if the hub knows that. */
  origin: z.optional(changeOrigin),
});

/**
 * The hub answers `GET /api/v1/events` with this list, newest first. `next` is null on the last
 * page.
 */
export const eventList = z.object({
  events: z.array(eventView),
  next: z.nullable(positiveInteger),
  /** Is set if the page reaches back to a time of which the hub has deleted some events. */
  completeSince: z.optional(timestamp),
});

export type Connection = (typeof CONNECTIONS)[number];
export type BundleState = (typeof BUNDLE_STATES)[number];
export type BundleView = z.infer<typeof bundleView>;
export type SiteView = z.infer<typeof siteView>;
export type PreviewView = z.infer<typeof previewView>;
export type ReasonView = z.infer<typeof reasonView>;
export type HealthCounts = z.infer<typeof healthCounts>;
export type Verdict = z.infer<typeof verdict>;
export type WaveView = z.infer<typeof waveView>;
export type RunView = z.infer<typeof runView>;
export type RevertView = z.infer<typeof revertView>;
export type RolloutView = z.infer<typeof rolloutView>;
export type UnfinishedRun = z.infer<typeof unfinishedRun>;
export type FreezeView = z.infer<typeof freezeView>;
export type FleetPauseView = z.infer<typeof fleetPauseView>;
export type FleetView = z.infer<typeof fleetView>;
export type RolloutList = z.infer<typeof rolloutList>;
export type EventView = z.infer<typeof eventView>;
export type EventList = z.infer<typeof eventList>;
