import * as z from "zod/mini";
import {
  count,
  dnsLabel,
  positiveInteger,
  sha256,
  shortDigest,
  siteId,
  textPattern,
  timestamp,
  variableValues,
  version,
} from "../documents/schema-types.ts";
import { joinRequest } from "./join.ts";

/** These messages travel on a USB drive, between the hub and a site that is not connected. */

/** A drive has these entries besides the files of a mirror. */
export const DRIVE_PATHS = { assignments: "assignments", reports: "reports", joinFile: "join.yaml" } as const;

export function driveAssignmentPath(site: string): string {
  return `${DRIVE_PATHS.assignments}/${site}.zst`;
}

/** The mirror on a drive has the site's newest record. The assignment may name earlier ones. */
export function driveRecordPath(site: string, number: number): string {
  return `${DRIVE_PATHS.assignments}/${site}.record-${number}.zst`;
}

/** The topic and the namespace are part of the signature, so no broker can deliver this message. */
export function driveAssignmentChannel(fleet: string, site: string): { topic: string; namespace: string } {
  return { topic: `skerry/1/${fleet}/${site}/drive`, namespace: "skerry-drive@v1" };
}

/**
 * Says what the hub would assign to one site. Unknown fields are ignored, because the hub cannot
 * know which agent will read the drive.
 */
export const driveAssignment = z.object({
  writtenAt: timestamp,
  /** The hub's term, and the number of the last assignment set that the hub had for the site. */
  lastSet: z.tuple([positiveInteger, count]),
  /** The highest report and event numbers that the hub has stored. */
  stored: z.object({ report: count, event: count }),
  items: z.array(
    z.object({
      bundle: dnsLabel,
      /** The site should run the last of these versions. The others are the steps to it. */
      versions: z.array(z.object({ version, digest: sha256, values: variableValues })).check(z.minLength(1)),
      record: positiveInteger,
      /** Allows an older version and an older site record. */
      back: z.boolean(),
      /**
       * With this list, the hub only suspects that the site has one of these reverted revisions. A
       * site that has none of them keeps a higher version and a newer record.
       */
      backFrom: z.optional(z.array(z.object({ digest: shortDigest, record: positiveInteger }))),
    }),
  ),
  /** These entries apply whichever version the site runs, also for a bundle without an item. */
  bundles: z.optional(
    z.array(
      z.object({
        bundle: dnsLabel,
        /** The site should use at least this site record. */
        record: z.optional(positiveInteger),
        /** No older drive may install these reverted or aborted versions. */
        stopped: z.array(shortDigest),
      }),
    ),
  ),
});
export type DriveAssignment = z.infer<typeof driveAssignment>;

export const VISIT_MAX_BYTES = 4 * 1024 * 1024;
export const VISIT_MAX_EVENT_BATCHES = 20;

const frame = textPattern("must be base64", /^[A-Za-z0-9+/]+={0,2}$/);

/** A person brings this file back from a site. Each message in it is signed as on the wire. */
export const visit = z.discriminatedUnion("kind", [
  z.object({
    kind: z.literal("Report/v1"),
    site: siteId,
    hello: frame,
    report: frame,
    events: z.array(frame).check(z.maxLength(VISIT_MAX_EVENT_BATCHES)),
  }),
  /** `token` comes from the machine's join file, if it has one. */
  z.object({ kind: z.literal("JoinRequest/v1"), request: joinRequest, token: z.optional(z.string()) }),
]);
export type Visit = z.infer<typeof visit>;
