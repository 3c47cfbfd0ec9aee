import type { Assigned } from "../../../hub/fleet/site.ts";
import { shortenDigest } from "../../../shared/contract/documents/schema-types.ts";
import { type Facts, hasAccepted, mayHaveLeft, type ObservedRun } from "./facts.ts";
import { checkPace } from "./pace.ts";
import { checkReady } from "./readiness.ts";
import { hasStarted } from "./run-start.ts";
import { checkWindow } from "./windows.ts";

function sendsBack({ revert }: ObservedRun): boolean {
  return revert !== undefined && revert.isAborted !== true;
}

function assignsVersions(run: ObservedRun): boolean {
  return run.phase.kind === "rolling" || run.phase.kind === "completed" || sendsBack(run);
}

/**
 * Returns the newest run of the rollout if `run` has its stable version, and sites catch up to it.
 * That is the last completed run whose version no run has reverted at all sites since.
 */
function runAfterStable({ runs }: Facts, run: ObservedRun): ObservedRun | undefined {
  const own = [...runs.values()].filter(({ rollout }) => rollout === run.rollout);
  const stable = own.findLast(({ stage, revert, target }, index) => {
    const reverts = own.slice(index).filter((later) => later.revert?.covers === "rollout");
    const reverted = reverts.flatMap((later) => [later, ...later.alsoReverted]);
    const isReverted = reverted.some(
      (each) => each.target.digest === target.digest && each.target.values === target.values,
    );
    return stage.kind === "completed" && revert === undefined && !isReverted;
  });
  return stable?.id === run.id && run.superseded !== undefined ? own.at(-1) : undefined;
}

/** A site that runs something catches up only after the candidate was reverted. */
function catchesUp(checker: Facts, run: ObservedRun, site: string): boolean {
  const newest = runAfterStable(checker, run);
  const item = checker.heard.get(site)?.report?.body.items.find(({ bundle }) => bundle === run.target.bundle);
  return newest !== undefined && (item === undefined || sendsBack(newest));
}

/** Sites catch up under the rules of today's file, and do not prepare while the candidate does. */
function withPresentRules(checker: Facts, run: ObservedRun): ObservedRun {
  const newest = runAfterStable(checker, run);
  if (newest === undefined) return run;
  const { lane: _lane, prepare, ...spec } = newest.spec;
  return { ...run, spec: hasStarted(newest) && !sendsBack(newest) ? spec : { ...spec, prepare } };
}

const SETTLED: ReadonlySet<string> = new Set(["committed", "reverted"]);

/** The site runs this already. So a site gets back what it ran before a stopped run. */
export function runsAlready({ heard }: Facts, site: string, bundle: string, assigned: Assigned): boolean {
  const { digest, values, record } = assigned;
  const item = heard.get(site)?.report?.body.items.find((reported) => reported.bundle === bundle);
  // A machine that has lost its disk gets what its site had committed.
  if (item === undefined) return assigned.kind === "repeat";
  if (!SETTLED.has(item.state) || item.record !== record) return false;
  return item.digest === shortenDigest(digest) && item.values === values;
}

/** A rollout must not take a site from one that is updating it, nor from a newer one. */
function checkTakenOver(checker: Facts, site: string, was: Assigned | null, run: ObservedRun): void {
  const holder = checker.runs.get(was?.run ?? "");
  if (holder === undefined || holder.rollout === run.rollout || mayHaveLeft(checker, site, holder)) return;
  const isSettled = holder.phase.kind === "completed" || holder.phase.kind === "reverted";
  const isNewer = (checker.begun.get(holder.id) ?? 0) > (checker.begun.get(run.id) ?? 0);
  if (!hasStarted(holder) && !(isSettled && isNewer)) return;
  const words = `${run.id} takes ${site} from ${holder.id}, which is ${holder.phase.kind}`;
  checker.fail("apart", words, [run.id, holder.id, site]);
}

