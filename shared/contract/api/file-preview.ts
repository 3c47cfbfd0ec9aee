import * as z from "zod/mini";
import { dnsLabel, siteId, version } from "../documents/schema-types.ts";

/** Says what the hub would do at once if it read a rollout file with other content. */
export const filePreview = z.object({
  /** Says why the file would start no run. Sites may roll back nevertheless. */
  refused: z.nullable(z.string()),
  /** Is set if the hub could not read the version yet, and so cannot tell. */
  isUnread: z.optional(z.literal(true)),
  /** Is true if the run would be a rollback run, which ignores `after`. */
  isRollbackRun: z.boolean(),
  /** Names the waves that would need no soak and no approval. */
  provenWaves: z.array(dnsLabel),
  /** Groups the sites of the rollout by what they would run before any wave or window opens. */
  groups: z.array(
    z.object({
      /** This is null if the sites would run nothing, or a version that the hub does not know. */
      version: z.nullable(version),
      /** Is false if the sites already run this version. */
      moves: z.boolean(),
      /** Says why the sites do not roll back from a reverted version. */
      why: z.nullable(z.string()),
      sites: z.array(siteId),
    }),
  ),
});

export type FilePreview = z.infer<typeof filePreview>;
