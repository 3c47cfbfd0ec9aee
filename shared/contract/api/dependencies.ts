import * as z from "zod/mini";

/** These names stand for everything that a hub depends on. */
export const DEPENDENCIES = [
  "database",
  "repository",
  "broker",
  "mirror",
  "certificate",
  "standby",
  "root",
  "key",
  "receivers",
  "statuses",
] as const;

export const DEPENDENCY_STATES = [
  "ok",
  "warning", // it still works, but needs a person
  "failed",
  "unused", // the hub runs without it, or has not tried it yet
] as const;

/** Newer hubs may add names and states, so the schema accepts any string. */
export const dependencyView = z.object({
  name: z.string(),
  state: z.string(),
  message: z.string(),
  /** This marks an `unused` dependency that the hub has not tried yet. */
  untried: z.optional(z.boolean()),
});

export const dependencyList = z.object({ dependencies: z.array(dependencyView) });

export type DependencyName = (typeof DEPENDENCIES)[number];
export type DependencyState = (typeof DEPENDENCY_STATES)[number];
export type DependencyView = z.infer<typeof dependencyView>;
