import * as z from "zod/mini";
import { dnsLabel, duration, durationMs } from "../documents/schema-types.ts";
import { logQuery } from "./site-logs.ts";

export type RepairVerb = RepairRequest["do"];

export const MAX_NOTE_LENGTH = 120;

/** If the list is absent, the request applies to all bundles of the site. */
const bundles = z.optional(z.array(dnsLabel).check(z.minLength(1)));

export const restartTarget = { workload: logQuery.shape.workload.def.innerType, namespace: z.optional(dnsLabel) };
export const positiveDuration = duration.check(z.refine((text) => durationMs(text) > 0, "must be longer than 0"));

/** A repair that a person asks a site to carry out. */
export const repairRequest = z.discriminatedUnion("do", [
  z.strictObject({ do: z.literal("restart"), bundles, ...restartTarget }),
  /** `note` says who asks for the suspension, and why. */
  z.strictObject({
    do: z.literal("suspend"),
    bundles,
    for: positiveDuration,
    note: z.string().check(z.maxLength(MAX_NOTE_LENGTH)),
  }),
  z.strictObject({ do: z.literal("resume"), bundles }),
]);
export type RepairRequest = z.infer<typeof repairRequest>;

export const restartedWorkload = z.strictObject({
  bundle: dnsLabel,
  kind: z.string(),
  namespace: z.string(),
  name: z.string(),
  /** Whether the workload's new Pods were ready when the site answered. */
  ready: z.boolean(),
});
export type RestartedWorkload = z.infer<typeof restartedWorkload>;

/** `refused` says why the site did nothing. */
export const repairResult = z.union([
  z.strictObject({ words: z.string(), restarted: z.optional(restartedWorkload) }),
  z.strictObject({ refused: z.string() }),
]);
export type RepairResult = z.infer<typeof repairResult>;
