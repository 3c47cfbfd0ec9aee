import type { BehindReason } from "../../../shared/texts/behind-reasons.ts";
import { isAllowedByRecord, isOutOfScope } from "../../../shared/waves/eligibility.ts";
import { obstacleOf } from "../../fleet/blocked.ts";
import { isSameVersion, versionKey } from "../../fleet/commits.ts";
import type { Desired } from "../desired/desired-version.ts";
import { asServedByDrive } from "../desired/drive-outcome.ts";
import { lacksBundle, stableRunFor } from "../desired/membership.ts";
import { offeredVersion } from "../desired/offered-version.ts";
import { activePin } from "../desired/pin.ts";
import { waitsAfterRestore } from "../desired/revert-destination.ts";
import { type Blocker, isOfFleet, isOfMirror, isStop } from "../facts/blockers.ts";
import { type BundleFacts, newestOfFile, type RunFacts } from "../facts/bundle-facts.ts";
import { holdOfBundle, isUpdating, isVisited, type SiteState } from "../facts/evidence.ts";
import { stopsOf } from "../facts/history.ts";
import { isAboutRecords, keepsVersions } from "../model/purpose.ts";
import { isFinal, isStopped, type Run } from "../model/run.ts";
import type { Wait } from "../model/wait.ts";
import { SITE_WAITS } from "../status/site-waits.ts";
import type { Behind, Standing } from "../status/standing.ts";
import { waitAtSite } from "./wait-at-site.ts";

/** These maps have an entry for each rollout, and `served` only for those without a file. */
interface SitesByRollout {
  behind: ReadonlyMap<string, Standing["behind"]>;
  served: ReadonlyMap<string, ReadonlySet<string>>;
  steps: ReadonlyMap<string, ReadonlyMap<string, string>>;
}

export function standingsOf(facts: BundleFacts, { behind, served, steps }: SitesByRollout): Standing[] {
  const { bundle, history, runs } = facts;
  return facts.current.map(({ rollout: record, blockers }): Standing => {
    const { name: rollout, stables } = record;
    const newest = newestOfFile(record, facts);
    const pauseOf = (id = "") => runs.get(id)?.run.lateSites.pause ?? null;
    const stable = stables.find(({ id }) => pauseOf(id) !== null) ?? stables[0];
    const pause = pauseOf(stable?.id);
    const otherStables = stables.flatMap((each) => (each === stable ? [] : each.id));
    const serves = served.get(rollout);
    const stepRuns = [...new Set(steps.get(rollout)?.values())].toSorted();
    const hasStop = ({ target }: Pick<Run, "target">) => stopsOf(history, versionKey(target), rollout).length > 0;
    const isStoppedElsewhere = history.stops
      .get(versionKey(newest.target))
      ?.some(
        ({ run, isLocal, rollouts, liftedIn }) =>
          isLocal && run.revert?.because.kind !== "file" && !rollouts.includes(rollout) && liftedIn.size === 0,
      );
    return {
      rollout,
      bundle,
      stable:
        stable === undefined
          ? null
          : {
              run: stable.id,
              target: stable.target,
              isStopped: hasStop(stable),
              pausedBy: pause,
            },
      ...(otherStables.length > 0 && { otherStables }),
      ...(stepRuns.length > 0 && { steps: stepRuns }),
      ...(serves && { serves }),
      candidate: newest.id === stable?.id ? null : { run: newest.id, target: newest.target },
      isStopped:
        hasStop(newest) ||
        (!isAboutRecords(newest) && (isStopped(newest) || (!isFinal(newest) && blockers.some(isStop)))),
      ...(isStoppedElsewhere && { isStoppedElsewhere }),
      behind: behind.get(rollout) ?? new Map(),
    };
  });
}

/**
 * Says why the site runs neither the stable version nor the candidate of its rollout. Returns null
 * if it runs one of them, or if the bundle is not meant for the site.
 */
