/** What must always hold. */
export const INVARIANTS = {
  authorised: "a site runs only versions that a run assigned to it",
  floor: "a site never runs a version below its floor",
  gate: "a wave passes only if one of its sites has soaked, and with no trouble that its file rules out",
  concurrent: "no more sites are updating than the pace allows",
  perMinute: "no more sites begin in a minute than the pace allows",
  stopped: "a run that is paused, aborted or superseded starts nothing, except to let a site catch up",
  restored: "a restored hub starts nothing before a person resumes a run",
  returned: "a hub that starts assigns nothing before its sites are connected again, or a minute has passed",
  ordered: "each run is started by a commit or a person, and each of these starts one run",
  again: "a reverted or aborted version starts again only if a person asks for it, or after another version",
  approved: "a wave opens only with its approvals, by people who are allowed to and did not start the run",
  after: "a run starts only after the rollouts in `after` have completed with its version, and their soak",
  apart:
    "two rollouts never update a site for the same bundle at once, and an older one takes no site from a newer one",
  ready: "a site gets a version only if it is ready, and the first wave waits for such sites",
  held: "a held site starts and gets nothing new, and no hold lasts too long",
  window:
    "only an emergency, a return or the first installation of a stable version starts outside the window of a site",
  evidence: "a site counts as healthy only by its own report about this version, values and record",
  proof: "the hub shows a site as healthy, and itself as well, only with fresh proof",
  forecast: "no wave opens and no run ends before the time that people were told, nor a minute later at instant sites",
  told: "an accepted request of a person is stored",
  oneWave: "no site is in two waves",
  withdrawn: "a stopped run withdraws assignments that were not acknowledged",
  retryOnce: "a site retries a failed version only once for a run",
  lapsed: "a site never starts an expired assignment, and the hub renews those that it can",
  numbers: "the numbers of the sets that a site accepts only rise",
  events: "no acknowledged event is lost",
  stored: "only stored sets are published",
  whole: "a step over the changed sites decides what a step over all sites does",
  oneMachine: "no restart, lost disk or late message makes the hub take a site for two machines",
  oneHub: "two hubs never act at the same time",
  settled: "after the faults have ended, every run finishes",
  heard: "after the faults have ended, hub and sites have each other's newest messages",
  noFault: "nothing throws an unexpected error",
} as const;
export type Invariant = keyof typeof INVARIANTS;

export class Violation extends Error {
  readonly invariant: Invariant;
  /** Runs and sites whose lines of the trace explain the violation. */
  readonly about: readonly string[];

  constructor(invariant: Invariant, words: string, about: readonly string[]) {
    super(`${INVARIANTS[invariant]}: ${words}`);
    this.name = "Violation";
    this.invariant = invariant;
    this.about = about;
  }
}
