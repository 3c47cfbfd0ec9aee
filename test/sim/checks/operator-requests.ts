import type { Verb } from "../../../shared/run-verbs.ts";
import { mayApprove } from "../people/people.ts";
import type { Facts, ObservedRun } from "./facts.ts";

/** What a person asks of a run, by what they saw. */
export interface OperatorRequest {
  run: string;
  rollout: string;
  /** Index of the wave that opens next. */
  opens: number;
  verb: Verb;
  /** Unique. */
  reason: string;
  wave: string | undefined;
  site: string | undefined;
}

/** What people asked of the hub, and which answers they got. */
export class OperatorRequests {
  /** `run site` of skipped sites. */
  readonly skipped = new Set<string>();
  /** Runs that somebody promotes at this moment. */
  readonly promoting = new Set<string>();
  /** By run: the last wave that somebody has asked to promote. */
  private readonly lastPromoted = new Map<string, number>();
  /** By `run wave`: people who approved the wave and are allowed to. */
  readonly approvals = new Map<string, Set<string>>();
  /** `rollout who reason` of each start. */
  readonly started = new Set<string>();
  private readonly checker: Pick<Facts, "runs" | "fail">;

  constructor(checker: Pick<Facts, "runs" | "fail">) {
    this.checker = checker;
  }

  /** Call the returned function with whether the hub accepted the request. */
  sent(who: string, request: OperatorRequest): (done: boolean) => void {
    const { run, rollout, opens, verb, reason, site } = request;
    if (verb === "promote") this.promoting.add(run);
    if (verb === "promote") this.lastPromoted.set(run, Math.max(opens - 1, this.lastPromoted.get(run) ?? -1));
    if (verb === "start") this.started.add(`${rollout} ${who} ${reason}`);
    if (verb === "approve" && mayApprove(who)) {
      const key = `${run} ${opens}`;
      this.approvals.set(key, (this.approvals.get(key) ?? new Set()).add(who));
    }
    if (site !== undefined) this.skipped.add(`${run} ${site}`);
    return (done) => {
      if (verb === "promote") this.promoting.delete(run);
      if (done) this.check(who, request);
      else if (site !== undefined && !this.isSkipped(run, site)) this.skipped.delete(`${run} ${site}`);
    };
  }

  /** An edit of another line keeps the sites that people have skipped in the run before. */
  runPlanned({ id, rollout, target, reason, sites }: ObservedRun): void {
    const last = [...this.checker.runs.values()].findLast((other) => other.rollout === rollout && other.id !== id);
    if (reason !== undefined || last?.target.digest !== target.digest || last.target.values !== target.values) return;
    for (const site of sites.keys()) if (this.skipped.has(`${last.id} ${site}`)) this.skipped.add(`${id} ${site}`);
  }

  /** Whether somebody has asked to promote this wave of the run, or a later one. */
  wasPromoted(run: string, wave: number): boolean {
    return wave <= (this.lastPromoted.get(run) ?? -1);
  }

  /** A request to a hub that was killed gets no answer. */
  hubStarted(): void {
    this.promoting.clear();
  }

  private isSkipped(run: string, site: string): boolean {
    return this.checker.runs.get(run)?.sites.get(site)?.outcome === "skipped";
  }

  /** An accepted request must be stored. */
  private check(who: string, request: OperatorRequest): void {
    const { run: id, rollout, verb, reason } = request;
    const run = this.checker.runs.get(id);
    const isStarted = [...this.checker.runs.values()].some(
      (started) => started.rollout === rollout && started.startedBy === who && started.reason === reason,
    );
    // A revert is about the version, which a newer run of the rollout may have too.
    const isReverted = [...this.checker.runs.values()].some(
      (other) => other.rollout === rollout && other.target.digest === run?.target.digest && other.revert !== undefined,
    );
    if (verb === "revert" && isReverted) return;
    if (verb === "start" ? isStarted : run !== undefined && isDone(run, who, request)) return;
    this.checker.fail("told", `the hub accepted ${verb} of ${id} by ${who}, and the run is ${run?.phase.kind}`, [id]);
  }
}

const OUT: ReadonlySet<string> = new Set(["skipped", "ineligible"]);

function isDone(
  { phase, sites, purpose, pauses, approvals }: ObservedRun,
  who: string,
  { verb, site, opens }: OperatorRequest,
): boolean {
  switch (verb) {
    case "pause":
      return phase.kind === "paused";
    case "resume":
      return !pauses.some(({ kind }) => kind === "person");
    case "abort":
      return phase.kind === "aborted";
    case "revert":
      // For a return, it only lets the sites go on.
      return purpose.kind === "return";
    case "skip":
      // The site may be ineligible by its record.
      return site !== undefined && OUT.has(sites.get(site)?.outcome ?? "");
    case "approve":
      return approvals.some((approval) => approval.who === who && approval.opens === opens);
    default:
      return true;
  }
}
