/** These types describe a row of the table of reasons. */
import type { SiteSample } from "../../../shared/contract/api/run-status.ts";
import type { SiteOutcome } from "../../../shared/contract/documents/rollout.ts";
import type { RunCause } from "../../../shared/findings/fleet-findings.ts";
import { revertCommand } from "../../../shared/texts/revert-advice.ts";
import type { Figures, NotCounted, Reason, ReasonKind } from "../model/reason.ts";
import type { Run } from "../model/run.ts";
import type { SiteProgress } from "../model/site-progress.ts";
import { revertFactsOf } from "./revert-facts.ts";
import type { Sentence } from "./sentences.ts";

export type Rows<Kinds extends ReasonKind> = { [Kind in Kinds]: Row<Kind> };
export type Row<Kind extends ReasonKind = ReasonKind> = WaitRow<Kind> | PauseRow<Kind>;

/** The effect of a reason says how the run goes on. */
export const EFFECTS = {
  waits: "The run goes on by itself",
  doubts: "The run goes on by itself if its sites recover, and nobody can say when",
  asks: "The run is not paused, but needs a person",
  suspends: "The run is paused, and goes on by itself",
  pauses: "The run is paused until a person acts",
} as const;

interface AnyRow<Kind extends ReasonKind> {
  /** Explains the reason in the reference. */
  meaning: string;
  /** The fleet's status has this finding while the reason is the first that holds a run. */
  finding?: RunCause | ((reason: Reason<Kind>) => RunCause | undefined);
  /** Says what a person can do, or returns null if there is nothing to add. */
  remedy?(reason: Reason<Kind>, run: Run, heldBy: readonly Reason[]): string | null;
  /**
   * Returns the reason for a person with a limited role, or null if they may see all of it. Each
   * figure must be named, so a new one stays hidden until somebody decides otherwise.
   */
  limited(reason: Reason<Kind>, own: OwnView): (Figures[Kind] & { sites?: SiteSample }) | null;
  /** Returns the run after a person has let it go on in spite of the reason. */
  accept?(run: Run, reason: Reason<Kind>, now: number): Run;
}

interface WaitRow<Kind extends ReasonKind> extends AnyRow<Kind> {
  effect: "waits" | "doubts" | "asks";
  /** This is the step of the phase `rolling`. The default is `gating`, and null keeps the step. */
  step?: "opening" | "soaking" | null;
  /** The first sentence must make sense alone. */
  sentences(reason: Reason<Kind>, details: Details): Sentence[];
}

export interface PauseRow<Kind extends ReasonKind> extends AnyRow<Kind> {
  effect: "suspends" | "pauses";
  /** Is set if the reason shows that the version does not work. */
  blamesVersion?: true;
  /** Continues a sentence that begins with "Paused" or "Reverted". */
  cause(reason: Reason<Kind>, version: string): string;
  /** Gives the cause without counts of sites, which a person with a limited role may not see. */
  briefly?(reason: Reason<Kind>): string;
  /** Returns sentences that name the sites that caused the pause. */
  sites?(reason: Reason<Kind>): Sentence[];
}

/** Holds what the sentences say beyond the status itself. */
export interface Details {
  version: string;
  /** Lists the versions to which sites have rolled back. */
  rolledBackTo: readonly string[];
  /** Is true if a revert covers sites that may never have applied the version. */
  hasUnchangedSites: boolean;
  /** Is true if the run removes its bundle. */
  removes: boolean;
  /** Is true if an updated site is offline, or has trouble that the run does not count. */
  hasOtherTrouble: boolean;
  /** Counts the sites that have finished the update, and have become unhealthy since. */
  unhealthy: number;
}

export const NO_DETAILS: Details = {
  version: "the version",
  rolledBackTo: [],
  hasUnchangedSites: false,
  removes: false,
  hasOtherTrouble: false,
  unhealthy: 0,
};

/** Answers what a person with a limited role may see of a run. */
export interface OwnView {
  /** Returns the visible sites of a wave or of the whole run, or null if all are visible. */
  part(wave: string | null): OwnSites | null;
  /** Is like `part`, but also answers if all sites are visible. */
  sites(wave: string | null): OwnSites;
  /** An empty name stands for all sites. */
  seesSite(site: string): boolean;
  seesBundle(bundle: string, site: string): boolean;
  seesRollout(name: string): boolean;
  /** Is true if the person may see the run's bundle at all sites of the fleet. */
  seesWholeBundle: boolean;
  /** Lists the visible sites that the run shares with another run. */
  sharedWith(run: string): string[];
}

export interface OwnSites {
  where(matches: (progress: SiteProgress) => boolean): SiteSample;
  of(...outcomes: SiteOutcome[]): SiteSample;
  /** Keeps the visible sites of a sample. */
  among(sample: SiteSample): SiteSample;
  absent: NotCounted;
  counted: number;
}

/** Returns how many of the `visible` sites are needed even if all other sites succeed. */
export function leastNeeded({ needed, of }: { needed: number; of: number }, visible: number): number {
  return Math.max(0, needed - Math.max(0, of - visible));
}

/** Returns the command that applies a verb to the run, between backticks. */
export function command(verb: string, run: Run, wave: string | null = null): string {
  if (verb === "revert") return revertCommand(revertFactsOf(run));
  return `\`skerry rollout ${verb} ${run.rollout}${wave === null ? "" : ` --wave ${wave}`} --reason TEXT\``;
}
