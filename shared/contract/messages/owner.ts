import * as z from "zod/mini";
import { openEnum } from "../../open-enum.ts";
import { updateWindow } from "../documents/rollout.ts";
import { dnsLabel, positiveInteger, shortDigest, timestamp, valuesHash, version } from "../documents/schema-types.ts";

/** With these settings, the owner of a site decides when something new starts there. */

/** The zone `site` comes from the site record, which must not be able to move a window. */
const hasOwnZone = z.refine<{ zone: string }>(({ zone }) => zone !== "site", {
  path: ["zone"],
  message: "must be a time zone such as Europe/Berlin",
});
const MAX_WINDOWS = 16;

export const ownerSettings = z.strictObject({
  approve: z.optional(z.boolean()),
  windows: z.optional(z.array(updateWindow.check(hasOwnZone)).check(z.minLength(1), z.maxLength(MAX_WINDOWS))),
});
export type OwnerSettings = z.infer<typeof ownerSettings>;

export const OWNER_WAITS = ["hold", "approval", "window"] as const;
export type OwnerWait = (typeof OWNER_WAITS)[number];

export const MAX_OWNER_ENTRIES = 256;
export const APPROVER_MAX_LENGTH = 120;

export const reportedOwner = z.object({
  approve: z.optional(z.boolean()),
  windows: z.optional(
    z.array(z.object(updateWindow.shape).check(hasOwnZone)).check(z.minLength(1), z.maxLength(MAX_WINDOWS)),
  ),
  /** Lists what the site was asked to prepare or to run. Without `waitsFor`, it may start now. */
  offers: z
    .array(
      z.object({
        bundle: dnsLabel,
        digest: shortDigest,
        values: valuesHash,
        record: positiveInteger,
        waitsFor: z.optional(openEnum(OWNER_WAITS)),
      }),
    )
    .check(z.maxLength(MAX_OWNER_ENTRIES)),
  /** Lists the last approval of each bundle. */
  approvals: z
    .array(
      z.object({
        bundle: dnsLabel,
        version,
        who: z.string().check(z.maxLength(APPROVER_MAX_LENGTH)),
        at: timestamp,
      }),
    )
    .check(z.maxLength(MAX_OWNER_ENTRIES)),
});
export type ReportedOwner = z.infer<typeof reportedOwner>;
