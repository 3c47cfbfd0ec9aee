import * as z from "zod/mini";
import { grant } from "../../grants/grant.ts";
import { openEnum } from "../../open-enum.ts";
import { FLEET_VERBS } from "../../run-verbs.ts";
import { USER_ROLES } from "../../user-roles.ts";
import { dnsLabel, siteId, timestamp, version } from "../documents/schema-types.ts";
import { fleetPauseView, freezeDates, runView } from "./fleet.ts";

/** These schemas describe the commands that people send to the hub's API, and the API's errors. */

export const grantView = z.object({ ...grant.shape, roles: z.array(openEnum(USER_ROLES)) });

/** The hub answers `GET /api/v1/me` with this description of who is signed in. */
export const meView = z.object({
  /** This is null for the hub's shared token. */
  name: z.nullable(z.string()),
  /** Lists the roles of all grants together. */
  roles: z.array(openEnum(USER_ROLES)),
  /** The grants say where each role applies. */
  grants: z.array(grantView),
  /** This is null if the caller sent a token in a header. */
  session: z.nullable(z.object({ until: timestamp })),
});

/** A caller with the hub's shared token must give a name. With a personal token it is optional. */
export const statedNameSchema = z.string().check(z.trim(), z.minLength(1), z.maxLength(100));

const by = {
  who: z.optional(statedNameSchema),
  reason: z.string().check(z.trim(), z.minLength(1), z.maxLength(300)),
};

/** Each request about a site has these fields. */
export const siteVerbRequest = z.strictObject(by);

/**
 * This is the body of `POST /api/v1/sites/{id}/{verb}`. The hub refuses `release` if somebody has
 * held the site after `seenAt`, which is a time on the hub's clock.
 */
export const changeSiteRequest = z.strictObject({ ...by, seenAt: z.optional(timestamp) });

/** This is the body of `POST /api/v1/sites/{id}/revert`. */
export const siteRevertRequest = z.strictObject({
  ...by,
  bundle: dnsLabel,
  /** The hub refuses the request if the site would roll back to another version than this. */
  to: z.optional(version),
});

/** This is the `stateId` of an earlier answer. The hub refuses a request that is outdated. */
export const seenState = z.optional(z.string().check(z.maxLength(100)));

/** A request with another `id` is no repetition, even if it has the same reason. */
const requestId = z.optional(dnsLabel);

export const siteVerbAnswer = z.object({ site: siteId, verb: z.string(), words: z.string() });

/** This is the body of `POST /api/v1/rollouts/{name}/runs/{id}/{verb}`. */
export const verbRequest = z.strictObject({
  ...by,
  /**
   * Names the wave that the person saw open. The hub refuses the request if another wave is open by
   * then. `promote` requires this field, and so does `approve` unless it is for takeovers.
   */
  wave: z.optional(dnsLabel),
  /** Names the site for `skip`, or the only site whose takeover `approve` is for. */
  site: z.optional(siteId),
  /** Makes `start` roll out new site records only, so each site keeps its version. */
  recordsOnly: z.optional(z.literal(true)),
  id: requestId,
  seen: seenState,
});

/** Is set if the hub had already received this request, and so changed nothing. */
const isRepeated = z.optional(z.literal(true));

/** Names each pause or wait that the request has ended, as in `the pause by ada: stock-taking`. */
const ended = z.optional(z.array(z.string()));

/** The answer shows the run as it is after the request. */
export const verbAnswer = z.extend(runView, { isRepeated, ended });

export const PROBLEMS = [
  "bad-request", // the query or the body is not valid
  "unauthorized", // no token, or an unknown one
  "forbidden", // the role does not allow it, or `who` is another person
  "not-found", // no such path, rollout, run, site or verb
  "conflict", // the state of the run or the site does not allow it
  "too-large", // the body is too long
  "misdirected", // the Host header does not name this hub
  "busy", // too many streams are open, or a site has not answered
  "unavailable", // the hub cannot store anything now; nothing was changed
  "internal", // a bug
] as const;

/** Errors follow RFC 9457 and are sent as `application/problem+json`. */
export const problem = z.object({
  type: z.literal("about:blank"),
  title: z.string(),
  status: z.int(),
  code: openEnum(PROBLEMS),
  detail: z.string(),
  /** Says how to solve the problem. */
  fix: z.optional(z.string()),
  /** A `conflict` includes the current state of the run. */
  run: z.optional(runView),
});

export type ProblemCode = (typeof PROBLEMS)[number];
export type MeView = z.infer<typeof meView>;
export type VerbAnswer = z.infer<typeof verbAnswer>;
export type SiteVerbAnswer = z.infer<typeof siteVerbAnswer>;
export type Problem = z.infer<typeof problem>;

/** This is the body of `POST /api/v1/fleet/{verb}`. */
export const fleetVerbRequest = z.strictObject({
  ...by,
  /** A `pause` with `from` or `until` is a freeze. */
  from: z.optional(timestamp),
  until: z.optional(timestamp),
  /** `resume` cancels only the freezes that include this time. */
  freeze: z.optional(timestamp),
  /** `resume` only lets windows open although the sites disagree with the hub's clock. */
  trustHubClock: z.optional(z.literal(true)),
  id: requestId,
  /**
   * Lists the entries of `paused.by` that the person saw, or with `freeze` those of `freezes`. The
   * hub refuses `resume` if it would end another one, or if one of these has ended.
   */
  pauses: z.optional(z.array(z.object({ who: z.string(), reason: z.string() }))),
});

/** `from` is null if the site lacks the bundle, and equals `to` if only values change. */
const siteChange = z.object({
  site: siteId,
  rollout: dnsLabel,
  bundle: dnsLabel,
  from: z.nullable(z.string()),
  to: z.string(),
});

export const fleetVerbAnswer = z.object({
  verb: openEnum(FLEET_VERBS),
  /** Lists the runs that the command paused or resumed. */
  runs: z.array(dnsLabel),
  /** Lists the runs that stay paused, each with all of its own pauses. */
  left: z.array(z.object({ run: dnsLabel, why: z.string() })),
  /** Lists the freezes that `resume` ended. */
  cancelled: z.optional(z.array(freezeDates)),
  /** Lists the changes that had waited since an upgrade of the hub, and are now allowed. */
  allowed: z.optional(z.array(siteChange)),
  /** Lists the changes that still wait, because `resume` has ended a pause or a freeze instead. */
  waiting: z.optional(z.array(siteChange)),
  isRepeated,
  ended,
  /** These fields give the hub's time and the pauses after the command. */
  now: timestamp,
  ...fleetPauseView.shape,
});

export type SiteChange = z.infer<typeof siteChange>;
export type FleetVerbAnswer = z.infer<typeof fleetVerbAnswer>;
