import * as z from "zod/mini";
import { dnsLabel } from "../documents/schema-types.ts";
import { positiveDuration, restartedWorkload, restartTarget } from "../messages/site-operation.ts";
import { siteVerbAnswer, siteVerbRequest } from "./verb.ts";

/** A request without `bundle` applies to all bundles of the site. */
const common = { ...siteVerbRequest.shape, bundle: z.optional(dnsLabel) };

/** These are the bodies of `POST /api/v1/sites/{id}/restart`, `suspend` and `resume`. */
export const restartRequest = z.strictObject({ ...common, ...restartTarget });
export const suspendRequest = z.strictObject({ ...common, for: positiveDuration });
export const resumeRequest = z.strictObject(common);
export type RepairBody = z.input<typeof restartRequest | typeof suspendRequest | typeof resumeRequest>;

export const repairAnswer = z.object({
  ...siteVerbAnswer.shape,
  restarted: z.optional(z.object(restartedWorkload.shape)),
});
export type RepairAnswer = z.infer<typeof repairAnswer>;
