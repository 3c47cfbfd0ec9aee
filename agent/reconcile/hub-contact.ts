import { type Check, hubCheckOf } from "../../shared/contract/documents/health-check.ts";
import { AGENT_NAMESPACE } from "../../shared/contract/documents/root.ts";
import { durationMs } from "../../shared/contract/documents/schema-types.ts";
import { progressing } from "../../shared/health/conditions.ts";
import { summariseHealth } from "../observe/observe-object.ts";
import type { AgentStore, BundleState } from "../store/store.ts";
import { isRollingBack, isUpdating } from "../target/bundle-state.ts";
import type { Evaluation } from "./evaluate.ts";
import type { Progress } from "./progress.ts";

/** A hub that is down must not delay an update for longer than this. */
const CONFIRM_WITHIN_MS = 10_000;

export interface HubConnection {
  /** Returns true if the site is connected, or has only just called `reconnect`. */
  isInReach(): boolean;
  /**
   * Replaces the connection, and retries often for `forMs`. The returned function gives null once
   * the hub has answered on a new connection, and until then says what is wrong.
   */
  reconnect(forMs: number): () => string | null;
}

/**
 * A version can cut the site off from its hub. So the site tells the hub of each update before it
 * applies anything, and keeps a version with a `hub` check only if it reaches the hub afterwards.
 */
export class HubContact {
  private readonly store: AgentStore;
  private readonly hub: HubConnection | undefined;
  /** Each report with a number above `lastReport` shows the update. `until` is a monotonic time. */
  private announcement: { lastReport: number; until?: number } | null = null;
  private attempt: { healthySince: number; problem(): string | null } | null = null;

  constructor({ store, hub }: { store: AgentStore; hub?: HubConnection | undefined }) {
    this.store = store;
    this.hub = hub;
  }

  /**
   * Call this when an update starts, and store the result. The check is stored before the hub has
   * answered, so that a restart of the agent in the meantime does not switch it off.
   */
  begin(before: BundleState | null, next: BundleState, checks: readonly Check[] | undefined): BundleState {
    const isInReach = this.hub?.isInReach() === true;
    this.announcement = isInReach ? { lastReport: this.store.counters().report } : null;
    // A revert must not fail for the link, because the site would return to the reverted version.
    if (hubCheckOf(checks) === undefined || isRollingBack(next)) return next;
    // The unfinished update that this update replaces may already have cut the link.
    const awaitsHub = isInReach || (before?.awaitsHub === true && isUpdating(before));
    return { ...next, ...(awaitsHub && { awaitsHub }) };
  }

  /**
   * Returns true while nothing may be applied, because the hub has not confirmed the update yet.
   * If the hub stays silent, that is not the fault of the version, so its check is dropped.
   */
  awaitsConfirmation(bundle: string, now: number, isNewCycle: boolean): boolean {
    const { announcement, store } = this;
    if (announcement === null) return false;
    const state = store.bundleState(bundle);
    const isOpen = state?.state === "applying" || state?.state === "verifying";
    if (isOpen && store.counters().reportAcked <= announcement.lastReport) {
      // The report leaves at the end of the cycle, which other bundles can delay.
      if (isNewCycle) announcement.until ??= now + CONFIRM_WITHIN_MS;
      if (announcement.until === undefined || now < announcement.until) return true;
      const { awaitsHub, ...unchecked } = state;
      if (awaitsHub && store.diskFailure() === null) store.saveBundleState(unchecked);
    }
    this.announcement = null;
    return false;
  }

  /**
   * Adds the `hub` check as an unhealthy object until it passes. It runs only after `holdFor`,
   * because a network policy or a ConfigMap is healthy some time before it takes effect.
   */
  withCheck(state: BundleState, evaluation: Evaluation, { healthySince }: Progress, now: number): Evaluation {
    const { checks, holdFor, deadline } = evaluation.manifest.health;
    const check = state.awaitsHub && isUpdating(state) ? hubCheckOf(checks) : undefined;
    if (check === undefined || this.hub === undefined) return evaluation;
    if (healthySince === null || now - healthySince < durationMs(holdFor)) return evaluation;
    // The frequent attempts outlast the rollback, so that the hub soon hears of the failure.
    if (this.attempt?.healthySince !== healthySince)
      this.attempt = { healthySince, problem: this.hub.reconnect(2 * durationMs(deadline)) };
    const problem = this.attempt.problem();
    if (problem === null) return evaluation;
    const verdict = progressing(`has no result: ${problem}`);
    const { total, healthy } = evaluation.summary;
    return {
      ...evaluation,
      health: [...evaluation.health, [`skerry.dev/v1 HealthCheck ${AGENT_NAMESPACE}/${check.name}`, verdict]],
      summary: { ...summariseHealth([[`check ${check.name}`, verdict]]), total: total + 1, healthy },
    };
  }
}
