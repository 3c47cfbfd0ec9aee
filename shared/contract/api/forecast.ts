import * as z from "zod/mini";
import { dnsLabel, timestamp } from "../documents/schema-types.ts";

/** Newer hubs may add kinds, so the schema accepts any string. */
export type ForecastWait =
  | "approval" // people must approve `wave`, or the run itself if there is no `wave`
  | "person" // the run is paused, or a freeze without an end begins first
  | "rollout" // another rollout must complete first
  | "sites" // updated sites have fallen silent, or another bundle has turned unhealthy there
  | "mirror" // the hub's mirror lacks the version
  | "window"; // too few sites of `wave` have a window that ever opens

/**
 * Says when a run can go on at the earliest, rounded down to the minute. The times follow from
 * soaks, windows, signed delays, freezes and `perMinute`, and assume that sites update at once.
 */
export const forecast = z.object({
  /** This is left out in the last wave. `at` is null if `waitsFor` comes before it. */
  nextWave: z.optional(z.object({ name: dnsLabel, at: z.nullable(timestamp) })),
  /** This is null if the run has to wait for `waitsFor` first. */
  end: z.nullable(timestamp),
  /** Names the first thing on the run's way whose time cannot be known. */
  waitsFor: z.optional(z.object({ kind: z.string(), wave: z.optional(dnsLabel) })),
});

export type Forecast = z.infer<typeof forecast>;
