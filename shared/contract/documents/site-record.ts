import * as z from "zod/mini";
import {
  bundlePattern,
  dnsLabel,
  labels,
  positiveInteger,
  siteId,
  textPattern,
  timestamp,
  variableValues,
  versionOrder,
} from "./schema-types.ts";

/** `skerry-site@v1` identifies a site and says what it may run. The role `site` signs it. */

export const SITE_NAMESPACE = "skerry-site@v1";
export const SITE_MAX_BYTES = 64 * 1024;

export const reportKeyLine = textPattern(
  "must be the line `ssh-ed25519 AAAA...` that the site's agent prints",
  /^ssh-ed25519 [A-Za-z0-9+/=]{68}$/,
);
export const boxKeyLine = textPattern("must be the line `age1...` that the site's agent prints", /^age1[0-9a-z]{58}$/);

export const siteRecord = z.strictObject({
  fleet: dnsLabel,
  id: siteId,
  /** Increases with every change. A site refuses a record with a lower number than it has seen. */
  number: positiveInteger,
  createdAt: timestamp,
  labels,
  /**
   * Variable values by bundle. They override the hub's values, which override the bundle's
   * defaults.
   */
  values: z.record(dnsLabel, variableValues),
  bundles: z.array(bundlePattern),
  /** One or two ed25519 public keys, as OpenSSH lines. */
  reportKeys: z.array(reportKeyLine).check(z.minLength(1), z.maxLength(2)),
  /** The age recipient for which the site's secrets are encrypted. */
  box: z.optional(boxKeyLine),
  /**
   * The age identity of each group that the site belongs to, as an armored file encrypted for
   * `box`.
   */
  groups: z.record(dnsLabel, z.string()),
  /**
   * For each bundle, the oldest version that the site accepts when it starts with an empty disk.
   */
  floors: z.record(dnsLabel, versionOrder),
  /** The number of the oldest root with which a site can verify this record. */
  root: positiveInteger,
  /** A retired site keeps what it runs, but gets nothing new. */
  retired: z.optional(z.boolean()),
});

export type SiteRecord = z.infer<typeof siteRecord>;
