import * as z from "zod/mini";
import { count, dnsLabel, siteId } from "../../../shared/documents/schema-types.ts";
import { fleetView, runView, siteView, waveView } from "./fleet.ts";

/** `change` of `GET /api/v1/changes`: what differs from the view that was sent before. */

const outcomes = waveView.shape.sites;

const runChange = z.object({
  /** Without the sites of its waves. */
  run: runView,
  /**
   * For each wave the sites whose outcome changed, and their places in its list. Null if the run is
   * sent whole, as a new one is.
   */
  waves: z.nullable(z.array(z.object({ places: z.array(count), sites: outcomes }))),
});

export const fleetChange = z.object({
  ...z.partial(z.omit(fleetView, { sites: true, runs: true })).shape,
  now: fleetView.shape.now,
  /** The fields that changed; of a new site all. */
  sites: z.array(z.extend(z.partial(siteView), { id: siteId })),
  /** Sites that are no longer in the fleet. */
  removed: z.array(siteId),
  /** All runs, in their order; only the name of one that is the same. Left out: all are. */
  runs: z.optional(z.array(z.union([dnsLabel, runChange]))),
});

export type FleetChange = z.infer<typeof fleetChange>;
export type RunChange = z.infer<typeof runChange>;
export type SiteChange = FleetChange["sites"][number];
