import { durationMs } from "../../../shared/contract/documents/schema-types.ts";
import { exceeds, minCount } from "../../../shared/waves/percent.ts";
import {
  type Facts,
  hasAccepted,
  isCurrent,
  isRollbackUnhealthy,
  isWaiting,
  mayBeAhead,
  mayHaveLeft,
  type ObservedRun,
  provenFrom,
  verdictOf,
} from "./facts.ts";
import { mayBeAssigned } from "./readiness.ts";
import { opened } from "./run-start.ts";
import { hasWindowClosed } from "./windows.ts";

/**
 * Checks the gates that a run has passed. It counts everything again from the reports that the hub
 * confirmed, and uses only the times of the run.
 */
export function checkGate(checker: Facts, before: ObservedRun, run: ObservedRun, now: number): void {
  const [from, to] = [Math.max(0, opened(before)), opened(run)];
  if (before.stage.kind === "preparing" || to <= from || checker.asks.promoting.has(run.id)) return;
  for (let wave = from; wave < to; wave += 1) checkWave(checker, run, wave, now);
  for (let wave = 0; wave < from; wave += 1) {
    const { failed, succeeded, countedAtMost } = tally(checker, run, wave, now, true);
    if (tooMany(run, failed, failed + succeeded, countedAtMost)) fail(checker, run, wave, `${failed} failed there`);
  }
  for (let wave = 0; wave < to; wave += 1) checkStillHealthy(checker, run, wave, now);
}

/** A wave that has passed must not have lost its share of healthy sites through broken ones. */
function checkStillHealthy(checker: Facts, run: ObservedRun, wave: number, now: number): void {
  if (run.purpose.kind === "return" || run.spec.lane === "emergency" || checker.asks.wasPromoted(run.id, wave)) return;
  const { broken, countedAtMost } = tally(checker, run, wave, now, true);
  const success = run.plan.waves[wave]?.success ?? "100%";
  if (broken.length > 0 && countedAtMost - broken.length < Math.max(1, minCount(success, countedAtMost)))
    fail(checker, run, wave, `${broken.join(", ")} had been healthy there, and are not any more`, broken);
}

function checkWave(checker: Facts, run: ObservedRun, wave: number, now: number): void {
  const found = tally(checker, run, wave, now);
  const { reachable, countedAtLeast, countedAtMost, held, failed, succeeded, offline } = found;
  // The last of several waves protects no further site, so it may be left without sites.
  if (wave > 0 && wave === run.plan.waves.length - 1 && reachable === 0) return;
  const success = run.plan.waves[wave]?.success ?? "100%";
  const words = JSON.stringify({ ...found, of: run.sites.get(found.others[0] ?? "") });
  if (countedAtMost < Math.max(1, minCount(run.spec.quorum, reachable)))
    fail(checker, run, wave, `no quorum: ${words}`, found.others);
  const needed = Math.max(1, minCount(success, countedAtLeast));
  if (succeeded < needed) fail(checker, run, wave, `too few healthy: ${words}`, found.others);
  if (held < Math.min(needed, Math.max(1, minCount(run.spec.quorum, reachable))))
    fail(checker, run, wave, `too few have soaked: ${words}`, found.others);
  if (tooMany(run, failed, failed + succeeded, countedAtMost))
    fail(checker, run, wave, `too many failed: ${words}`, found.others);
  const { offlineAtMost } = run.spec;
  if (offlineAtMost !== undefined && exceeds(offline, offlineAtMost, run.sites.size))
    fail(checker, run, wave, `too many silent: ${words}`);
}

function tooMany({ spec }: ObservedRun, failed: number, ended: number, counted: number): boolean {
  return ended >= Math.min(spec.failure.minSample, counted) && exceeds(failed, spec.failure.over, ended);
}

function fail(checker: Facts, run: ObservedRun, wave: number, words: string, others: readonly string[] = []): void {
  const name = run.plan.waves[wave]?.name;
  checker.fail("gate", `wave ${name} of ${run.id} is passed, ${words}`, [run.id, ...others]);
}

interface Tally {
  reachable: number;
  countedAtLeast: number;
  countedAtMost: number;
  /** Healthy now, and for the whole soak in all. */
  held: number;
  succeeded: number;
  failed: number;
  offline: number;
  /** Sites that were healthy with the version, and report it as unhealthy now. */
  broken: string[];
  /** Sites that count and are not in `held`. */
  others: string[];
}

