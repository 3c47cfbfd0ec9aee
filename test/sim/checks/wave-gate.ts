/**
 * These are the safety rules of a gate, which hold whatever the hub counts. A wave needs one site
 * that has soaked, and where the file tolerates nothing, no site may speak against it. Shares are
 * not computed here, because the tables in test/golden/rules check them.
 */
import type { SiteProgress } from "../../../hub/rollout/model/site-progress.ts";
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

/** Says what a site's confirmed reports show. A `broken` site had been healthy with the version. */
type Witness = "excused" | "offline" | "unknown" | "updating" | "failed" | "broken" | "healthy";

export function checkGate(checker: Facts, before: ObservedRun, run: ObservedRun): void {
  const [from, to] = [Math.max(0, opened(before)), opened(run)];
  if (before.stage.kind === "preparing" || to <= from || checker.asks.promoting.has(run.id)) return;
  for (const [index, { name, success }] of run.plan.waves.slice(0, to).entries()) {
    const inWave = [...run.sites].filter(([, { wave }]) => wave === index);
    const sites = Map.groupBy(inWave, ([site, progress]) => witnessOf(checker, run, site, progress));
    const idsOf = (witness: Witness): string[] => sites.get(witness)?.map(([site]) => site) ?? [];
    const fail = (words: string, about: readonly string[]): void =>
      checker.fail("gate", `wave ${name} of ${run.id} is passed, although ${words}`, [run.id, ...about]);
    const forbid = (witness: Witness): void => {
      if (sites.has(witness)) fail(`${idsOf(witness).join(", ")} is ${witness}`, idsOf(witness));
    };

    const { failure, quorum, lane } = run.spec;
    const isWatched = run.purpose.kind !== "return" && lane !== "emergency" && !checker.asks.wasPromoted(run.id, index);
    if (failure.over === "0%" && failure.minSample === 1) forbid("failed");
    if (success === "100%" && isWatched) forbid("broken");
    if (index < from) continue;

    if (success === "100%") {
      forbid("updating");
      forbid("failed");
    }
    if (quorum === "100%") forbid("offline");
    // The last of several waves protects no further site, so it may be left without sites.
    const isEmpty = idsOf("excused").length === inWave.length;
    const needsNoSite = index > 0 && index === run.plan.waves.length - 1 && isEmpty;
    if (!needsNoSite && !idsOf("healthy").some((site) => hasSoaked(checker, run, index, site)))
      fail("no site has been healthy for the soak", idsOf("healthy"));
  }
}

function witnessOf(checker: Facts, run: ObservedRun, site: string, progress: SiteProgress): Witness {
  // Sites that join in this step come after the gate.
  if (run.joined.has(site) || checker.barred.has(site) || checker.asks.skipped.has(`${run.id} ${site}`))
    return "excused";
  const report = checker.heard.get(site)?.report?.body;
  const given = checker.given.get(run.id)?.get(site);
  const isTaken = given !== undefined && report !== undefined && hasAccepted(report, given.introduced);
  if (isTaken && verdictOf(report, given) === "healthy") return "healthy";
  if (mayHaveLeft(checker, site, run) || mayBeAhead(report, run) || isWaiting(checker, site, run)) return "excused";
  // After a retry only a new assignment counts.
  if (!isTaken || given.at < (progress.retriedAt ?? 0) || !isCurrent(checker, given)) {
    if (!mayBeAssigned(report, run)) return "excused";
    return progress.outcome === "offline" && progress.retriedAt === undefined ? "offline" : "unknown";
  }
  if (report.held !== undefined || isRollbackUnhealthy(report, given)) return "unknown";
  if (verdictOf(report, given) === "failed") return "failed";
  const item = report.items.find(({ bundle, digest }) => bundle === given.bundle && given.digest.startsWith(digest));
  if (item === undefined || item.values !== given.values || item.record !== given.record) return "unknown";
  if (item.state !== "committed") return "updating";
  return given.unwellSince === null || progress.isWaived ? "unknown" : "broken";
}

function hasSoaked(checker: Facts, run: ObservedRun, wave: number, site: string): boolean {
  if (wave >= provenFrom(run) || run.spec.lane === "emergency") return true;
  const { bundle } = run.target;
  const item = checker.heard.get(site)?.report?.body.items.find((each) => each.bundle === bundle);
  const seconds = (item?.healthyFor ?? 0) + (checker.healthyBefore.get(`${site} ${bundle}`) ?? 0);
  return seconds >= (run.plan.waves[wave]?.soakSeconds ?? 0);
}
