import * as z from "zod/mini";
import { count } from "../documents/schema-types.ts";

export const MAX_SCALED_WORKLOADS = 16;

/** A workload whose number of replicas somebody has changed at the site. The site keeps it. */
export const scaledWorkload = z.object({
  /** A name such as `apps/v1 Deployment shop/till`. */
  object: z.string().check(z.maxLength(400)),
  replicas: count,
  /** The number that the running version asks for. */
  wanted: count,
  /**
   * The workload has no replicas, and a version has changed its Pods. It was stopped before that
   * update, or at any time while the updated version ran.
   */
  untested: z.optional(z.literal(true)),
});

export type ScaledWorkload = z.infer<typeof scaledWorkload>;

/** Returns a text such as `shop/till was scaled to 0 replicas instead of 2`. */
export function describeScaled({ object, replicas, wanted, untested }: ScaledWorkload): string {
  const scaled = `${object.split(" ").at(-1)} was scaled to ${replicas} ${replicas === 1 ? "replica" : "replicas"}`;
  return `${scaled} instead of ${wanted}${untested ? ", so its new Pods do not run" : ""}`;
}

/** Returns the command that gives the number back to the bundle. It must be run at the site. */
export function scaleBackCommand({ object, wanted }: ScaledWorkload): string {
  const [kind = "", namespace, name] = object.split(/[ /]/).slice(-3);
  return `kubectl -n ${namespace} scale ${kind.toLowerCase()}/${name} --replicas=${wanted}`;
}
