import { buildReport } from "../../../agent/hub-link/report.ts";
import type { BundleState, Revision, VersionMarks } from "../../../agent/store/store.ts";
import {
  commit,
  giveUp,
  isSameRevision,
  passIrreversiblePhase,
  startUpdate,
  startVerifying,
} from "../../../agent/target/bundle-state.ts";
import { compareVersionOrder } from "../../../shared/contract/documents/schema-types.ts";
import type { ReportedState, ReportItem } from "../../../shared/contract/messages/report.ts";
import type { ErrorCode } from "../../../shared/errors.ts";

const SINCE = "2026-01-01T00:00:00Z";

/** One bundle at a site of a scenario. It changes only by the transitions of the agent. */
export class ScenarioSite {
  state: BundleState | null = null;
  marks: VersionMarks | null = null;

  /** Goes through the states before `to`. */
  update(revision: Revision, to: "applying" | "verifying" | "committed"): void {
    const isRunning = this.state !== null && isSameRevision(this.state.running, revision);
    const isOver = this.state?.state === "failed" || this.state?.state === "stuck";
    let state = this.state;
    if (state === null || !isRunning || isOver) {
      state = startUpdate(state, "pos", { state: revision, run: "pos", up: true }, SINCE);
    }
    if (to !== "applying" && state.state === "applying") state = startVerifying(state, SINCE);
    const isFinishing = to === "committed" && (state.state === "verifying" || state.state === "reverting");
    this.state = isFinishing ? commit(state, SINCE) : state;
    if (isFinishing && (this.marks === null || compareVersionOrder(revision.pair, this.marks.pair) > 0)) {
      this.marks = { pair: revision.pair, floor: revision.floor };
    }
  }

  /** A site that has committed something is never `failed`: it rolls back. */
  fail(revision: Revision, code: ErrorCode, to: ReportedState, isIrreversible: boolean): void {
    this.update(revision, "applying");
    if (this.state === null) return;
    const moving = isIrreversible ? passIrreversiblePhase(this.state, "migrate") : this.state;
    const state = giveUp(moving, { code, message: code, needsPerson: to === "stuck" }, SINCE);
    const isBack = state.state === "reverting" && (to === "reverted" || to === "committed");
    this.state = isBack ? commit(state, SINCE) : state;
  }

  /** A rollback that stays unhealthy is stuck, and still ends when the site becomes healthy. */
  endRollback(to: "reverted" | "stuck"): void {
    if (this.state === null) return;
    const failure = { code: "unhealthy", message: "unhealthy", needsPerson: false } as const;
    this.state = to === "stuck" ? giveUp(this.state, failure, SINCE) : commit(this.state, SINCE);
  }

  item(healthyFor: number, down: number): ReportItem[] {
    if (this.state === null) return [];
    const summary = { total: 4, healthy: 4 - down, verdict: { health: "healthy" } } as const;
    const bundle = { bundleState: this.state, marks: this.marks, flags: [], summary, drifted: 0, waitingOn: null };
    const site = { boot: "", assignment: null, root: 1, record: 1, head: null, staleSince: null, now: 0, synced: true };
    const bundles = [{ ...bundle, healthyForMs: healthyFor * 1000 }];
    return buildReport({ ...site, holdReason: null, bundles, refused: [], prepared: [] }).items;
  }
}
