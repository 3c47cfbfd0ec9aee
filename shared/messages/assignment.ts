import * as z from "zod/mini";
import {
  bootNonce,
  dnsLabel,
  duration,
  positiveInteger,
  sha256,
  siteId,
  timestamp,
  variableValues,
  version,
  versionOrder,
} from "../documents/schema-types.ts";
import { uniqueBy } from "../documents/unique.ts";

/**
 * What one site runs or prepares, signed by the hub. Each set replaces the one before; a bundle
 * that is not in it stays as it is. `(term, number)` increases for the same key. A restored hub
 * starts a higher term.
 */

export const ASSIGN_MAX_BYTES = 128 * 1024;

const assignment = z.strictObject({
  bundle: dnsLabel,
  version,
  digest: sha256,
  pair: versionOrder,
  /** Number of the site record to render with. */
  record: positiveInteger,
  mode: z.enum(["prepare", "run"]),
  /** Allows a version below the highest committed one. */
  back: z.optional(z.boolean()),
  /** Allows one more try of a version that failed here. */
  retry: z.optional(z.boolean()),
  /** The run was stopped. What has started continues, but nothing new starts. */
  ended: z.optional(z.boolean()),
  /** The site downloads the images without its limits. For agents from 0.3.0 on. */
  emergency: z.optional(z.literal(true)),
  run: dnsLabel,
  wave: dnsLabel,
  /** The hub's values. They override the defaults of the bundle; the site record overrides them. */
  values: variableValues,
  notBefore: z.optional(timestamp),
  /** The site does not start the version at or after this time. For agents from 0.5.0 on. */
  notAfter: z.optional(timestamp),
  reportEvery: z.optional(duration),
});

export const assignmentSet = z.strictObject({
  fleet: dnsLabel,
  site: siteId,
  term: positiveInteger,
  number: positiveInteger,
  /** Number of the root that the hub knows. */
  root: positiveInteger,
  /**
   * The site's boot nonce, which shows that the set is new where the site has no reliable clock.
   */
  boot: z.optional(bootNonce),
  expires: timestamp,
  items: z
    .array(assignment)
    .check(uniqueBy<z.infer<typeof assignment>>("item for", ({ bundle, mode }) => `${bundle} (${mode})`)),
});

export type AssignmentSet = z.infer<typeof assignmentSet>;
export type Assignment = z.infer<typeof assignment>;
