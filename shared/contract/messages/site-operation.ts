import * as z from "zod/mini";
import { dnsLabel, duration, durationMs, variableName } from "../documents/schema-types.ts";
import { actionRun } from "./action-run.ts";
import { logQuery } from "./site-logs.ts";

/**
 * An operation is something that a person asks an online site to do now. It is either a repair
 * (restart, suspend or resume) or concerns an action of a bundle. On the wire, all are `repair`.
 */

export const MAX_NOTE_LENGTH = 120;

/** If the list is absent, the request applies to all bundles of the site. */
const bundles = z.optional(z.array(dnsLabel).check(z.minLength(1)));

export const restartTarget = { workload: logQuery.shape.workload.def.innerType, namespace: z.optional(dnsLabel) };
export const positiveDuration = duration.check(z.refine((text) => durationMs(text) > 0, "must be longer than 0"));

/** The agent builds the schema at first use. */
export const operationRequest = z.lazy(() =>
  z.discriminatedUnion("do", [
    z.strictObject({ do: z.literal("restart"), bundles, ...restartTarget }),
    /** `note` says who asks for the suspension, and why. */
    z.strictObject({
      do: z.literal("suspend"),
      bundles,
      for: positiveDuration,
      note: z.string().check(z.maxLength(MAX_NOTE_LENGTH)),
    }),
    z.strictObject({ do: z.literal("resume"), bundles }),
    z.strictObject({
      do: z.literal("run"),
      bundle: dnsLabel,
      action: dnsLabel,
      id: dnsLabel,
      parameters: z.record(variableName, z.string()),
    }),
    /** Without `id`, this asks for the action's last run. */
    z.strictObject({ do: z.literal("result"), bundle: dnsLabel, action: dnsLabel, id: z.optional(dnsLabel) }),
  ]),
);
export type OperationRequest = z.infer<typeof operationRequest>;
export type ActionRequest = Extract<OperationRequest, { do: "run" | "result" }>;
export type RepairRequest = Exclude<OperationRequest, ActionRequest>;

export function isActionRequest(request: OperationRequest): request is ActionRequest {
  return request.do === "run" || request.do === "result";
}

export const restartedWorkload = z.object({
  bundle: dnsLabel,
  kind: z.string(),
  namespace: z.string(),
  name: z.string(),
  /** Whether the workload's new Pods were ready when the site answered. */
  ready: z.boolean(),
});
export type RestartedWorkload = z.infer<typeof restartedWorkload>;

/** `refused` says why the site did nothing. An answer to `result` has no `run` if there is none. */
export const operationResult = z.lazy(() =>
  z.union([
    z.object({ words: z.string(), restarted: z.optional(restartedWorkload), run: z.optional(actionRun()) }),
    z.object({ refused: z.string() }),
  ]),
);
export type OperationResult = z.infer<typeof operationResult>;
