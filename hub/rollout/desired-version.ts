import { compareVersionOrder, type VersionOrder } from "../../shared/documents/schema-types.ts";
import { isReportOf } from "../../shared/messages/report.ts";
import { ineligibleReason } from "../common/waves/eligibility.ts";
import { commitsOf, versionKey } from "../fleet/commits.ts";
import type { Pin } from "../fleet/site.ts";
import { admission, ownerOf, type Wait, waitForPace } from "./admission.ts";
import { isOfFleet } from "./blockers.ts";
import { type BundleFacts, contentOf, isFromBackup, type RunFacts, targetOf } from "./bundle-facts.ts";
import type { TakeSlot } from "./pace.ts";
import { unmetRequirementAt } from "./requirements.ts";
import type { Revision } from "./revision.ts";
import { isRevertedAt, type RollbackPlan, rollbackPlan, usableRecord } from "./rollback-plan.ts";
import { rolloutOf, runNumber } from "./run-id.ts";
import { holdOfBundle, isUpdating, requestFor, type SiteState } from "./sites/evidence.ts";

/** Says which version and site record a site should run for one bundle, and why. */
export interface Desired {
  reason: "pinned" | "admitted" | "going-back" | "finishing" | "staying";
  /** This is null if the site should start nothing and the hub cannot name what the site runs. */
  revision: Revision | null;
  /** This run decides what the site runs. */
  owner: RunFacts | undefined;
  /** Says why the owner does not admit the site. It is null if it does, or if there is no owner. */
  waits: Wait | null;
  /** This is set if a revert covers the version that the site has. */
  rollbackPlan: RollbackPlan | null;
}

const PINNED: Wait = { reason: "pinned" };

/** The first rule that matches decides. `takeSlot` says whether a run's pace has a free slot. */
export function desiredVersion(site: SiteState, facts: BundleFacts, takeSlot: TakeSlot): Desired {
  const owner = ownerOf(site, facts);
  const pin = activePin(site, facts);
  if (pin !== undefined) {
    const revision = pinnedRevision(pin, site, facts);
    if (revision !== null) return { reason: "pinned", revision, owner, waits: PINNED, rollbackPlan: null };
    return withoutMove(site, facts, { owner, waits: PINNED, rollbackPlan: null });
  }

  const admitted = owner === undefined ? null : admission(owner, site, facts, takeSlot);
  if (admitted !== null && "target" in admitted) {
    return { reason: "admitted", revision: admitted, owner, waits: null, rollbackPlan: null };
  }

  // A site that only waits for a slot in its run's pace need not roll back first.
  const rollback = admitted?.reason === "pace" && site.sent?.kind !== "return" ? null : rollbackPlan(site, facts);
  if (rollback?.kind !== "back") return withoutMove(site, facts, { owner, waits: admitted, rollbackPlan: rollback });
  const { target, record, mayGoDown, run } = rollback;
  const request = requestFor(site, run.id, target);
  const revision = {
    target,
    record: request?.record ?? record,
    run: run.id,
    mayStart: true,
    mayGoDown,
    retry: request?.retry,
  };
  const waits = rollback.waits ?? waitForPace(facts.runs.get(run.id)?.run, "return", revision, site, facts, takeSlot);
  if (waits !== null) return withoutMove(site, facts, { owner, waits: admitted, rollbackPlan: { ...rollback, waits } });
  return { reason: "going-back", revision, owner, waits: admitted, rollbackPlan: rollback };
}

/**
 * A pin ends when the rollout file names another version, or when another rollout begins to bring
 * the site a different version.
 */
export function activePin({ member, asked }: SiteState, { history, runs }: BundleFacts): Pin | undefined {
  const pin = asked?.pin;
  if (pin === undefined) return undefined;
  const rollout = rolloutOf(pin.run);
  const isSameFile = runNumber(pin.run) >= (history.rollouts.get(rollout)?.sameVersionSince ?? 0);
  const isTakenOver = [...runs.values()].some(
    ({ run, version }) =>
      run.rollout !== rollout && version !== pin.from && (run.begunAt ?? 0) > pin.at && run.sites.has(member.id),
  );
  return isSameFile && !isTakenOver ? pin : undefined;
}

/** Returns null while a hold or a restore keeps the site on its current version. */
function pinnedRevision(pin: Pin, site: SiteState, facts: BundleFacts): Revision | null {
  const { member, item, bundle } = site;
  if (holdOfBundle(member.site, bundle) !== null || isFromBackup(pin.term, rolloutOf(pin.run), facts)) return null;
  const { target, run } = pin;
  const request = requestFor(site, run, target);
  const record = request?.record ?? (item === undefined ? member.record : usableRecord(pin.record, run, target, site));
  return { target, record, run, mayStart: true, mayGoDown: true, retry: request?.retry };
}

