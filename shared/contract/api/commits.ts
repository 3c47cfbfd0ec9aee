/** These schemas say how far a commit of the fleet repository has come. */

import * as z from "zod/mini";
import { count, dnsLabel, siteId, timestamp, version } from "../documents/schema-types.ts";
import { forecast } from "./forecast.ts";
import { waitingView } from "./promotion.ts";

/** Git does not verify the author. For a merge, `subject` is the title of its pull request. */
export const authoredCommit = z.object({ id: z.string(), subject: z.string(), author: z.string() });

/** Newer hubs may add states, so the schema accepts any string. */
export type CommitState =
  | "done" // a run with the commit has completed; sites that have missed it catch up
  | "rolling" // a run with the commit is under way, waits or is paused
  | "waiting" // a version with the commit is published, and has no run yet
  | "stopped" // its version was reverted or aborted
  | "absent"; // the rollout's version lacks the commit

const commitStage = z.object({
  bundle: dnsLabel,
  rollout: dnsLabel,
  state: z.string(),
  /** These name the run that brings the commit. They are left out if there is none. */
  run: z.optional(dnsLabel),
  version: z.optional(version),
  /** `sites` of the rollout's `of` sites run a version with the commit. */
  sites: count,
  of: count,
  /** Says which versions these sites run. The version with the most sites comes first. */
  running: z.optional(z.array(z.object({ version, sites: count }))),
  /** Names the first few of these sites. `GET /api/v1/sites?find=commit:ID/ROLLOUT` lists all. */
  first: z.optional(z.array(siteId)),
  /** Counts the sites at which the run has failed. It is left out if there are none. */
  failed: z.optional(count),
  /** Says when the run has completed, or can complete at the earliest. It is null if unknown. */
  end: z.nullable(timestamp),
  waitsFor: forecast.shape.waitsFor,
  /** Is set in the state `waiting`. */
  waiting: z.optional(waitingView),
  /** Is set if the query names a site of this rollout. */
  atSite: z.optional(
    z.object({
      /** Is true if the site runs a version with the commit. */
      hasIt: z.boolean(),
      wave: z.optional(dnsLabel),
      /** The site cannot start before this time, which is left out if it is not known. */
      startsAt: z.optional(timestamp),
    }),
  ),
});

const commitView = z.extend(authoredCommit, {
  /** This list is empty if the hub knows no version and no run that the commit has led to. */
  stages: z.array(commitStage),
  /** Is set if the counts leave out sites that the caller's role does not cover. */
  isPartial: z.optional(z.literal(true)),
});

/** The hub answers `GET /api/v1/commits` with the ten newest commits that match. */
export const commitList = z.object({ now: timestamp, commits: z.array(commitView) });

export type AuthoredCommit = z.infer<typeof authoredCommit>;
export type CommitStage = z.infer<typeof commitStage>;
export type CommitView = z.infer<typeof commitView>;
export type CommitList = z.infer<typeof commitList>;
