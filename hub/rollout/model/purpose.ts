import type { FinishedJob } from "../../../shared/contract/api/run-status.ts";
import type { Rollout } from "../../../shared/contract/documents/rollout.ts";
import type { Plan } from "../../../shared/waves/plan.ts";

/** Says what a run is for. */
export type Purpose = Release | RollbackRun | SiteRecords;

/** The run brings the version of the rollout file to its sites, wave by wave. */
interface Release {
  kind: "release";
  repeats?: Repeats;
}

/** The file was reverted to a proven version. Sites that have proved it skip the waves. */
export interface RollbackRun {
  /** This is the stored name of a rollback run. */
  kind: "return";
  repeats?: Repeats;
  /**
   * The version has proved itself for all sites from the wave with this index on. This is null once
   * site records have brought values that no site has proved.
   */
  provenFrom: number | null;
  /**
   * These sites lack the proof only because they would get new values, which may still be reverted
   * too. Without them, the proof would begin at this `provenFrom`.
   */
  withNewValues?: { sites: readonly string[]; provenFrom: number } | undefined;
  /** Lists the Jobs that ran at the run's sites and are not undone. */
  jobs: readonly FinishedJob[];
  /** In this term of the hub, a person's `revert` let the sites continue their rollback. */
  confirmedIn: number | null;
}

/**
 * The run brings each site its newest site record with the version that the site runs. The run's
 * `target` is only the stable version, for people to read.
 */
interface SiteRecords {
  kind: "records";
}

/**
 * The rollout has completed with the run's target before. The run repeats it for further `sites`,
 * or because a person wants it with newer site `records`.
 */
export type Repeats = "sites" | "records";

interface HasPurpose {
  purpose: Purpose;
}

/**
 * A run has one purpose. Beside it, a run may be an `emergency`, or be `aboutRecords`, which also
 * holds for a release that only repeats its version with newer site records.
 */
type Safeguard = Record<Purpose["kind"], boolean> & Partial<Record<"emergency" | "aboutRecords", false>>;

/**
 * This table says which safeguards apply to which run. Rollback runs and emergencies are how people
 * get away from a broken version, so little may hold them up. A run of site records gives no site
 * another version, and its trouble says nothing against one.
 */
const SAFEGUARDS = {
  // These safeguards decide whether a run may give its version to sites.

  /** The run pauses while its file is invalid or deleted. */
  validFile: { release: true, return: true, records: false },
  /** The run gives no site a version that somebody has reverted or aborted. */
  stops: { release: true, return: true, records: false },
  /** The run pauses if its version still has a change of a stopped one. */
  stoppedChanges: { release: true, return: false, records: true, emergency: false },
  /** The run waits for the rollouts in `after`. */
  after: { release: true, return: false, records: false },
  /** The run waits for the hub's mirror. In a rollback run, sites have the version on disk. */
  mirror: { release: true, return: false, records: false },
  /** With `prepare`, sites try the version before the first wave. */
  prepare: { release: true, return: false, records: false },
  /** Each site waits for its wave. Otherwise, sites that have proved the version skip the waves. */
  waves: { release: true, return: false, records: true },
  /** If `skerry apply` has started the run, a person's pause of the last version holds it too. */
  earlierPauses: { release: true, return: false, records: true, emergency: false },
  /** The run takes over what spoke against its version in the runs that it replaces. */
  earlierDoubts: { release: true, return: false, records: true, emergency: false },
  /** The run pauses when its version fails in another rollout. */
  failuresElsewhere: { release: true, return: false, records: false, emergency: false, aboutRecords: false },

  // These safeguards decide whether a wave passes.

  /** A site does not count while the bundle is suspended there. */
  suspendedSites: { release: true, return: false, records: true },
  /** A site does not count while its workload is stopped, or a check has no data. */
  untestedSites: { release: true, return: false, records: false },
  /** The downtime of the updated sites is compared with that of the others. */
  comparison: { release: true, return: false, records: true, emergency: false },
  /** The sites of a wave that has passed must keep reporting. */
  signsOfLife: { release: true, return: false, records: true, emergency: false },
  /** The run pauses when a site reports a loss that nobody has accepted. */
  losses: { release: true, return: false, records: true, emergency: false },
  /** The run pauses when its version crashes more than the one before it. */
  crashes: { release: true, return: false, records: false, emergency: false, aboutRecords: false },

  // These safeguards decide what follows from failures.

  /** Failures revert the run if its file asks for that. Otherwise they only pause it. */
  automaticRevert: { release: true, return: false, records: true },
  /** Failures in the run also pause the other rollouts of its version. */
  sharedFailures: { release: true, return: false, records: false, aboutRecords: false },
} as const satisfies Record<string, Safeguard>;

