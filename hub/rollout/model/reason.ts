import type { Failure, SiteSample } from "../../../shared/contract/api/run-status.ts";
import type { Loss } from "../../../shared/contract/messages/losses.ts";
import type { ProgressMap } from "./progress-map.ts";
import type { WaitReason } from "./wait.ts";

/**
 * A reason is one thing that holds a run. The gates and the blockers return reasons, and the table
 * in `status/reasons.ts` says what each kind means.
 */
export type Reason<Kind extends ReasonKind = ReasonKind> = {
  [Each in Kind]: { kind: Each } & Subject & Figures[Each];
}[Kind];

export type ReasonKind = keyof Figures;

interface Subject {
  /** Names the wave that the reason is about, or is null if it is about the whole run. */
  wave: string | null;
  /** A wait lists the first few of its sites, and a pause lists all of them. */
  sites: SiteSample;
  /** Says when the reason can change without a message from a site, in ms. */
  checkAt?: number;
  /** Is set if the sites and the figures cover only what a person with a limited role may see. */
  partial?: true;
}

/** Lists the sites that the gate does not count at the moment. */
export interface NotCounted {
  offline: SiteSample;
  held: SiteSample;
  deferred: { count: number; first: readonly DeferredSite[] };
}

/** The sentences about a run name what its deferred sites wait for. */
export type DeferredSite = Failure & { waitsFor?: WaitReason | undefined };

/**
 * Names a run of another rollout that goes first, because it updates some of the same sites.
 * `sites` counts the shared sites, and `site` is the first of them.
 */
export interface BlockingRun {
  run: string;
  rollout: string;
  site: string;
  sites: number;
}

/** `needed` of the `of` sites that count must be healthy. */
interface Progress {
  healthy: number;
  of: number;
  needed: number;
  absent: NotCounted;
}

/** `needed` of the `of` sites must count. */
interface Quorum {
  counted: number;
  of: number;
  needed: number;
}

/** So many sites have failed that fewer than `needed` of the `counted` can succeed. */
interface Shortfall {
  counted: number;
  needed: number;
}

/** `broken` is about the run's own bundle, and `harm` about another one. */
export type Trouble = "broken" | "harm" | "silence" | "restarts";

/**
 * Has the figures of the comparison. A person with a limited role may see neither the bundle nor
 * the other sites, and the pauses of hubs before 0.12.0 have only these two.
 */
export interface Compared {
  bundle?: string;
  /** Each of the sites has had at least so much unusual downtime, or so many breaks or restarts. */
  seconds?: number;
  times?: number;
  /** Counts the sites without the version, and those of them that have had as much. */
  others?: { unhealthy: number; of: number };
  /** On earlier days, one in so many sites had as much. A hub without history cannot say that. */
  usualOneIn?: number;
}

interface ByPerson {
  who: string;
  reason: string;
}

interface Message {
  message: string;
}

type None = Record<never, never>;

/** Has the figures of each kind of reason. */
export interface Figures {
  // A gate waits.
  reconnecting: Quorum;
  preparing: Omit<Progress, "healthy"> & { ready: number; notReady: SiteSample };
  updating: Progress;
  conflict: Progress;
  soaking: Progress & { shortestSeconds: number; soakSeconds: number };
  quorum: Quorum & { absent: NotCounted };
  drives: { absent: NotCounted; visits?: { updated: number; of: number } };
  broken: Progress;
  "too-few-healthy": Progress;
  "rolling-back": None;
  /** With `isInherited`, the downtime counts from an earlier version that has not completed. */
  suspect: Compared & { trouble: Trouble; of: number; since: number; isInherited?: true };
  silent: Quorum;
  approval: { given: readonly string[]; needed: number; notBy: string | null };
  takeovers: { notBy: string | null };

  // A gate has paused the run.
  failures: { ended: number; over: string };
  "cannot-pass": Shortfall;
  "stayed-broken": Shortfall;
  harmed: Shortfall & Compared;
  restarted: Compared & { counted: number };
  "not-ready": Shortfall;
  "no-sites": { leftOut: number };
  "unhealthy-before": { leftOut: number };
  "lost-claims": None;
  "no-pods": None;
  /** Each loss is listed once, with the first site that has it, and the other sites. */
  losses: { losses: readonly (Loss & { site: string; others?: readonly string[] })[]; hasEnded?: true };
  "too-many-offline": { of: number; atMost: string };

  // Something else blocks the run.
  person: ByPerson;
  fleet: ByPerson;
  freeze: ByPerson;
  elsewhere: Message;
  crashes: Message;
  restore: Message;
  file: Message;
  mirror: Message;
  /** `rollout` is null if the person may not see the rollout that has stopped the version. */
  stopped: Message & { rollout: string | null };
  /** `rollout` precedes the run's rollout, and has stopped the same content with other values. */
  staging: Message & { rollout: string | null };
  /**
   * The run's version has changes of the `stopped` versions. `good` came before the first of them,
   * and `changes` names what is left of that one, or is null if its files cannot be read.
   */
  "stopped-change": { stopped: readonly string[]; good: string; changes: readonly string[] | null };
  comparing: None;
  after: { rollout: string; forSeconds: number | null; soakSeconds: number };
  queued: { first: BlockingRun };
}

export const NO_SITES: SiteSample = { count: 0, first: [] };

/** This is the subject of a reason that is about no wave and no site. */
export const WHOLE_RUN = { wave: null, sites: NO_SITES } as const;

export const SAMPLE_SIZE = 10;

/** Returns the sites of a pause. */
export function allOf(sites: readonly Failure[]): SiteSample {
  return { count: sites.length, first: sites };
}

/** Returns the sites of a wait. */
export function sampleOf(sites: readonly Failure[]): SiteSample {
  return { count: sites.length, first: sites.slice(0, SAMPLE_SIZE) };
}

export function withWaits({ count, first }: SiteSample, sites: ProgressMap): NotCounted["deferred"] {
  return { count, first: first.map((each) => ({ ...each, waitsFor: sites.get(each.site)?.waitsFor })) };
}

export function idsOf({ first }: SiteSample): string[] {
  return first.map(({ site }) => site);
}
