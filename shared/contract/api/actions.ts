import * as z from "zod/mini";
import { parameterValue } from "../documents/action.ts";
import { dnsLabel, variableName } from "../documents/schema-types.ts";
import { actionRun } from "../messages/action-run.ts";
import { siteVerbAnswer, siteVerbRequest } from "./verb.ts";

const { who, reason } = siteVerbRequest.shape;
const target = { who, bundle: dnsLabel, action: dnsLabel };

/**
 * This is the body of `POST /api/v1/sites/{id}/run`. The client chooses `id`, and a request with a
 * known id starts nothing.
 */
export const actionRunRequest = z.strictObject({
  ...target,
  reason,
  id: dnsLabel,
  parameters: z._default(z.record(variableName, parameterValue()), {}),
});

/** This is the body of `POST /api/v1/sites/{id}/result`. Without `id`, it means the last run. */
export const actionResultRequest = z.strictObject({ ...target, id: z.optional(dnsLabel) });

/** `run` is left out if the site has no such run. */
export const actionAnswer = z.object({ ...siteVerbAnswer.shape, run: z.optional(z.object(actionRun().shape)) });

export type ActionRunRequest = z.input<typeof actionRunRequest>;
export type ActionResultRequest = z.input<typeof actionResultRequest>;
export type ActionAnswer = z.infer<typeof actionAnswer>;
