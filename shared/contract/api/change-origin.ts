import * as z from "zod/mini";
import { dnsLabel } from "../documents/schema-types.ts";

/** Newer hubs may add kinds, so the schema accepts any string. */
export type OriginKind =
  | "release" // a commit changed the rollout file
  | "start" // a person started the run with `rollout start`
  | "revert" // a person reverted the run
  | "step-back" // a commit took the rollout file back to an earlier version
  | "failures" // the run's failure rule reverted it
  | "retry" // a person asked the run or the site to try again
  | "redeploy" // a person ran `site redeploy`
  | "site-revert" // a person reverted only this site
  | "local"; // somebody at the site gave the agent a drive or a folder

/** Says who made a site change a bundle, in which run, and why. Unknown fields are left out. */
export const changeOrigin = z.object({
  kind: z.string(),
  run: z.optional(dnsLabel),
  /** Git does not verify the author of a commit. */
  who: z.optional(z.string()),
  reason: z.optional(z.string()),
  commit: z.optional(z.string()),
});

export type ChangeOrigin = z.infer<typeof changeOrigin>;
