import * as z from "zod/mini";
import { openEnum } from "../../open-enum.ts";
import { count, dnsLabel } from "../documents/schema-types.ts";

/**
 * A site's answer when a person asks for its objects. It lists their health and drift, and the Pods
 * of the workloads. It never contains a value from a Secret, or text that an application wrote.
 */

/** The size limit for the answer as JSON, chosen so that it always fits into a packet. */
export const OBJECTS_MAX_BYTES = 160 * 1024;
export const OBJECT_TEXT_MAX_LENGTH = 300;
/** The maximum number of Pods that are listed for each workload. */
export const MAX_PODS = 10;
export const POD_REASON_MAX_LENGTH = 1000;

const text = (most: number) => z.string().check(z.maxLength(most));
const health = z.optional(openEnum(["progressing", "failed"]));

const sitePod = z.object({
  name: text(253),
  /** The Pod's phase in Kubernetes, or `Terminating`. */
  phase: text(40),
  /** Absent for a healthy Pod. */
  health,
  /** How many containers are ready, and how many there are. */
  ready: z.tuple([count, count]),
  restarts: count,
  /** Kubernetes' explanation of why the Pod does not run. It is absent if nothing is wrong. */
  reason: z.optional(text(POD_REASON_MAX_LENGTH)),
});

const siteObject = z.object({
  /** The object's name, such as `apps/v1 Deployment shop/till`. */
  object: text(800),
  /** Absent for a healthy object. */
  health,
  /** Why the object is not healthy. */
  reason: z.optional(text(OBJECT_TEXT_MAX_LENGTH)),
  /** What somebody changed, or why the change is not corrected. It is absent without drift. */
  drift: z.optional(text(OBJECT_TEXT_MAX_LENGTH)),
  /** A workload's Pods. Failing Pods come first, and the list may be truncated. */
  pods: z.optional(z.object({ total: count, first: z.array(sitePod) })),
});

export const siteObjects = z.array(
  z.object({
    bundle: dnsLabel,
    total: count,
    healthy: count,
    drifted: count,
    /** Objects with a problem come first, and the list may be truncated. */
    objects: z.array(siteObject),
    /** Why the Pods of the workloads are not listed. */
    podsMissing: z.optional(text(OBJECT_TEXT_MAX_LENGTH)),
  }),
);

export type SitePod = z.infer<typeof sitePod>;
export type SiteObject = z.infer<typeof siteObject>;
export type SiteObjects = z.infer<typeof siteObjects>;
