/** These schemas describe a site during a period of its past. */
import * as z from "zod/mini";
import { dnsLabel, shortDigest, siteId, timestamp, version } from "../documents/schema-types.ts";
import { changeOrigin } from "./change-origin.ts";
import { authoredCommit } from "./commits.ts";

const ranVersion = z.object({
  bundle: dnsLabel,
  /** This is null if the hub knows no version with this digest. */
  version: z.nullable(version),
  digest: shortDigest,
  /** Says when the site began the update. It is null if the hub has deleted that event. */
  from: z.nullable(timestamp),
  /** This is null if the site still runs the version. */
  until: z.nullable(timestamp),
  hasFailed: z.boolean(),
  origin: z.nullable(changeOrigin),
  /** Lists the approvals that the run had got by then. It is null if the run is unknown. */
  approvals: z.nullable(z.array(z.object({ who: z.string(), reason: z.string(), at: timestamp }))),
  /** Lists the keys that signed the version, by their names in the root. */
  signedBy: z.array(z.string()),
  commit: z.nullable(authoredCommit),
});

const pastFault = z.object({
  cause: z.string(),
  bundle: z.optional(dnsLabel),
  from: timestamp,
  /** This is null if the site still has the fault. */
  until: z.nullable(timestamp),
});

/** The hub answers `GET /api/v1/sites/{id}/past` with this view. */
export const sitePast = z.object({
  site: siteId,
  since: timestamp,
  until: timestamp,
  /** The versions are sorted by bundle, and then oldest first. */
  versions: z.array(ranVersion),
  faults: z.array(pastFault),
  /** Is set if the hub has deleted events of the period, so that versions may be missing. */
  completeSince: z.optional(timestamp),
});

export type RanVersion = z.infer<typeof ranVersion>;
export type SitePast = z.infer<typeof sitePast>;
