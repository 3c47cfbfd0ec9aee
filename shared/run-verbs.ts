/**
 * Defines the commands (verbs) for a rollout's run, and the phases in which each is allowed. The
 * engine, the API, the command line and the web UI share this table.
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

/** In these phases, a run has not yet brought its version to all waves, and may still do so. */
export const OPEN_PHASES: readonly RunPhase[] = ["planned", "preparing", "rolling", "paused"];

export const VERBS = {
  pause: OPEN_PHASES,
  resume: ["paused"],
  /** Approves the next wave. */
  approve: OPEN_PHASES,
  /** Opens the next wave now, without waiting for its conditions. */
  promote: ["preparing", "rolling", "paused"],
  /** Takes one site out of the run. */
  skip: OPEN_PHASES,
  /** Retries failed sites, and asks sites that were not ready to prepare again. */
  retry: ["preparing", "rolling", "paused", "completed"],
  /**
   * Returns every site to its previous version, including the sites that an automatic rollback did
   * not cover.
   */
  revert: RUN_PHASES,
  /** Stops the run. Each site keeps the version that it has. */
  abort: [...OPEN_PHASES, "reverting"],
  /**
   * Starts a new run with the same version, after the last run has ended or a stop has paused it.
   */
  start: ["paused", "completed", "reverted", "aborted"],
} as const satisfies Record<string, readonly RunPhase[]>;
export type Verb = keyof typeof VERBS;
/** The verbs that act on an existing run. */
export type RunVerb = Exclude<Verb, "start">;

/** The verbs that act on one site. */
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

/** The verbs that act on all rollouts at once. */
export const FLEET_VERBS = ["pause", "resume"] as const satisfies Verb[];
export type FleetVerb = (typeof FLEET_VERBS)[number];

/** These verbs act on the open wave, and the request must name that wave. */
export const WAVE_VERBS: ReadonlySet<Verb> = new Set<Verb>(["approve", "promote"]);

export function isVerbAllowed(verb: Verb, phase: RunPhase): boolean {
  const phases: readonly RunPhase[] = VERBS[verb];
  return phases.includes(phase);
}

/** Returns the verbs in the order in which `VERBS` lists them. */
export function allowedVerbs(phase: RunPhase): Verb[] {
  return (Object.keys(VERBS) as Verb[]).filter((verb) => isVerbAllowed(verb, phase));
}
