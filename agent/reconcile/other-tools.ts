import { progressing } from "../../shared/health/conditions.ts";
import { isGitOpsManager } from "../../shared/kubernetes/manual-edits.ts";
import type { FieldDifference } from "../apply/differences.ts";
import { summariseHealth } from "../observe/observe-object.ts";
import type { Evaluation } from "./evaluate.ts";

/** Flux applies its objects once in each interval, which is seldom longer than an hour. */
const QUIET_MS = 65 * 60_000;

/**
 * Remembers the objects that Flux or Argo CD still applies. Such a tool deletes these objects, with
 * their data, when they leave its repository. All times are monotonic, in ms.
 */
export class OtherTools {
  private readonly writes = new Map<string, { manager: string; until: number }>();

  /**
   * `until` is the time until which the drift stays. Before then, the tool has no reason to write
   * again.
   */
  recordDrift(object: string, differences: readonly FieldDifference[], until: number): void {
    const manager = differences.find(({ by }) => by !== null && isGitOpsManager(by))?.by;
    if (manager != null) this.writes.set(object, { manager, until: until + QUIET_MS });
  }

  /**
   * Marks the objects that another tool applies as not healthy. It is not used during updates,
   * because a rollback would not stop the tool.
   */
  withHealth(evaluation: Evaluation, now: number): Evaluation {
    for (const [object, { until }] of this.writes) if (until <= now) this.writes.delete(object);
    if (this.writes.size === 0) return evaluation;
    const health = evaluation.health.map(([name, verdict]): Evaluation["health"][number] => {
      const manager = this.writes.get(name)?.manager;
      if (manager === undefined || verdict.health !== "healthy") return [name, verdict];
      return [name, progressing(`is still applied by ${manager}: suspend that tool, or it may delete the object`)];
    });
    const recoveryTimes = [...evaluation.recoveryTimes, ...[...this.writes.values()].map(({ until }) => until)];
    return { ...evaluation, health, summary: summariseHealth(health), recoveryTimes };
  }
}
