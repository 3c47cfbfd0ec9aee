import * as z from "zod/mini";
import { count, dnsLabel, siteId } from "../documents/schema-types.ts";
import { fleetView, runView, siteView, waveView } from "./fleet.ts";

/**
 * These schemas describe the `change` event of `GET /api/v1/changes`. The event contains only what
 * differs from the fleet view that the hub sent before.
 */

const outcomes = waveView.shape.sites;

/** Names the optional fields that the view no longer has. */
const unset = z.optional(z.array(z.string()));

const runChange = z.object({
  /** The waves in this view do not list their sites. */
  run: runView,
  /**
   * Lists for each wave the sites whose outcome changed, with their indexes in the wave's list.
   * This is null if the whole run is sent, for example because the run is new.
   */
  waves: z.nullable(z.array(z.object({ places: z.array(count), sites: outcomes }))),
});

export const fleetChange = z.object({
  ...z.partial(z.omit(fleetView, { sites: true, runs: true })).shape,
  now: fleetView.shape.now,
  unset,
  /** Each site has only the fields that changed. A new site has all fields. */
  sites: z.array(z.extend(z.partial(siteView), { id: siteId, unset })),
  /** Lists the sites that have left the fleet. */
  removed: z.array(siteId),
  /**
   * Lists all runs in order, with only the id for a run that has not changed. The list is left out
   * if no run has changed.
   */
  runs: z.optional(z.array(z.union([dnsLabel, runChange]))),
});

export type FleetChange = z.infer<typeof fleetChange>;
export type RunChange = z.infer<typeof runChange>;
export type SiteChange = FleetChange["sites"][number];
