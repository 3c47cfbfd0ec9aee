import * as z from "zod/mini";
import { dnsLabel, duration, siteId, timestamp } from "../documents/schema-types.ts";
import { siteVerbRequest } from "./verb.ts";

/**
 * This is the body of `POST /api/v1/known`. It marks the present trouble that matches all given
 * fields, and needs at least one of `sites`, `selector`, `cause` and `offlineFor`.
 */
export const knownRequest = z.strictObject({
  ...siteVerbRequest.shape,
  sites: z.optional(z.array(siteId).check(z.minLength(1))),
  selector: z.optional(z.string().check(z.minLength(1), z.maxLength(2000))),
  cause: z.optional(z.string().check(z.maxLength(100))),
  bundle: z.optional(dnsLabel),
  /** Selects the sites that have been offline for longer than this. */
  offlineFor: z.optional(duration),
  /** The marks end at this time. With null, the request removes the marks that match. */
  until: z.nullable(timestamp),
});

export const knownAnswer = z.object({
  marks: z.array(z.object({ site: siteId, cause: z.string(), bundle: z.optional(dnsLabel) })),
  until: z.nullable(timestamp),
  words: z.string(),
});

export type KnownRequest = z.infer<typeof knownRequest>;
export type KnownAnswer = z.infer<typeof knownAnswer>;
