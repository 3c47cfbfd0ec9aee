import * as z from "zod/mini";
import { dnsLabel, positiveInteger, timestamp, versionOrder } from "./schema-types.ts";

/**
 * `skerry-head@v1` lists the newest versions, and is signed daily by the role `head`. A site uses
 * it to notice that a source withholds updates.
 */

export const HEAD_NAMESPACE = "skerry-head@v1";
export const HEAD_MAX_BYTES = 256 * 1024;

export const fleetHead = z.strictObject({
  fleet: dnsLabel,
  number: positiveInteger,
  createdAt: timestamp,
  /** The number of the newest root. */
  root: positiveInteger,
  /** The epoch and sequence number of each bundle's newest version. */
  newest: z.record(dnsLabel, versionOrder),
});

export type FleetHead = z.infer<typeof fleetHead>;