/** `passed`: sites of a passed wave report on change alone, so the last report is valid. */
function tally(checker: Facts, run: ObservedRun, wave: number, now: number, passed = false): Tally {
  const others: string[] = [];
  const broken: string[] = [];
  const found = {
    reachable: 0,
    countedAtLeast: 0,
    countedAtMost: 0,
    held: 0,
    succeeded: 0,
    failed: 0,
    offline: 0,
    broken,
    others,
  };
  const isUrgent = wave >= provenFrom(run) || run.spec.lane === "emergency";
  const soak = isUrgent ? 0 : (run.plan.waves[wave]?.soakSeconds ?? 0);
  for (const [site, progress] of run.sites) {
    // Sites that join in this step come after the gate.
    if (run.joined.has(site)) continue;
    if (progress.wave !== wave || checker.barred.has(site) || checker.asks.skipped.has(`${run.id} ${site}`)) continue;
    const { bundle } = run.target;
    const heard = checker.heard.get(site);
    const report = heard?.report ?? null;
    const item = report?.body.items.find((reported) => reported.bundle === bundle);
    // A site that the file no longer selects does not count. The hub may not have read its record,
    // and then its health still counts.
    const last = checker.given.get(run.id)?.get(site);
    const isHealthy = last !== undefined && report !== null && verdictOf(report.body, last) === "healthy";
    if (
      (mayHaveLeft(checker, site, run) && !isHealthy) ||
      mayBeAhead(report?.body, run) ||
      isWaiting(checker, site, run)
    ) {
      found.countedAtMost += 1;
      continue;
    }
    // After a retry only a new assignment counts.
    const isNew = last !== undefined && last.at >= (progress.retriedAt ?? last.at);
    const given = isNew && isCurrent(checker, last) ? last : undefined;
    // A site that is not ready does not count. One without an answer may.
    const isTaken = given !== undefined && report !== null && hasAccepted(report.body, given.introduced);
    if (!isTaken && !mayBeAssigned(report?.body, run)) {
      found.countedAtMost += 1;
      continue;
    }
    found.reachable += 1;
    others.push(site);
    const offlineAfter = durationMs(run.spec.site.offlineAfter);
    if (given === undefined || report === null || !hasAccepted(report.body, given.introduced)) {
      const since = given?.at ?? now;
      // With a pace, a silent site has no assignment.
      const mayBeSince = given?.at ?? (run.spec.pace === undefined ? now : 0);
      const mayBeOffline = now - Math.max(heard?.arrivedAt ?? 0, mayBeSince) >= offlineAfter;
      const isOffline = now - Math.max(heard?.confirmedAt ?? 0, since) >= offlineAfter;
      if (isOffline) found.offline += 1;
      if (!mayBeOffline && run.spec.windows === undefined && report?.body.held === undefined) found.countedAtLeast += 1;
      if (!isOffline) found.countedAtMost += 1;
      continue;
    }
    found.countedAtMost += 1;
    const verdict = verdictOf(report.body, given);
    // When its window closes, a site that is still downloading loses its assignment.
    const hasBegun = verdict !== "neither" || (item !== undefined && given.digest.startsWith(item.digest));
    const isFresh = passed || now - report.confirmedAt <= 3 * durationMs(run.spec.site.reportEvery);
    // Only a wave that needs all of its sites waits for one that has fallen silent.
    const mayBeLeftOut = run.plan.waves[wave]?.success !== "100%" && (!isFresh || checker.mayBeOffline.has(site));
    if (report.body.held === undefined && !mayBeLeftOut && (hasBegun || !hasWindowClosed(checker, run, site, now)))
      found.countedAtLeast += 1;
    if (verdict === "failed" && !isRollbackUnhealthy(report.body, given)) found.failed += 1;
    const runsIt = item?.state === "committed" && given.digest.startsWith(item.digest) && item.record === given.record;
    if (given.unwellSince !== null && runsIt && !progress.isWaived) broken.push(site);
    if (verdict !== "healthy" || !isFresh) continue;
    found.succeeded += 1;
    if ((item?.healthyFor ?? 0) + (checker.healthyBefore.get(`${site} ${bundle}`) ?? 0) >= soak) {
      found.held += 1;
      others.pop();
    }
  }
  return found;
}