export function whyBehind(site: SiteState, desired: Desired, facts: BundleFacts): Behind | null {
  const { owner, rollbackPlan, catchUp } = desired;
  const { member, bundle } = site;
  const item = lacksBundle(site, facts) ? undefined : site.item;
  if (owner === undefined) return null;
  // Such a site is named even if it runs the stable version, because it needs a person.
  if (desired.waits?.reason === "upgrade" || catchUp?.waits?.reason === "upgrade") return { reason: "upgrade" };
  const { rollout } = owner.run;
  const newest = newestOfFile(owner.rollout, facts);
  const stable = (stableRunFor(rollout, site, facts) ?? owner.rollout.stables[0])?.target;
  // The hub plans no rollback for a visited site, but its next drive has one.
  const isReverted = isVisited(site) && item !== undefined && owner.rollout.reverted.has(versionKey(item));
  if (isReverted && isAllowedByRecord(member, bundle)) return revertedAtLastVisit(site, facts);
  if (item === undefined) {
    const versions = [newest.target, stable ?? newest.target];
    if (newest.target.removes || versions.every((target) => isOutOfScope(member, target))) return null;
  } else if ((stable && isSameVersion(item, stable)) || (!rollbackPlan && isSameVersion(item, newest.target))) {
    return null;
  }
  if (!isAllowedByRecord(member, bundle)) return null;
  if (isVisited(site)) return { reason: "drive" };
  if (rollbackPlan?.kind === "stays") return { reason: "no-rollback", why: rollbackPlan.why };
  if (rollbackPlan !== null) return behindRollback(rollbackPlan.waits);
  if (desired.climb !== undefined && desired.reason !== "pinned")
    return behindStep(desired.climb, catchUp, site, facts);
  if (activePin(site) !== undefined && (desired.reason !== "admitted" || keepsVersions(owner.run)))
    return { reason: "pinned" };
  if (site.item === undefined ? desired.reason === "staying" && desired.revision?.mayStart : isUpdating(site.item))
    return whileAssigned(site, facts);
  if (site.item === undefined && desired.reason === "staying" && waitsAfterRestore(site, facts))
    return { reason: "restore" };
  if (catchUp !== null && catchUp.waits?.reason !== "candidate")
    return behindRun(catchUp.stable, catchUp.waits, site, facts);
  if (newest.stage.kind === "completed" && !isStopped(newest)) return behindRun(owner, desired.waits, site, facts);
  if (newest.id === owner.run.id && !owner.blockers.some(isStop)) return behindRun(owner, desired.waits, site, facts);
  if (stableRunFor(rollout, site, facts) === undefined) return { reason: "no-stable" };
  // A site that has never reported gets the stable version as soon as it does.
  return { reason: catchUp !== null ? "aborted" : holdOfBundle(member.site, bundle) === null ? "offline" : "held" };
}

function behindFor({ reason, why }: Wait): Behind {
  return { reason: SITE_WAITS[reason].behind, why };
}

/** The hub does not hold the site back, but the site may report that it waits. */
function whileAssigned({ member, bundle, sent }: SiteState, { runs }: BundleFacts): Behind {
  const run = sent && runs.get(sent.run)?.run;
  const waits = run && waitAtSite(obstacleOf(member.site, bundle, sent), run, member.id);
  return { reason: waits ? SITE_WAITS[waits.reason].behind : "updating" };
}

/** The other waits of a rollback are short, or concern the whole hub. */
function behindRollback(waits: Wait | null): Behind {
  const isOwn = waits !== null && (waits.reason === "upgrade" || SITE_WAITS[waits.reason].outcome === "held");
  return isOwn ? behindFor(waits) : { reason: "rolling-back" };
}

function revertedAtLastVisit({ member }: SiteState, facts: BundleFacts): Behind {
  const { rollbackPlan } = offeredVersion(asServedByDrive(member, facts), facts, "drive");
  if (rollbackPlan?.kind === "stays") return { reason: "no-rollback", why: rollbackPlan.why };
  return { reason: "drive", why: "the version that it runs was reverted" };
}

function behindStep({ why }: Wait, step: Desired["catchUp"], site: SiteState, facts: BundleFacts): Behind {
  if (step === null) return { reason: "step", why };
  const behind = behindRun(step.stable, step.waits, site, facts);
  if (behind.reason === "failed") return { reason: "step-failed", why };
  return { reason: behind.reason === "updating" ? "step" : behind.reason, why: behind.why ?? why };
}

/** Says what keeps the site from the version of this run. */
function behindRun({ run, blockers }: RunFacts, waits: Wait | null, site: SiteState, facts: BundleFacts): Behind {
  const outcome = run.sites.get(site.member.id)?.outcome;
  if (outcome === "failed" || outcome === "reverted") return { reason: "failed" };
  if (waits === null) return whileAssigned(site, facts);
  const isCatchUpBlocked = waits.reason === "blocked" && run.stage.kind === "completed";
  return isCatchUpBlocked ? { reason: blockedBy(blockers, site) } : behindFor(waits);
}

/** A stop comes first for a site that runs something, because it outlasts a `fleet resume`. */
function blockedBy(blockers: readonly Blocker[], { item }: SiteState): BehindReason {
  if (item !== undefined && blockers.some(isStop)) return "stopped";
  if (blockers.some(({ kind }) => kind === "restore")) return "restore";
  if (blockers.some(isOfMirror)) return "mirror";
  return blockers.some(isOfFleet) ? "paused" : "stopped";
}
