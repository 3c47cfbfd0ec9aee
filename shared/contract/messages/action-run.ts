import * as z from "zod/mini";
import { openEnum } from "../../open-enum.ts";
import { dnsLabel, timestamp, variableName, version } from "../documents/schema-types.ts";
import { MAX_LOG_LINES } from "./site-logs.ts";

/** One run of an action at a site. This is a function, so that an idle agent need not build it. */
export function actionRun() {
  return z.object({
    /** The sender of the request chooses the id, so that a repeated request starts nothing. */
    id: dnsLabel,
    bundle: dnsLabel,
    version,
    action: dnsLabel,
    parameters: z.record(variableName, z.string()),
    /** This is the time on the site's clock. */
    startedAt: timestamp,
    /** `unknown` means that the Job or its Pod has disappeared, and may or may not have run. */
    state: openEnum(["running", "succeeded", "failed", "unknown"]),
    exitCode: z.nullable(z.int()),
    /**
     * Continues a sentence that begins with the action's name. It never quotes the output, because
     * it also goes into the site's events.
     */
    message: z.string(),
    /** Warnings from Kubernetes, and the reasons why lines are missing. */
    notes: z.array(z.string()),
    /** The last lines of the output. A run has no notes and no lines until it has ended. */
    lines: z.array(z.string()).check(z.maxLength(MAX_LOG_LINES)),
  });
}
export type ActionRun = z.infer<ReturnType<typeof actionRun>>;
