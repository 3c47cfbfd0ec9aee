import type { Fingerprint } from "../../shared/kubernetes/kube-object.ts";
import type { FieldDifference } from "../apply/differences.ts";
import type { ExecutorDeps } from "../apply/execute-plan.ts";
import { type HealHistory, mayHealNow, recordHeal } from "../apply/heal-limits.ts";
import type { ToleratedDrift } from "../plan/apply-plan.ts";
import { OtherTools } from "./other-tools.ts";

/**
 * Remembers, for one bundle, which drifted objects are healed and which stay as they are. All times
 * are monotonic, in ms.
 */
export class DriftTracker {
  /** Drifted objects that are not healed now, by name. */
  readonly toleratedDrift = new Map<string, ToleratedDrift>();
  readonly otherTools = new OtherTools();
  /** Tolerated objects that the API server refused to heal during an update. */
  private readonly rejectedHeals = new Set<string>();
  private readonly histories = new Map<string, HealHistory>();
  /** Objects that reached their limit of heals in this plan. */
  private readonly postponed = new Map<string, { until: number; shouldReport: boolean }>();

  healingDeps(now: () => number): Pick<ExecutorDeps, "mayHeal" | "recordHeal" | "leaveDrifted"> {
    const historyOf = (object: string): HealHistory => this.histories.get(object) ?? new Map();
    return {
      mayHeal: (object, differences) => {
        const decision = mayHealNow(historyOf(object), fieldNames(differences), now());
        this.otherTools.recordDrift(object, differences, decision.heal ? now() : decision.until);
        if (decision.heal) return true;
        this.histories.set(object, decision.updatedHistory);
        this.postponed.set(object, decision);
        return false;
      },
      recordHeal: (object, differences) => {
        this.histories.set(object, recordHeal(historyOf(object), fieldNames(differences), now()));
        this.toleratedDrift.delete(object);
      },
      leaveDrifted: (object, fingerprint, reason) => {
        const { until, shouldReport } = this.postponed.get(object) ?? {
          until: Number.POSITIVE_INFINITY,
          shouldReport: true,
        };
        this.postponed.delete(object);
        const message = Number.isFinite(until) ? `contested: ${reason}` : reason;
        this.toleratedDrift.set(object, { ...fingerprint, until, message });
        return shouldReport;
      },
    };
  }

  /** Tolerates an object until the update has ended, because the API server refuses to heal it. */
  tolerate(object: string, fingerprint: Fingerprint, reason: string): void {
    const message = `cannot be put back: ${reason}`;
    this.toleratedDrift.set(object, { ...fingerprint, until: Number.POSITIVE_INFINITY, message });
    this.rejectedHeals.add(object);
  }

  /** Call this when an update has ended. */
  retryRejected(): void {
    for (const object of this.rejectedHeals) this.toleratedDrift.delete(object);
    this.rejectedHeals.clear();
  }

  /** Call this when another revision is about to run. */
  clear(): void {
    this.toleratedDrift.clear();
    this.rejectedHeals.clear();
    this.histories.clear();
  }

  /** Returns the times when contested objects may be healed again. */
  retryTimes(): number[] {
    return [...this.toleratedDrift.values()].map(({ until }) => until).filter(Number.isFinite);
  }
}

/** If no single field differs, the whole object counts as one field. */
function fieldNames(differences: readonly FieldDifference[]): string[] {
  return differences.length === 0 ? [""] : differences.map(({ field }) => field);
}
