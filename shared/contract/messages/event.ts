import * as z from "zod/mini";
import { ERROR_CODES } from "../../errors.ts";
import { openEnum } from "../../open-enum.ts";
import { bootNonce, dnsLabel, positiveInteger, shortDigest, timestamp } from "../documents/schema-types.ts";

/**
 * `skerry-event@v1` tells what happened at a site. The site keeps events until the hub acknowledges
 * them.
 */

export const EVENT_KINDS = [
  "started", // the agent started
  "assigned", // the site accepted an assignment set
  "applying", // the agent started to apply another version
  "committed", // the version stayed healthy; a rollback goes to it
  "failed", // the site gave up a version, with the code
  "reverting", // a rollback to the last committed version started
  "reverted", // the rollback is complete and healthy
  "drift", // an object has changed; it was corrected, left or is contested
  "prepared", // a dry run is complete; with a code, the version is not ready
  "pruned", // an object was deleted that is no longer in the bundle
  "recreated", // an object was deleted and created again, to change an immutable field
  "refused", // content or a message was refused, with the code
  "held", // the site holds back new versions
  "released", // the site no longer holds them back
  "source", // a source, or time synchronisation, was lost or is back
  "run", // from the hub: news of a rollout's run; from a site: an action started or ended
  "crashed", // a container crashed; at most one event an hour for each version
  "disk", // the disk pressure of a node began or ended
] as const;
export type EventKind = (typeof EVENT_KINDS)[number];

/** The maximum length of an event's text. The agent's outbox truncates longer texts. */
export const MAX_EVENT_TEXT = 300;

const event = z.object({
  number: positiveInteger,
  at: timestamp,
  kind: openEnum(EVENT_KINDS),
  bundle: z.optional(dnsLabel),
  digest: z.optional(shortDigest),
  code: z.optional(openEnum(ERROR_CODES)),
  /** The object concerned, such as `apps/v1 Deployment shop/till`. */
  object: z.optional(z.string().check(z.maxLength(400))),
  /** A message for people. It never contains a value from a Secret. */
  words: z.optional(z.string().check(z.maxLength(MAX_EVENT_TEXT))),
});

export const eventBatch = z.object({
  boot: bootNonce,
  events: z.array(event).check(z.minLength(1), z.maxLength(200)),
});

export type SiteEvent = z.infer<typeof event>;
/** An event gets its number when it is first sent. */
export type NewEvent = Omit<SiteEvent, "number">;
export type EventBatch = z.infer<typeof eventBatch>;
