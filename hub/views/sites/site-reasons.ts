import type { BundleView, SiteView } from "../../../shared/contract/api/fleet.ts";
import { matchesLabels } from "../../../shared/contract/documents/label-selector.ts";
import { shortenDigest } from "../../../shared/contract/documents/schema-types.ts";
import { describeBlocked } from "../../../shared/contract/messages/blocked.ts";
import { ownValue } from "../../../shared/own-value.ts";
import { hasNotStarted, resultText } from "../../../shared/texts/code-text.ts";
import { targetName } from "../../../shared/texts/labels.ts";
import { revertCommand } from "../../../shared/texts/revert-advice.ts";
import {
  REASON_IN_RUN,
  reasonAtLastVisit,
  reasonByAssignment,
  reasonDuringRollback,
  staysOnReverted,
} from "../../../shared/texts/site-reason.ts";
import { isSameVersion, versionKey } from "../../fleet/commits.ts";
import type { FleetMember } from "../../fleet/site.ts";
import { isSuspended, itemOf, siteState } from "../../rollout/facts/evidence.ts";
import { historyOf, stopsOf } from "../../rollout/facts/history.ts";
import { keepsVersions } from "../../rollout/model/purpose.ts";
import type { Run } from "../../rollout/model/run.ts";
import { rolloutOf } from "../../rollout/model/run-id.ts";
import { describePause, isPause } from "../../rollout/status/reasons.ts";
import { revertFactsOf } from "../../rollout/status/revert-facts.ts";
import { type DescribedRun, statusSentences } from "../../rollout/status/run-status.ts";
import { joinSentences } from "../../rollout/status/sentences.ts";
import { rowOfWait } from "../../rollout/status/site-waits.ts";
import { siteExplanation } from "../failures/failure-reasons.ts";
import type { FleetContext } from "../findings/detector.ts";
import { windowOpenings } from "../runs/window-openings.ts";
import { allRuns, type Snapshot } from "../snapshot.ts";

/** Says why a bundle is not in the desired state at a site, or returns null if it is. */
export type ReasonOf = (bundle: BundleView, site: SiteView, member: FleetMember) => string | null;

/**
 * Returns a function that finds the run responsible for a bundle at a site, and explains the site's
 * state in that run. `runs` holds the runs that may still assign a version, oldest first.
 */
