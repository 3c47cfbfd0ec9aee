import * as z from "zod/mini";
import { count, dnsLabel, timestamp, variableValues, version } from "../documents/schema-types.ts";
import { sentenceView } from "./run-status.ts";

/**
 * These schemas describe a rollout's stable version and candidate, and the sites that run neither
 * of them.
 */

/** Says why a site runs neither the stable version nor the candidate of its rollout. */
export const behindView = z.object({
  rollout: dnsLabel,
  bundle: dnsLabel,
  /** This is a code such as `offline`, `window` or `pinned`. Newer hubs may add codes. */
  reason: z.string(),
  /** Follows the site's name, and says what it runs, what it should run, and why it does not. */
  message: z.string(),
  /** Is true if the site stays behind until a person acts. */
  needsPerson: z.boolean(),
  /** Says what a person can do, or is null if there is nothing to do. */
  next: z.nullable(z.string()),
  /** Says when the site's window opens, if the site waits for it. */
  opensAt: z.nullable(timestamp),
});

/** Newer hubs may add codes, so the schema accepts any string. */
export const ROLLOUT_WARNINGS = [
  "catch-up-paused", // the stable version has failed at too many late sites
  "stable-stopped", // the stable version was reverted or aborted
  "after-stopped", // the candidate waits for a rollout in `after` that has stopped the version
  "stopped-elsewhere", // a person with a limited role has stopped the version in another rollout
  "outrun", // several runs in a row were superseded before their last wave
  "not-promoted", // a version that has waited could start, but no job has started it
  "file-deleted", // the rollout has no file any more, but still serves sites
] as const;

const rolloutWarning = z.object({
  code: z.string(),
  title: z.string(),
  message: z.string(),
  next: z.string(),
  /**
   * Holds `message` sentence by sentence, as a run does with its `words`. It is left out if no
   * sentence is about sites.
   */
  sentences: z.exactOptional(z.array(sentenceView)),
});

const versionOfRun = z.object({
  run: dnsLabel,
  version,
  values: variableValues,
  /** Is set if this is the removal of the bundle. */
  removes: z.exactOptional(z.literal(true)),
});

export const standingView = z.object({
  /** This is the newest version that has completed in the rollout, and was not reverted there. */
  stable: z.nullable(versionOfRun),
  /** This is the version of the newest run, until that run completes. */
  candidate: z.nullable(versionOfRun),
  /** Is true if the version in the file is stopped, so that `start` would lift a stop. */
  isStopped: z.boolean(),
  /** Counts the sites that run neither the stable version nor the candidate. */
  behind: count,
  /** Each warning needs a person. */
  warnings: z.array(rolloutWarning),
});

export type BehindView = z.infer<typeof behindView>;
export type RolloutWarningCode = (typeof ROLLOUT_WARNINGS)[number];
export type RolloutWarning = z.infer<typeof rolloutWarning>;
export type StandingView = z.infer<typeof standingView>;
