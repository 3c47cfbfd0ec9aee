import * as z from "zod/mini";
import { openEnum } from "../../open-enum.ts";
import { dnsLabel, positiveInteger, sha256, siteId, version } from "../documents/schema-types.ts";
import { visit } from "../messages/drive.ts";
import { statedNameSchema } from "./verb.ts";

/** These schemas describe what goes onto a USB drive for a site, and what comes back. */

export const driveContent = z.object({
  site: siteId,
  /** This is the number of the site's newest record. */
  record: positiveInteger,
  /** The assignment names these replaced records. Each file is a signed record, in base64. */
  earlierRecords: z.optional(z.array(z.object({ number: positiveInteger, file: z.string() }))),
  /** This is the hub's signed assignment for the drive, in base64. */
  assignment: z.string(),
  bundles: z.array(
    z.object({
      bundle: dnsLabel,
      /** The site should run the last of these versions. The others are the steps to it. */
      versions: z.array(z.object({ version, digest: sha256 })),
      /** Says why the site does not get the newest version of its rollout. */
      note: z.optional(z.string()),
    }),
  ),
  /** Lists the platforms of the site's nodes, as far as the site has reported them. */
  platforms: z.array(z.string()),
});
export type DriveContent = z.infer<typeof driveContent>;

export const visitRequest = z.strictObject({ visit, who: z.optional(statedNameSchema) });

export const visitAnswer = z.object({
  /**
   * A report is `stored`, or `outdated` if the hub has this report or a newer one. A machine is
   * `waiting` or `accepted`.
   */
  state: openEnum(["stored", "outdated", "waiting", "accepted"]),
  message: z.string(),
});
export type VisitAnswer = z.infer<typeof visitAnswer>;
