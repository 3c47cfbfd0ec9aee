import * as z from "zod/mini";
import { openEnum } from "../../open-enum.ts";
import { timestamp, version } from "../documents/schema-types.ts";

const COURSE_STATES = [
  "going", // the run goes on by itself, also if it waits for a window, a freeze or an approval
  "stalled", // the run has waited for days, only because too many of its sites are away
  "completed",
  "suspect", // the run waits to see whether trouble at its sites passes
  "paused", // the run needs a person
  "fleet-paused", // a person has paused all rollouts
  "stopped", // the run was reverted or aborted
  "refused", // nothing is wrong with the run, but the hub refuses the rollout file
] as const;

/** `skerry apply` decides from these facts whether a newer version replaces the rollout's run. */
export const courseView = z.object({
  /** This is the version in the rollout file, as the hub has last read it. */
  version,
  state: openEnum(COURSE_STATES),
  /** Is true if newer versions have kept the rollout from completing for longer than its soaks. */
  isOutrun: z.boolean(),
  /** Lists the newest versions that have completed and were not reverted, oldest first. */
  completed: z.array(version),
  /** Says when the pause, the suspicion or the stop that `state` names began. */
  troubleSince: z.optional(timestamp),
  /** Lists the stopped versions that still count, newest first. `good` came before each. */
  stops: z.optional(z.array(z.object({ version, good: version }))),
});

/** Describes the newest version that is published for the rollout, but is not in its file yet. */
export const waitingView = z.object({
  version,
  /** Is true if the version will not start by itself. */
  needsPerson: z.boolean(),
  /** Says when the present run can end, if that is known. */
  startsAt: z.optional(timestamp),
  /** Says what the version waits for, and what the sites get meanwhile. */
  message: z.string(),
  /** Says how to start the version now, and how to stop the older one. */
  next: z.string(),
});

export type CourseState = (typeof COURSE_STATES)[number];
export type CourseView = z.infer<typeof courseView>;
export type WaitingView = z.infer<typeof waitingView>;
