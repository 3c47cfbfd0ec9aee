import type { SiteOutcome } from "../../../shared/contract/documents/rollout.ts";
import type { Fleet } from "../../fleet/site.ts";
import type { BundleFacts } from "../facts/bundle-facts.ts";
import type { SiteCounts } from "../facts/site-counts.ts";
import { type NotCounted, type Reason, withWaits } from "../model/reason.ts";
import type { Run } from "../model/run.ts";

/**
 * Returns the reasons why a wave may not open. It gets no reports of sites, so that the forecast
 * can ask it about the future. A reason that ends by itself says when, in `checkAt`.
 */
export type EntryGate = (input: EntryInput) => readonly Reason[];

export interface EntryInput {
  run: Run;
  /** These are the index and the name of the wave that would open. */
  index: number;
  wave: string;
  now: number;
}

/**
 * Returns the reasons why the open wave may not end. It returns a run instead if it must first note
 * something there, and is then asked again.
 */
export type Gate = (input: GateInput) => readonly Reason[] | { run: Run };

export interface GateInput {
  run: Run;
  /** This is the index of the open wave. */
  open: number;
  counts: SiteCounts;
  facts: BundleFacts;
  fleet: Fleet;
  /** A blocked run gives its sites nothing, so a gate must not pause it for a lack of results. */
  isBlocked: boolean;
  /** Holds the reasons of the gates that come earlier in the list. */
  found: readonly Reason[];
}

/** Samples the unavailable sites of one wave, or of all waves if `wave` is null. */
export function notCounted(wave: number | null, counts: SiteCounts): NotCounted {
  const sample = (outcome: SiteOutcome) => counts.sample(wave, [outcome]);
  return { offline: sample("offline"), held: sample("held"), deferred: withWaits(sample("deferred"), counts.sites) };
}
