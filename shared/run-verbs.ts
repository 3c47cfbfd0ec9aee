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
  pause: ["planned", "preparing", "rolling"],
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
  revert: ["rolling", "paused", "completed", "reverting", "reverted"],
  /** Stops the run. Sites keep what they have. */
  abort: ["planned", "preparing", "rolling", "paused", "reverting"],
  /** Starts a new run with the same version; the phase is that of the last run. */
  start: ["completed", "reverted", "aborted"],
} as const satisfies Record<string, readonly RunPhase[]>;
export type Verb = keyof typeof VERBS;
/** The verbs for an existing run. */
export type RunVerb = Exclude<Verb, "start">;

/** The verbs for one site, and the phases of its current run in which they are allowed. */
export const SITE_VERBS = {
  /** Polls the sources now. */
  sync: RUN_PHASES,
  /** Tries a failed version again. */
  retry: ["rolling", "paused", "completed", "reverting", "reverted"],
  /** Assigns the same version again, with the current site record. */
  redeploy: ["rolling", "paused", "completed", "reverting", "reverted", "aborted", "superseded"],
  /** Assigns nothing new until `release`. */
  hold: RUN_PHASES,
  release: RUN_PHASES,
} as const satisfies Record<string, readonly RunPhase[]>;
export type SiteVerb = keyof typeof SITE_VERBS;

/** The verbs for all rollouts at the same time. */
export const FLEET_VERBS = ["pause", "resume"] as const satisfies Verb[];
export type FleetVerb = (typeof FLEET_VERBS)[number];

/** These verbs are for the open wave, and must name it. */
export const WAVE_VERBS: ReadonlySet<Verb> = new Set<Verb>(["approve", "promote"]);

/**
 * The phase that a verb leads to. Repeating the verb in that phase is not an error, since the first
 * response may have been lost.
 */
export const RESULTING_PHASE: Partial<Readonly<Record<Verb, RunPhase>>> = {
  pause: "paused",
  revert: "reverting",
  abort: "aborted",
};

export function isVerbAllowed(verb: Verb, phase: RunPhase): boolean {
  const phases: readonly RunPhase[] = VERBS[verb];
  return phases.includes(phase);
}

/** In the order of the table. */
export function allowedVerbs(phase: RunPhase): Verb[] {
  return (Object.keys(VERBS) as Verb[]).filter((verb) => isVerbAllowed(verb, phase));
}
