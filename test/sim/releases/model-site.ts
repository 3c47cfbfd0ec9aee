import { reportIntervalMs } from "../../../agent/target/active-adoption.ts";
import { formatTimestamp, shortenDigest } from "../../../shared/documents/schema-types.ts";
import type { Assignment, AssignmentSet } from "../../../shared/messages/assignment.ts";
import type { Report, ReportedState, ReportItem } from "../../../shared/messages/report.ts";

export interface Timing {
  holdForMs: number;
  deadlineMs: number;
}

interface Running {
  assignment: Assignment;
  state: ReportedState;
  since: number;
  healthySince: number | null;
  committed?: Assignment | undefined;
  failed?: Assignment;
}

/**
 * A site that only follows its assignments, commits what is healthy and rolls back at the deadline.
 * It has no messages and no disk, so that weeks of a large fleet take minutes.
 */
export class ModelSite {
  readonly bundles = new Map<string, Running>();
  isOnline = true;
  /** Says whether a bundle works at the moment, with this version. */
  works: (bundle: string, version: string) => boolean = () => true;
  #accepted: AssignmentSet | undefined;
  #reportDueAt = 0;
  #reports = 0;

  /** Returns a report if something has changed, or if one is due. */
  cycle(set: AssignmentSet | undefined, timing: Timing, now: number): Report | null {
    let isDue = now >= this.#reportDueAt;
    if (this.isOnline && set !== undefined && set !== this.#accepted) {
      [this.#accepted, isDue] = [set, true];
      for (const assignment of set.items) this.#start(assignment, now);
    }
    for (const running of this.bundles.values()) isDue = this.#advance(running, timing, now) || isDue;
    if (!this.isOnline) this.#reportDueAt = 0;
    return this.isOnline && isDue ? this.#report(now) : null;
  }

  #start(assignment: Assignment, now: number): void {
    const { bundle, mode, ended, digest } = assignment;
    const before = this.bundles.get(bundle);
    if (mode !== "run" || ended || digest === before?.assignment.digest || digest === before?.failed?.digest) return;
    this.bundles.set(bundle, {
      assignment,
      state: "verifying",
      since: now,
      healthySince: null,
      committed: before?.committed,
    });
  }

  /** Returns true if the state or the health has changed. */
  #advance(running: Running, { holdForMs, deadlineMs }: Timing, now: number): boolean {
    const { assignment, state, since, healthySince, committed } = running;
    running.healthySince = this.works(assignment.bundle, assignment.version) ? (healthySince ?? now) : null;
    const isHealthy = running.healthySince !== null;
    const isLate = now - since >= deadlineMs;
    if (state === "verifying" && now - (running.healthySince ?? now) >= holdForMs)
      Object.assign(running, { state: "committed", committed: assignment });
    else if (state === "verifying" && isLate && committed)
      Object.assign(running, { state: "reverting", failed: assignment, assignment: committed });
    else if ((state === "reverting" || state === "stuck") && isHealthy) running.state = "reverted";
    else if (state === "reverting" && isLate) running.state = "stuck";
    if (running.state !== state) running.since = now;
    return running.state !== state || running.healthySince !== healthySince;
  }

  #report(now: number): Report {
    const set = this.#accepted;
    this.#reportDueAt = now + reportIntervalMs(set?.items ?? []);
    const items = Array.from(
      this.bundles,
      ([bundle, { assignment, state, since, healthySince, failed }]): ReportItem => {
        const unhealthy = `apps/v1 Deployment shop/${bundle}`;
        return {
          bundle,
          digest: shortenDigest(assignment.digest),
          values: "",
          record: 1,
          state,
          since: formatTimestamp(since),
          healthyFor: (now - (healthySince ?? now)) / 1000,
          objects: { total: 1, healthy: healthySince === null ? 0 : 1, drifted: 0 },
          ...(healthySince === null && { unhealthy }),
          ...(failed && {
            failed: { digest: shortenDigest(failed.digest), code: "unhealthy", unhealthy, isLate: true },
          }),
        };
      },
    );
    const common = { boot: "00000000000000aa", root: 1, record: 1, synced: true, blocked: [] };
    return {
      ...common,
      number: (this.#reports += 1),
      ...(set && { assignment: [set.term, set.number] }),
      at: formatTimestamp(now),
      items,
    };
  }
}
