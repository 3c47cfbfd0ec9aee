import * as z from "zod/mini";
import { count, siteId } from "../documents/schema-types.ts";
import { containerLog, logQuery } from "../messages/site-logs.ts";
import { statedNameSchema } from "./verb.ts";

/** This is the body of `POST /api/v1/sites/{id}/logs`. */
export const logRequest = z.strictObject({ ...logQuery.shape, who: z.optional(statedNameSchema) });
export type LogRequest = z.input<typeof logRequest>;

export const logList = z.object({
  site: siteId,
  logs: z.array(z.object(containerLog.shape)),
  /** Counts the containers that are left out. */
  more: count,
  /** Says why there are no logs. */
  missing: z.nullable(z.string()),
});
export type LogList = z.infer<typeof logList>;
