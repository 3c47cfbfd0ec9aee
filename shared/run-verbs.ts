/**
 * The verbs for rollout runs, and when they are allowed. Engine, API, command line and web page
 * share this table.
 */

export const RUN_PHASES = [
  "planned",
  "preparing",
  "rolling",
  "paused",
  "completed",
  "reverting",
  "reverted",
  "aborted",
  "superseded",
] as const;
export type RunPhase = (typeof RUN_PHASES)[number];

export const VERBS = {
  pause: ["planned", "preparing", "rolling", "paused"],
  resume: ["paused"],
  /** Approves the next wave. */
  approve: ["planned", "preparing", "rolling", "paused"],
  /** Opens the next wave now, without waiting for its conditions. */
  promote: ["preparing", "rolling", "paused"],
  /** Takes one site out of the run. */
  skip: ["planned", "preparing", "rolling", "paused"],
  /** Tries failed sites again, and asks sites again that were not ready. */
  retry: ["preparing", "rolling", "paused", "completed"],
  /** Returns every site to its previous version, also those that an automatic rollback has left. */
  revert: RUN_PHASES,
  /** Stops the run. Sites keep what they have. */
  abort: ["planned", "preparing", "rolling", "paused", "reverting"],
  /** Starts a new run with the same version. The last run has ended, or a stop has paused it. */
  start: ["paused", "completed", "reverted", "aborted"],
} as const satisfies Record<string, readonly RunPhase[]>;
export type Verb = keyof typeof VERBS;
/** The verbs for an existing run. */
export type RunVerb = Exclude<Verb, "start">;

/** The verbs for one site. */
export const SITE_VERBS = [
  // Polls the sources now.
  "sync",
  // Tries a failed version again.
  "retry",
  // Assigns the same version again, with the current site record.
  "redeploy",
  // Assigns nothing new until `release`.
  "hold",
  "release",
] as const;
export type SiteVerb = (typeof SITE_VERBS)[number];

/** The verbs for all rollouts at the same time. */
export const FLEET_VERBS = ["pause", "resume"] as const satisfies Verb[];
export type FleetVerb = (typeof FLEET_VERBS)[number];

/** These verbs are for the open wave, and must name it. */
export const WAVE_VERBS: ReadonlySet<Verb> = new Set<Verb>(["approve", "promote"]);

export function isVerbAllowed(verb: Verb, phase: RunPhase): boolean {
  const phases: readonly RunPhase[] = VERBS[verb];
  return phases.includes(phase);
}

/** In the order of the table. */
export function allowedVerbs(phase: RunPhase): Verb[] {
  return (Object.keys(VERBS) as Verb[]).filter((verb) => isVerbAllowed(verb, phase));
}