export function siteReasons({ runs, rollbacks, now }: Pick<FleetContext, "runs" | "rollbacks" | "now">): ReasonOf {
  const newestFirst = runs.toReversed().map(({ run, siteSummary, heldBy, openWave }) => ({
    run,
    openWave,
    opensAt: windowOpenings(run.spec.windows, now),
    status: briefStatus({ run, heldBy, siteSummary }),
    excluded: new Map(run.plan.left.flatMap(({ site, why }) => (run.sites.has(site) ? [] : [[site, why]]))),
    // In a rollback, the site's previous version is assigned to it, so the assignment explains its
    // state.
    isRollback: run.phase.kind === "reverting" || run.phase.kind === "reverted",
  }));
  return (reported, site, member) => {
    if (site.state === "retired") return null;
    const { blocked } = reported;
    const bundle = { ...reported, waitingOn: blocked === undefined ? reported.waitingOn : describeBlocked(blocked) };
    const ofRollback = rollbacks
      .map((run) => reasonInRollback(run, bundle, site))
      .findLast((reason) => reason !== null);
    if (ofRollback !== undefined && site.visitedAt === undefined) return ofRollback;
    const found = newestFirst.find(
      ({ run, excluded }) =>
        run.target.bundle === bundle.bundle &&
        (run.sites.has(site.id) || excluded.has(site.id)) &&
        matchesLabels(run.spec.sites, site.labels),
    );
    if (site.visitedAt !== undefined && !found?.excluded.has(site.id)) {
      const target = found && !found.isRollback && !keepsVersions(found.run) ? found.run.target : undefined;
      const lacksIt = target !== undefined && !isSameVersion(itemOf(member.site, bundle.bundle), target);
      return reasonAtLastVisit(bundle, site, lacksIt ? targetName(target) : null);
    }
    if (found === undefined || found.isRollback) return reasonByAssignment(bundle, site);
    const { run, openWave, status, excluded } = found;
    const digest = shortenDigest(run.target.digest);
    const progress = run.sites.get(site.id);
    const refusal = [bundle.failed, ...bundle.refused].find((entry) => entry?.digest === digest);
    const codeText = progress === undefined || hasNotStarted(progress) ? null : resultText(progress);
    // The site's own message says more than an error code, provided that it is about this version.
    const ownMessage = blocked !== undefined || bundle.digest === digest ? bundle.waitingOn : null;
    // After a refusal has paused the run, the site reports only that its assignment has ended.
    const isRefused = blocked?.reason === "ended" && progress?.outcome === "failed";
    const earlierRefusal = isRefused ? (siteExplanation(member, bundle.bundle, digest) ?? codeText) : null;
    const cause =
      progress?.why ??
      refusal?.words ??
      earlierRefusal ??
      excluded.get(site.id) ??
      site.barred ??
      ownMessage ??
      codeText ??
      bundle.waitingOn;
    const wave = run.plan.waves[progress?.wave ?? -1]?.name ?? "";
    const isOpen = progress !== undefined && progress.wave === openWave;
    const facts = {
      bundle,
      site,
      version: keepsVersions(run) ? "its new site record" : targetName(run.target),
      target: targetName(run.target),
      run: run.id,
      rollout: run.rollout,
      wave,
      isOpen,
      status,
      cause,
      why: progress?.why,
      hasStarted: progress === undefined || !hasNotStarted(progress),
      isSuspendedWithVersion:
        isSameVersion(itemOf(member.site, bundle.bundle), run.target) && isSuspended(siteState(member, bundle.bundle)),
      opensAt: progress?.waitsFor === "window" ? found.opensAt(site.labels) : null,
    };
    const sentence = (progress && rowOfWait(progress)?.sentence) ?? REASON_IN_RUN[progress?.outcome ?? "ineligible"];
    return sentence(facts);
  };
}

/** Each waiting site repeats this text, so it leaves out the sentences that name other sites. */
function briefStatus(described: DescribedRun): string {
  const [first] = described.heldBy;
  if (first && isPause(first)) return `The run is paused ${describePause(first, { partial: true })}`;
  return joinSentences(statusSentences(described, {}).filter((each) => typeof each === "string")).replace(/\.$/, "");
}

/**
 * Explains that a site stays on a version that a run has reverted, if no run is about to move it.
 */
export function revertedReasons(snapshot: Snapshot): (member: FleetMember, bundle: BundleView) => string | null {
  const history = historyOf(allRuns(snapshot).filter(({ revert, lifts }) => revert !== undefined || lifts.length > 0));
  const keeping = snapshot.runs.filter(({ siteSummary }) => siteSummary.keeping).map(({ run }) => run);
  return ({ id, assigned, retired }, { bundle, digest, values }) => {
    if (history.stops.size === 0 || retired === true || digest === null || values === null) return null;
    const rollout = rolloutOf(ownValue(assigned, bundle)?.run ?? "");
    const stop = stopsOf(history, versionKey({ digest, values }), rollout).find(({ run }) => run.revert);
    if (stop === undefined) return null;
    const revertible = keeping.findLast(
      ({ target, sites }) => target.bundle === bundle && sites.get(id)?.outcome === "succeeded",
    );
    return staysOnReverted(stop.target.version, stop.run.id, revertible && revertCommand(revertFactsOf(revertible)));
  };
}

/** Returns null unless the site is rolling back. If a site cannot roll back, its cause says so. */
function reasonInRollback(run: Run, bundle: BundleView, site: SiteView): string | null {
  const progress = run.target.bundle === bundle.bundle ? run.sites.get(site.id) : undefined;
  if (progress?.rollbackTo == null || progress.outcome === "reverted" || progress.outcome === "ahead") return null;
  return (
    reasonDuringRollback(progress.outcome, progress.rollbackTo.version, bundle, site) ??
    reasonByAssignment(bundle, site)
  );
}
