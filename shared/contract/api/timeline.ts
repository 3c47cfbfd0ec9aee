/** These schemas describe what has happened in the fleet, and what is going to happen. */

import * as z from "zod/mini";
import { openEnum } from "../../open-enum.ts";
import { count, dnsLabel, siteId, timestamp } from "../documents/schema-types.ts";

/** Newer hubs may add kinds, so the schema accepts any string. */
export type TimelineKind =
  | "incident" // one cause began at many sites within minutes
  | "faults" // the other faults of one cause that lasted for an hour or more
  | "release" // a run, from its start until it completed or was stopped
  | "wave" // the first sites of a wave can start their update at this time
  | "end" // a run can complete at this time
  | "freeze";

const timelineEntry = z.object({
  kind: z.string(),
  at: timestamp,
  /** This is null while the end is open, and left out for a single moment. */
  until: z.optional(z.nullable(timestamp)),
  severity: openEnum(["error", "warning", "notice", "normal"]),
  /** The title is short, and `detail` adds a few words. Neither contains a time. */
  title: z.string(),
  detail: z.optional(z.string()),
  cause: z.optional(z.string()),
  bundle: z.optional(dnsLabel),
  rollout: z.optional(dnsLabel),
  run: z.optional(dnsLabel),
  /** At least nine tenths of an incident's sites have this label, such as `region=north`. */
  label: z.optional(z.string()),
  sites: z.optional(z.object({ count, first: z.array(siteId) })),
});

/** The hub answers `GET /api/v1/timeline` with this view. */
export const timelineView = z.object({
  now: timestamp,
  since: timestamp,
  until: timestamp,
  /** The entries are sorted by `at`. An entry may have begun before `since`. */
  entries: z.array(timelineEntry),
  /** Has the display names of the sites that the entries mention. */
  names: z.optional(z.record(siteId, z.string())),
  /** Is set if faults from before this time are left out, because they are deleted or too many. */
  completeSince: z.optional(timestamp),
});

export type TimelineEntry = z.infer<typeof timelineEntry>;
export type TimelineView = z.infer<typeof timelineView>;
