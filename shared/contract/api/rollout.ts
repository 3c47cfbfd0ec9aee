import * as z from "zod/mini";
import { openEnum } from "../../open-enum.ts";
import { count, dnsLabel, sha256, timestamp, version } from "../documents/schema-types.ts";
import { CHANGE_KINDS } from "../messages/diff.ts";
import { rolloutView, runView } from "./fleet.ts";
import { outcome, runResult } from "./run-status.ts";

/** These schemas describe one rollout and its runs: what happened, and who did it. */

/** These fields say where a run came from, and who started and approved it. */
const origin = {
  /** The run was planned from the rollout file in this commit. */
  commit: z.string(),
  /** Names the person who started the run or the author of the commit. It is null if unknown. */
  startedBy: z.nullable(z.string()),
  /** Says why a person started the run. A run that a commit started has no reason. */
  reason: z.nullable(z.string()),
  approvals: z.array(
    z.object({
      /** Names the wave that the approval opens, or is null if it approves the end of the run. */
      wave: z.nullable(dnsLabel),
      /** Names the wave that was open at the approval, or is null before the first wave. */
      approved: z.nullable(dnsLabel),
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
    recordsOnly: true,
    removes: true,
    startedAt: true,
    phase: true,
    since: true,
    wave: true,
    words: true,
    verbs: true,
  }).shape,
  ...origin,
  /** Counts the sites by outcome. Outcomes without sites are left out. */
  counts: z.partialRecord(outcome, count),
  /** Gives the state that a superseded run had reached. It is left out for other runs. */
  result: runResult,
});

/** The hub answers `GET /api/v1/rollouts/{name}` with these details. The newest run comes first. */
export const rolloutDetails = z.extend(rolloutView, {
  runs: z.array(runSummary),
  /** Is set if the retention has deleted runs that started before this time. */
  completeSince: z.optional(timestamp),
});

/** The hub answers `GET /api/v1/rollouts/{name}/runs/{id}` with these details. */
export const runDetails = z.extend(runView, origin);

const left = z.optional(z.object({ count }));
const fieldChange = z.object({ path: z.string(), from: z.optional(z.string()), to: z.optional(z.string()) });

/**
 * The hub answers `GET .../runs/{id}/changes` with this comparison between the signed content of
 * the run's version and that of the previous version.
 */
export const runChanges = z.object({
  /** This is null if there is no previous version. */
  from: z.nullable(version),
  /** Each image is written as `name:tag@digest`. */
  images: z.object({ added: z.array(z.string()), removed: z.array(z.string()) }),
  /**
   * The content is compared before a site's values are filled in. Each `left` counts the entries
   * that exceed the limit of a list.
   */
  content: z.nullable(
    z.object({
      objects: z.array(
        z.object({
          /** Names an object, `bundle.json`, or an overlay as `patch FILE`. */
          object: z.string(),
          action: openEnum(["create", "change", "delete"]),
          /** The values are written as JSON. The values of a Secret are left out. */
          fields: z.array(fieldChange),
          /** A new object or overlay as YAML, cut after 20,000 characters. A Secret has none. */
          text: z.optional(z.string()),
          words: z.optional(z.string()),
          left,
        }),
      ),
      unchanged: count,
      left,
    }),
  ),
  /** Says why `content` is null. */
  missing: z.nullable(z.string()),
});

const omitted = z.optional(z.object({ count, sha256 }));

/** The hub answers `GET .../runs/{id}/diffs/{hash}` with what a dry run has found at some sites. */
export const diffView = z.object({
  objects: z.array(
    z.object({
      object: z.string(),
      action: openEnum(CHANGE_KINDS),
      fields: z.optional(z.array(fieldChange)),
      left: omitted,
      words: z.optional(z.string()),
      warnings: z.optional(z.array(z.string())),
    }),
  ),
  unchanged: count,
  left: omitted,
});

export type RunChanges = z.infer<typeof runChanges>;
export type RunSummary = z.infer<typeof runSummary>;
export type RolloutDetails = z.infer<typeof rolloutDetails>;
export type RunDetails = z.infer<typeof runDetails>;
