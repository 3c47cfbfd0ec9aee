import * as z from "zod/mini";
import { dnsLabel, siteId, timestamp } from "../../../shared/documents/schema-types.ts";
import { FLEET_VERBS } from "../../../shared/run-verbs.ts";
import { USER_ROLES } from "../../../shared/user-roles.ts";
import { grant } from "../grants/grant.ts";
import { fleetPauseView, freezeDates, runView } from "./fleet.ts";

/** Commands of people to the hub's API, and its errors. */

/** `GET /api/v1/me`: who is signed in. */
export const meView = z.object({
  /** Null for the hub's shared token. */
  name: z.nullable(z.string()),
  /** Of all grants. */
  roles: z.array(z.enum(USER_ROLES)),
  /** Where these roles count. */
  grants: z.array(grant),
  /** Null for a token in a header. */
  session: z.nullable(z.object({ until: timestamp })),
});

/** Required with the hub's shared token. With a personal token it may be left out. */
export const claimedName = z.string().check(z.trim(), z.minLength(1), z.maxLength(100));

const by = {
  who: z.optional(claimedName),
  reason: z.string().check(z.trim(), z.minLength(1), z.maxLength(300)),
};

/** Body of `POST /api/v1/sites/{id}/{verb}`. */
export const siteVerbRequest = z.strictObject(by);

/** Body of `POST /api/v1/sites/{id}/revert`. */
export const siteRevertRequest = z.strictObject({ ...by, bundle: dnsLabel });

export const siteVerbAnswer = z.object({ site: siteId, verb: z.string(), words: z.string() });

/** Body of `POST /api/v1/rollouts/{name}/runs/{id}/{verb}`. */
export const verbRequest = z.strictObject({
  ...by,
  /**
   * The wave that the person sees open; refused if that changed. `approve` and `promote` need it.
   */
  wave: z.optional(dnsLabel),
  /** For `skip`. */
  site: z.optional(siteId),
});

/** The hub had this request already, and has changed nothing. Hubs before 0.5.0 leave it out. */
const isRepeated = z.optional(z.literal(true));

/** The run as it is after the request. */
export const verbAnswer = z.extend(runView, { isRepeated });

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

/** RFC 9457, as `application/problem+json`; `type` is always `about:blank`. */
export const problem = z.object({
  type: z.literal("about:blank"),
  title: z.string(),
  status: z.int(),
  code: z.enum(PROBLEMS),
  detail: z.string(),
  /** How to solve it. */
  fix: z.optional(z.string()),
  /** With `conflict`: the current state of the run. */
  run: z.optional(runView),
});

export type ProblemCode = (typeof PROBLEMS)[number];
export type MeView = z.infer<typeof meView>;
export type VerbAnswer = z.infer<typeof verbAnswer>;
export type SiteVerbAnswer = z.infer<typeof siteVerbAnswer>;
export type Problem = z.infer<typeof problem>;

/** Body of `POST /api/v1/fleet/{verb}`. */
export const fleetVerbRequest = z.strictObject({
  ...by,
  /** Either of them makes a `pause` a freeze. */
  from: z.optional(timestamp),
  until: z.optional(timestamp),
  /** `resume` cancels only the freezes that include this time. */
  freeze: z.optional(timestamp),
});

export const fleetVerbAnswer = z.object({
  verb: z.enum(FLEET_VERBS),
  /** The runs that it paused or resumed. */
  runs: z.array(dnsLabel),
  /** Runs that stay paused, for a reason of their own. */
  left: z.array(z.object({ run: dnsLabel, why: z.string() })),
  /** The freezes that `resume` ended. Hubs before 0.5.0 leave it out. */
  cancelled: z.optional(z.array(freezeDates)),
  isRepeated,
  /** The hub's clock, and the pauses after the command. Hubs before 0.4.0 leave them out. */
  now: z.optional(timestamp),
  ...fleetPauseView.shape,
});

export type FleetVerbAnswer = z.infer<typeof fleetVerbAnswer>;
