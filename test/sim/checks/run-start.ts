import { writtenWaves } from "../../../shared/contract/documents/rollout.ts";
import { durationMs, shortenDigest } from "../../../shared/contract/documents/schema-types.ts";
import { type Facts, mayHaveLeft, type ObservedRun, provenFrom } from "./facts.ts";

/** What a run and its waves wait for besides reports: commits, other runs and people. */
export function checkStart(checker: Facts, before: ObservedRun | undefined, run: ObservedRun, now: number): void {
  if (before === undefined) checkOrder(checker, run);
  if (before === undefined) checkUnchanged(checker, run);
  if (run.stage.kind !== "planned" && (before?.stage.kind ?? "planned") === "planned") {
    checkApart(checker, run);
    checkAfter(checker, run, now);
  }
  checkApprovals(checker, before, run);
}

/** Each run is started by one commit or one person, and each of these starts one run. */
function checkOrder(checker: Facts, { id, rollout, commit, startedBy, reason }: ObservedRun): void {
  const order = reason === undefined ? `${rollout} ${commit}` : `${rollout} ${startedBy} ${reason}`;
  const orders = reason === undefined ? checker.commits : checker.asks.started;
  if (!orders.has(order)) checker.fail("ordered", `${id} was started without a commit or a person: ${order}`, [id]);
  for (const other of checker.runs.values()) {
    const isSame = reason === undefined ? other.commit === commit : other.startedBy === startedBy;
    if (other.id !== id && other.rollout === rollout && other.reason === reason && isSame)
      checker.fail("ordered", `${id} has the same cause as ${other.id}: ${order}`, [id, other.id]);
  }
}

/** `asBefore`: a run as it was before this one was planned, and superseded it. */
export function checkNotRestarted(checker: Facts, run: ObservedRun, asBefore: (run: ObservedRun) => ObservedRun): void {
  const { id, rollout, target, reason } = run;
  const last = [...checker.runs.values()].findLast((other) => other.rollout === rollout && other.id !== id);
  if (last === undefined || reason !== undefined || last.target.digest !== target.digest) return;
  // Content that has completed before may be tried with other values.
  const hasCompleted = checker.completions.some((run) => run.rollout === rollout && run.digest === target.digest);
  if (hasCompleted && last.target.values !== target.values) return;
  const { revert, abort, phase } = asBefore(last);
  // A file that went down and up again asks for the version.
  if ((revert === undefined || revert.because.kind === "file") && abort === undefined) return;
  checker.fail("again", `a commit starts ${target.version} again as ${id}; ${last.id} is ${phase.kind}`, [id, last.id]);
}

function checkApart(checker: Facts, run: ObservedRun): void {
  for (const other of checker.runs.values()) {
    if (other.rollout === run.rollout || other.target.bundle !== run.target.bundle || !hasStarted(other)) continue;
    // The run of a deleted file leaves its sites to its successor.
    if (checker.deleted.has(other.rollout) && run.inherits?.[other.rollout] !== undefined) continue;
    const site = [...run.sites.keys()].find(
      (id) => other.sites.has(id) && ![run, other].some((each) => mayHaveLeft(checker, id, each)),
    );
    if (site !== undefined)
      checker.fail("apart", `${run.id} starts while ${other.id} updates ${site}`, [run.id, other.id, site]);
  }
}

/** A return does not wait, and a person may promote the run. */
function checkAfter(checker: Facts, { id, purpose, spec, target }: ObservedRun, now: number): void {
  if (purpose.kind === "return" || checker.asks.promoting.has(id)) return;
  for (const { rollout, soak = "0" } of spec.after ?? []) {
    const ends = checker.completions.filter((run) => run.rollout === rollout && run.digest === target.digest);
    if (ends.some(({ at }) => now - at >= durationMs(soak))) continue;
    const last = ends.at(-1);
    const words = last === undefined ? "has not completed with it" : `completed with it ${now - last.at} ms ago`;
    checker.fail("after", `${id} begins ${target.version} ${soak} after ${rollout}, which ${words}`, [id]);
  }
}

/** Only a return goes on without approvals, and only with a version that has been at some site. */
function checkUnchanged(checker: Facts, run: ObservedRun): void {
  const { id, target, plan } = run;
  if (checker.completions.some(({ digest }) => digest === target.digest)) return;
  for (const site of plan.waves.slice(provenFrom(run)).flatMap(({ sites }) => sites)) {
    if (checker.committedBy.has(`${site} ${shortenDigest(target.digest)}`)) continue;
    checker.fail("approved", `${id} needs no approval for ${site}, which has never committed its version`, [id, site]);
  }
}

function checkApprovals(checker: Facts, before: ObservedRun | undefined, run: ObservedRun): void {
  const { id, plan, spec, startedBy } = run;
  for (let opens = opened(before) + 1; opens <= opened(run); opens += 1) {
    if (opens > 0 && opens >= provenFrom(run)) continue;
    const passed = writtenWaves(spec).find(({ name }) => name === plan.waves[opens - 1]?.name);
    const needed = opens === 0 ? (spec.lane === "emergency" ? 2 : 0) : (passed?.approve ?? 0);
    const said = [...(checker.asks.approvals.get(`${id} ${opens}`) ?? [])].filter((who) => who !== startedBy);
    if (said.length >= needed) continue;
    const what = plan.waves[opens]?.name ?? "the end";
    const words = `${what} of ${id} opens, ${needed} people must approve, and ${said.join(" and ") || "nobody"} did`;
    checker.fail("approved", words, [id]);
  }
}

/** Sites prepare or are being updated, or will be after a pause. */
export function hasStarted({ stage, revert, abort, superseded }: ObservedRun): boolean {
  if ((abort ?? superseded) !== undefined) return false;
  return revert === undefined
    ? stage.kind === "preparing" || stage.kind === "rolling"
    : revert.finishedAt === undefined;
}

/** Index of the last wave that opened: -1 before the first, and the number of waves at the end. */
export function opened(run: ObservedRun | undefined): number {
  if (run?.stage.kind === "completed") return run.plan.waves.length;
  return run?.stage.kind === "rolling" ? run.stage.wave : -1;
}