/** Applies the rules `finishing` and `staying`, under which the site gets no other version. */
function withoutMove(
  site: SiteState,
  facts: BundleFacts,
  why: Pick<Desired, "owner" | "waits" | "rollbackPlan">,
): Desired {
  const { item, sent } = site;
  if (item === undefined) return { reason: "staying", revision: forEmptyMachine(site, facts), ...why };
  if (isUpdating(item)) {
    const mayStart = sent?.kind === "return" && sent.ended === undefined && isReportOf(item, sent);
    return { reason: "finishing", revision: named(item, item.record, mayStart, site, facts), ...why };
  }
  // The assignment keeps naming a version that has failed, so that people see which one is wanted.
  const outcome = why.owner?.run.sites.get(site.member.id)?.outcome ?? "pending";
  const isWanted = sent !== undefined && sent.run === why.owner?.run.id && why.owner.run.revert === undefined;
  if (
    isWanted &&
    why.owner?.run.abort === undefined &&
    (outcome === "failed" || outcome === "reverted") &&
    !isReportOf(item, sent)
  ) {
    return { reason: "staying", revision: named(sent, sent.record, false, site, facts), ...why };
  }
  const request = sent && requestFor(site, sent.run, item);
  if (request !== undefined && request.record >= item.record && whyNoRedeploy(site, why.owner, facts) === null) {
    const revision = named(item, request.record, true, site, facts);
    return { reason: "staying", revision: revision && { ...revision, retry: request.retry }, ...why };
  }
  return { reason: "staying", revision: named(item, item.record, isConfirmed(site, facts), site, facts), ...why };
}

/**
 * Returns the reason why a site that stays on its version cannot get a newer site record, or null
 * if it can.
 */
export function whyNoRedeploy(site: SiteState, owner: RunFacts | undefined, { hub }: BundleFacts): Wait | null {
  if (holdOfBundle(site.member.site, site.bundle) !== null) return { reason: "held" };
  if (owner === undefined) return hub.fleetPauses.length > 0 || hub.restored !== null ? { reason: "blocked" } : null;
  const isItsVersion = site.item !== undefined && versionKey(site.item) === owner.version;
  const isBlocked = owner.blockers.some(
    (blocker) => isOfFleet(blocker) || blocker.kind === "restore" || (isItsVersion && OWN_PAUSES.has(blocker.kind)),
  );
  return isBlocked ? { reason: "blocked" } : null;
}

const OWN_PAUSES: ReadonlySet<string> = new Set(["person", "gate", "file"]);

/**
 * A machine that has lost its disk or replaces another machine gets its site's last known good
 * version. If the site had stayed on a reverted version, the machine gets that version only if
 * another bundle at the site requires it.
 */
function forEmptyMachine(site: SiteState, facts: BundleFacts): Revision | null {
  const { member, bundle, sent } = site;
  const commits = commitsOf(member.site, bundle);
  const good = commits.findLast((each) => !isRevertedAt(each, site, facts));
  if (good === undefined || sent === undefined) return null;
  const content = contentOf(good.digest, facts.hub);
  const isTooOld = content !== undefined && unmetRequirementAt(member, content, facts.hub)?.neededBy !== undefined;
  const commit = (isTooOld ? commits.at(-1) : undefined) ?? good;
  const target = targetOf(commit, sent, facts);
  const isRefused = target === undefined || ineligibleReason(member, target) !== null;
  const isHeld = holdOfBundle(member.site, bundle) !== null || isFromBackup(0, rolloutOf(sent.run), facts);
  return named(commit, member.record, !isRefused && !isHeld, site, facts);
}

/**
 * Returns true if the site certainly runs what it has reported. If the hub sent it another version,
 * the site may have started that version without a report, and assigning the old version would then
 * roll it back.
 */
function isConfirmed({ member, item, sent }: SiteState, { hub }: BundleFacts): boolean {
  const acknowledged: VersionOrder = member.site.report?.body.assignment ?? [1, 0];
  if (item === undefined || sent === undefined || !isReportOf(item, sent) || acknowledged[0] < hub.term) return false;
  const isOver = item.state === "failed" || item.state === "stuck";
  return !isOver && (sent.ended === undefined || compareVersionOrder(acknowledged, sent.ended) >= 0);
}

/**
 * Builds the revision for a version that the site has or had. Returns null if none of the site's
 * rollouts has had that version.
 */
function named(
  version: { digest: string; values: string },
  record: number,
  mayStart: boolean,
  { member, sent }: SiteState,
  facts: BundleFacts,
): Revision | null {
  if (sent === undefined) return null;
  const key = versionKey(version);
  const runOf = (rollout: string) => facts.history.rollouts.get(rollout)?.versions.get(key);
  const ofOthers = () => facts.current.find(({ run }) => run.sites.has(member.id) && runOf(run.rollout))?.run.rollout;
  const run = versionKey(sent) === key ? sent.run : (runOf(rolloutOf(sent.run)) ?? runOf(ofOthers() ?? ""));
  const target = targetOf(version, sent, facts);
  if (run === undefined || target === undefined) return null;
  const highest = facts.history.rollouts.get(rolloutOf(sent.run))?.highest ?? target.pair;
  return { target, record, run, mayStart, mayGoDown: compareVersionOrder(highest, target.pair) > 0 };
}
