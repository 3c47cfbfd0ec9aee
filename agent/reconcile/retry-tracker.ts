import { formatRef } from "../../shared/kubernetes/kube-object.ts";
import type { Log } from "../../shared/ports.ts";
import { type Failure, failureMessage, isPermanent, retryDelayMs } from "../apply/retry-policy.ts";
import { isUnblocking, type Step } from "../plan/apply-plan.ts";

const MAX_LOGGED_FAILURES = 20;
/**
 * A StatefulSet can recreate a deleted Pod with the old template. The new Pod gets this much time
 * before it is deleted again.
 */
const POD_PAUSE_MS = 60_000;

interface Retry {
  /** A monotonic time in ms. */
  until: number;
  attempts: number;
  message: string;
  /** This is true if retrying does not help as long as the object stays the same. */
  isPermanent: boolean;
}

export interface FailedStep extends Retry {
  step: Step;
  name: string;
  failure: Failure;
  /** This is true if this failure is permanent, and the previous attempt's failure was not. */
  isNewlyPermanent: boolean;
}

/** The failed objects of one bundle, and when each is retried. */
export class RetryTracker {
  private readonly byName = new Map<string, Retry>();

  get waiting(): ReadonlyMap<string, Retry> {
    return this.byName;
  }

  clear(): void {
    this.byName.clear();
  }

  forget(name: string): void {
    this.byName.delete(name);
  }

  /** A retry that is due but has no step would wake the loop again and again. */
  forgetUnneeded(steps: readonly Step[], now: number): void {
    if (this.byName.size === 0) return;
    const planned = new Set(steps.map(({ ref }) => formatRef(ref)));
    for (const [name, { until }] of this.byName) if (until <= now && !planned.has(name)) this.byName.delete(name);
  }

  /**
   * All objects share one `random` value between 0 and 1, so that objects that failed together are
   * retried together.
   */
  recordResults(steps: readonly Step[], failures: readonly Failure[], now: number, random: number): FailedStep[] {
    const failureByName = new Map(failures.map((failure) => [failure.object, failure]));
    return steps.flatMap((step): FailedStep[] => {
      const name = formatRef(step.ref);
      const failure = failureByName.get(name);
      const before = this.byName.get(name);
      if (failure === undefined) {
        const pause = { until: now + POD_PAUSE_MS, attempts: 0, message: "is being replaced", isPermanent: false };
        if (isUnblocking(step)) this.byName.set(name, pause);
        else this.byName.delete(name);
        return [];
      }
      const attempts = (before?.attempts ?? 0) + 1;
      const until = now + retryDelayMs(failure, attempts, random);
      const retry = { until, attempts, message: failureMessage(failure), isPermanent: isPermanent(failure) };
      this.byName.set(name, retry);
      return [{ ...retry, step, name, failure, isNewlyPermanent: retry.isPermanent && before?.isPermanent !== true }];
    });
  }
}

export function logFailures(log: Log, bundle: string, failed: readonly FailedStep[]): void {
  for (const { name, message, attempts } of failed.slice(0, MAX_LOGGED_FAILURES))
    log.warn({ bundle, object: name, words: message, attempts }, "apply failed");
  const more = failed.length - MAX_LOGGED_FAILURES;
  if (more > 0) log.warn({ bundle, more }, "apply failed for more objects");
}