export function hasSafeguard(
  run: HasPurpose & { spec: Pick<Rollout, "lane"> },
  name: keyof typeof SAFEGUARDS,
): boolean {
  const safeguard: Safeguard = SAFEGUARDS[name];
  if (safeguard.emergency === false && run.spec.lane === "emergency") return false;
  if (safeguard.aboutRecords === false && isAboutRecords(run)) return false;
  return safeguard[run.purpose.kind];
}

export function isRollbackRun({ purpose }: HasPurpose): boolean {
  return purpose.kind === "return";
}

/** Returns true if each site keeps its version, so that the run is no part of their history. */
export function keepsVersions({ purpose }: HasPurpose): boolean {
  return purpose.kind === "records";
}

/** Returns undefined if the run's target is new to its rollout. */
export function repeatsFor({ purpose }: HasPurpose): Repeats | undefined {
  return purpose.kind === "records" ? "records" : purpose.repeats;
}

/** Stopping a run that is only about site records says nothing against its version. */
export function isAboutRecords(run: HasPurpose): boolean {
  return repeatsFor(run) === "records";
}

export function withRepeats(purpose: Purpose, repeats: Repeats | undefined): Purpose {
  return purpose.kind === "records" || repeats === undefined ? purpose : { ...purpose, repeats };
}

/** Returns true if the wave with this index needs neither a soak nor approvals. */
export function isProvenWave({ purpose }: HasPurpose, wave: number): boolean {
  return purpose.kind === "return" && purpose.provenFrom !== null && wave >= purpose.provenFrom;
}

/** Returns the same object if the run has no proven wave. */
export function withoutProof(purpose: Purpose): Purpose {
  return purpose.kind === "return" && purpose.provenFrom !== null ? { ...purpose, provenFrom: null } : purpose;
}

/** Returns the index of the wave after the last one with these sites, but at least `least`. */
export function waveAfter({ waves }: Pick<Plan, "waves">, sites: readonly string[], least = 0): number {
  const wanted = new Set(sites);
  return Math.max(least, waves.findLastIndex((wave) => wave.sites.some((site) => wanted.has(site))) + 1);
}

/** Returns the purpose after these sites have got their old values back, or the same object. */
export function withOldValuesAt(purpose: Purpose, plan: Pick<Plan, "waves">, back: ReadonlySet<string>): Purpose {
  if (purpose.kind !== "return" || purpose.provenFrom === null || purpose.withNewValues === undefined) return purpose;
  const { sites: before, provenFrom: least } = purpose.withNewValues;
  const sites = before.filter((site) => !back.has(site));
  if (sites.length === before.length) return purpose;
  return { ...purpose, provenFrom: waveAfter(plan, sites, least), withNewValues: { sites, provenFrom: least } };
}

export function jobsOfRollbackRun({ purpose }: HasPurpose): readonly FinishedJob[] {
  return purpose.kind === "return" ? purpose.jobs : [];
}

/** Returns the term in which a person has confirmed the rollback run, or null if nobody has. */
export function confirmedTerm({ purpose }: HasPurpose): number | null {
  return purpose.kind === "return" ? purpose.confirmedIn : null;
}

export function withConfirmation(purpose: Purpose, term: number | null): Purpose {
  return purpose.kind === "return" ? { ...purpose, confirmedIn: term } : purpose;
}
