/** These functions build what the gates leave with a run, for tests that play no run. */
import type { Completion, Rollback, RunOutlook, SiteSummary } from "../../../hub/rollout/model/outlook.ts";
import { allOf, NO_SITES, type Reason, WHOLE_RUN } from "../../../hub/rollout/model/reason.ts";
import { pendingProgress } from "../../../hub/rollout/model/site-progress.ts";
import type { Details } from "../../../hub/rollout/status/reason-row.ts";
import { rowOf } from "../../../hub/rollout/status/reasons.ts";
import { describeStatus } from "../../../hub/rollout/status/run-status.ts";
import type { Failure } from "../../../shared/contract/api/run-status.ts";
import { ALL_COUNTED, memberOf, runOf, sampleOf } from "./samples.ts";

export function held(...heldBy: Reason[]): RunOutlook {
  return { heldBy, siteSummary: {} };
}

export function completed(figures: Partial<Completion> = {}, more: SiteSummary = {}): RunOutlook {
  return { heldBy: [], siteSummary: { completion: { healthy: 1, of: 1, behind: NO_SITES, ...figures }, ...more } };
}

export function rollback(because: Reason, figures: Partial<Rollback> = {}, more: SiteSummary = {}): RunOutlook {
  const allBack = { because, back: 1, of: 1, behind: NO_SITES, left: [], jobs: [] };
  return { heldBy: [], siteSummary: { rollback: { ...allBack, ...figures }, ...more } };
}

export function byPerson(who: string, reason: string): Reason<"person"> {
  return { kind: "person", ...WHOLE_RUN, who, reason };
}

export function byFile(message: string): Reason<"file"> {
  return { kind: "file", ...WHOLE_RUN, message };
}

export function failures(failed: readonly Failure[], figures: Partial<Reason<"failures">> = {}): Reason<"failures"> {
  return { kind: "failures", wave: "lab", sites: allOf(failed), ended: 1, over: "2%", ...figures };
}

/** By default, the wave `lab` waits for its only site. */
export function updating(figures: Partial<Reason<"updating">> = {}): Reason<"updating"> {
  const sites = sampleOf("applying", "s-1");
  return { kind: "updating", wave: "lab", sites, healthy: 0, of: 1, needed: 1, absent: ALL_COUNTED, ...figures };
}

/** Returns what people read about a run that has this outlook, or is held by only this reason. */
export function sentencesFor(subject: RunOutlook | Reason, details?: Partial<Details>): string {
  const outlook = "kind" in subject ? held(subject) : subject;
  return describeStatus({ run: runOf([memberOf("a")]), ...outlook }, details);
}

/** Returns the advice for a run of this rollout that has this pause. */
export function adviceFor(reason: Reason, rollout: string): string | null | undefined {
  const run = runOf([memberOf("a")]);
  const sites = run.sites.with(
    reason.sites.first.map(({ site, ...result }) => [site, { ...pendingProgress(0, 0), ...result }]),
  );
  return rowOf(reason).remedy?.(reason, { ...run, rollout, sites }, [reason]);
}
