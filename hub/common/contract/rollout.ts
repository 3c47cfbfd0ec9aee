import * as z from "zod/mini";
import { count, dnsLabel, timestamp, version } from "../../../shared/documents/schema-types.ts";
import { rolloutView, runView } from "./fleet.ts";
import { outcome } from "./run-status.ts";

/** One rollout, and one of its runs: what happened, and who did it. */

/** Who started, approved and stopped a run. Without the sites of its waves. */
const origin = {
  /** The commit of the rollout file that it was planned from. */
  commit: z.string(),
  /** A person, or the author of the commit; null where it is not known. */
  startedBy: z.nullable(z.string()),
  /** Why a person started it. A commit gives no reason. */
  reason: z.nullable(z.string()),
  approvals: z.array(
    z.object({
      /** The wave that it opens; null for the end of the run. */
      wave: z.nullable(dnsLabel),
      /** The wave that was open; null before the first. Left out by hubs before 0.3.0. */
      approved: z.optional(z.nullable(dnsLabel)),
      who: z.string(),
      reason: z.string(),
      at: timestamp,
    }),
  ),
};

const runSummary = z.object({
  ...z.pick(runView, {
    id: true,
    version: true,
    digest: true,
    back: true,
    startedAt: true,
    phase: true,
    since: true,
    wave: true,
    words: true,
    verbs: true,
  }).shape,
  ...origin,
  /** Sites by outcome, without zeros. */
  counts: z.partialRecord(outcome, count),
  /** How it stood when it was superseded. Left out for other runs, and by hubs before 0.3.0. */
  result: z.optional(z.enum(["failed", "completed", "reverted"])),
});

/** `GET /api/v1/rollouts/{name}`: its runs, newest first. */
export const rolloutDetails = z.extend(rolloutView, { runs: z.array(runSummary) });

/** `GET /api/v1/rollouts/{name}/runs/{id}` */
export const runDetails = z.extend(runView, origin);

const left = z.optional(z.object({ count }));

/** `GET .../runs/{id}/changes`: the signed content of its version, against the version before. */
export const runChanges = z.object({
  /** Null for a first version. */
  from: z.nullable(version),
  /** As `name:tag@digest`. */
  images: z.object({ added: z.array(z.string()), removed: z.array(z.string()) }),
  /** Before the values of a site are filled in. `left`: what is beyond the limit of a list. */
  content: z.nullable(
    z.object({
      objects: z.array(
        z.object({
          /** Also `bundle.json`, and `patch FILE` for an overlay. */
          object: z.string(),
          action: z.enum(["create", "change", "delete"]),
          /** Values are JSON. Those of a Secret are left out. */
          fields: z.array(z.object({ path: z.string(), from: z.optional(z.string()), to: z.optional(z.string()) })),
          words: z.optional(z.string()),
          left,
        }),
      ),
      unchanged: count,
      left,
    }),
  ),
  /** Why `content` is null. */
  missing: z.nullable(z.string()),
});

export type RunChanges = z.infer<typeof runChanges>;
export type RunSummary = z.infer<typeof runSummary>;
export type RolloutDetails = z.infer<typeof rolloutDetails>;
export type RunDetails = z.infer<typeof runDetails>;
