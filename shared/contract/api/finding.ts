import * as z from "zod/mini";
import { dnsLabel, siteId, timestamp } from "../documents/schema-types.ts";

/** A site shows one of these states. The first state that one of its findings has wins. */
export const SITE_STATES = [
  "retired",
  "offline", // nothing proves how the site is now, so this state comes before all faults
  "unknown",
  "unhealthy",
  "cannot-roll-back",
  "crashing",
  "rolled-back",
  "refused",
  "updating",
  "waiting",
  "healthy",
  "empty",
] as const;

/** Says who has marked some trouble as known, why, and until when. */
export const knownView = z.object({ who: z.string(), reason: z.string(), at: timestamp, until: timestamp });

/**
 * A finding is one thing that the hub has noticed about a site, a run, a version or itself. It is
 * plain data, and the table in `shared/findings` has the texts for each cause.
 */
export const findingView = z.object({
  /** This is a code such as `unhealthy` or `run-failed`. Newer hubs may add codes. */
  cause: z.string(),
  /** These fields name the subject. `part` is a dependency of the hub, such as `database`. */
  site: z.optional(siteId),
  bundle: z.optional(dnsLabel),
  rollout: z.optional(dnsLabel),
  run: z.optional(dnsLabel),
  version: z.optional(z.string()),
  part: z.optional(z.string()),
  /** Says when the trouble began, if the hub knows that. */
  since: z.optional(timestamp),
  /** Quotes the site, the person or the server that gave a reason. */
  words: z.optional(z.string()),
  /** Holds numbers and names, which depend on the cause. */
  facts: z.optional(z.record(z.string(), z.unknown())),
  /** This is the key of the group that explains this finding, such as `run-failed pos-2`. */
  explainedBy: z.optional(z.string()),
  known: z.optional(knownView),
});

export type SiteState = (typeof SITE_STATES)[number];
export type FindingView = z.infer<typeof findingView>;