/** A stored set assigns a bundle. `was` is the assignment before. */
export function checkAssigned(
  checker: Facts,
  { site, bundle, was }: { site: string; bundle: string; was: Assigned | null },
  assigned: Assigned,
): void {
  const { run: id, digest, values, at } = assigned;
  const run = checker.runs.get(id);
  if (run === undefined)
    return checker.fail("authorised", `${site} is assigned ${bundle} by ${id}, which does not exist`, [site]);
  if (runsAlready(checker, site, bundle, assigned) || assigned.ended !== undefined) return;
  const about = [site, id];
  const known = [...checker.runs.values()]
    .map(({ target }) => target)
    .find((target) => target.digest === digest && target.values === values);
  const what = known?.version ?? digest.slice(0, 8);
  if (!assignsVersions(run) && !catchesUp(checker, run, site))
    checker.fail("stopped", `${site} is assigned ${what} by ${id}, which is ${run.phase.kind}`, about);
  const isBack = sendsBack(run);
  const isTarget = !isBack && digest === run.target.digest && values === run.target.values;
  // A restore can lose the run of a version that the site has committed, and now returns to.
  const isKnown = known !== undefined || checker.committedBy.has(`${site} ${shortenDigest(digest)}`);
  if (!isTarget && !(isBack && isKnown))
    checker.fail("authorised", `${site} is assigned ${what} by ${id}, whose version is ${run.target.version}`, about);
  // A site that still runs a reverted version goes back whenever no run admits it.
  const item = checker.heard.get(site)?.report?.body.items.find((reported) => reported.bundle === bundle);
  const runsIt = item?.digest === shortenDigest(run.target.digest) && item.values === run.target.values;
  const holder = checker.runs.get(was?.run ?? "");
  const outcome = holder?.sites.get(site)?.outcome;
  const isWithdrawn =
    holder?.phase.kind === "paused" || holder?.revert !== undefined || outcome === "deferred" || outcome === "offline";
  if (!(isBack && runsIt && isWithdrawn)) checkTakenOver(checker, site, was, run);
  if (checker.heard.get(site)?.report?.body.held !== undefined)
    checker.fail("held", `${site} is assigned ${what} by ${id} while it is held`, about);
  const ruled = withPresentRules(checker, run);
  const isFirstInstall = item === undefined && run.stage.kind === "completed";
  const isStopped = [...checker.runs.values()].some(
    (each) => (each.revert ?? each.abort) && each.target.digest === digest,
  );
  if (isTarget && !(isFirstInstall && isStopped)) checkReady(checker, ruled, site);
  if (isTarget && !isFirstInstall) checkWindow(checker, ruled, site, at);
  checkPace(checker, ruled, site, at);
}

/**
 * A run that stands still keeps no assignment that the site neither acknowledged nor runs. After
 * the end of a run, nothing of it may begin.
 */
export function checkWithdrawn(checker: Facts): void {
  for (const { site, set, assigned } of checker.assignments.values()) {
    if (checker.barred.has(site)) continue;
    for (const [bundle, { run: id, digest, introduced, ended }] of Object.entries(assigned)) {
      const run = checker.runs.get(id);
      if (run === undefined || assignsVersions(run) || catchesUp(checker, run, site)) continue;
      const report = checker.heard.get(site)?.report?.body;
      const item = report?.items.find((reported) => reported.bundle === bundle);
      // An empty machine gets what its site had committed, whatever has become of the run.
      if (item === undefined && checker.committedBy.has(`${site} ${shortenDigest(digest)}`)) continue;
      const isOver = run.phase.kind === "aborted" || run.phase.kind === "superseded";
      const isElse = item !== undefined && item.digest !== shortenDigest(digest);
      // The site ran this by its last report. It may have moved on since, which the hub learns when
      // the site acknowledges the set. A restored hub repeats what it knows.
      const isBack = checker.given.get(id)?.get(site)?.idle === true || introduced[0] < set.term;
      if (isOver && isElse && !isBack && ended === undefined)
        checker.fail("withdrawn", `${site} may begin the assignment of ${id}, which is ${run.phase.kind}`, [site, id]);
      // The site may have acknowledged the set, and lost its disk since.
      const wasTaken = checker.given.get(id)?.get(site)?.ackedAt ?? null;
      if (isBack || hasAccepted(report, introduced) || wasTaken !== null || item?.digest === shortenDigest(digest))
        continue;
      checker.fail(
        "withdrawn",
        `${site} has not acknowledged set ${introduced.join(".")} of ${id}, which is ${run.phase.kind}, and still has the assignment in set ${set.term}.${set.number}`,
        [site, id],
      );
    }
  }
}
